#include "jaco/jobs/cli/run_commands.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "jaco/cli/command_text.h"
#include "jaco/cli/command_words.h"
#include "jaco/jobs/cli/output/command_file.h"
#include "jaco/jobs/cli/output/command_monitor.h"
#include "jaco/jobs/cli/output/command_parent.h"
#include "jaco/jobs/cli/output/command_plan.h"
#include "jaco/jobs/cli/output/command_problems.h"
#include "jaco/jobs/cli/output/command_regions.h"
#include "jaco/jobs/client/command_client.h"

namespace jaco::jobs::cli {
namespace {

// `job plan` uses the same exit codes as Nomad.
constexpr int kPlanChanges = 1;
constexpr int kPlanFails = 255;

struct RunOptions {
  JobFileOptions file;
  bool detach = false;
  bool wait = false;
  std::optional<uint64_t> check_index;
};

struct StopOptions {
  std::string job;
  bool purge = false;
  bool global = false;
  bool detach = false;
};

// In a job's JSON, "global" also stands for no region, so the request says it.
// This keeps the job out of other regions while a region "global" is down.
absl::string_view GlobalRegionMember(const LoadedJob& job) {
  return job.region == "global" ? R"(,"Region":"global")" : "";
}

std::optional<cmd::Json> AskForPlan(JobClient& client, const LoadedJob& job) {
  return client.Put(PathOf("job", job.id, "/plan"),
                    absl::StrCat(R"({"Diff":true,"Job":)", job.job,
                                 GlobalRegionMember(job), "}"));
}

cmd::CliSession::Outcome SendJob(JobClient& client, const LoadedJob& job,
                                 std::optional<uint64_t> index) {
  return client.Repeat(
      {"PUT", "/v1/jobs",
       absl::StrCat(R"({"Job":)", job.job, R"(,"Submission":)", job.submission,
                    R"(,"EnforceIndex":)", index ? "true" : "false",
                    R"(,"JobModifyIndex":)", index.value_or(0),
                    GlobalRegionMember(job), "}")});
}

std::optional<cmd::Json> Register(JobClient& client, const LoadedJob& job,
                                  std::optional<uint64_t> index) {
  auto outcome = SendJob(client, job, index);
  if (HasCode(outcome, ErrorCode::kConflict) && client.repeated()) {
    // The conflict may come from an earlier attempt that succeeded but whose
    // response was lost. If the job is already up to date, resend it with the
    // current index.
    const auto plan = AskForPlan(client, job);
    if (!plan) return std::nullopt;
    if ((*plan)["Diff"]["Type"].Text() == "None") {
      outcome = SendJob(client, job, (*plan)["JobModifyIndex"].Number());
    }
  }
  if (HasCode(outcome, ErrorCode::kConflict) && index) {
    outcome.error->message +=
        "\nThe job was not updated; `jaco job plan` shows its current index";
  }
  return client.Read(outcome);
}

void TellServerWarnings(JobClient& client, const cmd::Json& answer) {
  if (const std::string warnings = answer["Warnings"].Text(); !warnings.empty())
    client.session().Tell(cmd::ShowText(warnings) + "\n");
}

int RunInRegions(JobClient& client, const LoadedJob& job,
                 const RunOptions& options) {
  auto before = options.detach ? std::map<std::string, cmd::Json>()
                               : AllocationsByRegion(client, job);
  const auto answer = Register(client, job, options.check_index);
  if (!answer) return 1;
  TellServerWarnings(client, *answer);
  const bool same = (*answer)["Unchanged"].IsTrue() && !client.repeated();
  client.Say(cmd::Line("Registered job \"", job.id, "\" in ",
                       absl::StrJoin(job.regions, ", "),
                       same ? " (unchanged)" : ""));
  if (options.detach) return 0;
  return FollowRegions(
      client, job, *answer, std::move(before),
      options.wait ? WaitScope::kOutcome : WaitScope::kWholeJob);
}

int RunJob(JobClient& client, const RunOptions& options) {
  if (options.detach && options.wait) {
    return client.Fail(ErrorCode::kValidationFailed,
                       "give either --detach or --wait");
  }
  const auto job = LoadJob(client, options.file);
  if (!job) return 1;
  if (!job->regions.empty()) return RunInRegions(client, *job, options);
  UseRegionOfFile(client, *job);
  const auto before = client.GetIfAny(PathOf("job", job->id, "/allocations"));
  if (!before) return 1;
  const auto answer = Register(client, *job, options.check_index);
  if (!answer) return 1;
  const cmd::Json evaluation = (*answer)["EvalID"];
  // After a retry, "Unchanged" may only mean that the first attempt succeeded.
  const bool same = (*answer)["Unchanged"].IsTrue() && !client.repeated();
  const std::string done =
      absl::StrCat("Registered job \"", job->id, "\"",
                   client.name_space().empty() ? "" : " in namespace ",
                   client.name_space(), same ? " (unchanged)" : "");
  TellServerWarnings(client, *answer);
  if (evaluation.Text().empty()) {
    client.Say(cmd::Line(done));
    const auto parent = client.Get(PathOf("job", job->id));
    return parent ? client.Say(NextChildOf(*parent, absl::Now())) : 1;
  }
  client.Say(cmd::Line(done, ", evaluation ", cmd::ShortId(evaluation)));
  if (options.detach) return 0;
  return FollowEvaluation(
      client, job->id, evaluation.Text(), *before,
      options.wait ? WaitScope::kOutcome : WaitScope::kWholeJob);
}

std::optional<std::string> DescribePlan(JobClient& client, const LoadedJob& job,
                                        const cmd::Json& plan) {
  const cmd::Json unplaced = plan["FailedTGAllocs"];
  const auto hosts =
      unplaced.Members().empty() ? cmd::Json() : HostsIfAllowed(client);
  if (!hosts) return std::nullopt;
  const std::string launch = Coming(plan["NextPeriodicLaunch"], absl::Now());
  const std::string dry_run =
      (launch.empty()
           ? ""
           : cmd::Line("The next launch would be at ", launch, ".")) +
      FormatDryRunResult(plan) +
      WhyUnplaced(unplaced, cmd::Json::Parse(job.job).value_or(cmd::Json()),
                  *hosts);
  std::string changes = absl::StrCat(FormatDiff(plan["Diff"]),
                                     dry_run.empty() ? "" : "\n", dry_run);
  // A command with this region's name would change the others too.
  if (!job.regions.empty() && ChangesAnything(plan)) return changes;
  return absl::StrCat(
      changes, "\n",
      ChangesAnything(plan)
          ? cmd::Line("`jaco job run --check-index ",
                      plan["JobModifyIndex"].Number(),
                      " FILE` does this, unless the job has changed by then.")
          : cmd::Line("Nothing would change."));
}

// With --output, prints one object that has a plan for each region.
int PlanInRegions(JobClient& client, const LoadedJob& job) {
  int code = 0;
  std::vector<std::string> members;
  for (const std::string& region : job.regions) {
    const RegionScope scope(&client, region);
    if (client.wants_table())
      client.Say((region == job.regions[0] ? "" : "\n") +
                 cmd::Line("Region ", region, ":"));
    const auto plan = AskForPlan(client, job);
    if (!plan) return kPlanFails;
    if (ChangesAnything(*plan)) code = kPlanChanges;
    members.push_back(cmd::JsonString(region) + ":" + plan->Serialize());
    if (!client.wants_table()) continue;
    TellServerWarnings(client, *plan);
    const auto text = DescribePlan(client, job, *plan);
    if (!text || client.Say(*text) != 0) return kPlanFails;
  }
  if (client.wants_table()) return code;
  const std::string all = absl::StrCat("{", absl::StrJoin(members, ","), "}");
  return client.session().PrintBody(all) == 0 ? code : kPlanFails;
}

int PlanJob(JobClient& client, const JobFileOptions& options) {
  const auto job = LoadJob(client, options);
  if (!job) return kPlanFails;
  if (!job->regions.empty()) return PlanInRegions(client, *job);
  UseRegionOfFile(client, *job);
  const auto plan = AskForPlan(client, *job);
  if (!plan) return kPlanFails;
  if (client.wants_table()) {
    TellServerWarnings(client, *plan);
    const auto text = DescribePlan(client, *job, *plan);
    if (!text || client.Say(*text) != 0) return kPlanFails;
  } else if (client.session().PrintBody(plan->Serialize()) != 0) {
    return kPlanFails;
  }
  return ChangesAnything(*plan) ? kPlanChanges : 0;
}

// Returns why the cluster would refuse the job, for example because of its
// feature level. Returns an empty string if no server responds.
std::string ObjectionOfCluster(JobClient& client, const LoadedJob& job) {
  const auto outcome = client.session().Call(
      {"PUT", "/v1/validate/job?namespace=%2A",
       absl::StrCat(R"({"Job":)", job.job, "}"), absl::Seconds(2)});
  return cmd::Joined(
      cmd::Json::Parse(outcome.body).value_or(cmd::Json())["ValidationErrors"],
      "\n  ");
}

int ValidateJob(JobClient& client, const JobFileOptions& options) {
  const auto job = LoadJob(client, options);
  if (!job) return 1;
  if (const std::string why = ObjectionOfCluster(client, *job); !why.empty()) {
    return client.Fail(
        ErrorCode::kConfigMismatch,
        "the job is valid, but the cluster cannot run it: " + why);
  }
  if (!client.wants_table()) {
    return client.session().PrintBody(
        absl::StrCat(R"({"Job":)", job->job, "}"));
  }
  return client.Say(cmd::Line("Job \"", job->id, "\" is valid."));
}

// Lists the job's children that are still running. Returns false after printing
// an error.
bool TellOfChildren(JobClient& client, const std::string& id) {
  const auto children = ChildrenOf(client, id);
  if (!children) return false;
  std::vector<std::string> lines;
  for (const cmd::Json& child : *children) {
    if (child["Status"].Text() == "dead") continue;
    lines.push_back(cmd::Line("  ", child["ID"].Text()));
  }
  if (lines.empty()) return true;
  client.Say(
      cmd::Line(
          "These child jobs keep running; `jaco job stop CHILD` stops one:") +
      cmd::FirstLines(lines));
  return true;
}

// Waits for the job's allocations in `regions`, or else in the client's region.
bool FollowStopIn(JobClient& client, const std::string& id,
                  const std::vector<std::string>& regions) {
  if (regions.empty()) return FollowStop(client, id) == 0;
  return std::ranges::all_of(regions, [&](const std::string& region) {
    const RegionScope scope(&client, region);
    return FollowStop(client, id) == 0;
  });
}

// Without --detach, a purge first waits for the job's allocations to finish.
int EndJob(JobClient& client, const StopOptions& options,
           const std::vector<std::string>& regions) {
  const auto remove = [&](bool purge) {
    std::string query = purge ? "?purge=true" : "";
    if (options.global) query += purge ? "&global=true" : "?global=true";
    return client.Read(
        client.Repeat({"DELETE", PathOf("job", options.job, query)}));
  };
  const std::string name =
      absl::StrCat("job \"", options.job, "\"", regions.empty() ? "" : " in ",
                   absl::StrJoin(regions, ", "));
  if (!options.detach || !options.purge) {
    const auto answer = remove(/*purge=*/false);
    if (!answer) return 1;
    TellServerWarnings(client, *answer);
    if (options.detach) return client.Say(cmd::Line("Stopping ", name));
    if (!FollowStopIn(client, options.job, regions)) return 1;
    client.Say(cmd::Line("Stopped ", name));
  }
  if (!options.purge) return 0;
  if (!remove(/*purge=*/true)) return 1;
  return client.Say(cmd::Line("Purged ", name));
}

int StopJob(JobClient& client, const StopOptions& options) {
  const auto job = client.FindJob(options.job, /*by_prefix=*/false);
  if (!job) return 1;
  std::vector<std::string> regions = RegionsOf(*job);
  if (EndJob(client, options,
             options.global ? regions : std::vector<std::string>()) != 0)
    return 1;
  std::erase(regions, (*job)["Region"].Text());
  if (!options.global && !regions.empty()) {
    client.Say(cmd::Line("This does not affect the job in ",
                         absl::StrJoin(regions, ", "),
                         "; --global stops it in all its regions."));
  }
  return !IsParent(*job) || TellOfChildren(client, options.job) ? 0 : 1;
}

cmd::Command AddFileCommand(cmd::CommandLine& line, const std::string& name,
                            const std::string& help, const std::string& example,
                            JobFileOptions* options,
                            std::function<int(JobClient&)> run) {
  cmd::Command command =
      AddNamespaced(line, "job " + name, help, example, std::move(run));
  command
      .Required("file", &options->path,
                "Job file in HCL, JSON or YAML, or - for standard input")
      .Each("--var", &options->variables,
            "Set an HCL variable, as NAME=VALUE (or set $NOMAD_VAR_NAME)")
      .Each("--var-file", &options->variable_files,
            "Read HCL variables from this file");
  return command;
}

}  // namespace

void AddRunCommands(cmd::CommandLine& line) {
  const auto run = std::make_shared<RunOptions>();
  AddFileCommand(line, "run",
                 "Start or update a job, and follow its deployment or startup",
                 "job run web.nomad", &run->file,
                 [run](JobClient& client) { return RunJob(client, *run); })
      .Flag("--detach", &run->detach, "Return as soon as the job is registered")
      .Flag("--wait", &run->wait,
            "Wait until a batch job has finished or any other job is healthy")
      .Option("--check-index", &run->check_index,
              "Register only if the job has this index, which `jaco job plan` "
              "prints; 0 means only if the job is new");
  AddFileCommand(
      line, "plan", "Show what running a job would change (dry run)",
      "job plan web.nomad", &run->file,
      [run](JobClient& client) { return PlanJob(client, run->file); })
      .Output();
  AddFileCommand(
      line, "validate", "Check a job file; a server is not required",
      "job validate web.nomad", &run->file,
      [run](JobClient& client) { return ValidateJob(client, run->file); })
      .Output()
      .ThisHost();
  const auto stop = std::make_shared<StopOptions>();
  AddNamespaced(line, "job stop",
                "Stop a job and wait until its tasks have exited",
                "job stop web", WithOptions(stop, StopJob))
      .Required("job", &stop->job, "Exact job ID")
      .Flag("--purge", &stop->purge,
            "Also remove the job and its versions from the cluster")
      .Flag("--global", &stop->global,
            "Stop a multiregion job in all its regions")
      .Flag("--detach", &stop->detach, "Do not wait for the tasks");
}

}  // namespace jaco::jobs::cli
