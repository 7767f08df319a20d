#include "jaco/compose/cli/replica_selection.h"

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "jaco/compose/cli/compose_commands.h"
#include "jaco/jobs/cli/output/command_problems.h"
#include "jaco/jobs/cli/output/command_terms.h"

namespace jaco::compose::cli {

std::string ReplicaSelection::service() const {
  return std::string(
      absl::StripPrefix(target.substr(deployment().size()), "/"));
}

std::vector<std::string> ReplicaSelection::ServicesIn(
    const cmd::Json& job, const cmd::Json& allocation) const {
  const std::string group = allocation["TaskGroup"].Text();
  std::vector<std::string> names = {group};
  for (const cmd::Json& task :
       jobs::cli::GroupOf(job, group)["Tasks"].Items()) {
    if (task["Name"].Text() != group) names.push_back(task["Name"].Text());
  }
  std::erase_if(names, [this](const std::string& name) {
    return !service().empty() && name != service();
  });
  return names;
}

std::map<std::string, std::string> GroupsByService(const cmd::Json& job) {
  std::map<std::string, std::string> groups;
  for (const cmd::Json& group : job["TaskGroups"].Items()) {
    const std::string name = group["Name"].Text();
    groups[name] = name;
    for (const cmd::Json& task : group["Tasks"].Items())
      groups[task["Name"].Text()] = name;
  }
  return groups;
}

std::optional<cmd::Json> FindTarget(jobs::cli::JobClient& client,
                                    const ReplicaSelection& options) {
  auto job = FindComposed(client, options.deployment());
  if (!job || options.service().empty() ||
      GroupsByService(*job).contains(options.service()))
    return job;
  std::vector<std::string> names;
  for (const auto& [name, group] : GroupsByService(*job)) names.push_back(name);
  client.Fail(
      ErrorCode::kNotFound,
      absl::StrCat("there is no service \"", options.service(),
                   "\"; the services are: ", absl::StrJoin(names, ", ")));
  return std::nullopt;
}

std::string ReplicaName(const cmd::Json& job, const std::string& service,
                        const cmd::Json& allocation) {
  return absl::StrCat(
      job["ID"].Text(), "-", service, "-",
      jobs::cli::ReplicaSuffix(allocation, jobs::cli::IsOnEveryHost(job)));
}

std::optional<uint64_t> ComposeReplicaNumber(const cmd::Json& job,
                                             const cmd::Json& allocation) {
  uint64_t slot = 0;
  if (jobs::cli::IsOnEveryHost(job) || allocation["EveryNode"].IsTrue() ||
      !absl::SimpleAtoi(
          jobs::cli::ReplicaSuffix(allocation, /*is_on_every_node=*/false),
          &slot))
    return std::nullopt;
  return slot + 1;
}

std::string ComposeReplicaName(const cmd::Json& job, const std::string& service,
                               const cmd::Json& allocation) {
  const auto number = ComposeReplicaNumber(job, allocation);
  return number ? absl::StrCat(service, "-", *number)
                : absl::StrCat(service, "-", allocation["NodeName"].Text());
}

std::vector<cmd::Json> ReplicasOf(const cmd::Json& job,
                                  const cmd::Json& allocations,
                                  const ReplicaSelection& options) {
  std::vector<cmd::Json> replicas = jobs::cli::NewestOfEachName(allocations);
  std::erase_if(replicas, [&](const cmd::Json& one) {
    return options.ServicesIn(job, one).empty() ||
           (jobs::cli::HasEnded(one) && !jobs::cli::IsWanted(one));
  });
  return replicas;
}

}  // namespace jaco::compose::cli
