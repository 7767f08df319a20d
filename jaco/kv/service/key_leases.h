// Lease management on the leader. Renews leases for clients of any server, and
// expires leases with a command that takes effect only if it is logged in the
// term that proposed it. Saves the remaining time of idle leases for the next
// leader.

#ifndef JACO_KV_SERVICE_KEY_LEASES_H_
#define JACO_KV_SERVICE_KEY_LEASES_H_

#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/base/time.h"
#include "jaco/env/environment.h"
#include "jaco/kv/mvcc/lessor.h"
#include "jaco/kv/proto/command.pb.h"
#include "jaco/raft/raft.h"

namespace jaco::server {

// Runs on the event loop thread.
class KeyLeases {
 public:
  // Receives the renewed TTL, nullopt if the lease no longer exists, or an etcd
  // error.
  using Renewed =
      absl::AnyInvocable<void(absl::StatusOr<std::optional<Duration>>)>;

  // How long a keep-alive waits for a lease whose expiry may be in progress.
  static constexpr Duration kWaitTimeout = Seconds(5);
  // The maximum number of waiting keep-alives.
  static constexpr size_t kWaitingMax = 10'000;

  // How often idle leases are looked for, and how often the lease clock is
  // saved while there are any. An election adds up to the latter to a lease.
  static constexpr Duration kFindIdleEvery = Seconds(1);
  static constexpr Duration kSaveClockEvery = Seconds(5);

  struct Listed {
    std::vector<kv::GrantedLease> leases;
    int64_t clock_us = 0;
  };
  struct Hooks {
    // Returns true if all members can apply LeaseTimes.
    absl::AnyInvocable<bool()> may_save_times;
    // Returns the Raft core, or nullptr if this server is not a member.
    absl::AnyInvocable<const raft::Raft*()> core;
    // Proposes a command. After an error, the command may still be committed.
    absl::AnyInvocable<void(kv::Command,
                            absl::AnyInvocable<void(absl::Status)>)>
        propose;
    // `list` passes all leases to its callback, once the key store has applied
    // every entry that this server has applied so far.
    using Found = absl::AnyInvocable<void(absl::StatusOr<Listed>)>;
    absl::AnyInvocable<void(Found)> list;
  };

  // A new leader extends every lease by `grace`, once.
  KeyLeases(const env::Environment& environment, Duration grace, Hooks hooks);
  ~KeyLeases();
  KeyLeases(const KeyLeases&) = delete;
  KeyLeases& operator=(const KeyLeases&) = delete;

  // Call this when more log entries have been applied. Detects leadership
  // changes.
  void OnApplied();
  // Call this when the state machine has granted or removed a lease. A removed
  // lease has a TTL of 0.
  void OnChange(const kv::GrantedLease& lease);
  // Call this when the state machine has applied all commands up to `applied`.
  void OnMachine(raft::LogIndex applied);

  // Renews a lease. This server must have been the leader at some point since
  // the client sent the request. `done` may run before this returns.
  void KeepAlive(kv::LeaseId id, Renewed done);
  // Returns the lease's remaining time, or nullopt if the lease is unknown or
  // expired, or this server is not the leader.
  std::optional<Duration> TimeLeft(kv::LeaseId id) const;

  // Returns the number of leases, or nullopt unless this server is the leader
  // and has loaded them.
  std::optional<size_t> count() const {
    return leads_ ? std::optional(lessor_.size()) : std::nullopt;
  }

  // Stops tracking leases and fails all waiting keep-alives with
  // kLeaderChanged.
  void Resign();

 private:
  struct Waiting {
    kv::LeaseId id;
    Instant since;
    Renewed done;
  };
  // A proposed expiry with an unknown outcome. If it is in the log, it is at or
  // before `index`.
  struct Undecided {
    raft::LogIndex index;
    std::vector<kv::LeaseId> ids;
  };

  void ListLeases();
  void Lead(const Listed& listed);
  // Returns false if the keep-alive must go on waiting.
  bool Answer(Waiting& waiting);
  void AnswerWaiting();
  void Arm();
  void OnTimer();
  void EndLeases();
  void SaveTimes();
  void FindSavedTimes(const raft::Raft& raft);
  void OnTimesDone(int64_t clock_us, bool committed);

  const env::Environment env_;
  const Duration grace_;
  Hooks hooks_;
  kv::Lessor lessor_;
  raft::Term term_;     // The term in which this server leads; 0 if none.
  bool leads_ = false;  // True once the leader has loaded the leases.
  raft::LogIndex machine_;
  std::vector<Waiting> waiting_;
  std::vector<Undecided> undecided_;
  Instant retry_at_;  // No expiry is proposed before this time.
  // The times that are being proposed, and up to where the log does not have
  // them.
  std::optional<kv::LeaseTimes> saving_;
  raft::LogIndex searched_;
  Instant find_idle_at_;
  Instant save_clock_at_;
  Instant save_retry_at_;
  env::TimerId timer_ = 0;
  Instant timer_at_;
};

}  // namespace jaco::server

#endif  // JACO_KV_SERVICE_KEY_LEASES_H_
