// The consensus core: a pure function of (state, input, now) with one pulled
// output. It knows no clock, thread, socket, file or allocator of its own; the
// same object runs in jacod and in the simulator.
//
// Use:
//   raft.Step(now, from, message);          // any input ...
//   if (raft.HasReady()) {
//     Ready ready = raft.TakeReady();       // ... then act on all of this:
//     // send messages, write `persist`, apply `committed`, answer `reads`,
//     // call OnDeadline at `deadline`, OnPersisted when a write is durable.
//   }
//
// Time: `now` never goes back from call to call, and was read from the clock
// when the input was there: a lease is judged by it. The clock goes on while
// the process or the machine sleeps. Not thread-safe.

#ifndef JACO_RAFT_RAFT_H_
#define JACO_RAFT_RAFT_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "jaco/base/prng.h"
#include "jaco/base/time.h"
#include "jaco/raft/configurations.h"
#include "jaco/raft/durability.h"
#include "jaco/raft/log.h"
#include "jaco/raft/member_quorum.h"
#include "jaco/raft/message.h"
#include "jaco/raft/options.h"
#include "jaco/raft/progress.h"
#include "jaco/raft/ready.h"
#include "jaco/raft/types.h"

namespace jaco::raft {

class Raft {
 public:
  // A hand-over for the sake of priorities comes at most so often.
  static constexpr int64_t kFitTimeouts = 10;
  // The wait doubles up to this while the lead keeps coming back.
  static constexpr int64_t kFitTimeoutsMax = 320;
  static constexpr int64_t kReadTimeouts = 10;
  // So often a server whose connection to the leader broke stands again soon
  // when nobody is elected.
  static constexpr int kQuickCampaigns = 4;

  // `prng` jitters election timeouts: give every server a different seed.
  Raft(const Options& options, RestoredState restored, Prng prng, Instant now);
  Raft(const Raft&) = default;  // the same state once more
  Raft& operator=(const Raft&) = delete;

  // A message from `from`, whose identity the transport vouches for. Messages
  // of earlier terms, from strangers, repeated, late or out of order do no
  // harm.
  void Step(Instant now, NodeId from, const Message& message);

  // Appends a command to the log of the leader and returns its id: it is
  // committed exactly if an entry with that id is among `committed`. Errors:
  // no_leader (not the leader), rate_limited, too_large.
  absl::StatusOr<EntryId> Propose(Instant now, std::string command);

  // Begins the change to `target`, whose `outgoing` is empty: any change of
  // voters, learners and addresses at once. A change of voters goes through
  // joint consensus (§4.3), which is left by itself when it is committed.
  // Returns the id of the first configuration entry. Errors: no_leader,
  // conflict (a change is under way, or this leader has committed nothing yet:
  // try again), validation_failed.
  absl::StatusOr<EntryId> ProposeConfiguration(Instant now,
                                               Configuration target);

  // Hands leadership to the voter `target`, which is not about to leave, once
  // it has the whole log (§3.10). Until it took over, or an election timeout
  // has passed without that, Propose answers no_leader, and there is no lease.
  // Errors: no_leader, validation_failed.
  absl::Status TransferLeadership(Instant now, NodeId target);

  // Asks for the index that a linearizable read must wait for (§6.4); followers
  // ask their leader. Answered in Ready.reads, with no_leader when no leader is
  // known or it did not answer within an election timeout, or when this server
  // leads and cannot commit anything for kReadTimeouts of them, with
  // rate_limited when too many wait. `now` is not from before the read was
  // asked for. `id` was never used before, not even before a restart: an answer
  // may arrive that late, and must not be taken for that to another question.
  void RequestRead(Instant now, ReadId id);

  // The connection to `node` was reset or refused. A follower of that node does
  // not wait for its election timeout, unless it promised to (lease_reads):
  // PreVote and CheckQuorum make a false alarm harmless.
  void OnPeerDown(Instant now, NodeId node);

