// The part of the key store that is not for the loop: rows, machine and
// watches. The loop hands it a turn at a time, so that everything happens in
// one order, in the simulator as in production.

#ifndef JACO_SERVER_KEYS_KEY_LANE_H_
#define JACO_SERVER_KEYS_KEY_LANE_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/env/file_system.h"
#include "jaco/etcd/proto/rpc.pb.h"
#include "jaco/kv/command.pb.h"
#include "jaco/kv/kept_rows.h"
#include "jaco/kv/machine/lessor.h"
#include "jaco/kv/machine/machine.h"
#include "jaco/kv/rows_place.h"
#include "jaco/kv/watch/watch_hub.h"
#include "jaco/raft/types.h"
#include "jaco/server/keys/current_rows.h"
#include "jaco/server/keys/key_question.h"

namespace jaco::server {

// The note that says which history the rows are of (KeyTurn::history). The
// machine has notes of other names.
inline constexpr absl::string_view kHistoryNote = "history";
// The history of the keys that `cluster_id` has used from the entry at `since`
// on.
std::string HistoryOf(absl::string_view cluster_id, raft::LogIndex since);

struct KeyEntry {
  raft::EntryPtr entry;  // a command of the key store
  bool awaited = false;  // somebody here wants its verdict
  // The command, where the lane has parsed it already.
  std::optional<kv::Command> command = std::nullopt;
};

// From a client's stream of watches. Streams have the loop's numbers.
struct WatchOrder {
  enum class Kind : uint8_t { kOpen, kAsk, kRoom, kNoRoom, kClose };
  Kind kind = Kind::kOpen;
  kv::WatchStreamId stream = 0;
  etcdserverpb::WatchRequest request = {};  // of kAsk
};

// One job of the lane: what the loop gives, and what it gets.
struct KeyTurn {
  enum class Opening : uint8_t {
    kNo,
    kOpen,   // the rows, perhaps once more; nothing else is in the turn
    kAdopt,  // the same, with those that were received
    kAnew,   // the same, but damaged ones are set aside, and there are none
  };
  Opening opening = Opening::kNo;
  // Names the cluster's use of keys from its first one on; empty: there was
  // none. Rows of another are left over from a cluster that is gone.
  std::string history;
  std::vector<KeyEntry> entries;  // those that follow
  raft::LogIndex upto;            // the log has no others up to here
  std::vector<std::unique_ptr<KeyQuestion>> questions;
  std::vector<WatchOrder> orders;
  std::optional<absl::Status> flushed;  // what a FlushJob has returned
  bool flush = false;                   // even if little has changed
  bool tidy_up = false;                 // has the next flush free space
  bool notify_progress = false;         // to watchers that want that

  // From here on it is the lane that fills it. Questions that were not answered
  // stay where they are.
  bool opened = false;    // false after an Opening: there is no room for that
  bool has_rows = false;  // perhaps those of before
  std::string note;       // for operators
  std::vector<std::pair<raft::LogIndex, std::string>> verdicts;  // KeysReplies
  std::vector<std::unique_ptr<KeyQuestion>> answered;
  std::vector<std::unique_ptr<KeyQuestion>> failed;  // they met the damage
  std::vector<std::pair<kv::WatchStreamId, etcdserverpb::WatchResponse>>
      responses;
  // A ttl of 0: it has ended.
  std::vector<kv::GrantedLease> leases;
  kv::KeptRows::FlushJob flush_job;  // to run now
  bool tidies_up = false;            // the flush job does
  uint64_t bytes = 0;                // of the rows
  bool lacks_room = false;  // the disk is nearly full; known after a flush
  raft::LogIndex applied;
  raft::LogIndex durable;
  kv::Revision revision = 0;
  kv::Revision compacted = 0;  // there is no history below
  size_t watchers = 0;
  bool goes_on = false;  // the lane has more to do, even if nothing comes
  bool broken = false;   // nothing more becomes durable before an Opening
  // The rows were found damaged: an Opening has to be next. Answers were given
  // before that, and count; progress is not reported.
  absl::Status damage;
};

// One turn at a time, on the lane's thread unless it is brief.
class KeyLane {
 public:
  // A step of the machine, a question or a watch reads so many rows; so many
  // that are not the last one fit into a turn. Writes wait for the end of a
  // turn, which costs little: long questions take many short ones.
  static constexpr int64_t kRowsPerStep = 1000;
  static constexpr int kStepsPerTurn = 4;
  // Responses to one stream, in one turn: it is told whether there is room for
  // more before the next one.
  static constexpr size_t kStreamBytesPerTurn = size_t{1} << 20;
  // A brief turn has no more keys, bytes of their values, and responses to
  // watchers: less than a millisecond of work.
  static constexpr size_t kBriefKeys = 128;
  static constexpr size_t kBriefBytes = size_t{256} << 10;
  static constexpr size_t kBriefResponses = 512;

