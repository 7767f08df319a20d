#include "jaco/jobs/cli/status_commands.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "jaco/base/host_port.h"
#include "jaco/cli/command_words.h"
#include "jaco/jobs/cli/output/command_deployment.h"
#include "jaco/jobs/cli/output/command_devices.h"
#include "jaco/jobs/cli/output/command_parent.h"
#include "jaco/jobs/cli/output/command_problems.h"
#include "jaco/jobs/cli/output/command_regions.h"
#include "jaco/jobs/cli/output/command_tables.h"
#include "jaco/jobs/cli/output/command_usage.h"
#include "jaco/jobs/client/command_client.h"

namespace jaco::jobs::cli {
namespace {

// The members of a group's entry in the job summary.
constexpr absl::string_view kCounts[] = {"Queued",   "Starting", "Running",
                                         "Complete", "Failed",   "Lost"};

std::string StatusOfJob(const cmd::Json& job) {
  return job["Status"].Text() + (job["Stop"].IsTrue() ? " (stopped)" : "");
}

std::string SumOverGroups(const cmd::Json& summary, absl::string_view count) {
  int64_t sum = 0;
  for (const auto& [name, group] : summary["Summary"].Members()) {
    sum += group[count].Number();
  }
  return absl::StrCat(sum);
}

std::string FormatJobs(const std::vector<cmd::Json>& jobs,
                       const HealthReport& report) {
  cmd::Rows rows = {{"ID", "TYPE", "STATUS", "RUNNING", "UNPLACED", "COMPLETE",
                     "FAILED", "SUBMITTED"}};
  for (const cmd::Json& job : jobs) {
    rows.push_back({job["ID"].Text(), KindOf(job), StatusOfJob(job)});
    for (const char* count : {"Running", "Queued", "Complete", "Failed"}) {
      rows.back().push_back(
          IsParent(job) ? "" : SumOverGroups(job["JobSummary"], count));
    }
    rows.back().push_back(cmd::Ago(job["SubmitTime"], absl::Now()));
  }
  AddNamespaceColumn(jobs, rows);
  if (report.jobs().empty()) return cmd::Columns(rows);
  rows[0].emplace_back("HEALTH");
  for (size_t i = 0; i < jobs.size(); ++i)
    rows[i + 1].push_back(FormatJobHealth(report.OfJob(jobs[i])));
  return cmd::Columns(rows);
}

int ListJobs(JobClient& client) {
  const auto jobs = client.Get("/v1/jobs");
  if (!jobs) return 1;
  if (!client.wants_table())
    return client.session().PrintBody(jobs->Serialize());
  std::vector<cmd::Json> shown = jobs->Items();
  if (shown.empty()) {
    return client.Say(
        client.spans_namespaces()
            ? "No jobs. `jaco job run FILE` starts one.\n"
            : "No jobs in this namespace. `jaco job run FILE` starts one, and "
              "--namespace '*' lists the jobs of all namespaces.\n");
  }
  std::set<std::string> ids;
  for (const cmd::Json& job : shown) ids.insert(job["ID"].Text());
  const size_t ended = std::erase_if(shown, [&](const cmd::Json& job) {
    return job["Status"].Text() == "dead" &&
           ids.contains(job["ParentID"].Text());
  });
  return client.Say(
      FormatJobs(shown, HealthReport::Fetch(client)) +
      (ended == 0 ? ""
                  : cmd::Line("Finished child jobs: ", ended,
                              ". `jaco job status PARENT` lists them.")));
}

void AddUnlessDefault(const char* label, const cmd::Json& value,
                      cmd::Rows& rows) {
  const std::string text = value.Text();
  if (!text.empty() && text != "default") rows.push_back({label, text});
}

std::string FormatJobHead(const cmd::Json& job, const cmd::Json& health,
                          absl::Time now) {
  cmd::Rows rows = {{"ID:", job["ID"].Text()},
                    {"Type:", KindOf(job)},
                    {"Status:", StatusOfJob(job)},
                    {"Version:", absl::StrCat(job["Version"].Number())},
                    {"Priority:", absl::StrCat(job["Priority"].Number())},
                    {"Datacenters:", cmd::Joined(job["Datacenters"])},
                    {"Submitted:", cmd::Moment(job["SubmitTime"])}};
  if (const JobTerms terms(job); terms.is_stack())
    rows.push_back({"Stack:", terms.NameVersion(job["Version"].Number())});
  if (!health.IsNull()) rows.push_back({"Health:", FormatJobHealth(health)});
  if (const std::string region = job["Region"].Text();
      !region.empty() && region != "global")
    rows.push_back({"Region:", region});
  AddUnlessDefault("Namespace:", job["Namespace"], rows);
  AddUnlessDefault("Node pool:", job["NodePool"], rows);
  std::ranges::move(FamilyOf(job, now), std::back_inserter(rows));
  return cmd::Columns(rows);
}

std::string FormatGroups(const cmd::Json& job, const cmd::Json& summary) {
  cmd::Rows rows = {{"GROUP", "COUNT", "UNPLACED", "STARTING", "RUNNING",
                     "COMPLETE", "FAILED", "LOST"}};
  for (const cmd::Json& group : job["TaskGroups"].Items()) {
    const std::string name = group["Name"].Text();
    rows.push_back(
        {name, absl::StrCat(group["Count"].Number(),
                            IsOnEveryHost(job) || group["EveryNode"].IsTrue()
                                ? " per node"
                                : "")});
    for (const absl::string_view count : kCounts) {
      rows.back().push_back(
          absl::StrCat(summary["Summary"][name][count].Number()));
    }
  }
  return cmd::Columns(rows);
}

int ShowParent(JobClient& client, const cmd::Json& job) {
  auto children = ChildrenOf(client, job["ID"].Text());
  if (!children) return 1;
  const HealthReport report = HealthReport::Fetch(client);
  const cmd::Json health = report.OfJob(job);
  if (!client.wants_table()) {
    const auto list = absl::StrJoin(
        *children, ",", [](std::string* to, const cmd::Json& child) {
          to->append(child.Serialize());
        });
    return client.session().PrintBody(
        absl::StrCat(R"({"Job":)", job.Serialize(), R"(,"Children":[)", list,
                     R"(],"Health":)", health.Serialize(), "}"));
  }
  const absl::Time now = absl::Now();
  const std::string troubles = FormatJobProblems(health, "");
  return client.Say(
      troubles + (troubles.empty() ? "" : "\n") +
      FormatJobHead(job, health, now) +
      Section("Regions",
              FormatRegions(client, job["ID"].Text(), RegionsOf(job))) +
      (!children->empty() ? Section("Children", FormatJobs(*children, report))
       : job["Stop"].IsTrue()
           ? ""
           : "\nIt has no children.\n" + NextChildOf(job, now)));
}

// A deployment judges an allocation only once, so its counts alone would hide
// the allocations that fail before or after that.
std::string FormatLatest(const JobStatusView& view,
                         const HealthReport& report) {
  const cmd::Json& deployment = view.deployment;
  if (deployment.IsNull()) return "";
  std::map<std::string, int64_t> failing;
  for (const cmd::Json& one : view.allocations.Items()) {
    if (one["JobVersion"].Number() >= deployment["JobVersion"].Number() &&
        !IsUnhealthy(one) &&
        report.OfAllocation(one)["health"].Text() == "failing")
      ++failing[one["TaskGroup"].Text()];
  }
  return Section(
      absl::StrCat(TitleOf(deployment), ": ", deployment["Status"].Text()),
      FormatProgress(deployment, failing));
}

int ListAllocations(JobClient& client) {
  const auto all = client.Get("/v1/allocations");
  if (!all) return 1;
  if (!client.wants_table())
    return client.session().PrintBody(all->Serialize());
  const std::string table = FormatAllocations(
      *all, absl::Now(), HealthReport::Fetch(client, "?replicas=true"));
  return client.Say(table.empty() ? "No allocations.\n" : table);
}

std::string Described(const cmd::Json& status, const cmd::Json& description) {
  if (description.Text().empty()) return status.Text();
  return absl::StrCat(status.Text(), " (", description.Text(), ")");
}

std::string FormatAllocationHead(const cmd::Json& one,
                                 const cmd::Json& health) {
  Load load;
  load.Add(one);
  cmd::Rows rows = {
      {"ID:", one["ID"].Text()},
      {"Name:", one["Name"].Text()},
      {"Job:", absl::StrCat(one["JobID"].Text(), ", version ",
                            one["Job"]["Version"].Number())},
      {"Node:", absl::StrCat(one["NodeName"].Text(), " (",
                             cmd::ShortId(one["NodeID"]), ")")},
      {"Desired:", Described(one["DesiredStatus"], one["DesiredDescription"])},
      {"Status:", Described(one["ClientStatus"], one["ClientDescription"])},
      {"Resources:", absl::StrCat(load.cpu_mhz, " MHz, ", load.memory_mb,
                                  " MB memory, ", load.disk_mb, " MB disk")},
      {"Created:", cmd::Moment(one["CreateTime"])}};
  const auto add = [&rows](const char* name, const std::string& value) {
    if (!value.empty()) rows.push_back({name, value});
  };
  AddUnlessDefault("Namespace:", one["Namespace"], rows);
  add("Health:", Described(health["health"], health["why"]));
  add("Address:", one["NetworkStatus"]["Address"].Text());
  add("Deployment:", cmd::ShortId(one["DeploymentID"]));
  add("Judged:", HealthOf(one));
  add("Replaces:", cmd::ShortId(one["PreviousAllocation"]));
  add("Replaced by:", cmd::ShortId(one["NextAllocation"]));
  for (const cmd::Json& victim : one["PreemptedAllocations"].Items()) {
    add("Preempts:", cmd::ShortId(victim));
  }
  add("Preempted by:", cmd::ShortId(one["PreemptedByAllocation"]));
  return cmd::Columns(rows);
}

std::string FormatPorts(const cmd::Json& allocation) {
  cmd::Rows rows = {{"LABEL", "ADDRESS"}};
  for (const cmd::Json& port :
       allocation["AllocatedResources"]["Shared"]["Ports"].Items()) {
    const auto number = static_cast<uint16_t>(port["Value"].Number());
    rows.push_back(
        {port["Label"].Text(), JoinHostPort(port["HostIP"].Text(), number)});
    if (const int64_t to = port["To"].Number(); to > 0) {
      absl::StrAppend(&rows.back().back(), " -> ", to);
    }
  }
  return rows.size() == 1 ? "" : cmd::Columns(rows);
}

std::string FormatMountedVolumes(const cmd::Json& allocation) {
  cmd::Rows rows = {{"NAME", "ID", "ACCESS"}};
  for (const cmd::Json& volume : allocation["Volumes"].Items()) {
    rows.push_back({volume["Name"].Text(), cmd::ShortId(volume["ID"]),
                    volume["ReadOnly"].IsTrue() ? "read-only" : "read-write"});
  }
  return rows.size() == 1 ? "" : cmd::Columns(rows);
}

// Returns, for example, " (prestart sidecar)", or an empty string for a main
// task.
std::string LifecycleOf(const cmd::Json& allocation, const std::string& name) {
  for (const cmd::Json& task :
       GroupOf(allocation["Job"], allocation["TaskGroup"].Text())["Tasks"]
           .Items()) {
    const cmd::Json lifecycle = task["Lifecycle"];
    if (task["Name"].Text() != name || lifecycle["Hook"].Text().empty())
      continue;
    return absl::StrCat(" (", lifecycle["Hook"].Text(),
                        lifecycle["Sidecar"].IsTrue() ? " sidecar)" : ")");
  }
  return "";
}

std::string FormatTask(const cmd::Json& allocation, const std::string& name,
                       const cmd::Json& task) {
  cmd::Rows rows = {{"TIME", "EVENT", "MESSAGE"}};
  bool outgrew = false;
  for (const cmd::Json& event : task["Events"].Items()) {
    outgrew = outgrew || event["Details"]["oom_killed"].Text() == "true";
    rows.push_back({cmd::Moment(event["Time"]), event["Type"].Text(),
                    event["DisplayMessage"].Text()});
  }
  return Section(
      absl::StrCat("Task \"", name, "\"", LifecycleOf(allocation, name), ": ",
                   task["State"].Text(),
                   task["Failed"].IsTrue() ? ", failed, " : ", ",
                   cmd::Counted(task["Restarts"].Number(), "restart")),
      cmd::Columns(rows) +
          (outgrew ? cmd::Line("It was killed for using more memory "
                               "than its `resources` allow.")
                   : ""));
}

int ShowAllocation(JobClient& client, const std::string& prefix) {
  const auto one = client.FindAllocation(prefix);
  if (!one) return 1;
  if (!client.wants_table())
    return client.session().PrintBody(one->Serialize());
  const auto checks =
      CheckedServicesOf((*one)["Job"]).empty()
          ? cmd::Json()
          : client.GetIfAny(
                PathOf("client/allocation", (*one)["ID"].Text(), "/checks"));
  if (!checks) return 1;
  const auto report = HealthReport::FetchJob(client, (*one)["JobID"].Text());
  std::string text =
      FormatAllocationHead(*one, report.OfAllocation(*one)) +
      Section("Measured usage", FetchAllocationUsage(client, *one)) +
      Section("Ports", FormatPorts(*one)) +
      Section("Devices", FormatAllocatedDevices(*one)) +
      Section("Volumes", FormatMountedVolumes(*one)) +
      Section("Checks", FormatChecks(*checks));
  for (const auto& [name, task] : (*one)["TaskStates"].Members()) {
    text += FormatTask(*one, name, task);
  }
  return client.Say(text);
}

}  // namespace

int ShowJobStatus(JobClient& client, const std::string& id) {
  const auto job = client.FindJob(id);
  if (job && IsParent(*job)) return ShowParent(client, *job);
  const auto view = job ? FetchJobStatusView(client, *job) : std::nullopt;
  if (!view) return 1;
  const auto summary =
      client.Get(PathOf("job", (*job)["ID"].Text(), "/summary"));
  if (!summary) return 1;
  const auto report = HealthReport::FetchJob(client, (*job)["ID"].Text());
  const cmd::Json health = report.OfJob(*job);
  if (!client.wants_table()) {
    return client.session().PrintBody(
        JsonObject({{"Job", *job},
                    {"Summary", *summary},
                    {"Allocations", view->allocations},
                    {"Evaluations", view->evaluations},
                    {"LatestDeployment", view->deployment},
                    {"Health", health}}));
  }
  const absl::Time now = absl::Now();
  const auto checks = FailingChecksOf(client, *view);
  if (!checks) return 1;
  const std::string troubles =
      FormatJobProblems(health, *checks + DescribeProblemsOf(*view, now));
  return client.Say(absl::StrCat(
      troubles, troubles.empty() ? "" : "\n", FormatJobHead(*job, health, now),
      Section("Groups", FormatGroups(*job, *summary)),
      FormatLatest(*view, report),
      Section("Regions",
              FormatRegions(client, (*job)["ID"].Text(), RegionsOf(*job))),
      Section("Allocations",
              FormatAllocations(view->allocations, now, report))));
}

void AddStatusCommands(cmd::CommandLine& line) {
  const auto id = std::make_shared<std::optional<std::string>>();
  AddNamespaced(line, "job status",
                "List jobs, or show the status and problems of one job",
                "job status web",
                [id](JobClient& client) {
                  return *id ? ShowJobStatus(client, **id) : ListJobs(client);
                })
      .Option("job", id.get(), "Job ID or ID prefix")
      .Output();
  AddNamespaced(
      line, "alloc status",
      "List the allocations, or show the tasks, checks and events of one",
      "alloc status 90fc1dfe",
      [id](JobClient& client) {
        return *id ? ShowAllocation(client, **id) : ListAllocations(client);
      })
      .Option("id", id.get(), "Allocation ID or ID prefix")
      .Output();
}

}  // namespace jaco::jobs::cli