  // Time has reached Ready.deadline. Early or spurious calls do no harm.
  void OnDeadline(Instant now);

  // Every write up to and including `upto` is durable.
  void OnPersisted(Instant now, PersistId upto);

  // There is no room for the oldest write, which is tried again at `next_try`.
  // Whoever leads goes on to, for reads; until OnPersisted this server does not
  // stand for election.
  void OnWriteRefused(Instant now, Instant next_try);

  // The state machine contains everything up to `upto`.
  void OnApplied(Instant now, LogIndex upto);

  // Forgets the entries up to `index`, which is applied: they are not needed to
  // restart from (see storage), and a follower that needs them gets a snapshot.
  // Goes no further than durable(); before the log's start it has no effect.
  // The entries go to `dropped`, if there is one: to free many takes a while.
  void CompactTo(LogIndex index, std::vector<EntryPtr>* dropped = nullptr);

  // The configuration that holds as of `index`, in [log().start(), last()].
  const Configuration& ConfigurationAt(LogIndex index) const {
    return configurations_.At(index);
  }

  // The leader's side of a snapshot that Ready asked for: the follower has
  // installed that of `snapshot`; or it did not work, and is asked for again at
  // the next heartbeat. Both are ignored when they come too late to matter.
  void OnSnapshotSent(Instant now, NodeId peer, LogIndex session,
                      EntryId snapshot);
  void OnSnapshotFailed(Instant now, NodeId peer);

  // The follower's side: the state machine has been replaced by the snapshot of
  // `last`, with `configuration` in force there, which is durable. False, and
  // nothing is changed, when it is of no use: everything in it is committed
  // here already, or this server leads. Committed entries up to `last` that
  // were handed out and not applied yet are superseded.
  bool CanInstallSnapshot(const EntryId& last) const;
  bool InstallSnapshot(Instant now, EntryId last, Configuration configuration);

  // Clients of `peer` wait for what this leader commits: for a heartbeat
  // interval it hears all as soon as anybody does.
  void Hurry(Instant now, NodeId peer);

  // All members know Relay, from now on.
  void AllowRelays() { may_relay_ = true; }

  // Makes this leader commit only entries that `quorum` has too. Holds until
  // the next call, also in later terms. Requires Options::member_quorum.
  void SetMemberQuorum(Instant now, MemberQuorum quorum);
  const MemberQuorum& member_quorum() const { return member_quorum_; }

  // False when TakeReady would return nothing to do and the same deadline.
  bool HasReady() const { return dirty_; }
  Ready TakeReady();

