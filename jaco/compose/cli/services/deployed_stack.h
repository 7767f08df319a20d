// Changes the services of a stack without its files.

#ifndef JACO_COMPOSE_CLI_SERVICES_DEPLOYED_STACK_H_
#define JACO_COMPOSE_CLI_SERVICES_DEPLOYED_STACK_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "jaco/cli/command_answer.h"
#include "jaco/compose/cli/services/service_groups.h"
#include "jaco/compose/compose.h"
#include "jaco/jobs/client/command_client.h"

namespace jaco::compose::cli {

// Methods that return false or nullopt have printed an error. A change fails if
// another client has changed the stack since this object has read it.
class DeployedStack {
 public:
  // Seconds between the stop signal and SIGKILL, instead of stop_grace_period.
  using Timeout = std::optional<uint64_t>;

  // `client` must outlive the result. A project that is not deployed has a
  // stack without groups.
  static std::optional<DeployedStack> Find(jobs::cli::JobClient& client,
                                           const ComposeFiles& files);
  static std::optional<DeployedStack> Of(jobs::cli::JobClient& client,
                                         const std::string& name,
                                         const cmd::Json& json);

  const std::string& name() const { return name_; }
  const cmd::Json& json() const { return json_; }
  const jobs::Job& job() const { return job_; }
  bool exists() const { return !json_.IsNull(); }

  // Returns the groups of `services`, or all groups if that is empty. Skips the
  // services that are only in `files`.
  std::optional<GroupNames> Select(
      ComposeFiles files, const std::vector<std::string>& services) const;
  // Fails if a group of `services` has another service, which would be
  // affected.
  bool CheckWholeGroups(const std::vector<std::string>& services) const;
  // Returns those of `groups` whose replicas have all exited by themselves, and
  // with `only_successes` all with code 0.
  std::optional<GroupNames> Exited(const GroupNames& groups,
                                   bool only_successes = false) const;

  // These two stop dependents first, and wait until the replicas have exited.
  // Only Stop keeps containers.
  bool Stop(const GroupNames& groups, Timeout timeout);
  // Only stops the job if no group would remain.
  bool Remove(const GroupNames& groups, Timeout timeout);

  // Starts the stopped ones of `groups`, and runs the `exited` groups again.
  bool Start(const GroupNames& groups, const GroupNames& exited);
  // Calls `submit` for a revision that starts the `exited` groups again in the
  // same containers. That takes another revision before it, so the first
  // interruption waits until both are submitted.
  bool SubmitWithReruns(const GroupNames& exited,
                        absl::FunctionRef<bool()> submit);

 private:
  DeployedStack(jobs::cli::JobClient* client, std::string name);

  bool Adopt(const cmd::Json& json);
  bool Reload();
  bool Submit(const jobs::Job& job);
  // Makes the servers forget that these groups have run.
  bool ForgetRuns(const GroupNames& exited);
  bool AllowTimeout(const GroupNames& groups, Timeout timeout);
  bool End(const GroupNames& groups, Timeout timeout, bool removes);
  // Returns the growing subsets of `groups` to stop before all of them.
  std::optional<std::vector<GroupNames>> EarlierSteps(
      const GroupNames& groups) const;
  // Stops or removes `groups`. `before` has them without AllowTimeout's change.
  bool SubmitEnd(const jobs::Job& before, const GroupNames& groups,
                 bool removes);

  jobs::cli::JobClient* client_;
  std::string name_;
  cmd::Json json_;
  jobs::Job job_;
};

}  // namespace jaco::compose::cli

#endif  // JACO_COMPOSE_CLI_SERVICES_DEPLOYED_STACK_H_
