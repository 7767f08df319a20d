// Checks that no lease expires before the time that clients were promised. A
// response can arrive after the expiry, so the two may be reported in any
// order.

#ifndef JACO_SIM_CLUSTER_KV_MODEL_LEASE_PROMISES_H_
#define JACO_SIM_CLUSTER_KV_MODEL_LEASE_PROMISES_H_

#include <cstdint>
#include <map>

#include "jaco/base/time.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/cluster/kv/model/call_record.h"
#include "jaco/sim/cluster/kv/model/etcd_model.h"

namespace jaco::sim::key_api {

class LeasePromises {
 public:
  // `drift_ppm` is the most that any clock runs fast.
  LeasePromises(int64_t drift_ppm, Findings& findings)
      : drift_ppm_(drift_ppm), findings_(findings) {}

  // Records that `lease` lasts for `seconds` after `from`. `call` is null if
  // the promise is the grant itself.
  void Promise(int64_t id, const Lease& lease, Instant from, int64_t seconds,
               CallPtr call);
  void OnExpired(int64_t id, const Lease& lease, Instant now);
  Instant Until(const Lease& lease) const {
    return leases_.at(lease.grant).until;
  }

 private:
  struct Times {
    Instant from;
    Instant until;
    Instant expired = Instant::Never();
    CallPtr call;
  };

  void Check(int64_t id, const Times& times);

  const int64_t drift_ppm_;
  Findings& findings_;
  std::map<uint64_t, Times> leases_;  // By Lease::grant.
};

}  // namespace jaco::sim::key_api

#endif  // JACO_SIM_CLUSTER_KV_MODEL_LEASE_PROMISES_H_
