// The driver: feeds the consensus core, and does what its Ready asks for.
//
// Every input makes one call on Raft and then Pump(). Order does not matter in
// Pump: the core releases a message only when what it promises is durable.

#ifndef JACO_SERVER_REPLICA_REPLICA_H_
#define JACO_SERVER_REPLICA_REPLICA_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/base/counted_log.h"
#include "jaco/env/environment.h"
#include "jaco/fsm/state_machine.h"
#include "jaco/raft/raft.h"
#include "jaco/server/replica/address_book.h"
#include "jaco/server/replica/async_state_machine.h"
#include "jaco/server/replica/clone_detector.h"
#include "jaco/server/replica/forwarder.h"
#include "jaco/server/replica/leadership_transfer.h"
#include "jaco/server/replica/log_writer.h"
#include "jaco/server/replica/replica_limits.h"
#include "jaco/server/replica/snapshots.h"
#include "jaco/server/replica/state_store_writer.h"
#include "jaco/storage/raft_log.h"
#include "jaco/storage/snapshot_store.h"
#include "jaco/storage/state_store.h"

namespace jaco::server {

class Replica final : public env::FrameReceiver {
 public:
  using ReadDone = absl::AnyInvocable<void(absl::Status)>;

  struct Parts {
    raft::Options options;
    raft::RestoredState restored;
    uint64_t seed = 0;                     // another at each start
    fsm::StateMachine* machine = nullptr;  // at restored.applied
    // Gets the commands that `machine` passes on; nullptr: there are none.
    AsyncStateMachine* second = nullptr;
    std::shared_ptr<storage::RaftLog> log;
    // See StateStoreWriter; without both, state is in memory only.
    std::shared_ptr<storage::StateStore> store;
    StoreLocation store_place;
    StoreOptions store_options;
    raft::LogIndex stored;  // what `store` holds: machine's edits come on top
    storage::SnapshotStore snapshots;
    raft::LogIndex newest_snapshot;  // in it; 0: none
    SnapshotOptions snapshot_options;
    ReplicaLimits limits;
    // Whether all members know fsm::Feature::kSnapshotNames; null: no.
    std::function<bool()> snapshots_named;
    // Returns the quorum for this leader. Needed with options.member_quorum.
    std::function<raft::MemberQuorum()> member_quorum;
    // Runs once when the replica has to stop; no callback runs after it.
    absl::AnyInvocable<void(absl::Status)> failed;
    // Runs after every change of role, term or leader.
    absl::AnyInvocable<void(const raft::RoleChange&)> role_changed;
    // Asked after each entry and each snapshot: an error when this build may
    // not know what the next entry does. The replica then stops with it.
    std::function<absl::Status()> may_go_on;
    // Runs whenever the state machine has moved on.
    absl::AnyInvocable<void()> applied;
    // Answers a call while this server leads; see Ask.
    absl::AnyInvocable<void(std::string, ProposeDone)> serve;
    // Where a server is that was removed for good; nullopt for others.
    std::function<std::optional<std::string>(raft::NodeId)> removed;
    // What people call a server; nullptr: its id.
    std::function<std::string(raft::NodeId)> name_of;
  };

  // How long to wait for room before a write that did not fit is tried again.
  static constexpr Duration kDiskFullRetry = Milliseconds(500);
  // For so long a stranger in the place of a member counts. A member that is
  // not there is dialled more often.
  static constexpr Duration kStranger = Seconds(5);
  // Of a cluster that elects one leader after the other, the log says so once
  // in this time.
  static constexpr Duration kLeaderNews = Seconds(10);
  // Servers that were removed and do not know are told so at most this often.
  static constexpr Duration kNoticeEvery = Milliseconds(100);

  Replica(const env::Environment& environment, Parts parts);
  ~Replica() override;

  // Binds to the network and takes up the protocol.
  void Start();

  // Takes `command` to the leader if that is another server. `done` gets the
  // verdict of the state machine, or an error: no_leader, rate_limited,
  // too_large: nothing was proposed; timeout: the outcome is not known;
  // disk_full: one or the other, as its message says. Never runs `done` before
  // it returns.
  void Propose(std::string command, ProposeDone done);

  // Takes `call` to the leader, perhaps this server, which answers through
  // Parts::serve; the index of the answer is 0. no_leader; rate_limited;
  // timeout: it is not known what came of it. Never runs `done` before it
  // returns.
  void Ask(std::string call, ProposeDone done);
  // The same for a member that does not lead.
  void AskFollower(raft::NodeId member, std::string call, ProposeDone done);

  // Others reach this server at `address` from now on.
  void SetAddress(const std::string& address) { raft_.SetAddress(address); }
  // Tells all members that they do.
  void SayAddress(const std::string& address);
  // Somebody says that `node` is at `address`. That counts if `node` is another
  // member and is reached there.
  void HearAddress(raft::NodeId node, const std::string& address);
  // Whether `node` was reached at `address` lately: by this server, which tries
  // that if not, or, if it is this one, by a member that said so.
  bool HasReached(raft::NodeId node, const std::string& address);

