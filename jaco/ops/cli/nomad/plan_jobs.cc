// Plans the import of jobs. The cluster validates and compares each job in a
// dry run.

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "jaco/jobs/client/command_client.h"
#include "jaco/ops/cli/nomad/job_definition.h"
#include "jaco/ops/cli/nomad/job_facts.h"
#include "jaco/ops/cli/nomad/planner.h"

namespace jaco::cmd::nomad {
namespace {

// The ID under which a job of a new namespace is tried in the default one.
constexpr char kTrialId[] = "import-dry-run";
// A dry run reports missing permissions as a warning that begins with this.
constexpr absl::string_view kDeniedWarning = "this token cannot run the job";

std::string DryRunBody(const boost::json::object& definition) {
  return absl::StrCat(R"({"Diff":true,"Job":)",
                      boost::json::serialize(definition), "}");
}

// Splits a text such as "2 warnings:\n\n* first\n* second".
std::vector<std::string> WarningsOf(const Json& plan) {
  std::vector<std::string> parts =
      absl::StrSplit(plan["Warnings"].Text(), "\n* ");
  parts.erase(parts.begin());
  return parts;
}

// Notes the groups that no node can run, whatever its free capacity.
void AddPlacementNotes(Item& item, const Json& plan) {
  for (const auto& [group, metric] : plan["FailedTGAllocs"].Members()) {
    std::vector<std::string> reasons;
    for (const auto& [reason, nodes] : metric["ConstraintFiltered"].Members()) {
      reasons.push_back(reason);
    }
    if (reasons.empty() || metric["NodesExhausted"].Number() > 0) continue;
    item.notes.push_back(absl::StrCat("jaco lacks nodes for the group ", group,
                                      ": ", absl::StrJoin(reasons, "; ")));
  }
}

bool WasScaled(const Json& status) {
  for (const auto& [name, group] : status["TaskGroups"].Members()) {
    for (const Json& event : group["Events"].Items()) {
      if (!event["Count"].IsNull()) return true;
    }
  }
  return false;
}

std::string JobTarget(const Item& item, absl::string_view rest = "") {
  return InNamespace(jobs::cli::PathOf("job", item.name, rest),
                     item.name_space);
}

void AddJobNotes(Item& item, const Json& job) {
  if (const auto data = DataOf(job); !data.empty()) {
    item.notes.push_back(absl::StrCat(
        "the data in ", absl::StrJoin(data, ", "),
        " is not copied, so only `jaco job start` starts the job"));
  }
  if (IsIdle(job)) {
    item.notes.emplace_back(job["Stop"].IsTrue() ? "it is stopped in Nomad"
                                                 : "it has finished in Nomad");
  }
  if (!job["Multiregion"].IsNull()) {
    item.notes.emplace_back(
        "it is a multiregion job, and becomes a job of this region only");
  }
}

}  // namespace

void Planner::PlanJobs(const std::string& name_space) {
  const std::string what =
      absl::StrCat("the jobs of the namespace \"", name_space, "\"");
  for (const Json& stub :
       ListNomad(InNamespace("/v1/jobs", name_space), what)) {
    if (stub["ParentID"].Text().empty()) {
      PlanJob(Add(Kind::kJob, stub["ID"].Text(), name_space));
    } else {
      ++children_;
    }
  }
}

void Planner::PlanJob(Item& item) {
  const auto theirs = ReadNomad(item, JobTarget(item), "ID");
  if (!theirs) return;
  const auto ours = ReadCluster(item, JobTarget(item), "ID");
  if (!ours) return;
  const auto dry_run = DryRun(item, *theirs);
  if (!dry_run) return;
  const bool in_new_pool =
      pools_.created.contains((*theirs)["NodePool"].Text());
  Decide(item, *ours,
         in_new_pool ? "NodePool" : DifferenceOfJobs((*dry_run)["Diff"]),
         absl::OkStatus());
  if (item.action == Action::kDiffers) return;
  AddJobNotes(item, *theirs);
  if (!in_new_pool) AddPlacementNotes(item, *dry_run);
  item.starts = MayStart(item, *theirs, *ours);
  if (item.action == Action::kUnchanged) {
    if (!item.starts) return;
    item.action = Action::kStart;
  }
  const bool is_running = !ours->IsNull() && !IsIdle(*ours);
  if (is_running) {
    item.notes.emplace_back("it runs in jaco, so this updates its tasks");
  }
  boost::json::object definition = DefinitionOf(*theirs);
  definition["Stop"] = !item.starts && !is_running;
  item.target = InNamespace("/v1/jobs", item.name_space);
  item.body =
      absl::StrCat(R"({"EnforceIndex":true,"JobModifyIndex":)",
                   (*ours)["JobModifyIndex"].Number(), R"(,"Submission":)",
                   SourceOf(item, *theirs), R"(,"Job":)",
                   boost::json::serialize(definition), "}");
}

// A dry run needs the job's namespace and pool. If the import has yet to create
// them, the job is validated as it is, and then tried in the default ones.
std::optional<Json> Planner::DryRun(Item& item, const Json& job) {
  boost::json::object definition = DefinitionOf(job);
  std::string target = JobTarget(item, "/plan");
  if (namespaces_.created.contains(item.name_space)) {
    const Reply checked =
        FromCluster(InNamespace("/v1/validate/job", item.name_space),
                    DryRunBody(definition));
    const std::string error =
        checked.ok() ? checked.body["Error"].Text() : checked.error;
    if (!error.empty()) {
      Leave(item, Action::kRefused, error);
      return std::nullopt;
    }
    definition["ID"] = kTrialId;
    definition["Namespace"] = "default";
    target =
        InNamespace(jobs::cli::PathOf("job", kTrialId, "/plan"), "default");
  }
  if (pools_.created.contains(job["NodePool"].Text())) {
    definition["NodePool"] = "default";
  }
  const Reply reply = FromCluster(target, DryRunBody(definition));
  if (!reply.ok()) {
    Leave(item, Action::kRefused, reply.error);
    return std::nullopt;
  }
  for (std::string& warning : WarningsOf(reply.body)) {
    if (absl::StartsWith(warning, kDeniedWarning)) {
      Leave(item, Action::kRefused, warning);
      return std::nullopt;
    }
    item.notes.push_back(std::move(warning));
  }
  return reply.body;
}

// A job that has ever been started in this cluster is left to its operator.
bool Planner::MayStart(Item& item, const Json& theirs, const Json& ours) {
  if (!choices_.start || IsIdle(theirs) || !DataOf(theirs).empty()) {
    return false;
  }
  if (ours.IsNull()) return true;
  if (!ours["Stop"].IsTrue()) return false;
  const std::vector<Json> versions =
      FromCluster(JobTarget(item, "/versions")).body["Versions"].Items();
  const bool never_started =
      !versions.empty() && std::ranges::all_of(versions, [](const Json& one) {
        return one["Stop"].IsTrue();
      });
  if (!never_started) {
    item.notes.emplace_back("it was stopped in jaco, and stays stopped");
  }
  return never_started;
}

// Returns the "Submission" of the job's registration.
std::string Planner::SourceOf(Item& item, const Json& job) {
  const Reply source = FromNomad(absl::StrCat(
      JobTarget(item, "/submission"), "&version=", job["Version"].Number()));
  if (!source.ok() && !source.not_found()) {
    item.notes.push_back("its source is not copied: " + source.error);
  }
  if (WasScaled(FromNomad(JobTarget(item, "/scale")).body)) {
    item.notes.emplace_back(
        "it has been scaled, and gets its current counts, which may not be "
        "those of its file");
  }
  if (source.body["Source"].Text().empty()) return "null";
  return WithOnly(source.body,
                  {"Source", "Format", "Variables", "VariableFlags"});
}

}  // namespace jaco::cmd::nomad