  NodeId id() const { return options_.id; }
  const Options& options() const { return options_; }
  // In place of Options::address.
  void SetAddress(std::string address) { address_ = std::move(address); }
  Term term() const { return hard_state_.term; }
  Role role() const;
  // See RestoredState::repair_above.
  bool repairing() const { return repair_above_ > Term(); }
  // A server that lacks what we have asked for our vote, and no leader was
  // heard of since. Its configuration, which may not be committed, lets us
  // vote, while by ours we are a learner: perhaps nobody but us can win.
  bool is_needed() const { return is_needed_; }
  NodeId leader() const { return leader_; }
  // A server that does not lead stands then, unless it hears of a leader.
  Instant election_deadline() const { return election_deadline_; }
  LogIndex commit() const { return commit_; }
  LogIndex applied() const { return applied_; }
  EntryId last() const { return log_.last(); }
  const HardState& hard_state() const { return hard_state_; }
  // That of the last snapshot that was installed: applied() may be there before
  // the log is durable up to it.
  LogIndex installed() const { return installed_; }
  // What would be found after a crash now.
  LogIndex durable() const { return durability_.index(); }
  const HardState& durable_hard_state() const {
    return durability_.hard_state();
  }
  const Log& log() const { return log_; }
  const Configuration& configuration() const {
    return configurations_.current();
  }
  LogIndex configuration_index() const { return configurations_.index(); }
  // data_loss, for good: a leader's log lacks what is committed here, as an
  // operator may have brought the cluster back without it (decision 0011). This
  // server has to stop. Otherwise OK.
  const absl::Status& failure() const { return failure_; }
  // The same for states that differ in times, jitter and open reads only, as
  // good as never for others. Server i is called names[i - 1] in it; no names:
  // by its own.
  uint64_t Fingerprint(const std::vector<NodeId>& names = {}) const;
  // How much a server counts against its limits: reads that wait, and as a
  // leader bytes of entries that were not handed out to be applied.
  size_t waiting() const;
  // Whether this server leads, and a quorum has promised it not to elect anyone
  // else at `now`.
  bool HoldsLease(Instant now) const;
  // What the leader knows of the others; nullptr for other roles.
  const std::vector<Progress>* progress() const;
  // Returns the leader's record of the peer `node`, or null if there is none.
  const Progress* ProgressOf(NodeId node) const;
  // Returns true for this server, and for a peer that has responded to this
  // leader within an election timeout. A new leader assumes that all have.
  bool IsResponsive(NodeId node) const;
  // This server leads, and a quorum without it has written all of the log: so
  // they have room for votes as well, and one of them could be elected.
  bool CanDoWithoutUs() const;
  // Who has granted a (pre-)candidate what it asked for; nullptr for others.
  const std::vector<NodeId>* granted() const;
  // A follower's log equals its leader's up to here; 0 for other roles.
  LogIndex matched() const;

 private:
  // `match`, `acknowledged`, `round` and `answer_due` are about the present
  // leader.
  struct Follower {
    LogIndex match;         // our log equals the leader's up to here
    LogIndex acknowledged;  // the durable part of it that it need not be told
    uint64_t round = 0;     // the highest that the leader has sent
    LogIndex session;       // the same
    // The leader is owed an answer, however far the disk has come.
    bool answer_due = false;
    // A granted vote that waits until it is durable.
    std::optional<NodeId> vote_for;
    // Reads that the leader was asked for, each with when to give up.
    std::map<ReadId, Instant> reads;
  };
  struct Candidate {
    bool pre_vote = true;
    uint64_t transfer = 0;  // not 0: on the leader's word, its number
    // The requests have left: our own vote is durable.
    bool asked = false;
    std::vector<NodeId> granted;
    std::vector<NodeId> refused;
  };
  struct Read {
    NodeId from;
    ReadId id;
    Instant expiry;  // of one that waits
  };
  struct ReadRound {
    uint64_t round = 0;
    LogIndex index;
    std::vector<Read> reads;
  };
  struct Transfer {
    NodeId target;
    Instant deadline;
    bool told = false;
    bool tell_due = true;  // once more with every heartbeat: it may be lost
  };
  // Rounds from `round` on were sent at `since` or later.
  struct Beat {
    uint64_t round;
    Instant since;
  };
  // The last that was heard from a leader; outlives roles and terms.
  struct Contact {
    Term term;
    NodeId leader;
    Instant at;
    uint64_t transfers_over = 0;  // the highest in this term
  };
  // A batch is the entries and the round of reads that leave together.
  struct Linger {
    LogIndex last;  // of the last batch
    uint64_t round = 0;
    Instant calm_at;  // a batch that comes sooner makes the leader busy
    bool busy = false;
    Instant deadline = Instant::Never();  // for what is kept back
    uint64_t answers = 0;                 // numbers Progress::quick_answer
  };
  struct Relays {
    LogIndex sent;  // never beyond the commit index
    // `sent` as of the last heartbeats, the latest first.
    std::array<LogIndex, 4> sent_at_heartbeat;
    Instant next_at;  // no relay leaves before
  };
  struct Leader {
    // All members but this server, by id, and those that are leaving.
    std::vector<Progress> peers;
    LogIndex first_of_term;  // the no-op that opened the term
    Instant heartbeat_deadline;
    uint64_t round = 0;  // of the last leadership confirmation that was sent
    std::vector<Read> reads_waiting;         // for the next round, by expiry
    std::vector<ReadRound> reads_in_flight;  // ascending rounds
    size_t uncommitted_bytes = 0;  // of entries that were not handed out
    std::optional<Transfer> transfer;
    uint64_t transfers_over = 0;  // those that were told and given up
    std::deque<Beat> beats;       // ascending; those that may still matter
    LogIndex commit_at_heartbeat;
    Linger linger;
    Relays relays;
  };

