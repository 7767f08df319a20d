#include "jaco/app/server_zone.h"

#include <cstddef>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "jaco/base/rare.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/service/jobs.h"
#include "jaco/jobs/state/catalog.h"

namespace jaco::app {
namespace {

constexpr size_t kCacheEntriesMax = 4096;
// The lifetime of a cache entry. Entries must expire because CacheEntry::marks
// does not reveal a change of a node's address.
constexpr Duration kCacheTtl = Seconds(1);

}  // namespace

ServerZone::ServerZone(std::string domain, server::Server* server,
                       const env::Clock* clock, Prng prng)
    : server_(*server),
      clock_(*clock),
      zone_(
          std::move(domain),
          [this](const std::string& name) { return Find(name); }, prng) {}

// Returns the healthy instances of the service, or nullptr if this server
// cannot answer yet. The result is cached until the service changes.
const std::vector<jobs::DnsInstance>* ServerZone::Find(
    const std::string& name) {
  if (server_.lifecycle() != server::Lifecycle::kMember ||
      !server_.HasCaughtUp()) {
    return nullptr;
  }
  const jobs::JobTables& tables = server_.Get<jobs::Jobs>().tables();
  std::vector<const std::string*> spellings;
  std::vector<uint64_t> marks;
  const auto& services = tables.index().services;
  auto [it, end] = services.equal_range(name);
  // Upper case sorts first, so every spelling of the name lies between its
  // upper-case and lower-case forms.
  if (it == end) it = services.lower_bound(absl::AsciiStrToUpper(name));
  for (; it != end; ++it) {
    if (!absl::EqualsIgnoreCase(it->first, name)) continue;
    spellings.push_back(&it->first);
    marks.push_back(it->second.mark);
  }
  if (known_.size() >= kCacheEntriesMax) known_.clear();
  CacheEntry& known = known_[spellings.empty() ? "" : name];
  const Instant now = clock_.Now();
  if (known.marks == marks && now < known.until) return &known.instances;
  if (now < known.until) {
    JACO_RARE("dns: a cached service has changed");
  }
  known = {std::move(marks), now + kCacheTtl};
  for (const std::string* spelling : spellings) {
    std::vector<jobs::Instance> instances =
        jobs::InstancesOf(tables, *spelling);
    jobs::KeepNearestNamespace(jobs::kDefaultNamespace, instances);
    for (const jobs::Instance& one : instances) {
      if (!one.healthy()) continue;
      known.instances.push_back({one.address(),
                                 static_cast<uint16_t>(one.port()),
                                 {one.tags().begin(), one.tags().end()}});
    }
  }
  return &known.instances;
}

}  // namespace jaco::app
