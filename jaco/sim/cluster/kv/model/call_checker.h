// Checks every response and error of the etcd API, other than those of watches.
//
// A write must get the result that the model computed for its log entry. A read
// must match one of the states between its start and its end.

#ifndef JACO_SIM_CLUSTER_KV_MODEL_CALL_CHECKER_H_
#define JACO_SIM_CLUSTER_KV_MODEL_CALL_CHECKER_H_

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/auth/role/role_state.pb.h"
#include "jaco/base/time.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/kv/proto/command.pb.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/raft/types.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/cluster/kv/model/access_rules.h"
#include "jaco/sim/cluster/kv/model/call_record.h"
#include "jaco/sim/cluster/kv/model/etcd_model.h"
#include "jaco/sim/cluster/kv/model/lease_promises.h"
#include "jaco/sim/cluster/kv/model/write_ledger.h"

namespace jaco::sim::key_api {

// The checked clients own the keys from kLockKeys on and the small lease IDs.
// Other workloads may write the rest.
inline constexpr char kLockKeys[] = "x";
inline constexpr char kBulkKeys[] = "y";
inline constexpr char kPlainKeys[] = "z";
inline constexpr int64_t kOwnLeasesMax = 100'000;

// The TTL of the lease that a server grants to a contender without one.
inline constexpr int64_t kServerLeaseTtl = 60;

class CallChecker {
 public:
  struct Options {
    int64_t drift_ppm = 0;
    Duration election_timeout;
    Duration token_ttl;
    Duration retention;  // 0 if servers do not compact by themselves.
  };

  CallChecker(const Options& options, Findings& findings);
  CallChecker(const CallChecker&) = delete;
  CallChecker& operator=(const CallChecker&) = delete;

  // Takes each entry in order, before any response that depends on it.
  void OnCommitted(const raft::Entry& entry, Instant now);
  void OnInvoke(const CallPtr& call);
  void OnReturn(const CallPtr& call);
  // Allows the errors of an alarm from now on. A member that lags can return
  // them long after the alarm is cleared.
  void ExpectAlarm(pb::AlarmType type) { expected_alarms_.insert(type); }
  // Allows servers to compact all but the last `count` revisions from now on.
  void KeepRevisions(int64_t count) { revisions_kept_ = count; }

  const EtcdModel& model() const { return model_; }
  const AccessRules& access() const { return access_; }
  // Returns the oldest revision that a stale read on `server` may see.
  int64_t OldestRevision(const ServerView& server) const;
  // Returns the write that created `revision`, if there is one.
  std::vector<Evidence> WriteOf(int64_t revision) const;
  void ReportAccess(const CallRecord& call, absl::string_view problem) const;

 private:
  // call_checker_log.cc
  void OnCommand(const std::shared_ptr<const kv::Command>& shared,
                 raft::EntryId id, Instant now);
  bool NeedsCall(const kv::Command& command, Instant now) const;
  void CheckLockKeyRemoval(int64_t revision);

  // call_checker.cc
  // Returns false if the call ended before it was executed, rightly or not.
  bool CheckAdmission(const CallRecord& call,
                      const AccessRules::Verdict& verdict);
  void CheckError(const CallRecord& call);
  void CheckHeader(const CallRecord& call);
  void CheckWrite(const CallPtr& call);
  void CheckAccountChange(const CallPtr& call,
                          const fsm::KeyAccessChange& change);
  void CheckRead(const CallRecord& call);
  // Returns the few writes that determine the result of `call`.
  std::vector<Evidence> WritesBefore(const CallRecord& call,
                                     int64_t revision) const;
  void Report(absl::string_view invariant, const CallRecord& call,
              absl::string_view problem,
              std::vector<Evidence> evidence = {}) const;

  // call_checker_services.cc
  void CheckKeepAlive(const CallPtr& call, int64_t id);
  void CheckTimeToLive(const CallPtr& call,
                       const pb::LeaseTimeToLiveRequest& request);
  std::vector<Evidence> LastChangeOfLease(int64_t id) const;
  void CheckContender(const CallRecord& call, const std::string& name,
                      int64_t lease, const std::string& value);
  void CheckFailedContender(const CallRecord& call, const std::string& name,
                            int64_t lease);
  void CheckObservation(const CallRecord& call, const std::string& name);
  void CheckRangeStream(const CallRecord& call,
                        const pb::RangeRequest& request);
  void CheckAlarm(const CallRecord& call, const pb::AlarmRequest& request);
  void CheckStatus(const CallRecord& call);
  void CheckHash(const CallPtr& call, int64_t asked);

  const Options options_;
  Findings& findings_;
  EtcdModel model_;
  WriteLedger ledger_;
  LeasePromises promises_;
  AccessRules access_;
  uint64_t committed_ = 0;
  uint64_t leases_acknowledged_ = 0;
  uint64_t cluster_id_ = 0;
  int64_t revisions_kept_ = 0;
  std::set<pb::AlarmType> expected_alarms_;
  // For each contender's key, the calls that allow a server to remove it.
  std::map<std::string, int> withdrawals_;
  // By the compacted revision, or -1 if it does not count, and by revision.
  std::map<int64_t, std::map<int64_t, std::pair<uint32_t, CallPtr>>> hashes_;
};

}  // namespace jaco::sim::key_api

#endif  // JACO_SIM_CLUSTER_KV_MODEL_CALL_CHECKER_H_
