#include "jaco/sim/cluster/kv/model/lease_promises.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/base/time.h"
#include "jaco/sim/checkers/findings.h"

namespace jaco::sim::key_api {

void LeasePromises::Promise(int64_t id, const Lease& lease, Instant from,
                            int64_t seconds, CallPtr call) {
  constexpr int64_t kMillion = 1'000'000;
  // No run is this long, and the longest TTL would overflow.
  constexpr int64_t kSecondsMax = 100'000;
  const Instant until = from + Seconds(std::min(seconds, kSecondsMax)) /
                                   (kMillion + drift_ppm_) * kMillion;
  Times& times = leases_[lease.grant];
  if (until <= times.until) return;
  times.from = from;
  times.until = until;
  times.call = std::move(call);
  Check(id, times);
}

void LeasePromises::OnExpired(int64_t id, const Lease& lease, Instant now) {
  Times& times = leases_.at(lease.grant);
  times.expired = now;
  Check(id, times);
}

void LeasePromises::Check(int64_t id, const Times& times) {
  if (times.expired >= times.until) return;
  const std::string track = absl::StrCat("lease ", id);
  findings_.Report("lease_time",
                   absl::StrCat(track, " expired ",
                                (times.until - times.expired).microseconds(),
                                " us before the time promised to a client"),
                   {times.call != nullptr
                        ? times.call->AsEvidence()
                        : Evidence{track, times.from, times.from, "granted"},
                    {track, times.from, times.until, "must last this long"},
                    {track, times.expired, times.expired, "expired"}});
}

}  // namespace jaco::sim::key_api
