#include "jaco/jobs/service/job_authorizer.h"

#include <algorithm>
#include <cstdint>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/auth/role/role_state.h"
#include "jaco/base/error.h"
#include "jaco/jobs/images/image_facts.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/service/job_claims.h"
#include "jaco/jobs/service/own_volumes.h"
#include "jaco/jobs/state/job_state.h"
#include "jaco/jobs/state/machine.h"
#include "jaco/server/permissions.h"

namespace jaco::jobs {
namespace {

// A raw_exec task can read the secrets of other raw_exec tasks, which operators
// may read anyway.
Capabilities CapabilitiesOf(const server::Caller& caller,
                            const server::AccessOptions& options,
                            absl::string_view job_key) {
  Capabilities powers;
  powers.set_names_users(caller.privileged);
  powers.set_host_access(caller.privileged);
  powers.set_reads_keys(caller.rights == nullptr ||
                        std::ranges::count(caller.rights->key_roles, "root") >
                            0);
  powers.set_reads_nodes(server::May(caller, server::kReadHosts));
  powers.set_raw_exec(options.allow_jobs_raw_exec ||
                      server::MayForJob(caller, NamespaceOf(job_key),
                                        JobIdOf(job_key), server::kRunRawExec));
  return powers;
}

// Returns the job that the command would run, or null. Marking a version stable
// counts, because a failed deployment reverts to that version.
const Job* SubmittedJob(const JobTables& tables, const Command& command) {
  const auto find = [&tables](const auto& request) -> const Job* {
    const JobRecord* const job = tables.FindJob(request.job_id());
    const JobVersion* const version =
        job == nullptr ? nullptr : tables.FindVersion(*job, request.number());
    return version == nullptr ? nullptr : &version->job();
  };
  if (command.has_job_register()) return &command.job_register().job();
  if (command.has_job_revert()) return find(command.job_revert());
  return command.job_stable().stable() ? find(command.job_stable()) : nullptr;
}

// Returns the job of which the command would start more tasks, or null.
const JobVersion* GrownJob(const JobTables& tables, const Command& command) {
  if (command.has_job_dispatch())
    return tables.FindCurrent(command.job_dispatch().job_id());
  if (command.has_job_force())
    return tables.FindCurrent(command.job_force().job_id());
  const JobScale& scale = command.job_scale();
  const JobVersion* const current =
      command.has_job_scale() ? tables.FindCurrent(scale.job_id()) : nullptr;
  const Group* const group =
      current == nullptr ? nullptr : FindGroup(current->job(), scale.group());
  return group != nullptr && scale.count() > group->count() ? current : nullptr;
}

absl::Status CheckMount(const server::Caller& caller, const std::string& name,
                        bool read_only) {
  // A variable could turn the name into one that a rule excludes.
  const bool is_uncertain =
      absl::StrContains(name, "${") && caller.rights != nullptr &&
      std::ranges::any_of(
          caller.rights->volumes,
          [](const server::VariableRule& rule) { return rule.glob != "*"; });
  if (!is_uncertain && server::MayMount(caller, name, read_only)) {
    return absl::OkStatus();
  }
  return MakeError(
      ErrorCode::kPermissionDenied,
      absl::StrCat("the token of ", caller.identity,
                   " may not mount the volume \"", name,
                   read_only ? "\"" : "\" for writing",
                   "; a host_volume block in a policy allows that"));
}

absl::Status CheckMounts(const server::Caller& caller, const Group& group,
                         bool is_of_stack, OwnVolumes& own) {
  absl::Status status;
  for (const VolumeRequest& volume : group.volumes()) {
    status.Update(CheckMount(caller, volume.source(), volume.read_only()));
  }
  for (const Task& task : group.tasks()) {
    for (const Mount& mount : task.container().mounts()) {
      if (mount.kind() != Mount::KIND_VOLUME) continue;
      // These change the volume even through a read-only mount.
      const bool prepares = !mount.seed().empty() || !mount.subpath().empty() ||
                            mount.owned_by_user() || !mount.project().empty() ||
                            mount.fills_read_only();
      const bool read_only = mount.read_only() && !prepares;
      const absl::Status by_rule =
          CheckMount(caller, mount.source(), read_only);
      if (by_rule.ok() || own.AllowNamed(caller, mount.source(), read_only) ||
          (is_of_stack && own.Allow(caller, mount.source(), read_only)))
        continue;
      status.Update(by_rule);
    }
  }
  return status;
}

// A job that acts as a stack can read that stack's secrets.
absl::Status CheckMayActAs(const server::Caller& caller,
                           absl::string_view stack) {
  if (server::MayForJob(caller, NamespaceOf(stack), JobIdOf(stack),
                        server::kRegisterJobs))
    return absl::OkStatus();
  return MakeError(ErrorCode::kPermissionDenied,
                   absl::StrCat("the job acts as the stack \"", JobIdOf(stack),
                                "\", which the token of ", caller.identity,
                                " may not submit"));
}

// Returns true if a task could use an etcd port without credentials. Only the
// advertised URLs of other servers are known.
bool IsEtcdOpen(const fsm::ClusterState& state,
                const server::AccessOptions& options) {
  if (state.Get<fsm::RoleState>().enabled()) return false;
  for (const auto& [id, node] : state.nodes()) {
    for (const std::string& url : node.client_urls()) {
      if (url.starts_with("http://")) return true;
    }
  }
  return options.etcd_port_is_open;
}

}  // namespace

absl::Status AuthorizeExec(const server::Caller& caller, const Job& job,
                           bool isolated) {
  if (!isolated &&
      !server::MayForJob(caller, NamespaceOf(job.id()), JobIdOf(job.id()),
                         server::kExecOnNodes)) {
    return MakeError(ErrorCode::kPermissionDenied,
                     "the task is not isolated from its node, so this requires "
                     "the role node-exec or the capability alloc-node-exec");
  }
  // Only the privileges of the job matter, not what its templates read.
  return CheckCapabilities(
      job, CapabilitiesOf({.privileged = caller.privileged}, {}, job.id()));
}

absl::Status AuthorizeJobCommand(const fsm::ClusterState& state,
                                 const server::AccessOptions& options,
                                 const server::Caller& caller,
                                 Command& command) {
  // An operator may stop any job, as draining its nodes would.
  const bool operator_stops = caller.rights == nullptr &&
                              command.has_job_stop() &&
                              !command.job_stop().purge();
  if (!caller.privileged && !operator_stops &&
      !options.allow_privileged_overwrite) {
    // Only privileges protect a job from being replaced.
    *command.mutable_powers() = CapabilitiesOf(server::Caller(), options, "");
  }
  if (command.has_job_revert()) {
    JobRevert& revert = *command.mutable_job_revert();
    *revert.mutable_powers() = CapabilitiesOf(caller, options, revert.job_id());
  }
  const JobTables& tables = state.Get<JobState>().tables();
  if (const JobVersion* const grown = GrownJob(tables, command);
      grown != nullptr && caller.rights != nullptr)
    return CheckGrants(tables, grown->job());
  const Job* const job = SubmittedJob(tables, command);
  if (job == nullptr) return absl::OkStatus();
  absl::Status status =
      CheckCapabilities(*job, CapabilitiesOf(caller, options, job->id()));
  const absl::string_view stack = images::StackOf(*job);
  if (!stack.empty()) status.Update(CheckMayActAs(caller, stack));
  OwnVolumes own(&tables, stack.empty() ? job->id() : std::string(stack));
  for (const Group& group : job->groups()) {
    status.Update(
        CheckMounts(caller, group, group.durable() || !stack.empty(), own));
  }
  if (caller.rights != nullptr) {
    status.Update(CheckGrants(tables, *job));
    status.Update(CheckHashingCost(tables, *job));
  }
  status.Update(CheckNewPorts(tables, *job, caller.rights != nullptr));
  if (caller.rights != nullptr && !options.allow_jobs_open_etcd &&
      IsEtcdOpen(state, options)) {
    status.Update(
        MakeError(ErrorCode::kPermissionDenied,
                  "only operators may submit jobs while tasks can reach an "
                  "etcd port without credentials; run `etcdctl auth enable`, "
                  "or serve etcd clients on a unix socket"));
  }
  return status;
}

}  // namespace jaco::jobs