  // Tells all members that this server is there. They have to hear it once in
  // CloneDetector::kSilence.
  void SayHere();
  // Whether this server and `member` say so to each other. Many nonvoters do
  // not among themselves: each would need a connection to every other.
  bool KeepsInTouchWith(raft::NodeId member) const;
  // See Raft::AllowRelays.
  void AllowRelays() { raft_.AllowRelays(); }
  // When `member` was heard last; nullopt: never since this server started.
  std::optional<Instant> HeardFrom(raft::NodeId member) const;
  // Whether a server of another cluster is where `member` is looked for.
  bool HasUntrustedPeer(raft::NodeId member) const;
  // Members that run twice.
  std::vector<CloneConflict> Conflicts() const;
  // Empty, or what a member says of this server: it is the copy of another that
  // runs. From then on it neither votes nor acknowledges anything; members that
  // start later would take its word, and the other's elsewhere.
  const std::string& refusal() const { return refusal_; }
  // Says who leads, if there was no time for it yet.
  void ReportLeader();

  // See Raft::ProposeConfiguration; `done` runs when its entry is committed, or
  // with the errors of Propose. The change may then still be on its way out of
  // joint consensus.
  void ChangeConfiguration(raft::Configuration target, ReadDone done);
  // See Raft::TransferLeadership.
  absl::Status TransferLeadership(raft::NodeId target);
  // Starts a transfer to the successor that LeadershipTransfer chooses. Returns
  // false if this server is not the leader or there is no candidate. The caller
  // repeats the call if no other server takes over.
  bool TransferLeadership(
      TransferReason reason,
      LeadershipTransfer::Filter filter = LeadershipTransfer::AnyVoter);
  // Returns true if that call would choose a voter that it has not tried yet.
  bool HasUntriedSuccessor(TransferReason reason,
                           LeadershipTransfer::Filter filter) const;
  // A leader sends `follower` a snapshot, whether or not it needs one. Has no
  // effect before anything is applied.
  void SendSnapshot(raft::NodeId follower);

  // These three replace corrupt files with what is in memory.
  void RebuildStateStore() { mirror_.Rebuild(); }
  void TakeSnapshot() { snapshots_.TakeNow(); }
  // Drops as much of the log as it can, and takes a snapshot so that the next
  // call can drop the rest.
  void CompactLog() { snapshots_.ReplaceLog(); }

  // `done` runs when the state machine contains everything that was committed
  // before this call (§6.4); rate_limited when too many reads wait; no_leader
  // when that cannot be told here, or when
  // what was committed does not get here in read_timeout: a server that was
  // removed meanwhile waits in vain.
  void Read(ReadDone done);

  // Not those that were removed for good, unless this server is about to tell
  // them; they get a notice.
  bool AcceptsFramesFrom(env::PeerId from) override;
  bool IsMember(env::PeerId peer) override;
  void OnFrame(env::PeerId from, absl::string_view frame) override;
  void OnPeerDown(env::PeerId peer) override;
  std::string NameOf(env::PeerId peer) override;
  absl::Status CheckStart(const env::PeerStart& from) override;
  void OnStartEnded(const env::PeerStart& from) override;
  void OnRefused(env::PeerId peer, absl::string_view why) override;
  void OnUntrustedPeer(env::PeerId peer) override;

  const raft::Raft& raft() const { return raft_; }
  // not_a_member when the committed configuration is without this server: it
  // left, or has yet to learn that it joined.
  absl::Status CheckMembership() const;
  // Returns no_leader if this server leads but has lost its member quorum.
  absl::Status CheckMemberQuorum() const;
  // A member has told that this server was removed, whatever its log says.
  bool dismissed() const { return dismissed_; }
  // `member`, who knows, says that.
  void OnToldOfRemoval(absl::string_view member);

  // Proposals and reads that were not answered yet, forwarded ones included.
  size_t open_requests() const {
    return proposals_.size() + reads_.size() + confirmed_reads_.size() +
           forwarder_.pending();
  }
  // The second machine needs less of the log than it said.
  void OnReleased() { snapshots_.OnReleased(); }
  // See Snapshots::OnKeysSent.
  void OnKeysSent(uint64_t bytes) { snapshots_.OnKeysSent(bytes); }
  // This server has to stop.
  void Fail(const absl::Status& status);

  // Takes no further part: everything that waits is answered, no callback runs
  // any more, and the store is closed when the apply lane gets there. The
  // object has to live on: jobs may be under way.
  void Retire();

 private:
  using Batch = std::vector<raft::Persist>;
  struct Waiting {
    raft::Term term;
    Instant deadline;
    ProposeDone done;
  };

