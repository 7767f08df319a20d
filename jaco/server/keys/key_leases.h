// The leader's care for leases: it renews them for clients, wherever these are,
// and ends those whose time is over by a command that only its own term's log
// carries out.

#ifndef JACO_SERVER_KEYS_KEY_LEASES_H_
#define JACO_SERVER_KEYS_KEY_LEASES_H_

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
#include "jaco/kv/command.pb.h"
#include "jaco/kv/machine/lessor.h"
#include "jaco/raft/raft.h"

namespace jaco::server {

// Loop thread.
class KeyLeases {
 public:
  // The time that an answer gives a lease again; nullopt: there is no such
  // lease any more. Errors: etcd's.
  using Renewed =
      absl::AnyInvocable<void(absl::StatusOr<std::optional<Duration>>)>;

  // No keep-alive waits any longer for a lease that may be at its end.
  static constexpr Duration kPatience = Seconds(5);
  // No more may wait.
  static constexpr size_t kWaitingMax = 10'000;

  struct Hooks {
    // nullptr while this server is no member.
    absl::AnyInvocable<const raft::Raft*()> core;
    // Proposes the command. The error, if any, leaves its fate open.
    absl::AnyInvocable<void(kv::Command,
                            absl::AnyInvocable<void(absl::Status)>)>
        propose;
    // Gives the leases that there are once the machine has applied what is
    // applied here.
    using Found =
        absl::AnyInvocable<void(absl::StatusOr<std::vector<kv::GrantedLease>>)>;
    absl::AnyInvocable<void(Found)> list;
  };

  // A new leader gives every lease `grace` in addition, once.
  KeyLeases(const env::Environment& environment, Duration grace, Hooks hooks);
  ~KeyLeases();
  KeyLeases(const KeyLeases&) = delete;
  KeyLeases& operator=(const KeyLeases&) = delete;

  // The log was applied further, perhaps by a new leader.
  void OnApplied();
  // The machine has granted the lease, or ended it: then its ttl is 0.
  void OnChange(const kv::GrantedLease& lease);
  // The machine has applied all commands of the log up to here.
  void OnMachine(raft::LogIndex applied);

  // This server has led at some moment since the client asked. `done` may run
  // at once.
  void KeepAlive(kv::LeaseId id, Renewed done);
  // nullopt: unknown, at its end, or this server does not lead.
  std::optional<Duration> TimeLeft(kv::LeaseId id) const;

  // The number of leases; nullopt unless this server leads and knows them.
  std::optional<size_t> count() const {
    return leads_ ? std::optional(lessor_.size()) : std::nullopt;
  }

  // Nothing is known any more; whoever waits hears so.
  void Resign();

 private:
  struct Waiting {
    kv::LeaseId id;
    Instant since;
    Renewed done;
  };
  // An end that may be in the log, up to `index`, or not.
  struct Undecided {
    raft::LogIndex index;
    std::vector<kv::LeaseId> ids;
  };

  void Lead(const std::vector<kv::GrantedLease>& leases);
  void AnswerWaiting();
  void Arm();
  void OnTimer();
  void EndLeases();

  const env::Environment env_;
  const Duration grace_;
  Hooks hooks_;
  kv::Lessor lessor_;
  raft::Term term_;     // that this server leads; 0: none
  bool leads_ = false;  // and knows the leases
  raft::LogIndex machine_;
  std::vector<Waiting> waiting_;
  std::vector<Undecided> undecided_;
  Instant retry_at_;  // no end is proposed before
  env::TimerId timer_ = 0;
  Instant timer_at_;
};

}  // namespace jaco::server

#endif  // JACO_SERVER_KEYS_KEY_LEASES_H_
