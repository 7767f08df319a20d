// The base class for the server side of a resource's API.

#ifndef JACO_SERVER_SERVICE_H_
#define JACO_SERVER_SERVICE_H_

#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/base/metrics.h"

namespace jaco::server {

class Node;

// A subclass defines a constant `kName` and is constructed from the server's
// `Node`, which outlives it. Routes and other services look it up by class:
// `api.Get<LockService>()`.
class Service {
 public:
  virtual ~Service() = default;

  // Called before the server stops. Finishes all blocking queries and makes
  // later ones return immediately.
  virtual void EndWaits() {}
  // Appends the resource's metrics, based on this server's local state.
  virtual void Collect(Metrics* /*metrics*/) {}
};

struct NamedService {
  absl::string_view name;
  std::unique_ptr<Service> (*make)(Node* node);
};

// The services of one server.
class Services {
 public:
  // Creates the services of `list`, in its order.
  Services(Node* node, const std::vector<NamedService>& list) {
    for (const NamedService& service : list) {
      services_.emplace(service.name, service.make(node));
    }
  }
  // Returns the service called `name`, or null if there is none.
  Service* Find(absl::string_view name) const {
    const auto it = services_.find(name);
    return it == services_.end() ? nullptr : it->second.get();
  }
  template <typename S>
  S& Get() const {
    return static_cast<S&>(*Find(S::kName));
  }

  // Adds a service that cannot be constructed from the `Node` alone.
  template <typename S>
  void Add(std::unique_ptr<S> service) {
    services_.emplace(S::kName, std::move(service));
  }

  void EndWaits() {
    for (const auto& [name, service] : services_) service->EndWaits();
  }
  void Collect(Metrics* metrics) {
    for (const auto& [name, service] : services_) service->Collect(metrics);
  }

 private:
  std::map<absl::string_view, std::unique_ptr<Service>> services_;
};

}  // namespace jaco::server

#endif  // JACO_SERVER_SERVICE_H_
