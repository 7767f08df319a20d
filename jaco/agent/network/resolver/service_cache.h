#ifndef JACO_AGENT_NETWORK_RESOLVER_SERVICE_CACHE_H_
#define JACO_AGENT_NETWORK_RESOLVER_SERVICE_CACHE_H_

#include <cstddef>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "jaco/agent/env/task_networks.h"
#include "jaco/base/time.h"
#include "jaco/env/clock.h"

namespace jaco::agent {

// Fetches services from the servers in batches, and keeps serving the last
// known instances while no server responds. Must be used on the loop thread.
class ServiceCache {
 public:
  static constexpr Duration kFreshTime = Seconds(1);
  static constexpr size_t kNamesMax = 4096;
  static constexpr size_t kWaitersMax = 1024;
  static constexpr size_t kBatchNamesMax = 64;

  using Instances = std::vector<ServiceAddress>;
  // Receives null if the instances are unknown. It must not call the cache.
  using Done = absl::AnyInvocable<void(const Instances*)>;

  // `clock` must outlive the cache.
  explicit ServiceCache(const env::Clock* clock) : clock_(*clock) {}

  void SetSource(TaskNetworks::ServiceSource source);
  // Calls `done` once, possibly before returning.
  void Find(const std::string& name, Done done);
  // Returns the last known instances of each service, until the next change.
  std::map<std::string, const Instances*> Known() const;

 private:
  struct Entry {
    const Instances* known() const { return instances ? &*instances : nullptr; }

    std::optional<Instances> instances;
    Instant fresh_until;
    bool is_requested = false;
    bool has_failed = false;  // True if the last fetch failed.
    std::vector<Done> waiters;
  };

  bool MakeSpace();
  void Fetch();
  void OnFetched(const std::vector<std::string>& names,
                 TaskNetworks::Services services);

  const env::Clock& clock_;
  TaskNetworks::ServiceSource source_;
  std::map<std::string, Entry> entries_;
  std::deque<std::string> queue_;
  size_t waiters_ = 0;
  bool is_fetching_ = false;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_NETWORK_RESOLVER_SERVICE_CACHE_H_
