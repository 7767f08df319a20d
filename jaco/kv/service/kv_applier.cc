#include "jaco/kv/service/kv_applier.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <variant>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/base/check.h"
#include "jaco/kv/proto/command.pb.h"
#include "jaco/kv/service/batch_keys.h"
#include "jaco/kv/service/keys_reply.h"
#include "jaco/storage/damage.h"

namespace jaco::server {
namespace {

// The disk must keep this multiple of `free_bytes_to_open` free.
constexpr uint64_t kReserve = 2;

// Returns true for a compaction, which adds no data and so may run when the
// write buffer is full. The flush of a large deletion may lack disk space until
// a compaction lets it omit the deleted values.
bool IsCompaction(const KeyEntry& entry) {
  kv::Command command;
  return ParseKeysEntry(*entry.entry, &command) && command.has_compact();
}

// Returns the leases that `command` removes if it succeeds.
std::vector<kv::LeaseId> EndedBy(const kv::Command& command) {
  if (command.has_lease_revoke()) return {command.lease_revoke().id()};
  const auto& expired = command.leases_expired().ids();
  return {expired.begin(), expired.end()};
}

}  // namespace

std::string HistoryOf(absl::string_view cluster_id, raft::LogIndex since) {
  return absl::StrCat(cluster_id, "/", since.value());
}

// Accepts up to kStreamBytesPerBatch in each batch, if the client accepts
// events at all.
class KvApplier::Stream final : public kv::WatchSink {
 public:
  Stream(kv::WatchStreamId id, KvApplier* lane) : id_(id), lane_(lane) {}

  bool HasRoom() const override {
    return client_has_room && bytes_ < kStreamBytesPerBatch;
  }
  void Send(etcdserverpb::WatchResponse response) override {
    const bool had_room = bytes_ < kStreamBytesPerBatch;
    bytes_ += response.ByteSizeLong();
    if (had_room && bytes_ >= kStreamBytesPerBatch) lane_->full_.push_back(id_);
    lane_->responses_.emplace_back(id_, std::move(response));
  }
  void BeginTurn() { bytes_ = 0; }

  bool client_has_room = true;
  kv::WatchStreamId in_hub = 0;