  // Elections: raft_election.cc.
  void BecomeFollower(Instant now, Term term, NodeId leader);
  void StartPreVote(Instant now);
  void RequestVotes(bool pre_vote, uint64_t transfer);
  void AskWhoLeads(Instant now);
  void StartElection(Instant now, uint64_t transfer);
  void AskForVotes();
  void CountVote(Instant now, NodeId voter, bool granted);
  void BecomeLeader(Instant now);
  void Handle(Instant now, NodeId from, const RequestVoteRequest& request);
  void Handle(Instant now, NodeId from, const RequestVoteResponse& response);
  bool MayGrant(const RequestVoteRequest& request, NodeId candidate) const;
  bool YieldsTo(const RequestVoteRequest& request, NodeId other) const;
  bool HeardFromLeaderLately(Instant now) const;
  bool LeaderGaveUp(Instant now, const RequestVoteRequest& request,
                    NodeId candidate) const;
  bool MayFollowHandOver(Instant now, Term term, uint64_t transfer) const;
  void ResetElectionDeadline(Instant now);
  void SetCampaignDeadline(Instant now);
  Duration Deference(Duration most) const;
  bool CheckQuorum(Instant now);
  Instant QuorumContact(Instant now) const;
  void ReleaseVote();
  void EndRepair();

  // Replication: raft_replication.cc.
  void Handle(Instant now, NodeId from, const AppendEntriesRequest& request);
  void Handle(Instant now, NodeId from, const AppendEntriesResponse& response);
  void AppendFromLeader(const AppendEntriesRequest& request);
  void AppendToLog(EntryPtr entry);
  void TruncateLogFrom(LogIndex index);
  void CheckCommitted(const EntryId& id);
  void RejectAppend(NodeId to, const AppendEntriesRequest& request);
  void ReleaseAcknowledgement();
  void OnRejected(Progress& peer, const AppendEntriesResponse& response);
  void AppendOwn(EntryKind kind, std::string data);
  void AdvanceCommit();
  void SetCommit(LogIndex index);
  void TellCommit(Progress& peer);
  void SendAppends();
  void SendAppendsTo(Progress& peer);
  void SendAppend(Progress& peer);
  bool MayStreamTo(const Progress& peer) const;

  // Messages that wait for more: raft_linger.cc.
  bool MayLinger() const;
  bool GathersEntries() const;
  bool BeginBatch();
  void SendUrgentAppends();
  bool IsUrgent(const Progress& peer) const;
  bool IsInFastestMemberQuorum(const Progress& peer) const;
  void NoteQuickAnswer(Progress& peer, const AppendEntriesResponse& response);
  template <typename Predicate>
  bool IsQuorumWith(Predicate counts) const;

  // Entries that learners pass on: raft_relay.cc.
  void Handle(Instant now, NodeId from, const Relay& relay);
  void PassOn(const Relay& relay, absl::Span<const NodeId> places);
  bool UsesRelays() const;
  bool TakesRelays(const Progress& peer) const;
  Instant RelayDeadline() const;
  void SendRelays();
  void ReviewRelays();
  void ServeDirectly(Progress& peer);

