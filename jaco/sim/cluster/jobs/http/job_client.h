// Makes operators' requests over HTTP and checks the responses.

#ifndef JACO_SIM_CLUSTER_JOBS_HTTP_JOB_CLIENT_H_
#define JACO_SIM_CLUSTER_JOBS_HTTP_JOB_CLIENT_H_

#include <functional>
#include <memory>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/base/prng.h"
#include "jaco/jobs/model/agent.pb.h"
#include "jaco/jobs/model/command.pb.h"
#include "jaco/sim/cluster/jobs/models/job_models.h"
#include "jaco/sim/cluster/world/http/api_client.h"
#include "jaco/sim/cluster/world/world.h"

namespace jaco::sim {

// A request that fails for a temporary reason is sent to a few more servers. It
// may take effect more than once, which the models see in the log.
class JobClient {
 public:
  // Both arguments must outlive the client.
  JobClient(World& world, const JobModels& models)
      : world_(world), models_(models) {}

  // Sends the command. The job of a registration is written as a job file, and
  // is sometimes validated and planned first.
  void Change(jobs::Command command, Prng prng);
  // Submits a job file or a request that must be refused.
  void SubmitInvalid(Prng prng);
  // Plans a periodic job and checks the time of its next launch.
  void PlanCalendar(Prng prng);
  void SendToAgent(const jobs::AgentRequest& request, Prng prng);
  void Collect(Prng prng);
  // Sends no further requests.
  void Finish() { finished_ = true; }

 private:
  // A sequence of requests.
  struct Session;
  using SessionPtr = std::shared_ptr<Session>;
  using OnResponse = std::function<void(const ApiResponse&)>;

  void Call(const SessionPtr& session, const ApiRequest& request,
            const OnResponse& next, int tries = 3);
  void Fail(absl::string_view invariant, const Session& session,
            absl::string_view what);
  // Returns true if the request succeeded, and otherwise reports it.
  bool ExpectSuccess(const Session& session, const ApiResponse& response);
  void Register(const SessionPtr& session);
  void Review(const SessionPtr& session);
  void Send(const SessionPtr& session);
  void CheckResponse(const Session& session, const ApiResponse& response);

  World& world_;
  const JobModels& models_;
  std::vector<std::unique_ptr<ApiClient>> clients_;
  bool finished_ = false;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_HTTP_JOB_CLIENT_H_
