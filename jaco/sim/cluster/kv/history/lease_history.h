// Checks that leases last as long as clients were promised, in real time.
//
// The leader measures leases with its own clock, so a lease may expire early by
// up to the maximum clock drift.

#ifndef JACO_SIM_CLUSTER_KV_HISTORY_LEASE_HISTORY_H_
#define JACO_SIM_CLUSTER_KV_HISTORY_LEASE_HISTORY_H_

#include <cstdint>
#include <map>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/base/time.h"
#include "jaco/sim/checkers/findings.h"

namespace jaco::sim {

class LeaseHistory {
 public:
  // `drift_ppm` is the most that any clock runs fast, in parts per million.
  explicit LeaseHistory(int64_t drift_ppm) : drift_ppm_(drift_ppm) {}

  // Records that a call made at `called` reported `ttl` remaining for `lease`.
  void OnTtlReported(int64_t lease, Duration ttl, Instant called) {
    const Instant until =
        called +
        Nanoseconds(ttl.nanoseconds() / (kMillion + drift_ppm_) * kMillion);
    if (until > UntilOf(lease)) promises_[lease] = {called, until};
  }
  // Records a revoke request. The lease may end at any time after this call.
  void OnRevocation(int64_t lease) { promises_.erase(lease); }

  // Reports a violation if `lease` ended early. `witness` describes how the end
  // was observed.
  void OnEnded(int64_t lease, Instant now, absl::string_view witness,
               Findings& findings) const {
    if (now >= UntilOf(lease)) return;
    findings.Report(
        "lease_time",
        absl::StrCat(
            "lease ", lease, " ended ", (UntilOf(lease) - now).microseconds(),
            " us before the expiry time promised to a client: ", witness),
        {{absl::StrCat("lease ", lease), now, now,
          absl::StrCat("expired according to ", witness)},
         {absl::StrCat("lease ", lease), promises_.at(lease).from,
          UntilOf(lease), "granted or renewed: must last this long"}});
  }

  // Returns the earliest time at which `lease` may end. Returns a time in the
  // past if no client was promised anything.
  Instant UntilOf(int64_t lease) const {
    const auto it = promises_.find(lease);
    return it == promises_.end() ? Instant() : it->second.until;
  }

 private:
  struct Promise {
    Instant from;
    Instant until;
  };

  static constexpr int64_t kMillion = 1'000'000;

  const int64_t drift_ppm_;
  std::map<int64_t, Promise> promises_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_KV_HISTORY_LEASE_HISTORY_H_
