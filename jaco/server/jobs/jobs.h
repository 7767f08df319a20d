// Jobs and hosts, as routes and the simulator's clients see them.

#ifndef JACO_SERVER_JOBS_JOBS_H_
#define JACO_SERVER_JOBS_JOBS_H_

#include <compare>
#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"
#include "jaco/base/time.h"
#include "jaco/jobs/agent.pb.h"
#include "jaco/jobs/command.pb.h"
#include "jaco/jobs/forecast.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/server/api.h"
#include "jaco/server/service.h"

namespace jaco::server {

class Keys;

// The rows that a reader is interested in.
struct JobTopic {
  // A job includes its allocations, evaluations and deployments, and a host its
  // allocations. An evaluation or a deployment includes the allocations that it
  // placed, though its index is its job's. A service's id is its name.
  enum class Kind {
    kJob,
    kEvaluation,
    kAllocation,
    kHost,
    kDeployment,
    kService
  };
  Kind kind = Kind::kJob;
  std::string id = {};  // empty: all of the kind

  friend auto operator<=>(const JobTopic&, const JobTopic&) = default;
};

// Any member answers. All calls may fail as proposals and reads do, and with
// config_mismatch while a server of the cluster does not know jobs. All but
// Serve wait for the end of an election, for five seconds at most. Loop thread.
class Jobs : public Service {
 public:
  static constexpr absl::string_view kName = "job";
  static constexpr Duration kWaitMax = Seconds(600);

  // The server calls this once, first. Templates read `keys`, which outlive
  // this.
  virtual void UseKeys(Keys* /*keys*/) {}

  // The state of this server. It is read within a reply of Await.
  virtual const jobs::JobTables& tables() const = 0;

  // Carries out a change that operators may ask for; command.proto has the
  // errors. The seed is filled in here. permission_denied for a job that names
  // a user, unless the caller is privileged, and for one whose templates read
  // keys, unless the caller may read all. validation_failed for a time zone
  // that this server does not know.
  virtual void Change(const Caller& caller, jobs::Command command,
                      Reply<jobs::Outcome> reply) = 0;

  // Answers with the index of the topic's last change, which is at least 1,
  // when that is above `after`, or after `wait`. Unless `stale`, the tables
  // then have all that was acknowledged before the call.
  virtual void Await(JobTopic topic, uint64_t after, Duration wait, bool stale,
                     Reply<uint64_t> reply) = 0;

  // Tells what registering the job would do, and changes nothing. The tables
  // are those that it went by, within the reply. The errors are those of
  // JobRegister.
  virtual void DryRun(jobs::Job job, Reply<jobs::Forecast> reply) = 0;

  // The first time from now on at which a periodic job is launched, as Unix
  // milliseconds; 0: there is none.
  virtual int64_t NextLaunch(const jobs::Job& job) const = 0;

  // Takes the errand to the agent of its allocation; the id is filled in here.
  // not_found for an unknown allocation or task; peer_unreachable when the
  // agent does not answer within some seconds; conflict for a task that does
  // not run; validation_failed; rate_limited.
  virtual void Send(jobs::Errand errand, Reply<jobs::ErrandResult> reply) = 0;

  // Has the leader forget garbage of any age, and answers when that has begun.
  virtual void CollectGarbage(absl::AnyInvocable<void(absl::Status)> done) = 0;

  // Answers an agent; agent.proto has the errors. A poll waits for five seconds
  // at most.
  virtual void Serve(const Caller& caller, jobs::AgentCall call,
                     Reply<jobs::Work> reply) = 0;
};

}  // namespace jaco::server

#endif  // JACO_SERVER_JOBS_JOBS_H_