  // Membership and hand-over: raft_membership.cc.
  absl::Status CheckChange(const Configuration& target) const;
  bool MayCampaign() const;
  std::string OwnAddress() const;
  bool MayNotKnowUs(const Progress& peer) const;
  void SyncPeers(Instant now);
  Progress& AddPeer(Instant now, NodeId node);
  void KeepStranger(Instant now, NodeId node);
  bool TellsOfDeparture(const Progress& peer) const;
  void DropDeparted(Instant now);
  void OnCommitAdvanced(Instant now);
  void LeaveJoint(Instant now);
  void StepAside(Instant now);
  void StandSoon(Instant now);
  bool StaysVoter(NodeId node) const;
  void TellTransferTarget();
  TimeoutNow TimeoutNowMessage() const;
  void ExpireTransfer(Instant now);
  void PreferHigherPriority(Instant now);
  void Handle(Instant now, NodeId from, const TimeoutNow& request);

  // Leases: raft_lease.cc.
  void NoteContact(Instant now, NodeId leader,
                   const AppendEntriesRequest& request);
  void StartBeat(Instant now);
  Duration Promise() const;
  void NotePromise(Progress& peer, const AppendEntriesResponse& response);
  void EndLease();

  // Snapshots: raft_snapshot.cc.
  void AskForSnapshots(Ready& ready);

  // Reads: raft_read.cc.
  void Handle(Instant now, NodeId from, const ReadIndexRequest& request);
  void Handle(Instant now, NodeId from, const ReadIndexResponse& response);
  void AskLeaderForRead(Instant now, ReadId id);
  void ExpireReads(Instant now);
  void ExpireWaitingReads(Instant now);
  void StartReadRound();
  void FinishReadRounds();
  void AnswerRead(const Read& read, LogIndex index);
  bool AnswerByLease(Instant now, const Read& read);
  size_t OpenReads() const;
  std::vector<Read> TakeReads();
  void RefuseReads(const std::vector<Read>& reads);

  // Queues `body`, which is one of the alternatives of Message.
  template <typename Body>
  void Send(NodeId to, Body body) {
    AddMessage(to).emplace<Body>(std::move(body));
  }
  Message& AddMessage(NodeId to);
  Progress* FindPeer(NodeId id);
  absl::Status NotLeaderError() const;
  absl::Status TransferError() const;
  Instant NextDeadline() const;
  void Heartbeat(Instant now);
  bool DiskStalled(Instant now) const;
  bool DiskTakesVotes(Instant now) const;
  bool CheckDisk(Instant now);
  LogIndex CommittedHere() const;
  void TakeCommitted(Ready& ready);

  const Options options_;
  std::string address_;  // see Options::address
  Prng prng_;
  HardState hard_state_;
  Log log_;
  Configurations configurations_;
  Durability durability_;
  std::variant<Follower, Candidate, Leader> state_;
  NodeId leader_;
  LogIndex commit_;
  LogIndex handed_out_;  // of the committed entries
  LogIndex applied_;
  LogIndex installed_;
  absl::Status failure_;
  Term repair_above_;  // 0: nothing is missing
  Instant election_deadline_;
  bool is_needed_ = false;
  bool may_relay_ = false;
  MemberQuorum member_quorum_;
  int quick_campaigns_ = 0;  // that are left
  // After a restart the one that may have been right before it.
  std::optional<Contact> contact_;
  // What was promised before the last restart, if anything was, holds until
  // then, and what was known of hand-overs in that term is forgotten.
  Instant forgetful_until_;
  // Until then a preferred server has to be fit for so many election timeouts.
  Instant wary_until_;
  int64_t wary_timeouts_ = kFitTimeouts;
  const Term restart_term_;
  Instant now_;  // of the last input

  bool dirty_ = true;
  std::vector<OutgoingMessage> messages_;
  std::vector<ReadResult> read_results_;
  std::optional<RoleChange> reported_;
};

}  // namespace jaco::raft

#endif  // JACO_RAFT_RAFT_H_
