#include "jaco/jobs/cli/version_commands.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "jaco/cli/command_words.h"
#include "jaco/jobs/cli/output/command_deployment.h"
#include "jaco/jobs/cli/output/command_monitor.h"
#include "jaco/jobs/cli/output/command_plan.h"
#include "jaco/jobs/cli/output/command_problems.h"
#include "jaco/jobs/cli/output/command_tables.h"
#include "jaco/jobs/client/command_client.h"

namespace jaco::jobs::cli {
namespace {

constexpr char kJobHelp[] = "Exact job ID";
constexpr char kDetachHelp[] = "Return as soon as the change is made";

struct VersionOptions {
  std::string job;
  bool diff = false;
  uint64_t version = 0;
  std::vector<std::string> group_and_count;
  std::string message;
  bool detach = false;
};

std::string FormatVersions(const cmd::Json& versions,
                           const cmd::Json& deployments) {
  std::map<int64_t, std::string> outcomes;
  for (const cmd::Json& one : deployments.Items()) {
    outcomes[one["JobVersion"].Number()] =
        absl::StrCat(one["Status"].Text(), " (", cmd::ShortId(one["ID"]), ")");
  }
  cmd::Rows rows = {{"VERSION", "STABLE", "SUBMITTED", "DEPLOYMENT"}};
  const bool is_stack = std::ranges::any_of(versions.Items(), IsComposed);
  if (is_stack) rows[0].emplace_back("REVISION");
  for (const cmd::Json& one : versions.Items()) {
    const int64_t number = one["Version"].Number();
    rows.push_back(
        {absl::StrCat(number, one["Stop"].IsTrue() ? " (stopped)" : ""),
         one["Stable"].IsTrue() ? "yes" : "no", cmd::Moment(one["SubmitTime"]),
         outcomes[number]});
    if (is_stack) rows.back().push_back(absl::StrCat(number + 1));
  }
  return cmd::Columns(rows);
}

// Diff i shows the changes from version i + 1 in the list to version i.
std::string FormatDiffs(const cmd::Json& history) {
  const std::vector<cmd::Json> versions = history["Versions"].Items();
  const std::vector<cmd::Json> diffs = history["Diffs"].Items();
  std::string text;
  for (size_t i = 0; i < diffs.size() && i + 1 < versions.size(); ++i) {
    text += Section(
        absl::StrCat("From version ", versions[i + 1]["Version"].Number(),
                     " to ", versions[i]["Version"].Number()),
        FormatDiff(diffs[i]));
  }
  return text;
}

int ShowHistory(JobClient& client, const VersionOptions& options) {
  const auto job = client.FindJob(options.job);
  if (!job) return 1;
  const std::string id = (*job)["ID"].Text();
  const auto history = client.Get(
      PathOf("job", id, options.diff ? "/versions?diffs=true" : "/versions"));
  if (!history) return 1;
  if (!client.wants_table())
    return client.session().PrintBody(history->Serialize());
  const auto deployments = client.Get(PathOf("job", id, "/deployments"));
  if (!deployments) return 1;
  return client.Say(FormatVersions((*history)["Versions"], *deployments) +
                    FormatDiffs(*history));
}

// Sends a change that creates a version, prints `done`, and follows the
// evaluation.
int ChangeJob(JobClient& client, const VersionOptions& options,
              absl::string_view verb, const std::string& body,
              const std::string& done) {
  const auto before = client.Get(PathOf("job", options.job, "/allocations"));
  if (!before) return 1;
  const auto answer = client.PutOnce(PathOf("job", options.job, verb), body);
  if (!answer || client.Say(done) != 0) return 1;
  const std::string evaluation = (*answer)["EvalID"].Text();
  if (options.detach || evaluation.empty()) return 0;
  return FollowEvaluation(client, options.job, evaluation, *before,
                          WaitScope::kWholeJob);
}

int Revert(JobClient& client, const VersionOptions& options) {
  const auto job = client.FindJob(options.job, /*by_prefix=*/false);
  if (!job) return 1;
  const auto history = client.Get(PathOf("job", options.job, "/versions"));
  if (!history) return 1;
  std::vector<std::string> kept;
  for (const cmd::Json& one : (*history)["Versions"].Items()) {
    kept.push_back(absl::StrCat(one["Version"].Number()));
  }
  const std::string wanted = absl::StrCat(options.version);
  if (std::ranges::find(kept, wanted) == kept.end()) {
    return client.Fail(
        ErrorCode::kNotFound,
        absl::StrCat("job \"", options.job, "\" has no version ", wanted,
                     "; its versions are: ", absl::StrJoin(kept, ", ")));
  }
  if (IsComposed(*job)) {
    client.session().Tell(cmd::Line("Note: version ", wanted,
                                    " of the job is revision ",
                                    options.version + 1, " of the stack"));
  }
  return ChangeJob(
      client, options, "/revert",
      absl::StrCat(R"({"JobID":)", cmd::JsonString(options.job),
                   R"(,"JobVersion":)", wanted, "}"),
      cmd::Line("Reverting job \"", options.job, "\" to version ", wanted));
}

// Registers the stopped version again. Its index guards against a concurrent
// change.
int StartStopped(JobClient& client, const VersionOptions& options) {
  const auto job = client.FindJob(options.job, /*by_prefix=*/false);
  if (!job) return 1;
  if (!(*job)["Stop"].IsTrue()) {
    return client.Say(cmd::Line("Job \"", options.job, "\" is not stopped"));
  }
  std::vector<std::string> members;
  for (const auto& [name, value] : job->Members()) {
    if (name == "Stop") continue;
    members.push_back(
        absl::StrCat(cmd::JsonString(name), ":", value.Serialize()));
  }
  const auto source = client.GetIfAny(
      PathOf("job", options.job,
             absl::StrCat("/submission?version=", (*job)["Version"].Number())));
  if (!source) return 1;
  return ChangeJob(
      client, options, "",
      absl::StrCat(R"({"EnforceIndex":true,"JobModifyIndex":)",
                   (*job)["JobModifyIndex"].Number(), R"(,"Submission":)",
                   source->Serialize(), R"(,"Job":{)",
                   absl::StrJoin(members, ","), "}}"),
      cmd::Line("Starting job \"", options.job, "\""));
}

// Returns the group called `name`, or the job's only group if no name is given.
std::optional<cmd::Json> FindGroup(JobClient& client, const cmd::Json& job,
                                   const std::optional<std::string>& name) {
  const std::vector<cmd::Json> groups = job["TaskGroups"].Items();
  std::vector<std::string> names;
  for (const cmd::Json& group : groups) {
    names.push_back(group["Name"].Text());
    if (name ? names.back() == *name : groups.size() == 1) return group;
  }
  const std::string all = absl::StrJoin(names, ", ");
  if (name) {
    client.Fail(ErrorCode::kNotFound,
                absl::StrCat("there is no group \"", *name,
                             "\"; the groups are: ", all));
  } else {
    client.Fail(ErrorCode::kValidationFailed,
                "name one of the groups before the count: " + all);
  }
  return std::nullopt;
}

// Prints an error and returns false if an active deployment prevents scaling.
bool MayScale(JobClient& client, const std::string& job_id) {
  const auto latest = client.Get(PathOf("job", job_id, "/deployment"));
  if (!latest || !IsActive(*latest)) return latest.has_value();
  const std::string advice =
      (*latest)["Status"].Text() == "paused"
          ? absl::StrCat("it is paused until `jaco deployment resume ",
                         cmd::ShortId((*latest)["ID"]), "`")
      : AwaitsOperator(*latest)
          ? absl::StrCat("its canaries wait for `jaco job promote ", job_id,
                         "`")
          : absl::StrCat("`jaco deployment status ",
                         cmd::ShortId((*latest)["ID"]),
                         " --follow` waits for it to finish");
  client.Fail(
      ErrorCode::kConflict,
      absl::StrCat("job \"", job_id,
                   "\" cannot be scaled during a deployment; ", advice));
  return false;
}

int Scale(JobClient& client, const VersionOptions& options) {
  const std::vector<std::string>& words = options.group_and_count;
  uint32_t count = 0;
  if (words.empty() || words.size() > 2 ||
      !absl::SimpleAtoi(words.back(), &count)) {
    return client.Fail(ErrorCode::kValidationFailed,
                       absl::StrCat("\"", absl::StrJoin(words, " "),
                                    "\" is not COUNT or GROUP COUNT, with a "
                                    "count of 0 or more"));
  }
  const auto job = client.FindJob(options.job, /*by_prefix=*/false);
  if (!job) return 1;
  const auto group = FindGroup(
      client, *job, words.size() == 2 ? std::optional(words[0]) : std::nullopt);
  if (!group || !MayScale(client, options.job)) return 1;
  const std::string name = (*group)["Name"].Text();
  return ChangeJob(
      client, options, "/scale",
      absl::StrCat(R"({"Count":)", count, R"(,"Target":{"Group":)",
                   cmd::JsonString(name), R"(},"Message":)",
                   cmd::JsonString(options.message), "}"),
      cmd::Line("Scaling group \"", name, "\" of job \"", options.job,
                "\" from ", (*group)["Count"].Number(), " to ", count));
}

}  // namespace

void AddVersionCommands(cmd::CommandLine& line) {
  const auto options = std::make_shared<VersionOptions>();
  AddNamespaced(line, "job start", "Start a stopped or imported job",
                "job start web", WithOptions(options, StartStopped))
      .Required("job", &options->job, kJobHelp)
      .Flag("--detach", &options->detach, kDetachHelp);
  AddNamespaced(line, "job history", "List the versions of a job, newest first",
                "job history web --diff", WithOptions(options, ShowHistory))
      .Required("job", &options->job, "Job ID or ID prefix")
      .Flag("-p,--diff", &options->diff, "Show what each version has changed")
      .Output();
  AddNamespaced(
      line, "job revert",
      "Revert a job to an earlier version, which creates a new version",
      "job revert web 3", WithOptions(options, Revert))
      .Required("job", &options->job, kJobHelp)
      .Required("version", &options->version,
                "Version number, as listed by `jaco job history`")
      .Flag("--detach", &options->detach, kDetachHelp);
  AddNamespaced(line, "job scale",
                "Change the number of allocations of a group",
                "job scale web 5", WithOptions(options, Scale))
      .Required("job", &options->job, kJobHelp)
      .Required(
          "count", &options->group_and_count,
          "New count, preceded by the group name if the job has several groups")
      .Option("--message", &options->message,
              "Record this reason with the scaling event")
      .Flag("--detach", &options->detach, kDetachHelp);
}

}  // namespace jaco::jobs::cli
