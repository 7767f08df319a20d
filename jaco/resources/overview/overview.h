// The whole cluster in one answer, with all that is wrong with it: for the page
// and for `jaco doctor`.

#ifndef JACO_RESOURCES_OVERVIEW_OVERVIEW_H_
#define JACO_RESOURCES_OVERVIEW_OVERVIEW_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "jaco/server/api.h"
#include "jaco/server/operator_api.h"
#include "jaco/server/service.h"

namespace jaco::server {

// Facts that only a server itself knows.
struct Vitals {
  uint64_t disk_bytes = 0;  // of the file system that has its data; 0: unknown
  uint64_t disk_free_bytes = 0;
  uint64_t keys_bytes = 0;
  // Its clock is ahead of the asker's by this, give or take half a round trip.
  absl::Duration clock_ahead;
  absl::Duration round_trip;
  absl::Time certificate_end = absl::InfiniteFuture();
  std::string repair;
};

struct MemberView {
  NodeStatus node;
  bool leader = false;
  bool voter = false;
  std::optional<ServerHealth>
      health;                    // as the leader says; nullopt without one
  std::optional<uint64_t> lag;   // in entries, likewise
  std::optional<Vitals> vitals;  // nullopt: it has not told them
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
  std::vector<ElectionView> elections;        // as in Node

  int64_t keys_revision = 0;
  uint64_t keys_bytes = 0;
  uint64_t keys_quota_bytes = 0;  // 0: none
  bool keys_full = false;         // these two are alarms
  bool keys_corrupt = false;
  uint64_t variables = 0;
  double variables_filled = 0;  // the share of the nearer limit

  uint64_t jobs = 0;
  uint64_t hosts = 0;
  std::vector<std::string> jobs_blocked;  // ids
  std::vector<std::string> jobs_failing;
  std::vector<std::string> jobs_not_deployed;
  std::vector<std::string> hosts_down;     // names
  std::vector<std::string> tokens_ending;  // identities; within a week
};

struct Problem {
  enum class Severity { kBroken, kWarning, kNote };

  Severity severity = Severity::kBroken;
  std::string code;  // for scripts, as "member_down"
  std::string what;
  std::string next;  // the step that mends it; empty where `what` has it
};
// As "broken".
absl::string_view SeverityName(Problem::Severity severity);

// The worst come first.
std::vector<Problem> ProblemsOf(const ClusterView& view);

// These two are parts of it, for a server that does not run.
std::optional<Problem> DiskProblem(const std::string& name, uint64_t bytes,
                                   uint64_t free_bytes);
std::optional<Problem> CertificateProblem(const std::string& name,
                                          absl::Time end, absl::Time now);
// As "1.5 GiB".
std::string RoughBytes(uint64_t bytes);

// Loop thread.
class Overview : public Service {
 public:
  static constexpr absl::string_view kName = "overview";

  // Asks all members, and answers within a second with what has come. It needs
  // neither a leader nor a cluster, and never fails.
  virtual void Look(Reply<ClusterView> reply) = 0;
};

}  // namespace jaco::server

#endif  // JACO_RESOURCES_OVERVIEW_OVERVIEW_H_
