// The calls that one resource answers on one server.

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

// A resource's service has a name, `kName`, and is made from the server's Node,
// which outlives it. Routes and other services reach it by its class:
// `api.Get<LockService>()`.
class Service {
 public:
  virtual ~Service() = default;

  // The server is about to stop: waits end now, and later ones at once.
  virtual void EndWaits() {}
  // Appends the numbers of the resource, as this server knows them.
  virtual void Collect(Metrics* /*metrics*/) {}
};

struct NamedService {
  absl::string_view name;
  std::unique_ptr<Service> (*make)(Node* node);
};

// All of them; jaco/resources/BUILD.bazel has the list.
std::vector<NamedService> ServiceResources();

// The services of one server.
class Services {
 public:
  explicit Services(Node* node) {
    for (const NamedService& service : ServiceResources()) {
      services_.emplace(service.name, service.make(node));
    }
  }
  // Null when there is none of that name.
  Service* Find(absl::string_view name) const {
    const auto it = services_.find(name);
    return it == services_.end() ? nullptr : it->second.get();
  }
  template <typename S>
  S& Get() const {
    return static_cast<S&>(*Find(S::kName));
  }

  // Takes in a service that needs more of the server than its Node.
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