  void ProposeHere(std::string command, ProposeDone done);
  // Puts it into the log.
  absl::StatusOr<raft::EntryId> Enter(std::string command);
  void Await(const raft::EntryId& id, ProposeDone done);
  void Pump();
  void SchedulePump();
  void CancelTimers();
  absl::Status OnRaftFrame(raft::NodeId from, absl::string_view frame);
  void LearnAddress(raft::NodeId from, const ForwardAddress& said);
  void SendMessages(const std::vector<raft::OutgoingMessage>& messages);
  const env::PeerAddress* AddressOf(raft::NodeId node);
  Batch TakeBatch();
  void SubmitWrites();
  void OnWritten(Batch& batch, const absl::Status& status);
  void OnDiskFull(Batch& batch, const absl::Status& status);
  std::vector<raft::NodeId> Successors(LeadershipTransfer::Filter filter) const;
  void ApplyCommitted(const std::vector<raft::EntryPtr>& entries);
  bool ApplyEntry(const raft::Entry& entry);
  bool MayGoOn();
  void AnswerReads(std::vector<raft::ReadResult> results);
  void FinishReads();
  void ArmReadTimer();
  void ExpireReads();
  void EndReads(const absl::Status& status);
  void ArmTimer(Instant deadline);
  void OnTimer();
  void ArmExpiry();
  void ExpireProposals();
  void EndProposals(std::map<raft::LogIndex, Waiting> proposals);
  bool IsCopy() const { return !refusal_.empty(); }
  void SendToOthers(const env::FramePtr& frame);
  // Says that this server is there, and nothing else.
  env::FramePtr HereFrame() const;
  void OnRoleChange(const raft::RoleChange& change);
  void Notify(raft::NodeId node, const std::string& address);
  void OnNotice(raft::NodeId from);
  Forwarder::Hooks ForwarderHooks();

  StateStoreWriter::Hooks MirrorHooks();

  // replica_member_quorum.cc.
  void UpdateMemberQuorum();
  void ReviewMemberQuorum();
  bool ReachesMemberQuorum() const;
  absl::Status CheckMemberQuorum(absl::string_view command) const;

  // replica_snapshot.cc.
  Snapshots::Hooks SnapshotHooks();
  absl::Status InstallSnapshot(const storage::Snapshot& snapshot);
  void FailProposalsUpTo(raft::LogIndex index);

  const env::Environment env_;
  const ReplicaLimits limits_;
  CountedLog bad_frames_;
  raft::Raft raft_;
  fsm::StateMachine* const machine_;
  AsyncStateMachine* const second_;
  const std::shared_ptr<storage::RaftLog> log_;
  absl::AnyInvocable<void(absl::Status)> failed_;
  absl::AnyInvocable<void(const raft::RoleChange&)> role_changed_;
  const std::function<absl::Status()> may_go_on_;
  const std::function<bool()> snapshots_named_;
  const std::function<raft::MemberQuorum()> member_quorum_;
  absl::AnyInvocable<void()> applied_;
  absl::AnyInvocable<void(std::string, ProposeDone)> serve_;
  const std::function<std::optional<std::string>(raft::NodeId)> removed_;
  const std::function<std::string(raft::NodeId)> name_of_;

  CloneDetector starts_;
  absl::flat_hash_map<raft::NodeId, Instant> heard_;
  std::map<raft::NodeId, Instant> strangers_;  // met last, by whom was meant
  std::string refusal_;
  Instant refused_;                              // the last time
  std::optional<raft::RoleChange> leader_news_;  // not said yet
  Instant leader_said_ = Instant() - kLeaderNews;
  int leaders_unsaid_ = 0;

  Snapshots snapshots_;
  StateStoreWriter mirror_;
  Forwarder forwarder_;

  bool pumping_ = false;
  bool pump_posted_ = false;
  bool stopped_ = false;
  bool dismissed_ = false;
  Instant noticed_;  // when the last notice left

  LogWriter log_writer_{env_, log_,
                        [this](const absl::Status& status) { Fail(status); }};
  Batch writes_;  // not yet submitted
  bool writing_ = false;
  bool disk_full_ = false;
  LeadershipTransfer transfer_;
  env::TimerId retry_timer_ = 0;

  env::TimerId member_quorum_timer_ = 0;
  // The number of consecutive reviews that found too few responsive members.
  uint64_t failed_quorum_reviews_ = 0;

  std::map<raft::LogIndex, Waiting> proposals_;
  env::TimerId expiry_timer_ = 0;

  raft::ReadId next_read_;
  std::map<raft::ReadId, ReadDone> reads_;
  struct ConfirmedRead {
    Instant deadline;
    ReadDone done;
  };
  std::multimap<raft::LogIndex, ConfirmedRead> confirmed_reads_;
  env::TimerId read_timer_ = 0;

  Instant deadline_ = Instant::Never();
  Instant timer_at_ = Instant::Never();
  env::TimerId timer_ = 0;

  std::optional<raft::EntryId> addresses_of_;  // what was last read into:
  AddressBook addresses_;
};

}  // namespace jaco::server

#endif  // JACO_SERVER_REPLICA_REPLICA_H_