 private:
  const kv::WatchStreamId id_;
  KvApplier* const lane_;
  size_t bytes_ = 0;  // Sent in this batch.
};

KvApplier::KvApplier(kv::StoreDir place, kv::BackendFactory format)
    : place_(std::move(place)),
      format_(std::move(format)),
      free_bytes_to_open_(format_.free_bytes_to_open) {}

KvApplier::~KvApplier() = default;

absl::Status KvApplier::Run(env::FileSystem& fs, ApplyBatch& turn) {
  steps_ = 0;
  const bool flushed = turn.flushed.has_value();
  absl::Status status =
      turn.opening == ApplyBatch::Opening::kNo ? Work(turn) : Open(fs, turn);
  if (storage::IsDamage(status)) {
    turn.damage = std::move(status);
    TakeWatchOps(turn);
    GiveResponses(turn);
    return absl::OkStatus();
  }
  if (status.ok() && flushed) status = CheckFreeSpace(fs, turn);
  turn.has_rows = backend_ != nullptr;
  if (status.ok() && turn.has_rows) Report(turn);
  return status;
}

std::optional<absl::Status> KvApplier::RunIfBrief(ApplyBatch& turn) {
  if (!IsBrief(turn)) return std::nullopt;
  const BatchKeys needed = KeysOf(turn);
  // A value may be copied for each watcher and for each use of its key.
  const size_t copies = turn.entries.empty() ? 1 : 1 + hub_->watchers();
  size_t written = 0;
  for (const KeyEntry& entry : turn.entries) {
    written = std::max(written, entry.entry->data.size());
  }
  if (!needed.is_all || needed.keys.size() > kBriefKeys ||
      written * std::max<size_t>(needed.keys.size(), 1) * copies >
          kBriefBytes ||
      !backend_->HasInMemory(needed.keys, kBriefBytes / copies)) {
    return std::nullopt;
  }
  steps_ = 0;
  const absl::Status status = Serve(turn);
  if (status.ok()) Report(turn);
  turn.has_rows = true;
  turn.has_more_work |= backend_->WantsFlush();
  return status;
}

// Returns true if no work remains from earlier batches, and this batch contains
// only a few commands and reads.
bool KvApplier::IsBrief(const ApplyBatch& turn) const {
  const bool is_plain = turn.history.empty() && turn.orders.empty() &&
                        !turn.flushed.has_value() && !turn.flush &&
                        !turn.defragment && !turn.notify_progress;
  const bool is_idle = entries_.empty() && !current_.has_value() &&
                       watch_ops_.empty() && full_.empty() &&
                       !hub_->HasWork() && !broken_ && backend_->HasRoom() &&
                       !backend_->WantsFlush();
  size_t bytes = 0;
  for (const KeyEntry& entry : turn.entries) bytes += entry.entry->data.size();
  return is_plain && is_idle &&
         turn.entries.size() + turn.questions.size() <= kBriefKeys &&
         turn.entries.size() * hub_->watchers() <= kBriefResponses &&
         bytes <= kBriefBytes;
}

// ---- Opening and flushing the store.

// The store is reopened when it can no longer flush, or when a newer snapshot
// has been received.
absl::Status KvApplier::Open(env::FileSystem& fs, ApplyBatch& turn) {
  diverged_ |= turn.diverged;
  if (backend_ != nullptr && turn.opening == ApplyBatch::Opening::kOpen) {
    // The current store keeps serving until there is enough space. Each failed
    // check halves the requirement, because only a reopened store can free
    // space.
    const absl::Status room = place_.CheckRoom(fs, free_bytes_to_open_);
    if (absl::IsResourceExhausted(room)) {
      free_bytes_to_open_ /= 2;
      return absl::OkStatus();
    }
    if (!room.ok()) return room;
  }
  free_bytes_to_open_ = format_.free_bytes_to_open;
  entries_.clear();
  current_.reset();
  machine_ = nullptr;
  backend_ = nullptr;
  absl::Status status;
  if (turn.opening == ApplyBatch::Opening::kAdopt) status = place_.Adopt(fs);
  if (turn.opening == ApplyBatch::Opening::kReset) status = place_.SetAside(fs);
  if (status.ok()) status = OpenRows(fs, turn);
  if (absl::IsResourceExhausted(status)) {
    turn.note = std::string(status.message());
    backend_ = nullptr;
    return absl::OkStatus();
  }
  if (!status.ok()) return status;
  absl::StatusOr<std::unique_ptr<kv::Machine>> machine =
      kv::Machine::Open(backend_->rows());
  if (!machine.ok()) return machine.status();
  machine_ = *std::move(machine);
  broken_ = false;
  upto_ = machine_->applied();
  rows_.Set(&backend_->rows());
  digests_.Clear();
  RecordDigest();
  if (hub_ == nullptr) {
    hub_ = std::make_unique<kv::WatchHub>(rows_);
    published_ = rows_.revision();
  } else if (diverged_) {
    hub_->OnHistoryDiscarded();
    published_ = rows_.revision();
  } else if (rows_.revision() > published_) {
    hub_->OnStoreReplaced();
    published_ = rows_.revision();
  }
  diverged_ = false;
  turn.opened = true;
  return absl::OkStatus();
}

absl::Status KvApplier::OpenRows(env::FileSystem& fs, ApplyBatch& turn) {
  absl::Status status = OpenPresent(fs);
  if (!status.ok()) return status;
  absl::StatusOr<std::string> history = ReadHistory();
  if (!history.ok()) return history.status();
  history_ = *std::move(history);
  // A snapshot may have a history that started after the last entry that this
  // server has applied.
  if (history_ == turn.history || turn.opening == ApplyBatch::Opening::kAdopt) {
    return absl::OkStatus();
  }
  history_.clear();
  backend_ = nullptr;
  status = place_.ClearRows(fs);
  return status.ok() ? OpenPresent(fs) : status;
}

absl::StatusOr<std::string> KvApplier::ReadHistory() {
  std::string history;
  const absl::Status read = backend_->rows().ScanMetadata(
      kHistoryMetadataName, [&](absl::string_view, absl::string_view value) {
        history = std::string(value);
        return false;
      });
  if (!read.ok()) return read;
  return history;
}

absl::Status KvApplier::WriteHistoryId(const std::string& history) {
  if (history.empty() || !history_.empty() || !backend_->HasRoom()) {
    return absl::OkStatus();
  }
  history_ = history;
  kv::Store& rows = backend_->rows();
  return rows.Write({.applied = rows.applied(),
                     .revision = rows.revision(),
                     .notes = {{.name = std::string(kHistoryMetadataName),
                                .value = history}}});
}

absl::Status KvApplier::OpenPresent(env::FileSystem& fs) {
  const absl::Status status = place_.Settle(fs);
  if (!status.ok()) return status;
  auto opened = format_.open(fs, place_.rows());
  if (!opened.ok()) return opened.status();
  backend_ = *std::move(opened);
  return absl::OkStatus();
}

void KvApplier::Flush(ApplyBatch& turn) {
  const bool is_asked =
      turn.flush ||
      std::any_of(turn.questions.begin(), turn.questions.end(),
                  [this](const auto& question) {
                    return question->durable > backend_->durable();
                  });
  defragment_ |= turn.defragment;
  if (broken_ || backend_->flushing()) return;
  const bool is_dirty = machine_->applied() > backend_->durable();
  if (!backend_->WantsFlush() && !(is_asked && is_dirty) && !defragment_)
    return;
  turn.defragments = std::exchange(defragment_, false);
  if (turn.defragments) backend_->Defragment();
  turn.flush_job = backend_->BeginFlush();
}

// Detects a nearly full disk early, because on a completely full disk even
// deletions would block.
absl::Status KvApplier::CheckFreeSpace(env::FileSystem& fs, ApplyBatch& turn) {
  const absl::Status room =
      place_.CheckRoom(fs, kReserve * format_.free_bytes_to_open);
  turn.lacks_room = absl::IsResourceExhausted(room);
  return turn.lacks_room ? absl::OkStatus() : room;
}

void KvApplier::Report(ApplyBatch& turn) {
  highest_ = std::max(highest_, machine_->applied());
  GiveResponses(turn);
  turn.applied = machine_->applied();
  turn.durable = backend_->durable();
  turn.revision = rows_.revision();
  turn.compacted = rows_.compacted();
  turn.bytes = backend_->bytes();
  turn.watchers = hub_ == nullptr ? 0 : hub_->watchers();
  const bool applies =
      backend_->HasRoom() && (current_.has_value() || !entries_.empty());
  const bool answers = std::any_of(
      turn.questions.begin(), turn.questions.end(),
      [this](const auto& question) { return MayAnswer(*question); });
  const bool watches =
      !IsBehind() && (!watch_ops_.empty() || !full_.empty() || hub_->HasWork());
  turn.has_more_work = applies || answers || watches;
  turn.broken = broken_;
}

void KvApplier::GiveResponses(ApplyBatch& turn) {
  for (const auto& [id, response] : responses_) {
    const auto stream = streams_.find(id);
    if (stream != streams_.end()) stream->second->BeginTurn();
  }
  turn.responses = std::exchange(responses_, {});
}

// ---- Batches.

absl::Status KvApplier::Work(ApplyBatch& turn) {
  if (turn.flushed.has_value()) {
    const absl::Status flushed = backend_->EndFlush(*std::move(turn.flushed));
    broken_ = absl::IsResourceExhausted(flushed);
    if (!flushed.ok() && !broken_) return flushed;
  }
  absl::Status status = WriteHistoryId(turn.history);
  if (status.ok()) status = Expect(turn);
  if (status.ok()) status = Serve(turn);
  if (status.ok()) status = Watch(turn);
  if (status.ok()) Flush(turn);
  return status;
}

absl::Status KvApplier::Serve(ApplyBatch& turn) {
  std::move(turn.entries.begin(), turn.entries.end(),
            std::back_inserter(entries_));
  turn.entries.clear();
  upto_ = std::max(upto_, turn.upto);
  const absl::Status status = Apply(turn);
  return status.ok() ? Answer(turn) : status;
}

// ---- Commands.

// Prefetches the keys that the batch will read. Skipped while the write buffer
// is full, so waiting entries stay unparsed; the log holds them in memory
// anyway.
absl::Status KvApplier::Expect(ApplyBatch& turn) {
  if (turn.entries.size() + turn.questions.size() < 2 || !backend_->HasRoom()) {
    return absl::OkStatus();
  }
  return backend_->rows().Expect(KeysOf(turn).keys);
}

absl::Status KvApplier::Apply(ApplyBatch& turn) {
  machine_->SetReportChanges(hub_->HasWatchers());
  while (current_.has_value() || !entries_.empty()) {
    const bool has_room =
        backend_->HasRoom() ||
        (!current_.has_value() && IsCompaction(entries_.front()));
    if (!has_room || steps_ >= kStepsPerBatch) return absl::OkStatus();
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
  if (upto_ <= machine_->applied() || !backend_->HasRoom()) {
    return absl::OkStatus();
  }
  return machine_->AdvanceTo(upto_);
}

absl::Status KvApplier::BeginNext() {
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

void KvApplier::Conclude(kv::ApplyResult verdict, ApplyBatch& turn) {
  const KeyEntry done = *std::exchange(current_, std::nullopt);
  RecordDigest();
  ReportLeaseChanges(done.entry->id.index, verdict, turn);
  if (!done.awaited) return;
  turn.verdicts.emplace_back(done.entry->id.index,
                             EncodeApplyResult(std::move(verdict)));
}

void KvApplier::RecordDigest() {
  const std::optional<Hash128> digest = machine_->digest();
  if (digest.has_value()) digests_.Record(machine_->applied(), *digest);
}

// Skips entries that are replayed after the store was reopened. Reporting an
// old grant again would restart a lease that has since expired.
void KvApplier::ReportLeaseChanges(raft::LogIndex index,
                                   const kv::ApplyResult& verdict,
                                   ApplyBatch& turn) const {
  if (index <= highest_) return;
  if (const auto* granted =
          std::get_if<etcdserverpb::LeaseGrantResponse>(&verdict.response)) {
    turn.leases.push_back({.id = granted->id(), .ttl_seconds = granted->ttl()});
  }
  for (const kv::LeaseId id : ending_) {
    if (machine_->leases().Find(id) == nullptr) turn.leases.push_back({id, 0});
  }
}

// Skips revisions that were already published before the store was reopened.
void KvApplier::Publish(const kv::Events& events) {
  if (events.revision <= published_) return;
  hub_->Publish(events);
  published_ = events.revision;
}

// ---- Reads.

bool KvApplier::MayAnswer(const PendingRead& question) const {
  if (IsBehind() || question.applied > machine_->applied()) return false;
  if (question.durable.value() == 0) return true;
  return !backend_->flushing() && question.durable <= backend_->durable();
}

// An unfinished read moves to the back of the queue after its step. A read that
// hits an error may hold partial results, so it fails instead of resuming.
absl::Status KvApplier::Answer(ApplyBatch& turn) {
  std::vector<std::unique_ptr<PendingRead>> waiting;
  std::vector<std::unique_ptr<PendingRead>> begun;
  int steps = 0;
  absl::Status status;
  for (std::unique_ptr<PendingRead>& question : turn.questions) {
    if (!status.ok() || steps == kStepsPerBatch || !MayAnswer(*question)) {
      waiting.push_back(std::move(question));
      continue;
    }
    const absl::StatusOr<bool> answered =
        question->Step({*machine_, *backend_, digests_}, kRowsPerStep);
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

void KvApplier::TakeWatchOps(ApplyBatch& turn) {
  std::move(turn.orders.begin(), turn.orders.end(),
            std::back_inserter(watch_ops_));
  turn.orders.clear();
}

absl::Status KvApplier::Watch(ApplyBatch& turn) {
  TakeWatchOps(turn);
  if (IsBehind()) return absl::OkStatus();
  while (!watch_ops_.empty()) {
    Follow(watch_ops_.front());
    watch_ops_.pop_front();
  }
  for (const kv::WatchStreamId id : std::exchange(full_, {})) {
    const auto stream = streams_.find(id);
    if (stream != streams_.end()) hub_->OnRoom(stream->second->in_hub);
  }
  if (turn.notify_progress) hub_->NotifyProgress();
  for (int step = 0; step < kStepsPerBatch && hub_->HasWork(); ++step) {
    if (absl::Status s = hub_->Step(kRowsPerStep); !s.ok()) return s;
  }
  return absl::OkStatus();
}

void KvApplier::Follow(const WatchOp& order) {
  if (order.kind == WatchOp::Kind::kOpen) {
    auto stream = std::make_unique<Stream>(order.stream, this);
    stream->in_hub = hub_->Open(stream.get());
    streams_[order.stream] = std::move(stream);
    return;
  }
  Stream& stream = *streams_.at(order.stream);
  switch (order.kind) {
    case WatchOp::Kind::kOpen:
      break;
    case WatchOp::Kind::kAsk:
      return Ask(stream.in_hub, order.request);
    case WatchOp::Kind::kRoom:
      stream.client_has_room = true;
      return hub_->OnRoom(stream.in_hub);
    case WatchOp::Kind::kNoRoom:
      stream.client_has_room = false;
      break;
    case WatchOp::Kind::kClose:
      hub_->Close(stream.in_hub);
      streams_.erase(order.stream);
      break;
  }
}

void KvApplier::Ask(kv::WatchStreamId in_hub,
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
