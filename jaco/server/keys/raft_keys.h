// The key store of a server: a machine on a lane of its own, fed from the Raft
// log. docs/decisions/0023-key-store.md says why it is so.

#ifndef JACO_SERVER_KEYS_RAFT_KEYS_H_
#define JACO_SERVER_KEYS_RAFT_KEYS_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/base/hash.h"
#include "jaco/base/time.h"
#include "jaco/env/environment.h"
#include "jaco/etcd/proto/rpc.pb.h"
#include "jaco/kv/kept_rows.h"
#include "jaco/kv/rows_place.h"
#include "jaco/kv/watch/watch_hub.h"
#include "jaco/raft/types.h"
#include "jaco/server/keys/access_fence.h"
#include "jaco/server/keys/auto_compaction.h"
#include "jaco/server/keys/key_lane.h"
#include "jaco/server/keys/key_leases.h"
#include "jaco/server/keys/key_question.h"
#include "jaco/server/keys/keys.h"
#include "jaco/server/keys/keys_call.pb.h"
#include "jaco/server/keys/retention.h"
#include "jaco/server/keys/rows_archive.h"
#include "jaco/server/keys/rows_copies.h"
#include "jaco/server/keys/rows_fetch.h"
#include "jaco/server/keys/space_guard.h"
#include "jaco/server/lifecycle/node.h"
#include "jaco/server/replica/second_machine.h"

namespace jaco::server {

// A cluster that uses no keys has nothing of it on disk, and no job on a lane.
class RaftKeys final : public Keys, public SecondMachine {
 public:
  // Commands that somebody waits for, in the log and not in the machine yet:
  // the leader takes no more.
  static constexpr size_t kAwaitedMax = 8192;
  // The same for their bytes, whether somebody still waits or not: the log has
  // them in memory until the machine has applied them.
  static constexpr size_t kBacklogBytesMax = size_t{128} << 20;
  // Reads that wait, for a quorum or for the lane.
  static constexpr size_t kQuestionsMax = 16'384;
  // Commands of one turn: as many, or one beyond the bytes.
  static constexpr size_t kTurnEntriesMax = 1024;
  static constexpr size_t kTurnBytesMax = size_t{4} << 20;
  // A verdict that takes longer is not waited for, nor is an entry that has to
  // be applied before a read.
  static constexpr Duration kPatience = Seconds(10);
  // The same for one that has to be durable before a copy.
  static constexpr Duration kCopyPatience = Seconds(30);
  // Changes become durable after so long, even if they are few.
  static constexpr Duration kFlushAfter = Seconds(60);
  // The log may ask for it sooner, so often.
  static constexpr Duration kFlushEvery = Seconds(10);
  // Between two looks for room.
  static constexpr Duration kRetry = Seconds(1);
  static constexpr Duration kRetryMax = Seconds(300);
  // How often watchers that want it hear how far they are.
  static constexpr Duration kProgressEvery = Seconds(600);

  // `node` outlives this.
  explicit RaftKeys(Node* node);
  ~RaftKeys() override;

  void Write(kv::Command command, Done<kv::Response> done) override;
  void Range(etcdserverpb::RangeRequest request,
             Done<etcdserverpb::RangeResponse> done) override;
  void Read(etcdserverpb::TxnRequest request,
            Done<etcdserverpb::TxnResponse> done) override;
  void Hash(kv::Revision revision,
            Done<etcdserverpb::HashKVResponse> done) override;
  void Probe(absl::AnyInvocable<void(absl::Status)> done) override;
  kv::WatchStreamId OpenWatches(kv::WatchSink* sink) override;
  void AskWatches(kv::WatchStreamId stream,
                  etcdserverpb::WatchRequest request) override;
  void OnRoom(kv::WatchStreamId stream) override;
  void CloseWatches(kv::WatchStreamId stream) override;
  void KeepAlive(int64_t lease,
                 Done<etcdserverpb::LeaseKeepAliveResponse> done) override;
  void TimeToLive(etcdserverpb::LeaseTimeToLiveRequest request,
                  Done<etcdserverpb::LeaseTimeToLiveResponse> done) override;
  void Leases(Done<etcdserverpb::LeaseLeasesResponse> done) override;
  void TidyUp(absl::AnyInvocable<void(absl::Status)> done) override;
  etcdserverpb::ResponseHeader header() const override;
  // See SpaceGuard.
  void SetQuota(uint64_t bytes) { space_.SetQuota(bytes); }
  const SpaceGuard& space() const { return space_; }
  // See AutoCompaction. The leader's holds.
  void SetRetention(const RetentionOptions& options) {
    compaction_.SetRetention(options);
  }

