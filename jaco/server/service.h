// The base class and the registry of a server's services.

#ifndef JACO_SERVER_SERVICE_H_
#define JACO_SERVER_SERVICE_H_

#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/string_view.h"
#include "jaco/base/check.h"
#include "jaco/base/metrics.h"

namespace jaco::server {

// A subclass defines a unique constant `kName` and takes its dependencies as
// constructor arguments. An interface and its implementation share one name, so
// the service can be looked up by either class.
class Service {
 public:
  virtual ~Service() = default;

  // Starts background work. Called once the server has opened its data.
  virtual void Start() {}
  // Called before the server stops. Finishes all blocking queries and makes
  // later ones return immediately.
  virtual void EndWaits() {}
  // Appends the resource's metrics, based on this server's local state.
  virtual void Collect(Metrics* /*metrics*/) {}
};

// Owns the services of one server. They start in the order in which they were
// added and are destroyed in reverse, so a service may use all earlier ones.
class Services {
 public:
  Services() = default;
  Services(const Services&) = delete;
  Services& operator=(const Services&) = delete;
  ~Services() { DestroyServices(); }

  // Constructs a service and returns it.
  // REQUIRES: no service with the same name was added.
  template <typename S, typename... Args>
  S& Add(Args&&... args) {
    Insert(S::kName, std::make_unique<S>(std::forward<Args>(args)...));
    return Get<S>();
  }

  // Returns the service of class `S`, or null if there is none.
  template <typename S>
  S* Find() const {
    return dynamic_cast<S*>(FindByName(S::kName));
  }
  // Returns the service of class `S`, which must exist.
  template <typename S>
  S& Get() const {
    S* const service = Find<S>();
    JACO_CHECK(service != nullptr);
    return *service;
  }

  // These call the same method of every service, in the order of their names.
  void EndWaits();
  void Collect(Metrics* metrics);

 protected:
  void StartServices();
  void DestroyServices();

 private:
  void Insert(absl::string_view name, std::unique_ptr<Service> service);
  Service* FindByName(absl::string_view name) const;
  std::map<absl::string_view, Service*> SortedByName() const;

  std::vector<std::unique_ptr<Service>> in_order_;
  absl::flat_hash_map<absl::string_view, Service*> by_name_;
};

}  // namespace jaco::server

#endif  // JACO_SERVER_SERVICE_H_
