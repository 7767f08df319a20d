#include "jaco/server/keys/key_lane.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <variant>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/base/check.h"
#include "jaco/kv/command.pb.h"
#include "jaco/server/keys/keys_reply.h"
#include "jaco/server/keys/turn_keys.h"
#include "jaco/storage/damage.h"

namespace jaco::server {
namespace {

// Room for so many openings of the rows has to be left on the disk.
constexpr uint64_t kReserve = 2;

// Compactions add nothing to the rows. The flush that writes a large deletion
// may lack room until one lets it leave out what was deleted.
bool IsCompaction(const KeyEntry& entry) {
  kv::Command command;
  return ParseKeysEntry(*entry.entry, &command) && command.has_compact();
}

// The leases that the command ends, if it does not fail.
std::vector<kv::LeaseId> EndedBy(const kv::Command& command) {
  if (command.has_lease_revoke()) return {command.lease_revoke().id()};
  const auto& expired = command.leases_expired().ids();
  return {expired.begin(), expired.end()};
}

}  // namespace

std::string HistoryOf(absl::string_view cluster_id, raft::LogIndex since) {
  return absl::StrCat(cluster_id, "/", since.value());
}

// Has room for what one turn takes back, if the client has room at all.
class KeyLane::Stream final : public kv::WatchSink {
 public:
  Stream(kv::WatchStreamId id, KeyLane* lane) : id_(id), lane_(lane) {}

  bool HasRoom() const override {
    return client_has_room && bytes_ < kStreamBytesPerTurn;
  }
  void Send(etcdserverpb::WatchResponse response) override {
    const bool had_room = bytes_ < kStreamBytesPerTurn;
    bytes_ += response.ByteSizeLong();
    if (had_room && bytes_ >= kStreamBytesPerTurn) lane_->full_.push_back(id_);
    lane_->responses_.emplace_back(id_, std::move(response));
  }
  void BeginTurn() { bytes_ = 0; }

  bool client_has_room = true;
  kv::WatchStreamId in_hub = 0;

