// The interface to jobs and nodes that HTTP routes and simulated clients use.

#ifndef JACO_JOBS_SERVICE_JOBS_H_
#define JACO_JOBS_SERVICE_JOBS_H_

#include <compare>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/base/time.h"
#include "jaco/jobs/inspect/full_disk.h"
#include "jaco/jobs/model/agent.pb.h"
#include "jaco/jobs/model/command.pb.h"
#include "jaco/jobs/model/dry_run_result.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/server/api.h"
#include "jaco/server/service.h"

namespace jaco::jobs {

class IngressService;

// The rows that a blocking query watches.
struct JobTopic {
  // A job topic includes the job's allocations, evaluations and deployments. A
  // node topic includes the node's allocations. An evaluation or deployment
  // topic includes the allocations that it placed, but reports the index of its
  // job. The ID of a service is its name.
  enum class Kind {
    kJob,
    kEvaluation,
    kAllocation,
    kHost,
    kDeployment,
    kService
  };
  Kind kind = Kind::kJob;
  std::string id = {};  // Empty means all rows of this kind.

  friend auto operator<=>(const JobTopic&, const JobTopic&) = default;
};

// Any member of the cluster can handle these calls. They can fail like any
// proposal or read, and with config_mismatch while some server does not support
// jobs. All calls except `Serve` wait up to five seconds for an election to
// finish. Must be used on the event loop thread.
class Jobs : public server::Service {
 public:
  static constexpr absl::string_view kName = "job";
  static constexpr Duration kWaitMax = Seconds(600);

  // Returns this server's job tables. Read them inside the callback of `Await`.
  virtual const JobTables& tables() const = 0;
  // Returns the service for the certificates of routes, or null in a fake.
  virtual IngressService* ingress() = 0;

  // Fills in the seed and executes an operator command. command.proto lists the
  // errors. Also fails with the errors of AuthorizeJobCommand.
  // Fails with validation_failed if this server does not
  // know the job's time zone.
  virtual void Change(const server::Caller& caller, Command command,
                      server::Reply<Outcome> reply) = 0;

  // Waits until the topic's last change has an index above `after`, or until
  // `wait` has passed. Replies with that index, which is at least 1. Unless
  // `stale` is true, the tables then include every change acknowledged before
  // the call.
  virtual void Await(JobTopic topic, uint64_t after, Duration wait, bool stale,
                     server::Reply<uint64_t> reply) = 0;

  // Computes what registering the job would do, without changing anything.
  // Inside `reply`, tables() is the state that the result is based on. The
  // errors are those of JobRegister.
  virtual void DryRun(Job job, server::Reply<DryRunResult> reply) = 0;

  // Removes the settings that older servers ignore, if the cluster has such
  // servers. Returns true if the job has changed.
  virtual bool DropUnsupported(Job& job) const = 0;
  // Returns config_mismatch if a valid job needs a higher feature level than
  // the cluster has.
  virtual absl::Status CheckSupports(Job job) const = 0;

  // Returns true if all servers can store that a job is in a region.
  virtual bool SupportsRegions() const { return false; }

  // Returns why the caller could not register the job, apart from its access to
  // the namespace.
  virtual absl::Status CheckMaySubmit(const server::Caller& /*caller*/,
                                      const Job& /*job*/) const {
    return absl::OkStatus();
  }

  // Returns the next launch time of a periodic job in Unix milliseconds, or 0
  // if there is none.
  virtual int64_t NextLaunch(const Job& job) const = 0;
  // Returns this server's time in Unix milliseconds.
  virtual int64_t NowUnixMs() const { return 0; }

  // Fills in the request's ID and forwards it to the agent that runs the
  // allocation. Fails with not_found for an unknown allocation or task, with
  // peer_unreachable if the agent does not respond within a few seconds, and
  // with conflict if the task is not running. May also fail with
  // validation_failed or rate_limited.
  virtual void Send(AgentRequest agent_request,
                    server::Reply<AgentRequestResult> reply) = 0;

  // Returns up to 1,000 nearly full disks of ready nodes, fullest first. Agents
  // report to the leader, so the result is empty on other servers.
  virtual std::vector<FullDisk> KnownFullDisks() const { return {}; }

  // Asks the leader to collect garbage regardless of its age. Calls `done` once
  // the collection has started.
  virtual void CollectGarbage(absl::AnyInvocable<void(absl::Status)> done) = 0;

  // Handles a call from an agent. agent.proto lists the errors. A poll waits
  // for at most five seconds.
  virtual void Serve(const server::Caller& caller, AgentCall call,
                     server::Reply<Work> reply) = 0;
};

}  // namespace jaco::jobs

#endif  // JACO_JOBS_SERVICE_JOBS_H_
