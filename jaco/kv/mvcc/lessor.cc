#include "jaco/kv/mvcc/lessor.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "jaco/base/time.h"
#include "jaco/kv/mvcc/lease_table.h"

namespace jaco::kv {
namespace {

// Returns `from` + `ttl`, saturating at Never() because a TTL can be centuries.
Instant EndOf(Duration ttl, Instant from) {
  return Instant::Never() - from <= ttl ? Instant::Never() : from + ttl;
}

// The end of a lease is saved once it has not been renewed for half of its TTL.
// Most clients renew after a third, and so cause no writes. A lease that this
// leader has never renewed is saved after this long at the latest.
constexpr Duration kNeverRenewedAfter = Seconds(10);
constexpr int kLeasesPerSearch = 20'000;
constexpr int kEndsPerCommand = 4096;

}  // namespace

void Lessor::Lead(const std::vector<GrantedLease>& leases, Instant now,
                  Duration grace, int64_t clock_us) {
  Resign();
  base_us_ = taken_us_ = clock_us;
  base_time_ = now;
  for (const GrantedLease& lease : leases) {
    const Duration ttl = Seconds(lease.ttl_seconds);
    const bool is_saved = lease.end_us != 0;
    const Duration left =
        is_saved ? Microseconds(std::clamp<int64_t>(lease.end_us - clock_us, 0,
                                                    ttl.microseconds()))
                 : ttl;
    Start(lease.id, {.ttl = ttl,
                     .end = EndOf(left, now + grace),
                     .saved = is_saved ? Saved::kMaybe : Saved::kNo});
  }
}

void Lessor::Resign() { *this = Lessor(); }

void Lessor::Start(LeaseId id, Timed timed) {
  leases_[id] = timed;
  if (timed.saved != Saved::kNo) ++saved_;
  ends_.insert({timed.end, id});
}

void Lessor::OnGranted(const GrantedLease& lease, Instant now) {
  const auto known = leases_.find(lease.id);
  if (lease.may_be_known && known != leases_.end()) return;
  // An import can grant a lease again without removing its saved end.
  const bool is_saved =
      known != leases_.end() && known->second.saved != Saved::kNo;
  OnEnded(lease.id);
  const Duration ttl = Seconds(lease.ttl_seconds);
  Start(lease.id, {.ttl = ttl,
                   .end = EndOf(ttl, now),
                   .saved = is_saved ? Saved::kMaybe : Saved::kNo});
  if (is_saved) KeepAlive(lease.id, now);
}

void Lessor::OnEnded(LeaseId id) {
  const auto lease = leases_.find(id);
  if (lease == leases_.end()) return;
  ends_.erase({lease->second.end, id});
  if (lease->second.saved != Saved::kNo) --saved_;
  unsaved_.erase(id);
  leases_.erase(lease);
}

Lessor::Renewal Lessor::KeepAlive(LeaseId id, Instant now) {
  const auto lease = leases_.find(id);
  if (lease == leases_.end()) return Renewal::kUnknown;
  Timed& timed = lease->second;
  if (timed.is_ending) return Renewal::kEnding;
  ends_.erase({timed.end, id});
  if (timed.saved != Saved::kNo) {
    if (std::exchange(timed.saved, Saved::kRemoving) == Saved::kMaybe)
      unsaved_.insert(id);
    return Renewal::kSaving;
  }
  timed.was_renewed = true;
  timed.end = EndOf(timed.ttl, now);
  ends_.insert({timed.end, id});
  return Renewal::kRenewed;
}

std::optional<Duration> Lessor::TimeLeft(LeaseId id, Instant now) const {
  const auto lease = leases_.find(id);
  if (lease == leases_.end()) return std::nullopt;
  if (lease->second.end > now) return lease->second.end - now;
  if (lease->second.saved == Saved::kRemoving) return Duration();
  return std::nullopt;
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

// ---- The lease clock.

int64_t Lessor::ClockAt(Instant time) const {
  return base_us_ + (time - base_time_).microseconds();
}

void Lessor::FindIdle(Instant now) {
  auto lease = leases_.lower_bound(next_idle_);
  for (int count = 0; lease != leases_.end() && count < kLeasesPerSearch;
       ++lease, ++count) {
    Timed& timed = lease->second;
    if (timed.saved != Saved::kNo || timed.is_ending ||
        timed.end == Instant::Never())
      continue;
    const Duration idle = timed.ttl - (timed.end - now);
    if (idle < timed.ttl / 2 &&
        (timed.was_renewed || idle < kNeverRenewedAfter))
      continue;
    timed.saved = Saved::kMaybe;
    ++saved_;
    unsaved_.insert(lease->first);
  }
  next_idle_ = lease == leases_.end() ? INT64_MIN : lease->first;
}

LeaseTimes Lessor::TakeTimes(Instant now) {
  LeaseTimes times;
  taken_us_ = std::max(taken_us_ + 1, ClockAt(now));
  times.set_clock_us(taken_us_);
  for (auto id = unsaved_.begin();
       id != unsaved_.end() && times.ends_size() < kEndsPerCommand;
       id = unsaved_.erase(id)) {
    const Timed& timed = leases_.at(*id);
    // Its expiry comes first in the log, and the ID may be granted again.
    if (timed.is_ending) continue;
    LeaseTimes::End* end = times.add_ends();
    end->set_id(*id);
    if (timed.saved == Saved::kMaybe)
      end->set_end_us(std::max<int64_t>(ClockAt(timed.end), 0) + 1);
  }
  return times;
}

void Lessor::OnTimesDone(const LeaseTimes& times, bool committed, Instant now) {
  for (const LeaseTimes::End& end : times.ends()) {
    const auto lease = leases_.find(end.id());
    if (lease == leases_.end() || lease->second.saved == Saved::kNo) continue;
    if (!committed) {
      unsaved_.insert(end.id());
    } else if (end.end_us() == 0 && lease->second.saved == Saved::kRemoving) {
      lease->second.saved = Saved::kNo;
      --saved_;
      unsaved_.erase(end.id());
      KeepAlive(end.id(), now);
    }
  }
}

}  // namespace jaco::kv
