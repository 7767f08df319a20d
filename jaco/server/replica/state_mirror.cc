#include "jaco/server/replica/state_mirror.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

namespace jaco::server {
namespace {

constexpr absl::string_view kSubsystem = "store";

// One batch: the rows must never be there without the others of their index.
absl::StatusOr<std::unique_ptr<storage::StateStore>> MakeStore(
    env::FileSystem& fs, const StorePlace& place,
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

StateMirror::StateMirror(const env::Environment& environment,
                         const StoreOptions& options,
                         fsm::StateMachine* machine,
                         std::shared_ptr<storage::StateStore> store,
                         raft::LogIndex stored, StorePlace place, Hooks hooks)
    : env_(environment),
      options_(options),
      machine_(machine),
      store_(std::move(store)),
      place_(std::move(place)),
      hooks_(std::move(hooks)),
      stored_(stored),
      flushed_(stored) {}

void StateMirror::Start() {
  begun_ = env_.clock->Now();
  if (store_ == nullptr && place_.begin != nullptr) {
    GiveUp("there is no room for the state store");
  }
  OnApplied();
}

void StateMirror::Stop() {
  stopped_ = true;
  env_.loop->Cancel(std::exchange(timer_, 0));
}

void StateMirror::Close() {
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

void StateMirror::OnApplied() {
  std::vector<fsm::RowEdit> edits = machine_->TakeRowEdits();
  if (store_ == nullptr && !beginning_) return;
  for (auto& [key, value] : edits) {
    edits_.push_back({std::move(key), std::move(value)});
  }
  Submit();
}

void StateMirror::OnDurable() {
  if (due_) {
    Begin();
  } else {
    Submit();
  }
}

void StateMirror::Submit() {
  const raft::LogIndex applied = machine_->applied();
  if (store_ == nullptr || busy_ || stopped_) return;
  // A snapshot that was installed may be ahead of the log.
  if (stored_ == applied || applied > hooks_.durable()) return;
  const bool flush = applied - flushed_ >= options_.flush_entries;
  // Commands of the key store change no row, and their index can wait.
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

void StateMirror::OnStored(const absl::Status& status) {
  busy_ = false;
  if (stopped_) return;
  if (absl::IsResourceExhausted(status)) {
    GiveUp(status.message());
  } else if (!status.ok()) {
    hooks_.fail(status);
  } else if (give_way_) {
    GiveWay();
  } else {
    Submit();
  }
}

// ---- While there is no room.

bool StateMirror::GiveWay() {
  if (stopped_ || store_ == nullptr) return false;
  give_way_ = busy_;
  if (!busy_) GiveUp("a snapshot needs the room of the state store");
  return true;
}

// RocksDB does not get over a write that failed, and what it has written takes
// room that others may wait for.
void StateMirror::GiveUp(absl::string_view why) {
  env_.logger->Write(
      LogLevel::kError, kSubsystem,
      absl::StrCat(why,
                   "; until there is room, state is kept in memory and log "
                   "only"));
  // One that did not last does not make the next try come sooner.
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

void StateMirror::OnCleared(const absl::Status& status) {
  busy_ = false;
  if (stopped_) return;
  // Files that could not be removed for want of room go with the next try.
  if (!status.ok() && !absl::IsResourceExhausted(status)) {
    return hooks_.fail(status);
  }
  AwaitRoom();
  hooks_.made_room();
}

void StateMirror::AwaitRoom() {
  wait_ = std::clamp(wait_ * 2, options_.retry, options_.retry_max);
  timer_ = env_.loop->After(wait_, [this] {
    timer_ = 0;
    due_ = true;
    Begin();
  });
}

void StateMirror::Begin() {
  const raft::LogIndex applied = machine_->applied();
  if (applied > hooks_.durable()) return;  // OnDurable comes back to it
  due_ = false;
  fsm::StateMachine::Rows rows = machine_->TakeRows();
  if (rows == nullptr) return;
  machine_->TakeRowEdits();  // they are in the rows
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

void StateMirror::OnBegun(std::shared_ptr<storage::StateStore> store,
                          raft::LogIndex applied, const absl::Status& status) {
  busy_ = false;
  beginning_ = false;
  if (stopped_) return;
  if (!status.ok()) {
    edits_.clear();
    if (!absl::IsResourceExhausted(status)) return hooks_.fail(status);
    return AwaitRoom();
  }
  env_.logger->Write(LogLevel::kInfo, kSubsystem,
                     "there is room for the state store again");
  store_ = std::move(store);
  stored_ = applied;
  flushed_ = applied;
  begun_ = env_.clock->Now();
  Submit();
}

}  // namespace jaco::server
