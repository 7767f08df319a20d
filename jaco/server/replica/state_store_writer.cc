#include "jaco/server/replica/state_store_writer.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/storage/damage.h"

namespace jaco::server {
namespace {

constexpr absl::string_view kStoreSubsystem = "store";

// Writes all rows in one batch, so that the store never holds a partial state.
absl::StatusOr<std::unique_ptr<storage::StateStore>> MakeStore(
    env::FileSystem& fs, const StoreLocation& place,
    const std::vector<fsm::KeyValue>& rows, raft::LogIndex applied) {
  uint64_t bytes = 0;
  std::vector<storage::RowChange> changes;
  changes.reserve(rows.size());
  for (const auto& [key, value] : rows) {
    bytes += key.size() + value.size();
    changes.push_back({key, value});
  }
  auto store = place.begin(fs, bytes);
  if (!store.ok()) return store;
  absl::Status status = (*store)->Write(changes, applied);
  if (status.ok()) status = (*store)->Flush();
  if (status.ok()) return store;
  *store = nullptr;
  place.clear(fs).IgnoreError();
  return status;
}

}  // namespace

StateStoreWriter::StateStoreWriter(const env::Environment& environment,
                                   const StoreOptions& options,
                                   fsm::StateMachine* machine,
                                   std::shared_ptr<storage::StateStore> store,
                                   raft::LogIndex stored, StoreLocation place,
                                   Hooks hooks)
    : env_(environment),
      options_(options),
      machine_(machine),
      store_(std::move(store)),
      place_(std::move(place)),
      hooks_(std::move(hooks)),
      stored_(stored),
      flushed_(stored) {}

void StateStoreWriter::Start() {
  begun_ = env_.clock->Now();
  if (store_ == nullptr && place_.begin != nullptr) {
    GiveUp("there is no disk space for the state store");
  }
  OnApplied();
}

void StateStoreWriter::Stop() {
  stopped_ = true;
  env_.loop->Cancel(std::exchange(timer_, 0));
}

void StateStoreWriter::Close() {
  Stop();
  if (store_ == nullptr) return;
  env_.disk->Submit(
      env::Lane::kApply,
      [store = std::exchange(store_, nullptr)](env::FileSystem&) mutable {
        store = nullptr;
        return absl::OkStatus();
      },
      [](const absl::Status&) {});
}

// ---- While there is a store.

void StateStoreWriter::OnApplied() {
  if (store_ == nullptr && !beginning_) return machine_->DiscardRowEdits();
  for (auto& [key, value] : machine_->TakeRowEdits()) {
    edits_.push_back({std::move(key), std::move(value)});
  }
  Submit();
}

void StateStoreWriter::OnDurable() {
  if (due_) {
    Begin();
  } else {
    Submit();
  }
}

void StateStoreWriter::Submit() {
  const raft::LogIndex applied = machine_->applied();
  if (store_ == nullptr || busy_ || stopped_) return;
  // An installed snapshot may be ahead of the durable log.
  if (stored_ == applied || applied > hooks_.durable()) return;
  const bool flush = applied - flushed_ >= options_.flush_entries;
  // Key store commands advance the applied index without changing any row of
  // the state store. The index alone is not written until a flush is due.
  if (edits_.empty() && !flush) return;
  if (flush) flushed_ = applied;
  busy_ = true;
  stored_ = applied;
  env_.disk->Submit(
      env::Lane::kApply,
      [store = store_, edits = std::exchange(edits_, {}), applied,
       flush](env::FileSystem&) {
        absl::Status status = store->Write(edits, applied);
        return status.ok() && flush ? store->Flush() : status;
      },
      [this](const absl::Status& status) { OnStored(status); });
}

void StateStoreWriter::OnStored(const absl::Status& status) {
  busy_ = false;
  if (stopped_) return;
  if (absl::IsResourceExhausted(status)) {
    GiveUp(status.message());
  } else if (storage::IsDamage(status)) {
    env_.logger->Write(LogLevel::kError, kStoreSubsystem,
                       absl::StrCat(status.message(), "; rebuilding it"));
    Rebuild();
  } else if (!status.ok()) {
    hooks_.fail(status);
  } else if (corrupt_) {
    Rebuild();
  } else if (give_way_) {
    FreeDiskSpace();
  } else {
    Submit();
  }
}

void StateStoreWriter::Rebuild() {
  if (stopped_ || store_ == nullptr) return;
  corrupt_ = true;
  if (!busy_) Clear();
}

// ---- While there is no disk space.

bool StateStoreWriter::FreeDiskSpace() {
  if (stopped_ || store_ == nullptr) return false;
  give_way_ = busy_;
  if (!busy_) GiveUp("a snapshot needs the disk space of the state store");
  return true;
}

// Deletes the store, because RocksDB does not recover from a failed write and
// its files take up space that other writers may be waiting for.
void StateStoreWriter::GiveUp(absl::string_view why) {
  env_.logger->Write(LogLevel::kError, kStoreSubsystem,
                     absl::StrCat(why,
                                  "; until there is disk space, state is kept "
                                  "only in memory and in the log"));
  Clear();
}

void StateStoreWriter::Clear() {
  // Reset the backoff only if the store lasted for a while.
  if (env_.clock->Now() - begun_ >= options_.retry_max) wait_ = Duration();
  edits_.clear();
  give_way_ = false;
  busy_ = true;
  env_.disk->Submit(
      env::Lane::kApply,
      [store = std::exchange(store_, nullptr),
       clear = place_.clear](env::FileSystem& fs) mutable {
        store = nullptr;
        return clear(fs);
      },
      [this](const absl::Status& status) { OnCleared(status); });
}

void StateStoreWriter::OnCleared(const absl::Status& status) {
  busy_ = false;
  if (stopped_) return;
  // Files that could not be removed for lack of space are removed by the next
  // attempt.
  if (!status.ok() && !absl::IsResourceExhausted(status)) {
    return hooks_.fail(status);
  }
  ScheduleRebuild();
  hooks_.freed_space();
}

void StateStoreWriter::ScheduleRebuild() {
  wait_ = std::clamp(wait_ * 2, options_.retry, options_.retry_max);
  timer_ = env_.loop->After(wait_, [this] {
    timer_ = 0;
    due_ = true;
    Begin();
  });
}

void StateStoreWriter::Begin() {
  const raft::LogIndex applied = machine_->applied();
  if (applied > hooks_.durable()) return;  // OnDurable retries
  due_ = false;
  fsm::StateMachine::Rows rows = machine_->TakeRows();
  if (rows == nullptr) return;
  machine_->DiscardRowEdits();  // the rows already include these edits
  busy_ = true;
  beginning_ = true;
  auto begun = std::make_shared<std::shared_ptr<storage::StateStore>>();
  env_.disk->Submit(
      env::Lane::kApply,
      [place = place_, rows = std::move(rows), applied,
       begun](env::FileSystem& fs) {
        auto store = MakeStore(fs, place, rows(), applied);
        if (!store.ok()) return store.status();
        *begun = *std::move(store);
        return absl::OkStatus();
      },
      [this, begun, applied](const absl::Status& status) {
        OnBegun(std::move(*begun), applied, status);
      });
}

void StateStoreWriter::OnBegun(std::shared_ptr<storage::StateStore> store,
                               raft::LogIndex applied,
                               const absl::Status& status) {
  busy_ = false;
  beginning_ = false;
  if (stopped_) return;
  if (!status.ok()) {
    edits_.clear();
    if (!absl::IsResourceExhausted(status)) return hooks_.fail(status);
    return ScheduleRebuild();
  }
  env_.logger->Write(LogLevel::kInfo, kStoreSubsystem,
                     std::exchange(corrupt_, false)
                         ? "the state store has been rebuilt"
                         : "there is disk space for the state store again");
  store_ = std::move(store);
  stored_ = applied;
  flushed_ = applied;
  begun_ = env_.clock->Now();
  Submit();
}

}  // namespace jaco::server
