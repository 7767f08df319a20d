#include "jaco/compose/cli/task_target.h"

#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "jaco/compose/cli/replica_selection.h"
#include "jaco/compose/cli/workstation.h"
#include "jaco/compose/compose.h"
#include "jaco/jobs/cli/output/command_problems.h"

namespace jaco::compose::cli {
namespace {

using jobs::cli::IsComposed;
using jobs::cli::PathOf;

absl::StatusOr<std::string> NameOfLocalProject(jobs::cli::JobClient& client) {
  ComposeFiles files;
  files.workstation = WorkstationOf(client.world());
  const auto config = ReadComposeConfig(files);
  if (!config.ok()) return config.status();
  return config->name;
}

std::optional<TaskTarget> FailForTarget(jobs::cli::JobClient& client,
                                        const std::string& name) {
  client.Fail(ErrorCode::kNotFound,
              absl::StrCat("there is no deployment \"", name,
                           "\"; `jaco status` lists the stacks and jobs"));
  return std::nullopt;
}

std::optional<TaskTarget> FindLocalStack(jobs::cli::JobClient& client) {
  const auto name = NameOfLocalProject(client);
  if (!name.ok()) {
    client.Fail(ErrorCode::kValidationFailed,
                absl::StrCat("name a stack or a job, because the working "
                             "directory has no usable project: ",
                             name.status().message()));
    return std::nullopt;
  }
  const auto job = client.GetIfAny(PathOf("job", *name));
  if (!job) return std::nullopt;
  return IsComposed(*job) ? TaskTarget{*job} : FailForTarget(client, *name);
}

// The IDs of periodic and dispatched jobs contain a slash too.
std::optional<TaskTarget> FindQualifiedTarget(jobs::cli::JobClient& client,
                                              const std::string& word) {
  const std::pair<std::string, std::string> parts =
      absl::StrSplit(word, absl::MaxSplits('/', 1));
  if (parts.first.empty()) return FailForTarget(client, word);
  const auto job = client.GetIfAny(PathOf("job", parts.first));
  if (!job) return std::nullopt;
  if (IsComposed(*job)) {
    if (!parts.second.empty() && !CheckHasService(client, *job, parts.second))
      return std::nullopt;
  } else if (const cmd::Json child = client.GetIfAllowed(PathOf("job", word));
             !child.IsNull()) {
    return TaskTarget{child};
  }
  if (job->IsNull()) return FailForTarget(client, parts.first);
  return TaskTarget{*job, parts.second};
}

}  // namespace

std::optional<TaskTarget> FindTaskTarget(jobs::cli::JobClient& client,
                                         const std::string& word,
                                         bool prefers_service) {
  if (word.empty()) return FindLocalStack(client);
  if (absl::StrContains(word, '/')) return FindQualifiedTarget(client, word);
  const cmd::Json job = client.GetIfAllowed(PathOf("job", word));
  if (IsComposed(job) && !prefers_service) return TaskTarget{job};
  const auto name = NameOfLocalProject(client);
  const cmd::Json stack =
      name.ok() ? client.GetIfAllowed(PathOf("job", *name)) : cmd::Json();
  if (IsComposed(stack) && GroupsByService(stack).contains(word)) {
    if (job.IsNull() || IsComposed(job)) return TaskTarget{stack, word};
    client.Fail(ErrorCode::kValidationFailed,
                absl::StrCat(
                    "\"", word, "\" is both a job and a service; write ", word,
                    "/ for the job or ", *name, "/", word, " for the service"));
    return std::nullopt;
  }
  if (!job.IsNull()) return TaskTarget{job};
  // Asks again, in order to report an error other than a missing job.
  return FindQualifiedTarget(client, word + "/");
}

bool CheckHasService(jobs::cli::JobClient& client, const cmd::Json& stack,
                     const std::string& service) {
  const auto groups = GroupsByService(stack);
  if (groups.contains(service)) return true;
  std::vector<std::string> names;
  names.reserve(groups.size());
  for (const auto& [name, group] : groups) names.push_back(name);
  client.Fail(
      ErrorCode::kNotFound,
      absl::StrCat("there is no service \"", service,
                   "\"; the services are: ", absl::StrJoin(names, ", ")));
  return false;
}

bool SelectService(jobs::cli::JobClient& client, const cmd::Json& stack,
                   const std::string& service, uint64_t first_index,
                   jobs::cli::ExecOptions& options) {
  if (!CheckHasService(client, stack, service)) return false;
  // As in Compose, an index of 0 is the same as none.
  if (options.index < first_index) options.index.reset();
  options.task = service;
  options.not_running = absl::StrCat(
      options.index ? absl::StrCat("replica ", *options.index, " of ") : "",
      "service \"", service, "\" is not running; see `jaco status ",
      stack["ID"].Text(), "`");
  if (options.index) *options.index -= first_index;
  return true;
}

}  // namespace jaco::compose::cli