  struct Counts {
    kv::Revision revision = 0;
    kv::Revision compacted = 0;
    size_t watch_streams = 0;
    size_t watchers = 0;
    size_t backlog = 0;            // commands that the machine has yet to apply
    std::optional<size_t> leases;  // only a leader knows
  };
  Counts counts() const {
    return {revision_, compacted_,      streams_.size(),
            watchers_, backlog_.size(), leases_.count()};
  }

  absl::Status Admit(absl::string_view command) override;
  void Await(raft::LogIndex index, ProposeDone done) override;
  raft::LogIndex Release(raft::LogIndex wanted) override;
  absl::StatusOr<bool> CanFollow(const storage::Snapshot& snapshot) override;
  void Serve(const std::string& call, ProposeDone done) override;
  void Leave(bool keep, absl::AnyInvocable<void()> closed) override;

  // Gives an archive that begins with `head` and has all rows, as they are once
  // everything is in them that was applied before this call.
  void Archive(std::string head, Reply<std::shared_ptr<ByteSource>> reply);
  // Takes the rows of an archive to where this server keeps its own, as long as
  // it belongs to no cluster.
  std::shared_ptr<RowsIntake> Intake() const {
    return std::make_shared<RowsIntake>(place_, format_);
  }

  // A fingerprint of everything, for tests: the same on every server that has
  // applied as much. nullopt in the midst of a command.
  struct StateDigest {
    raft::LogIndex applied;
    std::optional<Hash128> hash;
  };
  void Digest(Done<StateDigest> done);
  // A restart is sure to find the rows as of then; for tests.
  raft::LogIndex durable() const { return durable_; }

 private:
  struct Awaited {
    Instant deadline;
    ProposeDone done;
  };
  enum class Phase : uint8_t {
    kUnused,  // nobody has asked for anything
    kClosed,  // the rows are to be opened, or being opened
    kOpen,
  };

  // The log and the rows: raft_keys.cc, raft_keys_turns.cc.
  void OnStateChange();
  void Scan();
  void Go();
  bool MayTakeTurn() const;
  bool HasWork() const;
  KeyTurn NextTurn();
  std::optional<KeyTurn> OpeningTurn();
  void Feed(KeyTurn* turn);
  void Submit(KeyTurn turn);
  void Run(const std::shared_ptr<KeyTurn>& turn);
  void OnTurn(KeyTurn& turn, const absl::Status& status);
  void OnOpened(const KeyTurn& turn);
  void OnWorked(KeyTurn& turn);
  void TakeBack(KeyTurn& turn);
  void HandOut(KeyTurn& turn);
  void StartFlush(kv::KeptRows::FlushJob job);
  void OnDurable(raft::LogIndex durable);
  void RetryOpening();
  void FlushAt(Instant when);
  void ArmExpiry();
  void ExpireAwaited();
  void ArmPatience();
  void GiveUpQuestions();
  raft::LogIndex Reached() const;
  void SetApplied(raft::LogIndex applied);
  void Use();
  std::string History() const;
  void Close(bool keep, std::shared_ptr<KeyLane> lane,
             absl::AnyInvocable<void()> closed);

  // Clients: raft_keys_calls.cc.
  void AskLane(std::unique_ptr<KeyQuestion> question, bool serializable);
  void AskForKeys(std::unique_ptr<KeyQuestion> question, bool serializable);
  void NoteReplayed();
  bool HasReplayed() const;
  void Confirm();
  void AnswerOnceHere(raft::LogIndex index, kv::Response response,
                      Done<kv::Response> done);
  void Enqueue(std::unique_ptr<KeyQuestion> question);
  void AskLeader(const KeysCall& call,
                 absl::AnyInvocable<void(absl::StatusOr<KeysReply>)> done);
  void ServeKeepAlive(kv::LeaseId id, ProposeDone done);
  void ServeTimeToLive(const etcdserverpb::LeaseTimeToLiveRequest& request,
                       ProposeDone done);
  void Order(WatchOrder order);
  void ReleaseHeld();
  void Deliver(kv::WatchStreamId id, etcdserverpb::WatchResponse response);
  void ArmProgress();
  void Fill(etcdserverpb::ResponseHeader* header) const;
  KeyLeases::Hooks LeaseHooks();
  AutoCompaction::Hooks CompactionHooks();

