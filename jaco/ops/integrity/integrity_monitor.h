// Finds corruption that no request runs into, reports it, and starts its
// repair. It scrubs this server's files, and compares this server's digests
// with those of the other members. A server only ever repairs itself.
// docs/decisions/0032-integrity.md explains the rules.

#ifndef JACO_OPS_INTEGRITY_INTEGRITY_MONITOR_H_
#define JACO_OPS_INTEGRITY_INTEGRITY_MONITOR_H_

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/base/metrics.h"
#include "jaco/base/time.h"
#include "jaco/kv/alarm/alarm_state.h"
#include "jaco/kv/service/replicated_kv.h"
#include "jaco/ops/integrity/digest_exchange.h"
#include "jaco/ops/integrity/digest_vote.h"
#include "jaco/ops/integrity/scrub_passes.h"
#include "jaco/ops/integrity/scrubber.h"
#include "jaco/server/node/node.h"
#include "jaco/server/service.h"

namespace jaco::server {

// Loop thread.
class IntegrityMonitor final : public Service {
 public:
  static constexpr absl::string_view kName = "integrity";
  // The CORRUPT alarm stops all writes, so it takes this many comparisons
  // without a majority. A member that is only restarting returns meanwhile.
  static constexpr int kRoundsBeforeAlarm = 3;

  // The results of one check since start-up: the scrub of a store, or the
  // comparison of a state machine's digest.
  struct CheckState {
    std::string finding;  // empty unless the check is failing now
    uint64_t findings = 0;
    uint64_t passes = 0;
    Instant last_pass;  // if `passes` is not 0
    // Comparisons since the last one that had a majority.
    int rounds_without_majority = 0;
  };

  // `node` and `keys` must outlive this object. Must be created before the node
  // starts.
  IntegrityMonitor(Node* node, ReplicatedKv* keys,
                   const IntegrityOptions& options);
  ~IntegrityMonitor() override { node_->env().loop->Cancel(timer_); }

  void Start() override;

  const CheckState& scrub(DataStore store) const {
    return scrubs_[static_cast<size_t>(store)];
  }
  const CheckState& keys_digest() const { return keys_digest_; }
  const CheckState& state_digest() const { return state_digest_; }

  // The next three are in integrity_report.cc.
  // Returns a sentence for each finding that has not been repaired yet.
  std::vector<std::string> Findings() const;
  // Returns the number of findings since start-up that no longer apply.
  uint64_t Repaired() const;
  void Collect(Metrics* metrics) override;

 private:
  // A server with corrupt keys asks for an intact copy this many times per
  // IntegrityOptions::retry, because reads may be failing.
  static constexpr int kPollsPerRetry = 10;

  // Corruption in the key store that waits for an intact copy elsewhere.
  struct PendingRebuild {
    absl::Status reason;
    uint64_t generation = 0;  // see ReplicatedKv
    Instant found;
    // Requests are failing, so the copy of a member that is too old to verify
    // it has to do.
    bool trusts_old_members = false;
  };

  Scrubber& scrubber(DataStore store) {
    return *scrubbers_[static_cast<size_t>(store)];
  }
  void OnScrubbed(DataStore store, const absl::Status& result);
  void RecordFinding(DataStore store, const absl::Status& error);
  void OnKeysUnreadable(const absl::Status& damage, bool blocks_requests);
  void Repair(DataStore store, const absl::Status& damage);
  void RebuildKeys(const absl::Status& reason, bool diverged);
  bool KeysVerified(Duration within);
  bool HasIntactCopy(const DigestRound& round) const;

  void CompareIn(Duration delay);
  void Compare();
  void OnRound(const DigestRound& round, bool same_rows);
  VoteResult CompareDigests(const DigestRound& round,
                            std::optional<Hash128> MemberDigests::*digest,
                            absl::string_view name, CheckState& state);
  fsm::KeyAlarm OwnAlarm() const;
  bool IsAlarmRaised() const;
  void UpdateAlarm();
  void DiscardState();
  void Log(LogLevel level, absl::string_view message) const;

  Node* const node_;
  ReplicatedKv* const keys_;
  const IntegrityOptions options_;
  DigestExchange exchange_;
  std::array<std::unique_ptr<Scrubber>, kDataStores.size()> scrubbers_;
  std::array<CheckState, kDataStores.size()> scrubs_;
  std::optional<PendingRebuild> pending_rebuild_;
  CheckState keys_digest_;
  CheckState state_digest_;
  // False for an alarm that an operator raised, which is never cleared here.
  bool raised_alarm_ = false;
  // Another member is waiting for a scrub of this server's keys.
  bool verification_requested_ = false;
  bool comparing_ = false;
  env::TimerId timer_ = 0;
};

}  // namespace jaco::server

#endif  // JACO_OPS_INTEGRITY_INTEGRITY_MONITOR_H_
