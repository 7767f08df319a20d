// The status of the whole cluster and its problems in one response, for the web
// UI and `jaco doctor`.

#ifndef JACO_OPS_OVERVIEW_OVERVIEW_H_
#define JACO_OPS_OVERVIEW_OVERVIEW_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "jaco/cluster/cluster_api.h"
#include "jaco/cluster/operator_api.h"
#include "jaco/jobs/health/health.h"
#include "jaco/server/api.h"
#include "jaco/server/service.h"

namespace jaco::jobs {
class JobRecord;
}  // namespace jaco::jobs

namespace jaco::server {

using Problem = jobs::Problem;

// Statistics that each server reports about itself.
struct ServerStats {
  // The size of the file system that holds the data directory; 0 if unknown.
  uint64_t disk_bytes = 0;
  uint64_t disk_free_bytes = 0;
  uint64_t keys_bytes = 0;
  // How far the server's clock is ahead of the requester's, accurate to half a
  // round trip.
  absl::Duration clock_ahead;
  absl::Duration round_trip;
  absl::Time certificate_end = absl::InfiniteFuture();
  std::string repair;
  // The corruption that the server has found and not repaired yet, and the
  // number of findings that it has repaired since it started.
  std::vector<std::string> corruption;
  uint64_t corruption_repaired = 0;
  // The problems that only this server knows, such as a failed backup.
  std::vector<Problem> problems = {};
  // The settings `region` and `authoritative_region`.
  std::string region = {};
  std::string authority = {};
};

struct MemberView {
  NodeStatus node;
  bool leader = false;
  bool voter = false;
  std::optional<ServerHealth> health;  // nullopt without a leader
  // How many log entries the member is behind; nullopt without a leader.
  std::optional<uint64_t> lag;
  std::optional<ServerStats> vitals;  // nullopt if the member did not respond
  bool learner = false;               // See fsm::Node.
};

struct ElectionView {
  uint64_t term = 0;
  std::string leader;
  absl::Time time;
  absl::Duration leaderless;
};

struct ClusterView {
  absl::Time time;
  StatusResponse status;         // Its node list is empty; see `members`.
  std::string api_address = {};  // where clients reach this server
  std::vector<MemberView> members;
  std::optional<uint64_t> failure_tolerance;  // nullopt without a leader
  std::vector<ElectionView> elections;        // as recorded by `Node`

  int64_t keys_revision = 0;
  uint64_t keys_bytes = 0;
  uint64_t keys_used_bytes = 0;
  uint64_t keys_quota_bytes = 0;  // 0 means no quota
  // Whether the NOSPACE and CORRUPT alarms, respectively, are raised.
  bool keys_full = false;
  bool keys_corrupt = false;
  bool keys_following = false;           // True during a live import.
  absl::Duration keys_import_idle = {};  // The time since its last step.
  uint64_t variables = 0;
  // The used fraction of the limit on the number of variables or of the limit
  // on their total size, whichever fraction is larger.
  double variables_filled = 0;

  uint64_t jobs = 0;
  uint64_t hosts = 0;
  // The problems of jobs, nodes and ingress certificates.
  std::vector<Problem> workload_problems;
  size_t omitted_problems = 0;  // See jobs::HealthSummary.
  std::vector<Problem> region_problems;
  // The identities of the tokens that expire within a week.
  std::vector<std::string> tokens_ending;
  // Whether writes also need a majority of all members, by this server's
  // setting.
  bool member_quorum = false;
};

// Returns the problems in `view`, most severe first.
std::vector<Problem> ProblemsOf(const ClusterView& view);

inline constexpr size_t kListedProblemsMax = 200;
// Like ProblemsOf, but replaces the problems that `caller` may not read with
// one that counts them, and likewise those beyond kListedProblemsMax.
std::vector<Problem> ProblemsFor(const Caller& caller, const ClusterView& view);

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
  // so far. The first call in a large cluster also waits for a sweep of the
  // jobs. Works without a leader or a cluster, and never fails.
  virtual void Look(Reply<ClusterView> reply) = 0;

  // Returns jobs::AssessJob for a row of this server's tables, as of now.
  virtual jobs::JobHealth HealthOf(
      const jobs::JobRecord& job,
      std::vector<jobs::ReplicaHealth>* replicas) = 0;
};

}  // namespace jaco::server

#endif  // JACO_OPS_OVERVIEW_OVERVIEW_H_