  // Copies of the rows: raft_keys_copies.cc.
  void MakeCopy(raft::LogIndex least, RowsCopies::Made made);
  void ServeFetch(FetchCall call, ProposeDone done);
  void Fetch(FetchCall fetch,
             absl::AnyInvocable<void(absl::StatusOr<FetchReply>)> done);
  RowsFetch::Hooks FetchHooks();
  void EndCopies(absl::AnyInvocable<void()> ended);
  void OnUnreadableCopy(const absl::Status& status);
  bool LogLacksRows() const;
  bool LacksRows() const;
  bool IsOnlyVoter() const;
  std::vector<raft::NodeId> OtherMembers() const;
  bool BeginAnew(const absl::Status& damage);
  void FetchMissing();
  void HandOver();

  Node* const node_;
  const env::Environment env_;
  const kv::RowsPlace place_;
  const kv::RowsFormat format_;
  std::shared_ptr<KeyLane> lane_;
  uint64_t life_ = 0;  // counts the clusters that this server was in
  Phase phase_ = Phase::kUnused;
  bool busy_ = false;         // the lane has a turn
  bool turn_posted_ = false;  // the loop is about to begin one
  bool flushing_ = false;     // the other lane has a job
  bool adopt_ = false;        // rows were received, and are to be opened
  bool reopen_ = false;       // nothing more becomes durable
  bool anew_ = false;         // the rows are damaged, and to be set aside
  bool goes_on_ = false;      // see KeyTurn
  bool news_ = false;         // for the lane, besides entries
  bool has_history_ = false;  // the lane was told

  raft::LogIndex seen_;          // of the log, for commands
  raft::LogIndex last_command_;  // up to there
  // Stale reads and watches from now wait for this command: the last when the
  // server had caught up with what it knew before its start.
  std::optional<raft::LogIndex> replayed_;
  raft::LogIndex fed_;      // to the lane
  raft::LogIndex applied_;  // by the machine
  raft::LogIndex durable_;
  kv::Revision revision_ = kv::kFirstRevision;
  kv::Revision compacted_ = 0;
  size_t watchers_ = 0;

  // Commands that the loop has seen and the machine has not applied.
  std::deque<std::pair<raft::LogIndex, size_t>> backlog_;  // with their bytes
  size_t backlog_bytes_ = 0;

  std::map<raft::LogIndex, Awaited> awaited_;
  std::vector<std::unique_ptr<KeyQuestion>> questions_;
  size_t confirming_ = 0;  // questions that wait for a quorum
  std::vector<std::unique_ptr<KeyQuestion>> to_confirm_;  // not asked for yet
  std::vector<WatchOrder> orders_;
  std::map<kv::WatchStreamId, std::vector<WatchOrder>> held_;  // by a restart
  std::optional<absl::Status> flushed_;
  bool flush_ = false;
  bool notify_progress_ = false;
  bool tidy_up_ = false;
  // They wait for a flush that tidies up, and for the present one.
  std::vector<absl::AnyInvocable<void(absl::Status)>> want_tidy_;
  std::vector<absl::AnyInvocable<void(absl::Status)>> tidying_;

  struct Stream {
    kv::WatchSink* sink = nullptr;
    bool has_room = true;  // as the lane knows it
  };
  std::map<kv::WatchStreamId, Stream> streams_;
  kv::WatchStreamId next_stream_ = 1;

  SpaceGuard space_;
  AccessFence fence_;
  KeyLeases leases_;
  AutoCompaction compaction_;
  RowsCopies copies_;
  RowsFetch fetch_;
  std::vector<std::weak_ptr<RowsArchive>> archives_;  // perhaps being read
  // The last snapshot that CanFollow was asked about, and what it needs.
  std::optional<std::pair<raft::EntryId, raft::LogIndex>> asked_about_;

  size_t handed_over_ = 0;   // how often, for lack of rows
  size_t asked_others_ = 0;  // as a leader that nobody can take over from
  env::TimerId hand_over_timer_ = 0;

  bool lacked_room_ = false;  // since the rows were opened
  Duration retry_ = kRetry;
  env::TimerId retry_timer_ = 0;
  env::TimerId flush_timer_ = 0;
  Instant flush_at_;
  Instant last_flush_;
  env::TimerId expiry_timer_ = 0;
  env::TimerId patience_timer_ = 0;
  env::TimerId progress_timer_ = 0;
};

}  // namespace jaco::server

#endif  // JACO_SERVER_KEYS_RAFT_KEYS_H_
