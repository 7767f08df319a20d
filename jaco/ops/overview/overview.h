// The status of the whole cluster and its problems in one response, for the web
// UI and `jaco doctor`.

#ifndef JACO_OPS_OVERVIEW_OVERVIEW_H_
#define JACO_OPS_OVERVIEW_OVERVIEW_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "jaco/cluster/cluster_api.h"
#include "jaco/cluster/operator_api.h"
#include "jaco/server/api.h"
#include "jaco/server/service.h"

namespace jaco::server {

// Statistics that each server reports about itself.
struct ServerStats {
  uint64_t disk_bytes = 0;  // of its data file system; 0 if unknown
  uint64_t disk_free_bytes = 0;
  uint64_t keys_bytes = 0;
  // How far its clock is ahead of the requester's, accurate to half a round
  // trip.
  absl::Duration clock_ahead;
  absl::Duration round_trip;
  absl::Time certificate_end = absl::InfiniteFuture();
  std::string repair;
  // What its integrity checks have found and not repaired yet, and how many
  // findings they have repaired since it started.
  std::vector<std::string> corruption;
  uint64_t corruption_repaired = 0;
};

struct MemberView {
  NodeStatus node;
  bool leader = false;
  bool voter = false;
  std::optional<ServerHealth> health;  // nullopt without a leader
  std::optional<uint64_t> lag;         // in entries; nullopt without a leader
  std::optional<ServerStats> vitals;   // nullopt if it did not respond
};

struct ElectionView {
  uint64_t term = 0;
  std::string leader;
  absl::Time time;
  absl::Duration leaderless;
};

struct ClusterView {
  absl::Time time;
  StatusResponse status;  // without its nodes
  std::vector<MemberView> members;
  std::optional<uint64_t> failure_tolerance;  // nullopt without a leader
  std::vector<ElectionView> elections;        // as recorded by `Node`

  int64_t keys_revision = 0;
  uint64_t keys_bytes = 0;
  uint64_t keys_quota_bytes = 0;  // 0 means no quota
  bool keys_full = false;         // this and keys_corrupt are alarms
  bool keys_corrupt = false;
  uint64_t variables = 0;
  double variables_filled = 0;  // used fraction of the closer limit

  uint64_t jobs = 0;
  uint64_t hosts = 0;
  std::vector<std::string> jobs_blocked;  // ids
  std::vector<std::string> jobs_failing;
  std::vector<std::string> jobs_not_deployed;
  std::vector<std::string> hosts_down;     // names
  std::vector<std::string> tokens_ending;  // identities; expire within a week
};

struct Problem {
  enum class Severity { kBroken, kWarning, kNote };

  Severity severity = Severity::kBroken;
  std::string code;  // for scripts, such as "member_down"
  std::string what;
  std::string next;  // how to fix it; empty if `what` says so
};
// Returns the lower-case name, such as "broken".
absl::string_view SeverityName(Problem::Severity severity);

// Returns the problems in `view`, most severe first.
std::vector<Problem> ProblemsOf(const ClusterView& view);

// Two checks of ProblemsOf that can also be used for a server that is not
// running.
std::optional<Problem> DiskProblem(const std::string& name, uint64_t bytes,
                                   uint64_t free_bytes);
std::optional<Problem> CertificateProblem(const std::string& name,
                                          absl::Time end, absl::Time now);
// Formats `bytes` in a form such as "1.5 GiB".
std::string FormatByteSize(uint64_t bytes);

// Must be used on the event loop thread.
class Overview : public Service {
 public:
  static constexpr absl::string_view kName = "overview";

  // Queries all members and replies within a second with the responses received
  // so far. Works without a leader or a cluster, and never fails.
  virtual void Look(Reply<ClusterView> reply) = 0;
};

}  // namespace jaco::server

#endif  // JACO_OPS_OVERVIEW_OVERVIEW_H_
