// Writes a copy of the state machine to a store on disk, so that a restart need
// not replay the whole log.
//
// The store is redundant: the log and the snapshots contain everything. When
// disk space runs out, the store is therefore deleted first, and it is rebuilt
// when there is space again. Until then no changes are buffered for it.

#ifndef JACO_SERVER_REPLICA_STATE_STORE_WRITER_H_
#define JACO_SERVER_REPLICA_STATE_STORE_WRITER_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/base/time.h"
#include "jaco/env/environment.h"
#include "jaco/fsm/state_machine.h"
#include "jaco/raft/types.h"
#include "jaco/server/replica/storage_options.h"
#include "jaco/storage/state_store.h"

namespace jaco::server {

// Operations on the store's location. Both run in jobs of the apply lane.
struct StoreLocation {
  // Deletes the store, which must be closed.
  std::function<absl::Status(env::FileSystem&)> clear;
  // Replaces whatever is there with an empty store. Returns kResourceExhausted,
  // without writing anything, if a state of `bytes` would not fit.
  std::function<absl::StatusOr<std::unique_ptr<storage::StateStore>>(
      env::FileSystem&, uint64_t bytes)>
      begin;
};

// Must be used on the event loop thread.
class StateStoreWriter {
 public:
  struct Hooks {
    // Returns the last durable log index. The store must not get ahead of it,
    // or a restart would conclude that the log has lost entries.
    absl::AnyInvocable<raft::LogIndex()> durable;
    absl::AnyInvocable<void(absl::Status)> fail;
    // Called when the store has been deleted to free disk space.
    absl::AnyInvocable<void()> freed_space;
  };

  // `store` holds the state at index `stored`, and the machine's edits apply on
  // top of that. `store` is null if it could not be opened for lack of disk
  // space, or if `place` is empty, in which case no store is ever created.
  // `machine` must outlive this object.
  StateStoreWriter(const env::Environment& environment,
                   const StoreOptions& options, fsm::StateMachine* machine,
                   std::shared_ptr<storage::StateStore> store,
                   raft::LogIndex stored, StoreLocation place, Hooks hooks);
  ~StateStoreWriter() { Stop(); }

  void Start();
  // Call after the state machine has applied entries.
  void OnApplied();
  // Call after more of the log has become durable.
  void OnDurable();
  // Deletes the store to free disk space for more important data, and calls
  // Hooks::freed_space later. Returns false if there is nothing to free.
  bool FreeDiskSpace();
  // Deletes the store, which is corrupt, and writes a new one from memory.
  void Rebuild();
  // Submits no more jobs after the current one and calls no more hooks.
  void Stop();
  // Like `Stop`, and also queues a job that closes the store.
  void Close();

 private:
  void Submit();
  void OnStored(const absl::Status& status);
  void GiveUp(absl::string_view why);
  void Clear();
  void OnCleared(const absl::Status& status);
  void ScheduleRebuild();
  void Begin();
  void OnBegun(std::shared_ptr<storage::StateStore> store,
               raft::LogIndex applied, const absl::Status& status);

  const env::Environment env_;
  const StoreOptions options_;
  fsm::StateMachine* const machine_;
  std::shared_ptr<storage::StateStore> store_;
  const StoreLocation place_;
  Hooks hooks_;

  std::vector<storage::RowChange> edits_;  // not yet submitted
  raft::LogIndex stored_;                  // last index submitted to the store
  raft::LogIndex flushed_;                 // last index submitted with a flush
  bool busy_ = false;                      // a job is in progress
  bool beginning_ = false;                 // the job is filling a new store
  bool give_way_ = false;                  // delete the store after the job
  bool corrupt_ = false;                   // set until the store is rebuilt
  bool due_ = false;  // rebuild the store as soon as possible
  bool stopped_ = false;
  Instant begun_;
  Duration wait_;
  env::TimerId timer_ = 0;
};

}  // namespace jaco::server

#endif  // JACO_SERVER_REPLICA_STATE_STORE_WRITER_H_