 private:
  const kv::WatchStreamId id_;
  KeyLane* const lane_;
  size_t bytes_ = 0;  // in this turn
};

KeyLane::KeyLane(kv::RowsPlace place, kv::RowsFormat format)
    : place_(std::move(place)),
      format_(std::move(format)),
      room_to_open_(format_.room_to_open) {}

KeyLane::~KeyLane() = default;

absl::Status KeyLane::Run(env::FileSystem& fs, KeyTurn& turn) {
  steps_ = 0;
  const bool flushed = turn.flushed.has_value();
  absl::Status status =
      turn.opening == KeyTurn::Opening::kNo ? Work(turn) : Open(fs, turn);
  if (storage::IsDamage(status)) {
    turn.damage = std::move(status);
    TakeOrders(turn);
    GiveResponses(turn);
    return absl::OkStatus();
  }
  if (status.ok() && flushed) status = LookForRoom(fs, turn);
  turn.has_rows = kept_ != nullptr;
  if (status.ok() && turn.has_rows) Report(turn);
  return status;
}

std::optional<absl::Status> KeyLane::RunIfBrief(KeyTurn& turn) {
  if (!IsBrief(turn)) return std::nullopt;
  const TurnKeys needed = KeysOf(turn);
  // Each watcher may get a value, and so may each other use of its key.
  const size_t copies = turn.entries.empty() ? 1 : 1 + hub_->watchers();
  size_t written = 0;
  for (const KeyEntry& entry : turn.entries) {
    written = std::max(written, entry.entry->data.size());
  }
  if (!needed.is_all || needed.keys.size() > kBriefKeys ||
      written * std::max<size_t>(needed.keys.size(), 1) * copies >
          kBriefBytes ||
      !kept_->HasAtHand(needed.keys, kBriefBytes / copies)) {
    return std::nullopt;
  }
  steps_ = 0;
  const absl::Status status = Serve(turn);
  if (status.ok()) Report(turn);
  turn.has_rows = true;
  turn.goes_on |= kept_->WantsFlush();
  return status;
}

// Nothing is left of earlier turns, and this one has few commands and questions
// and nothing else.
bool KeyLane::IsBrief(const KeyTurn& turn) const {
  const bool is_plain = turn.history.empty() && turn.orders.empty() &&
                        !turn.flushed.has_value() && !turn.flush &&
                        !turn.tidy_up && !turn.notify_progress;
  const bool is_idle = entries_.empty() && !current_.has_value() &&
                       orders_.empty() && full_.empty() && !hub_->HasWork() &&
                       !broken_ && kept_->HasRoom() && !kept_->WantsFlush();
  size_t bytes = 0;
  for (const KeyEntry& entry : turn.entries) bytes += entry.entry->data.size();
  return is_plain && is_idle &&
         turn.entries.size() + turn.questions.size() <= kBriefKeys &&
         turn.entries.size() * hub_->watchers() <= kBriefResponses &&
         bytes <= kBriefBytes;
}

// ---- The rows.

// Rows are opened once more when nothing of them can become durable any more,
// or when better ones have come.
absl::Status KeyLane::Open(env::FileSystem& fs, KeyTurn& turn) {
  if (kept_ != nullptr && turn.opening == KeyTurn::Opening::kOpen) {
    // The present ones answer until there is room. Where it does not come, the
    // next ones make do with less: only they can give any back.
    const absl::Status room = place_.CheckRoom(fs, room_to_open_);
    if (absl::IsResourceExhausted(room)) {
      room_to_open_ /= 2;
      return absl::OkStatus();
    }
    if (!room.ok()) return room;
  }
  room_to_open_ = format_.room_to_open;
  entries_.clear();
  current_.reset();
  machine_ = nullptr;
  kept_ = nullptr;
  absl::Status status;
  if (turn.opening == KeyTurn::Opening::kAdopt) status = place_.Adopt(fs);
  if (turn.opening == KeyTurn::Opening::kAnew) status = place_.SetAside(fs);
  if (status.ok()) status = OpenRows(fs, turn);
  if (absl::IsResourceExhausted(status)) {
    turn.note = std::string(status.message());
    kept_ = nullptr;
    return absl::OkStatus();
  }
  if (!status.ok()) return status;
  absl::StatusOr<std::unique_ptr<kv::Machine>> machine =
      kv::Machine::Open(kept_->rows());
  if (!machine.ok()) return machine.status();
  machine_ = *std::move(machine);
  broken_ = false;
  upto_ = machine_->applied();
  rows_.Set(&kept_->rows());
  if (hub_ == nullptr) {
    hub_ = std::make_unique<kv::WatchHub>(rows_);
    published_ = rows_.revision();
  } else if (rows_.revision() > published_) {
    hub_->OnRowsReplaced();
    published_ = rows_.revision();
  }
  turn.opened = true;
  return absl::OkStatus();
}

absl::Status KeyLane::OpenRows(env::FileSystem& fs, KeyTurn& turn) {
  absl::Status status = OpenPresent(fs);
  if (!status.ok()) return status;
  absl::StatusOr<std::string> history = ReadHistory();
  if (!history.ok()) return history.status();
  history_ = *std::move(history);
  // A copy may be of a history that begins later than this server knows.
  if (history_ == turn.history || turn.opening == KeyTurn::Opening::kAdopt) {
    return absl::OkStatus();
  }
  history_.clear();
  kept_ = nullptr;
  status = place_.ClearRows(fs);
  return status.ok() ? OpenPresent(fs) : status;
}

absl::StatusOr<std::string> KeyLane::ReadHistory() {
  std::string history;
  const absl::Status read = kept_->rows().ScanNotes(
      kHistoryNote, [&](absl::string_view, absl::string_view value) {
        history = std::string(value);
        return false;
      });
  if (!read.ok()) return read;
  return history;
}

absl::Status KeyLane::NoteHistory(const std::string& history) {
  if (history.empty() || !history_.empty() || !kept_->HasRoom()) {
    return absl::OkStatus();
  }
  history_ = history;
  kv::Rows& rows = kept_->rows();
  return rows.Write(
      {.applied = rows.applied(),
       .revision = rows.revision(),
       .notes = {{.name = std::string(kHistoryNote), .value = history}}});
}

absl::Status KeyLane::OpenPresent(env::FileSystem& fs) {
  const absl::Status status = place_.Settle(fs);
  if (!status.ok()) return status;
  auto opened = format_.open(fs, place_.rows());
  if (!opened.ok()) return opened.status();
  kept_ = *std::move(opened);
  return absl::OkStatus();
}

void KeyLane::Flush(KeyTurn& turn) {
  const bool is_asked =
      turn.flush || std::any_of(turn.questions.begin(), turn.questions.end(),
                                [this](const auto& question) {
                                  return question->durable > kept_->durable();
                                });
  tidy_up_ |= turn.tidy_up;
  if (broken_ || kept_->flushing()) return;
  const bool is_dirty = machine_->applied() > kept_->durable();
  if (!kept_->WantsFlush() && !(is_asked && is_dirty) && !tidy_up_) return;
  turn.tidies_up = std::exchange(tidy_up_, false);
  if (turn.tidies_up) kept_->TidyUp();
  turn.flush_job = kept_->BeginFlush();
}

// Before there is none left: then deletions would have to wait, too.
absl::Status KeyLane::LookForRoom(env::FileSystem& fs, KeyTurn& turn) {
  const absl::Status room =
      place_.CheckRoom(fs, kReserve * format_.room_to_open);
  turn.lacks_room = absl::IsResourceExhausted(room);
  return turn.lacks_room ? absl::OkStatus() : room;
}

void KeyLane::Report(KeyTurn& turn) {
  highest_ = std::max(highest_, machine_->applied());
  GiveResponses(turn);
  turn.applied = machine_->applied();
  turn.durable = kept_->durable();
  turn.revision = rows_.revision();
  turn.compacted = rows_.compacted();
  turn.bytes = kept_->bytes();
  turn.watchers = hub_ == nullptr ? 0 : hub_->watchers();
  const bool applies =
      kept_->HasRoom() && (current_.has_value() || !entries_.empty());
  const bool answers = std::any_of(
      turn.questions.begin(), turn.questions.end(),
      [this](const auto& question) { return MayAnswer(*question); });
  const bool watches =
      !IsBehind() && (!orders_.empty() || !full_.empty() || hub_->HasWork());
  turn.goes_on = applies || answers || watches;
  turn.broken = broken_;
}

void KeyLane::GiveResponses(KeyTurn& turn) {
  for (const auto& [id, response] : responses_) {
    const auto stream = streams_.find(id);
    if (stream != streams_.end()) stream->second->BeginTurn();
  }
  turn.responses = std::exchange(responses_, {});
}

// ---- A turn.

absl::Status KeyLane::Work(KeyTurn& turn) {
  if (turn.flushed.has_value()) {
    const absl::Status flushed = kept_->EndFlush(*std::move(turn.flushed));
    broken_ = absl::IsResourceExhausted(flushed);
    if (!flushed.ok() && !broken_) return flushed;
  }
  absl::Status status = NoteHistory(turn.history);
  if (status.ok()) status = Expect(turn);
  if (status.ok()) status = Serve(turn);
  if (status.ok()) status = Watch(turn);
  if (status.ok()) Flush(turn);
  return status;
}

absl::Status KeyLane::Serve(KeyTurn& turn) {
  std::move(turn.entries.begin(), turn.entries.end(),
            std::back_inserter(entries_));
  turn.entries.clear();
  upto_ = std::max(upto_, turn.upto);
  const absl::Status status = Apply(turn);
  return status.ok() ? Answer(turn) : status;
}

// ---- Commands.

// Reads what they will ask for, all at once. Where entries wait for room, they
// stay as they are in the log, which has them in memory anyway.
absl::Status KeyLane::Expect(KeyTurn& turn) {
  if (turn.entries.size() + turn.questions.size() < 2 || !kept_->HasRoom()) {
    return absl::OkStatus();
  }
  return kept_->rows().Expect(KeysOf(turn).keys);
}

absl::Status KeyLane::Apply(KeyTurn& turn) {
  machine_->TellChanges(hub_->HasWatchers());
  while (current_.has_value() || !entries_.empty()) {
    const bool has_room = kept_->HasRoom() || (!current_.has_value() &&
                                               IsCompaction(entries_.front()));
    if (!has_room || steps_ >= kStepsPerTurn) return absl::OkStatus();
    if (!current_.has_value()) {
      if (absl::Status s = BeginNext(); !s.ok()) return s;
    }
    absl::StatusOr<kv::MachineStep> step = machine_->Step(kRowsPerStep);
    if (!step.ok()) return step.status();
    if (step->events != nullptr) Publish(*step->events);
    if (step->verdict.has_value()) {
      Conclude(*std::move(step->verdict), turn);
    } else {
      ++steps_;
    }
  }
  if (upto_ <= machine_->applied() || !kept_->HasRoom()) {
    return absl::OkStatus();
  }
  return machine_->AdvanceTo(upto_);
}

absl::Status KeyLane::BeginNext() {
  current_ = std::move(entries_.front());
  entries_.pop_front();
  const raft::Entry& entry = *current_->entry;
  kv::Command command;
  if (current_->command.has_value()) {
    command = *std::exchange(current_->command, std::nullopt);
  } else if (!ParseKeysEntry(entry, &command)) {
    return absl::FailedPreconditionError(
        absl::StrCat("unknown command of the key store at index ",
                     entry.id.index.value(), ", this build cannot apply it"));
  }
  ending_ = EndedBy(command);
  machine_->Begin(entry.id.index, entry.id.term, std::move(command));
  return absl::OkStatus();
}

void KeyLane::Conclude(kv::Verdict verdict, KeyTurn& turn) {
  const KeyEntry done = *std::exchange(current_, std::nullopt);
  TellLeases(done.entry->id.index, verdict, turn);
  if (!done.awaited) return;
  turn.verdicts.emplace_back(done.entry->id.index,
                             EncodeVerdict(std::move(verdict)));
}

// Rows that were opened once more repeat old news: a lease would begin
// anew that has been at its end since.
void KeyLane::TellLeases(raft::LogIndex index, const kv::Verdict& verdict,
                         KeyTurn& turn) const {
  if (index <= highest_) return;
  if (const auto* granted =
          std::get_if<etcdserverpb::LeaseGrantResponse>(&verdict.response)) {
    turn.leases.push_back({.id = granted->id(), .ttl_seconds = granted->ttl()});
  }
  for (const kv::LeaseId id : ending_) {
    if (machine_->leases().Find(id) == nullptr) turn.leases.push_back({id, 0});
  }
}

// Rows that were opened once more make revisions again that were published.
void KeyLane::Publish(const kv::Events& events) {
  if (events.revision <= published_) return;
  hub_->Publish(events);
  published_ = events.revision;
}

// ---- Questions.

bool KeyLane::MayAnswer(const KeyQuestion& question) const {
  if (IsBehind() || question.applied > machine_->applied()) return false;
  if (question.durable.value() == 0) return true;
  return !kept_->flushing() && question.durable <= kept_->durable();
}

// A question that had a step and is not through comes last the next time. One
// that meets an error may have read a part already: it cannot go on.
absl::Status KeyLane::Answer(KeyTurn& turn) {
  std::vector<std::unique_ptr<KeyQuestion>> waiting;
  std::vector<std::unique_ptr<KeyQuestion>> begun;
  int steps = 0;
  absl::Status status;
  for (std::unique_ptr<KeyQuestion>& question : turn.questions) {
    if (!status.ok() || steps == kStepsPerTurn || !MayAnswer(*question)) {
      waiting.push_back(std::move(question));
      continue;
    }
    const absl::StatusOr<bool> answered =
        question->Step({*machine_, *kept_}, kRowsPerStep);
    if (!answered.ok()) {
      status = answered.status();
      turn.failed.push_back(std::move(question));
      continue;
    }
    if (!*answered) ++steps;
    (*answered ? turn.answered : begun).push_back(std::move(question));
  }
  std::move(begun.begin(), begun.end(), std::back_inserter(waiting));
  turn.questions = std::move(waiting);
  return status;
}

// ---- Watches.

void KeyLane::TakeOrders(KeyTurn& turn) {
  std::move(turn.orders.begin(), turn.orders.end(),
            std::back_inserter(orders_));
  turn.orders.clear();
}

absl::Status KeyLane::Watch(KeyTurn& turn) {
  TakeOrders(turn);
  if (IsBehind()) return absl::OkStatus();
  while (!orders_.empty()) {
    Follow(orders_.front());
    orders_.pop_front();
  }
  for (const kv::WatchStreamId id : std::exchange(full_, {})) {
    const auto stream = streams_.find(id);
    if (stream != streams_.end()) hub_->OnRoom(stream->second->in_hub);
  }
  if (turn.notify_progress) hub_->NotifyProgress();
  for (int step = 0; step < kStepsPerTurn && hub_->HasWork(); ++step) {
    if (absl::Status s = hub_->Step(kRowsPerStep); !s.ok()) return s;
  }
  return absl::OkStatus();
}

void KeyLane::Follow(const WatchOrder& order) {
  if (order.kind == WatchOrder::Kind::kOpen) {
    auto stream = std::make_unique<Stream>(order.stream, this);
    stream->in_hub = hub_->Open(stream.get());
    streams_[order.stream] = std::move(stream);
    return;
  }
  Stream& stream = *streams_.at(order.stream);
  switch (order.kind) {
    case WatchOrder::Kind::kOpen:
      break;
    case WatchOrder::Kind::kAsk:
      return Ask(stream.in_hub, order.request);
    case WatchOrder::Kind::kRoom:
      stream.client_has_room = true;
      return hub_->OnRoom(stream.in_hub);
    case WatchOrder::Kind::kNoRoom:
      stream.client_has_room = false;
      break;
    case WatchOrder::Kind::kClose:
      hub_->Close(stream.in_hub);
      streams_.erase(order.stream);
      break;
  }
}

void KeyLane::Ask(kv::WatchStreamId in_hub,
                  const etcdserverpb::WatchRequest& request) {
  if (request.has_create_request()) {
    hub_->Create(in_hub, request.create_request());
  } else if (request.has_cancel_request()) {
    hub_->Cancel(in_hub, request.cancel_request().watch_id());
  } else if (request.has_progress_request()) {
    hub_->RequestProgress(in_hub);
  }
}

}  // namespace jaco::server
