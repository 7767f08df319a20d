#include "jaco/kv/service/kv_applier.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <variant>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/base/check.h"
#include "jaco/base/rare.h"
#include "jaco/kv/mvcc/complete_revisions.h"
#include "jaco/kv/mvcc/range.h"
#include "jaco/kv/proto/command.pb.h"
#include "jaco/kv/service/batch_keys.h"
#include "jaco/storage/damage.h"

namespace jaco::server {
namespace {

// The disk counts as nearly full if its free space is less than this multiple
// of `free_bytes_to_open`.
constexpr uint64_t kReserve = 2;

// Returns true for a compaction, which adds no data and so may run when the
// write buffer is full. The flush of a large deletion may lack disk space until
// a compaction lets it omit the deleted values.
bool IsCompaction(const KeyEntry& entry) {
  kv::Command command;
  return ParseKeysEntry(*entry.entry, &command) && command.has_compact();
}

// A forced recovery can replace an entry that was committed.
absl::Status LostEntryError() {
  return storage::DamageError(
      "the key store has part of a write that is no longer in the log");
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

void KvApplier::BeginBatch(const ApplyBatch& batch) {
  steps_ = 0;
  memory_ = ResponseMemory(factory_.memory, batch.unsent_bytes);
  for (const auto& read : batch.reads) memory_.Add(read->memory);
}

absl::Status KvApplier::Run(env::FileSystem& fs, ApplyBatch& batch) {
  BeginBatch(batch);
  const bool flushed = batch.flushed.has_value();
  absl::Status status =
      batch.opening == ApplyBatch::Opening::kNo ? Work(batch) : Open(fs, batch);
  if (storage::IsDamage(status)) {
    batch.damage = std::move(status);
    TakeWatchOps(batch);
    GiveResponses(batch);
    return absl::OkStatus();
  }
  if (status.ok() && flushed) status = CheckFreeSpace(fs, batch);
  batch.has_rows = backend_ != nullptr;
  if (status.ok() && batch.has_rows) Report(batch);
  return status;
}

std::optional<absl::Status> KvApplier::RunIfBrief(ApplyBatch& batch) {
  if (!IsBrief(batch)) return std::nullopt;
  BatchKeys needed;
  for (KeyEntry& entry : batch.entries) {
    if (needed.keys.size() >= kBriefKeys) return std::nullopt;
    needed.Add(entry);
  }
  needed.AddReads(batch);
  // A value may be copied for each watcher and for each use of its key.
  const size_t copies = batch.entries.empty() ? 1 : 1 + hub_->watchers();
  if (!needed.is_all || needed.keys.size() > kBriefKeys ||
      needed.writes * hub_->watchers() > kBriefResponses ||
      needed.row_bytes_max * needed.keys.size() * copies > kBriefBytes ||
      !backend_->HasInMemory(needed.keys, kBriefBytes / copies)) {
    return std::nullopt;
  }
  BeginBatch(batch);
  for (KeyEntry& entry : batch.entries) entry.prefetched = true;
  absl::Status status = Apply(batch);
  if (status.ok()) status = Answer(batch);
  if (status.ok()) Report(batch);
  batch.has_rows = true;
  batch.has_more_work |= backend_->WantsFlush();
  return status;
}

// Returns true if no work remains from earlier batches, and this batch contains
// only a few commands and reads.
bool KvApplier::IsBrief(const ApplyBatch& batch) const {
  const bool is_plain = batch.history.empty() && batch.watch_ops.empty() &&
                        !batch.flushed.has_value() && !batch.flush &&
                        !batch.defragment && !batch.notify_progress;
  const bool is_idle =
      entries_.empty() && !current_.has_value() && watch_ops_.empty() &&
      full_.empty() && starved_.empty() && !hub_->HasWork() && !broken_ &&
      backend_->HasRoom() && !backend_->WantsFlush() && !parts_.needs_flush();
  size_t bytes = 0;
  for (const KeyEntry& entry : batch.entries) bytes += entry.entry->data.size();
  return is_plain && is_idle &&
         batch.entries.size() + batch.reads.size() <= kBriefKeys &&
         bytes <= kBriefBytes;
}

// ---- Flushing the store.

void KvApplier::Flush(ApplyBatch& batch) {
  const bool is_asked =
      batch.flush || std::any_of(batch.reads.begin(), batch.reads.end(),
                                 [this](const auto& read) {
                                   return read->durable > backend_->durable();
                                 });
  if (broken_ || backend_->flushing()) return;
  const bool is_dirty = machine_->applied() > backend_->durable();
  if (!backend_->WantsFlush() && !(is_asked && is_dirty) &&
      !parts_.needs_flush() && !defragment_ && !defragmenting_)
    return;
  const bool is_partial = machine_->has_partial_revision();
  if (is_partial && backend_->WantsFlush() && parts_.TakeNeedsSpace()) {
    JACO_RARE("kv: a deletion waits for the space of its last part");
    defragment_ = true;
  }
  parts_.OnFlushStarted(is_partial);
  if (batch.may_separate_values) backend_->AllowSeparateValues();
  // A request waits for the running defragmentation, or that might never end.
  if (!defragmenting_ && std::exchange(defragment_, false)) {
    backend_->Defragment();
    batch.begins_defragment = defragmenting_ = true;
  }
  if (defragmenting_) {
    defragmenting_ = backend_->NeedsMoreDefragmentSteps();
    batch.ends_defragment = !defragmenting_;
  }
  if (IsInsideEntry() && current_.has_value())
    split_entry_ = current_->entry->id.index;
  batch.flush_job = backend_->BeginFlush();
}

uint64_t KvApplier::DiskReserve(const kv::BackendFactory& factory) {
  return kReserve * factory.free_bytes_to_open;
}

// Detects a nearly full disk early, because on a completely full disk even
// deletions would block.
absl::Status KvApplier::CheckFreeSpace(env::FileSystem& fs, ApplyBatch& batch) {
  const absl::Status room = dir_.CheckSpace(fs, DiskReserve(factory_));
  batch.lacks_space = absl::IsResourceExhausted(room);
  parts_.SetLacksSpace(batch.lacks_space);
  return batch.lacks_space ? absl::OkStatus() : room;
}

void KvApplier::Report(ApplyBatch& batch) {
  highest_ = std::max(highest_, machine_->applied());
  GiveResponses(batch);
  // The next batch will count this one's responses only if they are still
  // unsent.
  BeginBatch(batch);
  batch.waits_for_memory =
      !starved_.empty() ||
      std::ranges::any_of(batch.reads, [](const auto& read) {
        return read->memory.wanted > 0;
      });
  batch.applied = machine_->applied();
  batch.durable = backend_->durable();
  batch.revision = kv::CompleteRevisions(rows_).revision();
  batch.compacted = rows_.compacted();
  batch.bytes = backend_->bytes();
  batch.garbage_bytes = std::min(batch.bytes, backend_->garbage_bytes());
  batch.peak_replaced_bytes = machine_->peak_replaced_bytes();
  batch.has_partial_revision = machine_->has_partial_revision();
  batch.following = machine_->importer().following();
  if (batch.following) {
    batch.import_state = machine_->importer().state().SerializeAsString();
  }
  batch.watchers = hub_ == nullptr ? 0 : hub_->watchers();
  const bool applies = (current_.has_value() || !entries_.empty()) &&
                       backend_->HasRoom() && MayStep();
  const bool answers =
      std::any_of(batch.reads.begin(), batch.reads.end(),
                  [this](const auto& read) { return MayAnswer(*read); });
  const bool watches =
      !IsBehind() &&
      (!watch_ops_.empty() || !full_.empty() ||
       (!starved_.empty() && memory_.HasRoomForEvents()) ||
       (batch.catch_up && hub_->HasWork()) || CompactionAwaitsWatchers());
  const bool flushes = parts_.needs_flush() && !backend_->flushing();
  batch.has_more_work = applies || answers || watches || flushes;
  batch.broken = broken_;
}

// ---- Batches.

absl::Status KvApplier::Work(ApplyBatch& batch) {
  if (!defragment_ && !defragmenting_) hurries_defragment_ = false;
  defragment_ |= batch.defragment;
  hurries_defragment_ |= batch.is_defragment_awaited;
  if (batch.flushed.has_value()) {
    const absl::Status flushed = backend_->EndFlush(*std::move(batch.flushed));
    if (!flushed.ok()) defragmenting_ = false;
    broken_ = absl::IsResourceExhausted(flushed);
    if (!flushed.ok() && !broken_) return flushed;
    broken_ ? parts_.OnDiskFull() : parts_.OnFlushed();
  }
  absl::Status status = WriteHistoryId(batch.history);
  if (status.ok()) status = Apply(batch);
  if (status.ok()) status = PrefetchReads(batch);
  if (status.ok()) status = Answer(batch);
  if (status.ok()) status = Watch(batch);
  if (status.ok()) Flush(batch);
  const auto needs_flush = [](const auto& read) {
    return read->durable.value() != 0;
  };
  if (backend_->flushing() &&
      (hurries_defragment_ || machine_->has_partial_revision() ||
       std::ranges::any_of(batch.reads, needs_flush))) {
    backend_->HurryFlush();
  }
  return status;
}

// Loads the rows of the next few entries. More rows would push each other out
// of the CPU cache.
absl::Status KvApplier::PrefetchEntries() {
  constexpr size_t kKeysAhead = 64;
  if (entries_.front().prefetched) return absl::OkStatus();
  BatchKeys needed;
  for (KeyEntry& entry : entries_) {
    if (std::max(needed.keys.size(), needed.writes) >= kKeysAhead) break;
    needed.Add(entry);
    entry.prefetched = true;
  }
  return Prefetch(std::move(needed.keys));
}

absl::Status KvApplier::PrefetchReads(const ApplyBatch& batch) {
  // The reads are probably waiting for entries that cannot be applied.
  if (!backend_->HasRoom()) return absl::OkStatus();
  BatchKeys needed;
  needed.AddReads(batch);
  return Prefetch(std::move(needed.keys));
}

absl::Status KvApplier::Prefetch(std::vector<absl::string_view> keys) {
  // A transaction usually names one key several times.
  keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
  if (keys.size() < 2) return absl::OkStatus();
  const absl::Status status = backend_->rows().Expect(keys);
  // Ignore corruption here. It is reported by the command or read that needs
  // the corrupt block.
  return storage::IsDamage(status) ? absl::OkStatus() : status;
}

// ---- Commands.

absl::Status KvApplier::Apply(ApplyBatch& batch) {
  std::move(batch.entries.begin(), batch.entries.end(),
            std::back_inserter(entries_));
  batch.entries.clear();
  upto_ = std::max(upto_, batch.upto);
  machine_->SetReportChanges(hub_->HasWatchers());
  imported_ = 0;
  grouped_writes_ = 0;
  while (current_.has_value() || !entries_.empty()) {
    if (!MayStep() || steps_ >= kStepsPerBatch ||
        grouped_writes_ >= kGroupedWritesPerBatch) {
      return absl::OkStatus();
    }
    if (!current_.has_value()) {
      if (absl::Status s = BeginNext(batch); !s.ok()) return s;
      if (!current_.has_value()) continue;
    }
    if (absl::Status s = Step(batch); !s.ok()) return s;
  }
  if (machine_->has_partial_revision()) {
    return upto_ < machine_->partial_entry().index ? absl::OkStatus()
                                                   : LostEntryError();
  }
  if (upto_ <= machine_->applied() || !backend_->HasRoom()) {
    return absl::OkStatus();
  }
  return machine_->AdvanceTo(upto_);
}

// Parts do not pile up behind a flush. That bounds both the memory and the disk
// space of a large revision.
bool KvApplier::MayStep() const {
  if (!current_.has_value()) {
    return (backend_->HasRoom() || IsCompaction(entries_.front())) &&
           !CompactionAwaitsWatchers();
  }
  if (!machine_->has_partial_revision()) return backend_->HasRoom();
  return backend_->HasRoom() && !backend_->WantsFlush() &&
         !backend_->flushing() &&
         !(parts_.lacks_space() && (defragment_ || defragmenting_));
}

bool KvApplier::CompactionAwaitsWatchers() const {
  return unpublished_ != 0 && !current_.has_value() && !entries_.empty() &&
         !IsBehind() && hub_->HasWorkFrom(unpublished_) &&
         IsCompaction(entries_.front());
}

absl::Status KvApplier::Step(ApplyBatch& batch) {
  JACO_CHECK(current_.has_value());
  const bool was_partial = machine_->has_partial_revision();
  machine_->SetPartBytes(parts_.PartBytes());
  absl::StatusOr<kv::MachineStep> step = machine_->Step(kRowsPerStep);
  if (!step.ok()) return step.status();
  if (was_partial && !machine_->has_partial_revision() &&
      split_entry_ > backend_->durable())
    parts_.OnLastPart();
  if (step->events != nullptr) Publish(*step->events);
  if (rows_.revision() > published_ && !IsInsideEntry()) {
    hub_->OnStoreReplaced();  // The revision moved without events.
    if (unpublished_ == 0) unpublished_ = published_ + 1;
    published_ = rows_.revision();
  }
  if (step->apply_result.has_value()) {
    Conclude(*std::move(step->apply_result), batch);
  } else if (!machine_->installing() ||
             ++imported_ % kImportedRevisionsPerStep == 0) {
    ++steps_;
  }
  return absl::OkStatus();
}

absl::Status KvApplier::BeginNext(ApplyBatch& batch) {
  if (absl::Status s = PrefetchEntries(); !s.ok()) return s;
  current_ = std::move(entries_.front());
  entries_.pop_front();
  const raft::Entry& entry = *current_->entry;
  if (machine_->has_partial_revision() && entry.id != machine_->partial_entry())
    return LostEntryError();
  kv::Command command;
  if (current_->command.has_value()) {
    command = *std::exchange(current_->command, std::nullopt);
  } else if (!ParseKeysEntry(entry, &command)) {
    return absl::FailedPreconditionError(
        absl::StrCat("unknown command of the key store at index ",
                     entry.id.index.value(), ", this build cannot apply it"));
  }
  machine_->SetKeptAnswerBytes(current_->awaited ? memory_.WriteAnswerBytes()
                                                 : 0);
  machine_->SetSortedBytes(memory_.request_bytes() / kv::kResponseCopies);
  if (command.has_group()) {
    return ApplyGroup(std::move(*command.mutable_group()), batch);
  }
  ending_ = EndedBy(command);
  if (command.import_step().has_commit()) last_import_ = entry.id.index;
  if (IsInsideEntry()) split_entry_ = entry.id.index;
  machine_->Begin(entry.id.index, entry.id.term, std::move(command));
  return absl::OkStatus();
}

absl::Status KvApplier::ApplyGroup(kv::CommandGroup group, ApplyBatch& batch) {
  const KeyEntry entry = *std::exchange(current_, std::nullopt);
  WriteResults written{.index = entry.entry->id.index};
  grouped_writes_ += group.commands_size();
  if (entry.awaited) written.results.reserve(group.commands().size());
  const absl::Status status = machine_->ApplyGroup(
      written.index, std::move(group), [&](kv::MachineStep& step) {
        if (step.events != nullptr) Publish(*step.events);
        if (!entry.awaited) return;
        memory_.AddResponse(machine_->answer_bytes());
        written.results.push_back(*std::move(step.apply_result));
      });
  if (!status.ok()) return status;
  if (!backend_->HasRoom()) JACO_RARE("kv: a group fills the write buffer");
  RecordDigest();
  if (entry.awaited) batch.results.push_back(std::move(written));
  return status;
}

void KvApplier::Conclude(kv::ApplyResult result, ApplyBatch& batch) {
  const KeyEntry done = *std::exchange(current_, std::nullopt);
  memory_.AddResponse(machine_->answer_bytes());
  if (machine_->answer_bytes() >= kv::kSliceBytesMax) ++steps_;
  RecordDigest();
  ReportLeaseChanges(done.entry->id.index, result, batch);
  if (!done.awaited) return;
  batch.results.push_back({.index = done.entry->id.index});
  batch.results.back().results.push_back(std::move(result));
}

void KvApplier::RecordDigest() {
  const std::optional<Hash128> digest = machine_->digest();
  if (digest.has_value()) digests_.Record(machine_->applied(), *digest);
}

// Skips entries that are replayed after the store was reopened. Reporting an
// old grant again would restart a lease that has since expired.
void KvApplier::ReportLeaseChanges(raft::LogIndex index,
                                   const kv::ApplyResult& result,
                                   ApplyBatch& batch) const {
  if (index <= highest_) return;
  if (const auto* granted =
          std::get_if<etcdserverpb::LeaseGrantResponse>(&result.response)) {
    batch.leases.push_back(
        {.id = granted->id(), .ttl_seconds = granted->ttl()});
  }
  const kv::Importer& importer = machine_->importer();
  if (index == last_import_ && !importer.following()) {
    for (const auto& [id, lease] : machine_->leases().leases()) {
      batch.leases.push_back(
          {id, lease.ttl_seconds, /*may_be_known=*/!importer.HasRenewed(id)});
    }
  }
  for (const kv::LeaseId id : ending_) {
    if (machine_->leases().Find(id) == nullptr) batch.leases.push_back({id, 0});
  }
}

// Skips revisions that were already published before the store was reopened.
void KvApplier::Publish(const kv::Events& events) {
  if (events.revision <= published_) return;
  hub_->Publish(events);
  published_ = events.revision;
}

// ---- Reads.

bool KvApplier::MayAnswer(const PendingRead& read) const {
  if (read.applied > machine_->applied() || !memory_.MayStep(read.memory))
    return false;
  if (IsBehind() &&
      !(read.ignores_contents && machine_->has_partial_revision()))
    return false;
  if (read.durable.value() == 0) return true;
  return !backend_->flushing() && read.durable <= backend_->durable();
}

// An unfinished read moves to the back of the queue after its step. A read that
// hits an error may hold partial results, so it fails instead of resuming.
absl::Status KvApplier::Answer(ApplyBatch& batch) {
  std::vector<std::unique_ptr<PendingRead>> waiting;
  std::vector<std::unique_ptr<PendingRead>> begun;
  int steps = 0;
  absl::Status status;
  for (std::unique_ptr<PendingRead>& read : batch.reads) {
    // A backup must not be taken from a flush in the middle of an import or
    // of a revision.
    if (read->durable.value() != 0) {
      read->durable = std::max(read->durable, split_entry_);
    }
    if (!status.ok() || steps == kStepsPerBatch || !MayAnswer(*read)) {
      waiting.push_back(std::move(read));
      continue;
    }
    const absl::StatusOr<bool> answered = read->Step(
        {*machine_, *backend_, digests_, memory_, read->memory}, kRowsPerStep);
    if (!answered.ok()) {
      const absl::Status& error = answered.status();
      (storage::IsDamage(error) ? batch.read_error : status).Update(error);
      batch.failed.push_back(std::move(read));
      continue;
    }
    if (!*answered) ++steps;
    (*answered ? batch.answered : begun).push_back(std::move(read));
  }
  std::move(begun.begin(), begun.end(), std::back_inserter(waiting));
  batch.reads = std::move(waiting);
  return status;
}

}  // namespace jaco::server