  KeyLane(kv::RowsPlace place, kv::RowsFormat format);
  ~KeyLane();

  // An error means that the server has to stop. Damage is none: others may have
  // the rows.
  absl::Status Run(env::FileSystem& fs, KeyTurn& turn);
  // The same for the loop, which saves two changes of threads, if the turn is
  // brief and needs no file. nullopt: it is one for Run.
  std::optional<absl::Status> RunIfBrief(KeyTurn& turn);

 private:
  // One stream as the hub sees it.
  class Stream;

  absl::Status Open(env::FileSystem& fs, KeyTurn& turn);
  absl::Status OpenRows(env::FileSystem& fs, KeyTurn& turn);
  absl::Status OpenPresent(env::FileSystem& fs);
  absl::StatusOr<std::string> ReadHistory();
  absl::Status NoteHistory(const std::string& history);
  absl::Status Work(KeyTurn& turn);
  absl::Status Apply(KeyTurn& turn);
  absl::Status Serve(KeyTurn& turn);
  bool IsBrief(const KeyTurn& turn) const;
  absl::Status Expect(KeyTurn& turn);
  absl::Status BeginNext();
  void Conclude(kv::Verdict verdict, KeyTurn& turn);
  void TellLeases(raft::LogIndex index, const kv::Verdict& verdict,
                  KeyTurn& turn) const;
  void Publish(const kv::Events& events);
  absl::Status Answer(KeyTurn& turn);
  bool MayAnswer(const KeyQuestion& question) const;
  absl::Status Watch(KeyTurn& turn);
  void Follow(const WatchOrder& order);
  void Ask(kv::WatchStreamId in_hub, const etcdserverpb::WatchRequest& request);
  void Flush(KeyTurn& turn);
  absl::Status LookForRoom(env::FileSystem& fs, KeyTurn& turn);
  void Report(KeyTurn& turn);
  void TakeOrders(KeyTurn& turn);
  void GiveResponses(KeyTurn& turn);
  // Something that was applied before the rows were opened once more is not
  // there yet.
  bool IsBehind() const { return machine_->applied() < highest_; }

  const kv::RowsPlace place_;
  const kv::RowsFormat format_;
  uint64_t room_to_open_;  // as the next look for it asks
  std::unique_ptr<kv::KeptRows> kept_;
  std::unique_ptr<kv::Machine> machine_;
  std::string history_;  // as the rows have it
  bool broken_ = false;  // nothing more becomes durable
  bool tidy_up_ = false;
  raft::LogIndex highest_;

  std::deque<KeyEntry> entries_;
  raft::LogIndex upto_;
  std::optional<KeyEntry> current_;  // the machine is at it
  std::vector<kv::LeaseId> ending_;  // by that, perhaps
  int steps_ = 0;                    // in this turn

  CurrentRows rows_;
  std::unique_ptr<kv::WatchHub> hub_;
  kv::Revision published_ = 0;
  std::deque<WatchOrder> orders_;
  std::map<kv::WatchStreamId, std::unique_ptr<Stream>> streams_;
  std::vector<kv::WatchStreamId> full_;  // they took what a turn takes
  std::vector<std::pair<kv::WatchStreamId, etcdserverpb::WatchResponse>>
      responses_;  // of this turn
};

}  // namespace jaco::server

#endif  // JACO_SERVER_KEYS_KEY_LANE_H_
