// Finds corruption even in data that no request reads, reports it, and starts
// the repair. The monitor scrubs (reads and verifies) this server's files, and
// compares this server's digests with those of the other members. A server only
// ever repairs itself. docs/internals/decisions/0032-integrity.md explains the
// rules.

#ifndef JACO_OPS_INTEGRITY_INTEGRITY_MONITOR_H_
#define JACO_OPS_INTEGRITY_INTEGRITY_MONITOR_H_

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/base/metrics.h"
#include "jaco/base/time.h"
#include "jaco/kv/alarm/alarm_service.h"
#include "jaco/kv/alarm/alarm_state.h"
#include "jaco/kv/service/replicated_kv.h"
#include "jaco/ops/integrity/digest_exchange.h"
#include "jaco/ops/integrity/digest_vote.h"
#include "jaco/ops/integrity/scrub_passes.h"
#include "jaco/ops/integrity/scrubber.h"
#include "jaco/server/node/node.h"
#include "jaco/server/service.h"

namespace jaco::server {

// Must be used on the event loop thread.
class IntegrityMonitor final : public Service {
 public:
  static constexpr absl::string_view kName = "integrity";
  // The number of consecutive comparisons without a majority that raises the
  // CORRUPT alarm. The alarm stops all writes, so a member that is only
  // restarting gets time to return and break the tie.
  static constexpr int kRoundsBeforeAlarm = 3;

  // The results of one check since start-up: the scrub of a store, or the
  // comparison of a state machine's digest.
  struct CheckState {
    std::string finding;  // The current failure; empty if there is none.
    uint64_t findings = 0;
    uint64_t passes = 0;
    Instant last_pass;  // Valid only if `passes` is not 0.
    // Comparisons since the last one that had a majority.
    int rounds_without_majority = 0;
  };

  // `node`, `keys` and `alarms` must outlive this object, which must be created
  // before the node starts.
  IntegrityMonitor(Node* node, ReplicatedKv* keys, AlarmService* alarms,
                   const IntegrityOptions& options);
  ~IntegrityMonitor() override { node_->env().loop->Cancel(timer_); }

  void Start() override;

  const CheckState& scrub(DataStore store) const {
    return scrubs_[static_cast<size_t>(store)];
  }
  const CheckState& keys_digest() const { return keys_digest_; }
  const CheckState& state_digest() const { return state_digest_; }
  // See MemberDigests::keys_copied.
  bool has_copied_keys() const { return keys_->is_unconfirmed_download(); }

  // Returns a sentence for each finding that has not been repaired yet. This
  // method and the next three are defined in integrity_report.cc.
  std::vector<std::string> Findings() const;
  // Returns the number of findings since start-up that no longer apply.
  uint64_t Repaired() const;
  // Fails while the comparison of digests casts doubt on this server's data.
  absl::Status CheckFitForBackup() const;
  void Collect(Metrics* metrics) override;

 private:
  // A server with corrupt keys asks for an intact copy this many times per
  // IntegrityOptions::retry. It polls this often because client reads may fail
  // until the keys are repaired.
  static constexpr int kPollsPerRetry = 10;
  // After a long wait, the pause between polls grows to the time waited divided
  // by this number, up to IntegrityOptions::retry.
  static constexpr int kBackoffDivisor = 600;

  // A rebuild of the corrupt key store that is postponed until another member
  // reports an intact copy.
  struct PendingRebuild {
    absl::Status reason;
    // ReplicatedKv::generation() when the corruption was found.
    uint64_t generation = 0;
    Instant found;
    // Whether to accept unverified keys from a member whose version cannot
    // verify them. Set when the corruption makes requests fail.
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

  void OnAsked();
  void CompareIn(Duration delay);
  void Compare();
  void OnRound(const DigestRound& round, bool same_rows);
  VoteResult CompareDigests(const DigestRound& round,
                            std::optional<Hash128> MemberDigests::*digest,
                            absl::string_view name, CheckState& state);
  bool HasAlarm(raft::NodeId member) const;
  bool IsAlarmRaised() const { return HasAlarm(node_->raft()->id()); }
  void NoteOtherKeys(const DigestRound& round);
  bool HoldsAlarmForOthers() const;
  void UpdateAlarm();
  void DiscardState();
  void Log(LogLevel level, absl::string_view message) const;

  Node* const node_;
  ReplicatedKv* const keys_;
  AlarmService* const alarms_;
  const IntegrityOptions options_;
  DigestExchange exchange_;
  std::array<std::unique_ptr<Scrubber>, kDataStores.size()> scrubbers_;
  std::array<CheckState, kDataStores.size()> scrubs_;
  std::optional<PendingRebuild> pending_rebuild_;
  CheckState keys_digest_;
  CheckState state_digest_;
  // Whether this monitor raised the CORRUPT alarm. It never clears an alarm
  // that an operator raised.
  bool raised_alarm_ = false;
  // Whether this server's alarm has been raised since its keys last matched the
  // majority. Disarming it accepts a majority that includes downloaded keys.
  bool operator_decides_ = false;
  // The members whose last key digest differed from this server's.
  std::set<raft::NodeId> has_other_keys_;
  // Another member is waiting for a scrub of this server's keys.
  bool verification_requested_ = false;
  bool comparing_ = false;
  env::TimerId timer_ = 0;
};

}  // namespace jaco::server

#endif  // JACO_OPS_INTEGRITY_INTEGRITY_MONITOR_H_
