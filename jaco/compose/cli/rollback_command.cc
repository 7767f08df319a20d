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
#include "jaco/compose/cli/stack_namespace.h"
#include "jaco/jobs/cli/output/command_problems.h"

namespace jaco::compose::cli {
namespace {

struct RollbackOptions {
  std::string deployment;
  std::optional<uint64_t> revision;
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

int RollBack(jobs::cli::JobClient& client, const RollbackOptions& options) {
  const std::string& id = options.deployment;
  const auto history =
      FindComposed(client, id)
          ? client.Get(jobs::cli::PathOf("job", id, "/versions"))
          : std::nullopt;
  const auto before =
      history ? AllocationsBefore(client, options.wait, id) : std::nullopt;
  if (!before) return 1;
  const std::vector<cmd::Json> versions = (*history)["Versions"].Items();
  const auto previous = ChooseRevision(client, options, versions);
  if (!previous) return 1;
  if (const std::string why = WhyRollbackHidesData(versions[0], *previous);
      !why.empty())
    return client.Fail(ErrorCode::kConflict, why);
  TellWarnings(client, DescribeStandIns(versions[0], *previous));
  const cmd::Json version = (*previous)["Version"];
  // Versions of a global deployment are never marked stable, so do not warn.
  if (!options.revision && !(*previous)["Stable"].IsTrue() &&
      !jobs::cli::IsOnEveryHost(*previous)) {
    client.session().Tell(
        cmd::Line("Warning: revision ", RevisionOf(version),
                  " was never healthy, but there is no healthy "
                  "revision to roll back to"));
  }
  const auto answer = client.PutOnce(
      jobs::cli::PathOf("job", id, "/revert"),
      absl::StrCat(R"({"JobID":)", cmd::JsonString(id), R"(,"JobVersion":)",
                   version.Number(), R"(,"EnforcePriorVersion":)",
                   versions[0]["Version"].Number(), "}"));
  if (!answer || client.Say(cmd::Line("Rolled back to revision: ",
                                      RevisionOf(version))) != 0)
    return 1;
  return FollowChange(client, options.wait, id, *answer, *before);
}

}  // namespace

void AddRollbackCommand(cmd::CommandLine& line) {
  const auto options = std::make_shared<RollbackOptions>();
  AddStackCommand(line, "rollback",
                  "Roll a compose stack back to its last healthy revision",
                  "rollback shop", jobs::cli::WithOptions(options, RollBack),
                  StackIn(&options->deployment))
      .Required("stack", &options->deployment, "Name of the stack")
      .Option("--revision", &options->revision,
              "Roll back to this revision instead")
      .Flag("--wait", &options->wait, "Wait until the replicas are healthy");
}

}  // namespace jaco::compose::cli
