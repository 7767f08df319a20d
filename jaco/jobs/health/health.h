// The results of assessing health, which the doctor, the CLI, the web UI and
// the metrics share. docs/manual/reference/health.md has the rules.

#ifndef JACO_JOBS_HEALTH_HEALTH_H_
#define JACO_JOBS_HEALTH_HEALTH_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace jaco::jobs {

// Only jobs can be degraded or stopped.
enum class Health {
  kHealthy,
  kStarting,
  kDegraded,
  kFailing,
  kComplete,
  kStopped
};
// Returns the lower-case name, such as "healthy".
absl::string_view HealthName(Health health);

// The current allocation of one slot of a group.
struct ReplicaHealth {
  std::string allocation_id;
  std::string name;  // For example, "web.app[0]".
  std::string node;
  Health health = Health::kHealthy;
  std::string task;  // The task that `why` is about, if any.
  std::string why;
};

struct Problem {
  enum class Severity { kBroken, kWarning, kNote };
  static constexpr size_t kReplicasMax = 5;

  Severity severity = Severity::kBroken;
  std::string code;  // An identifier for scripts, such as "member_down".
  std::string what;
  // How to fix the problem; empty if `what` already explains the fix.
  std::string next;
  std::string link = {};  // A path of the web UI, or empty.
  // Distinguishes problems with the same code in metrics, such as a domain.
  std::string subject = {};
  // The owner of a problem with a job or a volume. `job` is an ID, not a key.
  std::string name_space = {};
  std::string job = {};
  std::vector<ReplicaHealth> replicas = {};  // The first that fail.
};
// Returns the lower-case name, such as "broken".
absl::string_view SeverityName(Problem::Severity severity);

struct HealthCount {
  uint32_t healthy = 0;
  uint32_t desired = 0;
};

struct JobHealth {
  Health health = Health::kHealthy;
  // In these two, a replica that has completed its work counts as healthy, and
  // a canary that runs beside another replica does not count.
  HealthCount total = {};
  std::map<std::string, HealthCount> groups = {};
  // The healthy instances are those that service discovery returns.
  std::map<std::string, HealthCount> services = {};
  std::vector<Problem> problems = {};  // The most severe first.
};

// These return paths of the web UI, which are the same as Nomad's.
std::string JobLink(absl::string_view job_key);
std::string AllocationLink(absl::string_view id);
std::string NodeLink(absl::string_view id);

// Returns `text` if it is safe in a shell command, and otherwise the
// placeholder NAME.
std::string WordForShell(absl::string_view text);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_HEALTH_HEALTH_H_
