// Proposes key store commands, and learns their outcome from the log if the
// leader does not report it. See docs/internals/decisions/0041-requests.md.

#ifndef JACO_KV_SERVICE_PROPOSAL_TRACKER_H_
#define JACO_KV_SERVICE_PROPOSAL_TRACKER_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/base/time.h"
#include "jaco/kv/proto/command.pb.h"
#include "jaco/kv/service/apply/one_shot_timer.h"
#include "jaco/kv/service/apply/pending_writes.h"
#include "jaco/kv/service/write_results.h"
#include "jaco/raft/types.h"
#include "jaco/server/node/node.h"
#include "jaco/server/replica/applied.h"

namespace jaco::server {

// Only the leader of the term in which a command was proposed may append it.
// Once an entry of a later term is committed, the command therefore either
// precedes that entry or will never be committed.
class ProposalTracker {
 public:
  // `node` and `writes` must outlive this object. Up to `queued_bytes_max` of
  // commands wait while a follower forwards as much as it may.
  ProposalTracker(Node* node, PendingWrites* writes, size_t queued_bytes_max)
      : node_(node),
        writes_(writes),
        queued_bytes_max_(queued_bytes_max),
        timer_(node->env().loop) {}

  // Like Replica::Propose. After no_leader, it is safe to propose the command
  // again.
  void Propose(const kv::Command& command, WriteDone done);
  // Implements AsyncStateMachine::Await. The results of this server's own
  // proposals bypass `done`, so that they need not be serialized.
  void Await(raft::LogIndex index, ProposeDone done);
  // Scans the newly committed entries. Must run before the store applies them.
  void OnCommitted();
  // Fails all proposals, because the server leaves its cluster.
  void Reset();

 private:
  static constexpr Duration kReviewInterval = Milliseconds(50);

  struct Proposal {
    raft::Term term;
    Instant deadline;
    bool forwarded = false;
    bool changes_leases = false;
    // True if the command was found in the log, or a snapshot may contain it.
    bool may_be_committed = false;
    // The replica's error, if it left the outcome open.
    absl::Status error;
    std::optional<WriteResults> local_result;  // See OnLocalResult.
    WriteDone done;
  };

  struct Queued {
    kv::Command command;
    size_t bytes = 0;
    Instant deadline;
    WriteDone done;
  };

  bool Forwards() const;
  bool MayForward(size_t bytes) const;
  void Start(const kv::Command& command, size_t bytes, WriteDone done);
  void StartQueued();
  void OnResponse(uint64_t id, absl::StatusOr<WriteResults> response);
  void OnEntry(const raft::Entry& entry);
  void OnLocalResult(uint64_t id, absl::StatusOr<WriteResults> result);
  void FailLostBefore(raft::Term term);
  void ArmTimer();
  void Review();
  void ConfirmRefusals();
  void Finish(uint64_t id, absl::StatusOr<WriteResults> result);

  Node* const node_;
  PendingWrites* const writes_;
  const size_t queued_bytes_max_;
  std::deque<Queued> queued_;
  size_t queued_bytes_ = 0;
  // The size of the commands that the leader has not answered, by their IDs.
  std::map<uint64_t, size_t> forwarded_;
  size_t forwarded_bytes_ = 0;
  uint64_t last_id_ = 0;
  std::map<uint64_t, Proposal> proposals_;  // By ID, and so also by term.
  raft::LogIndex scanned_;                  // Valid while there are proposals.
  bool confirming_ = false;
  OneShotTimer timer_;  // Armed while a proposal has an `error`.
};

}  // namespace jaco::server

#endif  // JACO_KV_SERVICE_PROPOSAL_TRACKER_H_
