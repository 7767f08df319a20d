#include "jaco/agent/network/resolver/service_cache.h"

#include <utility>

namespace jaco::agent {

void ServiceCache::SetSource(TaskNetworks::ServiceSource source) {
  source_ = std::move(source);
}

void ServiceCache::Find(const std::string& name, Done done) {
  if (!source_ || (!entries_.contains(name) && !MakeSpace())) {
    return done(nullptr);
  }
  Entry& entry = entries_[name];
  if (entry.instances && clock_.Now() < entry.fresh_until) {
    return done(entry.known());
  }
  // During an outage, clients do not wait for each attempt to time out.
  if ((entry.instances && entry.has_failed) || waiters_ == kWaitersMax) {
    done(entry.known());
  } else {
    entry.waiters.push_back(std::move(done));
    ++waiters_;
  }
  if (!std::exchange(entry.is_requested, true)) queue_.push_back(name);
  Fetch();
}

std::map<std::string, const ServiceCache::Instances*> ServiceCache::Known()
    const {
  std::map<std::string, const Instances*> known;
  for (const auto& [name, entry] : entries_) {
    if (entry.instances && !entry.instances->empty())
      known[name] = entry.known();
  }
  return known;
}

// Evicts names without instances first, since a task can make up any number of
// them.
bool ServiceCache::MakeSpace() {
  for (const bool evicts_all : {false, true}) {
    if (entries_.size() < kNamesMax) break;
    std::erase_if(entries_, [evicts_all](const auto& named) {
      const Entry& entry = named.second;
      return !entry.is_requested &&
             (evicts_all || !entry.instances || entry.instances->empty());
    });
  }
  return entries_.size() < kNamesMax;
}

void ServiceCache::Fetch() {
  if (is_fetching_ || queue_.empty() || !source_) return;
  is_fetching_ = true;
  std::vector<std::string> names;
  for (; !queue_.empty() && names.size() < kBatchNamesMax; queue_.pop_front()) {
    names.push_back(std::move(queue_.front()));
  }
  source_(names, [this, alive = std::weak_ptr(alive_),
                  names](absl::StatusOr<TaskNetworks::Services> services) {
    if (alive.expired()) return;
    OnFetched(names, std::move(services).value_or(TaskNetworks::Services()));
  });
}

void ServiceCache::OnFetched(const std::vector<std::string>& names,
                             TaskNetworks::Services services) {
  for (const std::string& name : names) {
    Entry& entry = entries_.at(name);
    entry.is_requested = false;
    entry.has_failed = !services.contains(name);
    if (!entry.has_failed) entry.instances = std::move(services[name]);
    entry.fresh_until = clock_.Now() + kFreshTime;
    waiters_ -= entry.waiters.size();
    for (Done& done : std::exchange(entry.waiters, {})) done(entry.known());
  }
  is_fetching_ = false;
  Fetch();
}

}  // namespace jaco::agent
