// Implements `jaco rollback`.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "jaco/cli/command_words.h"
#include "jaco/compose/cli/compose_commands.h"
#include "jaco/compose/cli/images/deployed_images.h"
#include "jaco/compose/cli/revisions.h"
#include "jaco/compose/cli/services/service_jobs.h"
#include "jaco/compose/cli/stack_changes.h"
#include "jaco/compose/cli/stack_namespace.h"
#include "jaco/jobs/cli/output/command_problems.h"
#include "jaco/jobs/cli/output/command_terms.h"

namespace jaco::compose::cli {
namespace {

struct RollbackOptions {
  std::string deployment;
  std::optional<uint64_t> revision;
  bool dry_run = false;
  bool wait = false;
};

// Returns the version to roll back to, or nullopt after printing an error.
std::optional<cmd::Json> ChooseRevision(
    jobs::cli::JobClient& client, const RollbackOptions& options,
    const std::vector<cmd::Json>& versions) {
  std::vector<int64_t> earlier;
  for (size_t i = 1; i < versions.size(); ++i) {
    if (versions[i]["Stop"].IsTrue() || !jobs::cli::IsComposed(versions[i]))
      continue;
    earlier.push_back(RevisionOf(versions[i]["Version"]));
    if (options.revision == static_cast<uint64_t>(earlier.back()))
      return versions[i];
  }
  if (!options.revision) {
    if (auto target = RollbackTarget(versions)) return target;
  }
  client.Fail(
      ErrorCode::kConflict,
      absl::StrCat("deployment \"", options.deployment,
                   "\" has no previous revision",
                   options.revision ? absl::StrCat(" ", *options.revision)
                                    : " that differs",
                   earlier.empty() ? "" : "; --revision takes ",
                   absl::StrJoin(earlier, ", ")));
  return std::nullopt;
}

// Like ChooseRevision, for a job that is not a stack.
std::optional<cmd::Json> ChooseJobVersion(
    jobs::cli::JobClient& client, const RollbackOptions& options,
    const std::vector<cmd::Json>& versions) {
  const std::string& id = options.deployment;
  if (options.revision) {
    client.Fail(ErrorCode::kValidationFailed,
                absl::StrCat("\"", id,
                             "\" is a job, which has versions instead of "
                             "revisions; choose one with `jaco job revert ",
                             id, " VERSION`"));
    return std::nullopt;
  }
  if (auto target = RollbackTarget(versions)) return target;
  client.Fail(ErrorCode::kConflict,
              absl::StrCat("job \"", id,
                           "\" has no previous version that differs; `jaco job "
                           "history ",
                           id, "` lists the versions"));
  return std::nullopt;
}

// Prints the warnings about a rollback. Returns false if it is refused.
bool CheckRollback(jobs::cli::JobClient& client, const RollbackOptions& options,
                   const cmd::Json& current, const cmd::Json& previous) {
  const jobs::cli::JobTerms terms(current);
  if (terms.is_stack()) {
    if (const std::string why = WhyRollbackHidesData(current, previous);
        !why.empty()) {
      client.Fail(ErrorCode::kConflict, why);
      return false;
    }
    TellWarnings(client, DescribeStandIns(client, current, previous));
  }
  // Versions of global and batch jobs are never marked stable, so do not warn.
  if (!options.revision && !previous["Stable"].IsTrue() &&
      !jobs::cli::IsOnEveryHost(previous) && !jobs::cli::IsBatch(previous)) {
    client.session().Tell(cmd::Line(
        "Warning: ", terms.NameVersion(previous["Version"].Number()),
        " was never healthy, but there is no healthy ",
        terms.is_stack() ? "revision" : "version", " to roll back to"));
  }
  return true;
}

// Returns what a rollback changes in a stack. `jaco job history --diff` has
// that for other jobs.
std::string DescribeRollback(const cmd::Json& current,
                             const cmd::Json& previous) {
  const jobs::cli::JobTerms terms(current);
  if (!terms.is_stack()) return "";
  return DescribeStackChanges(current, previous,
                              terms.NameVersion(previous["Version"].Number()));
}

int Revert(jobs::cli::JobClient& client, const RollbackOptions& options,
           const cmd::Json& current, const cmd::Json& previous) {
  const std::string& id = options.deployment;
  const auto before = AllocationsBefore(client, options.wait, id);
  if (!before) return 1;
  const cmd::Json version = previous["Version"];
  const auto answer = client.PutOnce(
      jobs::cli::PathOf("job", id, "/revert"),
      absl::StrCat(R"({"JobID":)", cmd::JsonString(id), R"(,"JobVersion":)",
                   version.Number(), R"(,"EnforcePriorVersion":)",
                   current["Version"].Number(), "}"));
  if (!answer) return 1;
  // Scripts compare the standard output.
  client.session().Tell(DescribeRollback(current, previous));
  const std::string done =
      jobs::cli::IsComposed(current)
          ? cmd::Line("Rolled back to revision: ", RevisionOf(version))
          : cmd::Line("Rolled back to version: ", version.Number());
  if (client.Say(done) != 0 || !UpdateSchedules(client, current, previous))
    return 1;
  return FollowChange(client, options.wait, id, *answer, *before);
}

// Returns the versions, the newest first, or none after printing an error.
std::vector<cmd::Json> VersionsToRollBack(jobs::cli::JobClient& client,
                                          const std::string& id) {
  const auto history =
      id.empty() ? cmd::Json()
                 : client.GetIfAny(jobs::cli::PathOf("job", id, "/versions"));
  if (!history) return {};
  std::vector<cmd::Json> versions = (*history)["Versions"].Items();
  if (versions.empty()) {
    client.Fail(ErrorCode::kNotFound,
                absl::StrCat("there is no deployment \"", id,
                             "\"; `jaco status` lists them"));
  }
  return versions;
}

int RollBack(jobs::cli::JobClient& client, const RollbackOptions& options) {
  if (options.dry_run && options.wait) {
    return client.Fail(ErrorCode::kValidationFailed,
                       "give either --dry-run or --wait");
  }
  const std::vector<cmd::Json> versions =
      VersionsToRollBack(client, options.deployment);
  if (versions.empty()) return 1;
  const cmd::Json& current = versions.front();
  const auto previous = jobs::cli::IsComposed(current)
                            ? ChooseRevision(client, options, versions)
                            : ChooseJobVersion(client, options, versions);
  if (!previous || !CheckRollback(client, options, current, *previous))
    return 1;
  if (!options.dry_run) return Revert(client, options, current, *previous);
  return client.Say(
      cmd::Line("Would roll back to ", jobs::cli::JobTerms(current).NameVersion(
                                           (*previous)["Version"].Number())) +
      DescribeRollback(current, *previous));
}

}  // namespace

void AddRollbackCommand(cmd::CommandLine& line) {
  const auto options = std::make_shared<RollbackOptions>();
  AddStackCommand(line, "rollback",
                  "Roll a stack or a job back to its last healthy state",
                  "rollback shop", jobs::cli::WithOptions(options, RollBack),
                  StackIn(&options->deployment))
      .Required("stack", &options->deployment, "Name of the stack or job")
      .Option("--revision", &options->revision,
              "Roll a stack back to this revision instead")
      .Flag("--dry-run", &options->dry_run, "Only show what would change")
      .Flag("--wait", &options->wait, "Wait until the replicas are healthy");
}

}  // namespace jaco::compose::cli
