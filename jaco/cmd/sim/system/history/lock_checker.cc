// A client holds a lock from the success of `acquire` until it invokes
// `release`, or until its lease ends. No other client gets the lock in that
// time, and fencing tokens increase.

#include <map>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/cmd/sim/system/history/history_checker.h"

namespace jaco::sim {
namespace {

class LockHistoryChecker final : public HistoryChecker {
 public:
  explicit LockHistoryChecker(Findings& findings) : findings_(findings) {}

  absl::Status OnInvoke(const ClientOperation& operation) override {
    Lock& lock = locks_[operation.Partition()];
    if (operation.request.f == "acquire") {
      earlier_tokens_[&operation] = lock.highest_token;
    } else if (operation.request.f != "release") {
      return absl::InvalidArgumentError("a lock has acquire and release");
    } else if (lock.holder != nullptr &&
               lock.holder->track == operation.track) {
      lock.holder = nullptr;
    }
    return absl::OkStatus();
  }

  absl::Status OnComplete(const ClientOperation& operation) override {
    if (operation.request.f != "acquire") return absl::OkStatus();
    const ClientOperation* earlier =
        earlier_tokens_.extract(&operation).mapped();
    if (!operation.Succeeded()) return absl::OkStatus();
    Lock& lock = locks_[operation.Partition()];
    CheckExclusion(lock, operation);
    // Clients that waited at the same time are ordered by when they held the
    // lock.
    const ClientOperation* const before = lock.last_holder_with_token;
    if (operation.response.value.is_null()) return absl::OkStatus();
    if (!operation.response.value.is_int64()) {
      return absl::InvalidArgumentError("a fencing token is an integer");
    }
    if (lock.holder == &operation) {
      lock.last_holder_with_token = &operation;
      if (before != nullptr &&
          (earlier == nullptr || TokenOf(*before) > TokenOf(*earlier)))
        earlier = before;
    }
    if (earlier != nullptr && TokenOf(operation) <= TokenOf(*earlier)) {
      findings_.Report("lock_token",
                       absl::StrCat("token ", TokenOf(operation),
                                    " follows token ", TokenOf(*earlier)),
                       {earlier->AsEvidence(), operation.AsEvidence()});
    }
    if (lock.highest_token == nullptr ||
        TokenOf(operation) > TokenOf(*lock.highest_token)) {
      lock.highest_token = &operation;
    }
    return absl::OkStatus();
  }

 private:
  // All are successful acquisitions, or null.
  struct Lock {
    const ClientOperation* holder = nullptr;
    const ClientOperation* highest_token = nullptr;
    const ClientOperation* last_holder_with_token = nullptr;
  };

  static int64_t TokenOf(const ClientOperation& acquire) {
    return acquire.response.value.get_int64();
  }

  // A lease cannot have begun before it was requested.
  static bool IsValidAt(const ClientOperation& acquire, Instant time) {
    return !acquire.request.lease.has_value() ||
           time < acquire.invoked_at + *acquire.request.lease;
  }

  void CheckExclusion(Lock& lock, const ClientOperation& acquire) {
    const Instant now = *acquire.completed_at;
    if (!IsValidAt(acquire, now)) return;
    const ClientOperation* holder = std::exchange(lock.holder, &acquire);
    if (holder == nullptr || holder->track == acquire.track ||
        !IsValidAt(*holder, now))
      return;
    findings_.Report("lock_exclusion",
                     absl::StrCat(acquire.track, " gets a lock that ",
                                  holder->track, " holds"),
                     {holder->AsEvidence(), acquire.AsEvidence()});
  }

  Findings& findings_;
  std::map<std::string, Lock> locks_;
  // Lock::highest_token when each pending acquisition began. Only for lookups.
  std::map<const ClientOperation*, const ClientOperation*> earlier_tokens_;
};

}  // namespace

std::unique_ptr<HistoryChecker> MakeLockChecker(Findings& findings) {
  return std::make_unique<LockHistoryChecker>(findings);
}

}  // namespace jaco::sim
