#include "jaco/kv/mvcc/lessor.h"

#include <optional>
#include <vector>

#include "jaco/base/time.h"
#include "jaco/kv/mvcc/lease_table.h"

namespace jaco::kv {
namespace {

// Returns `from` + `ttl`, saturating at Never() because a TTL can be centuries.
Instant EndOf(Duration ttl, Instant from) {
  return Instant::Never() - from <= ttl ? Instant::Never() : from + ttl;
}

}  // namespace

void Lessor::Lead(const std::vector<GrantedLease>& leases, Instant now,
                  Duration grace) {
  Resign();
  for (const GrantedLease& lease : leases) Start(lease, now + grace);
}

void Lessor::Resign() {
  leases_.clear();
  ends_.clear();
}

void Lessor::Start(const GrantedLease& lease, Instant from) {
  const Duration ttl = Seconds(lease.ttl_seconds);
  const Instant end = EndOf(ttl, from);
  leases_[lease.id] = {.ttl = ttl, .end = end};
  ends_.insert({end, lease.id});
}

void Lessor::OnGranted(const GrantedLease& lease, Instant now) {
  if (lease.may_be_known && leases_.contains(lease.id)) return;
  OnEnded(lease.id);
  Start(lease, now);
}

void Lessor::OnEnded(LeaseId id) {
  const auto lease = leases_.find(id);
  if (lease == leases_.end()) return;
  ends_.erase({lease->second.end, id});
  leases_.erase(lease);
}

Lessor::Renewal Lessor::KeepAlive(LeaseId id, Instant now) {
  const auto lease = leases_.find(id);
  if (lease == leases_.end()) return Renewal::kUnknown;
  Timed& timed = lease->second;
  if (timed.is_ending) return Renewal::kEnding;
  ends_.erase({timed.end, id});
  timed.end = EndOf(timed.ttl, now);
  ends_.insert({timed.end, id});
  return Renewal::kRenewed;
}

std::optional<Duration> Lessor::TimeLeft(LeaseId id, Instant now) const {
  const auto lease = leases_.find(id);
  if (lease == leases_.end() || lease->second.end <= now) return std::nullopt;
  return lease->second.end - now;
}

Instant Lessor::NextEnd() const {
  return ends_.empty() ? Instant::Never() : ends_.begin()->first;
}

std::vector<LeaseId> Lessor::TakeEnded(Instant now) {
  std::vector<LeaseId> ended;
  while (ended.size() < kLeasesEndedMax && NextEnd() <= now) {
    const LeaseId id = ends_.begin()->second;
    ends_.erase(ends_.begin());
    leases_.at(id).is_ending = true;
    ended.push_back(id);
  }
  return ended;
}

void Lessor::OnNotProposed(const std::vector<LeaseId>& ids) {
  for (const LeaseId id : ids) {
    const auto lease = leases_.find(id);
    if (lease == leases_.end() || !lease->second.is_ending) continue;
    lease->second.is_ending = false;
    ends_.insert({lease->second.end, id});
  }
}

}  // namespace jaco::kv
