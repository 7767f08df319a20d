#ifndef JACO_KV_MIGRATION_FOLLOWER_H_
#define JACO_KV_MIGRATION_FOLLOWER_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/kv/etcd_snapshot/history.h"
#include "jaco/kv/migration/follow_clients.h"
#include "jaco/kv/migration/store_comparison.h"
#include "jaco/kv/proto/command.pb.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {

// Copies a running cluster to a new one, revision by revision. The position is
// the target's revision, so a new follower continues where any other stopped.
// docs/internals/decisions/0036-import.md explains the design.
class Follower {
 public:
  struct Options {
    // A random number between 1 and 2^63. Imports use the numbers after it.
    uint64_t id = 1;
    bool switch_over = false;
    bool skip_users = false;
    bool replace_users = false;  // Even if the new cluster has its own.
  };
  enum class Phase : uint8_t {
    kVerifying,  // Includes the first copy.
    kVerified,   // The last phase without `switch_over`.
    kPrepared,   // The slow parts of the switch are done.
    kFreezing,   // The source may be read-only.
    kSwitched,
    kReplaced,  // Another follower has taken over.
  };
  using Report = std::function<void(const std::string& line)>;

  // `source` and `target` must outlive the follower.
  Follower(FollowSource* source, FollowTarget* target, const Options& options,
           Report report)
      : source_(*source),
        target_(*target),
        options_(options),
        report_(std::move(report)),
        last_id_(options.id) {}

  // Does the next part of the work. If `poll` is true, also copies the leases
  // and the compacted revision, which no watch reports. After kUnavailable, the
  // caller should wait and try again. Other errors are permanent.
  // REQUIRES: !done()
  absl::Status Step(bool poll);

  Phase phase() const { return phase_; }
  bool done() const { return phase_ >= Phase::kSwitched; }
  // Returns true if the next step is not urgent.
  bool idle() const {
    return phase_ == Phase::kVerified && !options_.switch_over &&
           revision_ == source_revision_;
  }
  Revision revision() const { return revision_; }
  Revision source_revision() const { return source_revision_; }

  // Asks the source for its revision, which `Step` also does at its start.
  absl::Status ReadSourceRevision();
  // Shows the target that the follower still runs, even if the source is idle.
  // Call this only after a successful step. A failure affects no later step.
  absl::Status SendHeartbeat();

 private:
  absl::Status Run(bool poll);
  absl::Status Attach();
  absl::Status CheckTarget(const ImportStatus& status) const;
  absl::Status ReadTargetLeases();
  void RequestSnapshot(const std::string& reason);
  absl::Status ChooseHowToCatchUp();
  absl::Status CopySnapshot();
  absl::Status CopyEvents();
  absl::Status CopyLeases();
  absl::Status CopyCompaction();
  absl::Status CheckUsersAreProtected();
  absl::Status CopyUsers();
  absl::Status Advance();
  absl::Status DecideToFreeze();
  absl::Status Switch();
  void OnSwitched();
  // Reads the source's header, and fails if revision `at` is compacted.
  absl::StatusOr<etcdserverpb::RangeResponse> ProbeSource(Revision at);
  // Imports `history` on top of `revision_`. Returns the number of keys.
  absl::StatusOr<size_t> Append(
      History& history,
      ImportCommit::Following following = ImportCommit::CONTINUE);
  absl::Status Send(const ImportStep& step);

  FollowSource& source_;
  FollowTarget& target_;
  const Options options_;
  const Report report_;
  uint64_t last_id_;
  Phase phase_ = Phase::kVerifying;

  uint64_t source_id_ = 0;
  Revision source_revision_ = 0;
  bool is_watching_ = false;
  bool needs_snapshot_ = false;
  // The lag that caused the last snapshot, or 0 if a watch has started since.
  Revision lag_before_snapshot_ = 0;

  bool was_attached_ = false;
  // If false, the following fields may not match the target.
  bool is_attached_ = false;
  Revision revision_ = 0;
  Revision compacted_ = 0;
  std::map<int64_t, int64_t> ttls_;  // By lease ID; 0 if the TTL is unknown.
  // The source's UsersVersion that the target has, if that is known.
  std::optional<std::string> users_version_;

  StoreComparison comparison_;
};

}  // namespace jaco::kv

#endif  // JACO_KV_MIGRATION_FOLLOWER_H_
