#include "jaco/resources/job/status_commands.h"

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "jaco/base/host_port.h"
#include "jaco/resources/job/command_client.h"
#include "jaco/resources/job/command_tables.h"
#include "jaco/resources/job/command_trouble.h"
#include "jaco/resources/job/command_words.h"

namespace jaco::cmd {
namespace {

// The members of a group's summary.
constexpr absl::string_view kCounts[] = {"Queued",   "Starting", "Running",
                                         "Complete", "Failed",   "Lost"};

std::string StatusOfJob(const Json& job) {
  return job["Status"].Text() + (job["Stop"].IsTrue() ? " (stopped)" : "");
}

std::string SumOverGroups(const Json& summary, absl::string_view count) {
  int64_t sum = 0;
  for (const auto& [name, group] : summary["Summary"].Members()) {
    sum += group[count].Number();
  }
  return absl::StrCat(sum);
}

int ListJobs(JobClient& client) {
  const auto jobs = client.Get("/v1/jobs");
  if (!jobs) return 1;
  if (!client.wants_table())
    return client.session().PrintBody(jobs->Serialize());
  Rows rows = {{"ID", "TYPE", "STATUS", "RUNNING", "UNPLACED", "COMPLETE",
                "FAILED", "SUBMITTED"}};
  for (const Json& job : jobs->Items()) {
    const Json summary = job["JobSummary"];
    rows.push_back(
        {job["ID"].Text(), job["Type"].Text(), StatusOfJob(job),
         SumOverGroups(summary, "Running"), SumOverGroups(summary, "Queued"),
         SumOverGroups(summary, "Complete"), SumOverGroups(summary, "Failed"),
         Ago(job["SubmitTime"], absl::Now())});
  }
  if (rows.size() > 1) return client.Say(Columns(rows));
  return client.Say("No jobs. `jaco job run FILE` starts one.\n");
}

std::string FormatJobHead(const Json& job) {
  std::vector<std::string> datacenters;
  for (const Json& name : job["Datacenters"].Items()) {
    datacenters.push_back(name.Text());
  }
  return Columns({{"ID:", job["ID"].Text()},
                  {"Type:", job["Type"].Text()},
                  {"Status:", StatusOfJob(job)},
                  {"Version:", absl::StrCat(job["Version"].Number())},
                  {"Priority:", absl::StrCat(job["Priority"].Number())},
                  {"Datacenters:", absl::StrJoin(datacenters, ", ")},
                  {"Submitted:", Moment(job["SubmitTime"])}});
}

std::string FormatGroups(const Json& job, const Json& summary) {
  Rows rows = {{"GROUP", "COUNT", "UNPLACED", "STARTING", "RUNNING", "COMPLETE",
                "FAILED", "LOST"}};
  for (const Json& group : job["TaskGroups"].Items()) {
    const std::string name = group["Name"].Text();
    rows.push_back({name, absl::StrCat(group["Count"].Number())});
    for (const absl::string_view count : kCounts) {
      rows.back().push_back(
          absl::StrCat(summary["Summary"][name][count].Number()));
    }
  }
  return Columns(rows);
}

int ShowJob(JobClient& client, const std::string& id) {
  const auto job = client.FindJob(id);
  const auto picture = job ? PictureOf(client, *job) : std::nullopt;
  if (!picture) return 1;
  const auto summary =
      client.Get(PathOf("job", (*job)["ID"].Text(), "/summary"));
  if (!summary) return 1;
  if (!client.wants_table()) {
    return client.session().PrintBody(
        JsonObject({{"Job", *job},
                    {"Summary", *summary},
                    {"Allocations", picture->allocations},
                    {"Evaluations", picture->evaluations}}));
  }
  const absl::Time now = absl::Now();
  const std::string troubles = TroublesOf(*picture, now);
  return client.Say(absl::StrCat(
      troubles, troubles.empty() ? "" : "\n", FormatJobHead(*job),
      Section("Groups", FormatGroups(*job, *summary)),
      Section("Allocations", FormatAllocations(picture->allocations, now))));
}

int ListAllocations(JobClient& client) {
  const auto all = client.Get("/v1/allocations");
  if (!all) return 1;
  if (!client.wants_table())
    return client.session().PrintBody(all->Serialize());
  const std::string table = FormatAllocations(*all, absl::Now());
  return client.Say(table.empty() ? "No allocations.\n" : table);
}

std::string Described(const Json& status, const Json& description) {
  if (description.Text().empty()) return status.Text();
  return absl::StrCat(status.Text(), " (", description.Text(), ")");
}

std::string FormatAllocationHead(const Json& one) {
  Load load;
  load.Add(one);
  Rows rows = {
      {"ID:", one["ID"].Text()},
      {"Name:", one["Name"].Text()},
      {"Job:", absl::StrCat(one["JobID"].Text(), ", version ",
                            one["Job"]["Version"].Number())},
      {"Node:",
       absl::StrCat(one["NodeName"].Text(), " (", ShortId(one["NodeID"]), ")")},
      {"Desired:", Described(one["DesiredStatus"], one["DesiredDescription"])},
      {"Status:", Described(one["ClientStatus"], one["ClientDescription"])},
      {"Resources:", absl::StrCat(load.cpu_mhz, " MHz, ", load.memory_mb,
                                  " MB memory, ", load.disk_mb, " MB disk")},
      {"Created:", Moment(one["CreateTime"])}};
  const std::string previous = ShortId(one["PreviousAllocation"]);
  if (!previous.empty()) rows.push_back({"Replaces:", previous});
  const std::string next = ShortId(one["NextAllocation"]);
  if (!next.empty()) rows.push_back({"Replaced by:", next});
  return Columns(rows);
}

std::string FormatPorts(const Json& allocation) {
  Rows rows = {{"LABEL", "ADDRESS"}};
  for (const Json& port :
       allocation["AllocatedResources"]["Shared"]["Ports"].Items()) {
    const auto number = static_cast<uint16_t>(port["Value"].Number());
    rows.push_back(
        {port["Label"].Text(), JoinHostPort(port["HostIP"].Text(), number)});
  }
  return rows.size() == 1 ? "" : Columns(rows);
}

std::string FormatTask(const std::string& name, const Json& task) {
  Rows rows = {{"TIME", "EVENT", "MESSAGE"}};
  for (const Json& event : task["Events"].Items()) {
    rows.push_back({Moment(event["Time"]), event["Type"].Text(),
                    event["DisplayMessage"].Text()});
  }
  return Section(absl::StrCat("Task \"", name, "\": ", task["State"].Text(),
                              task["Failed"].IsTrue() ? ", failed, " : ", ",
                              Counted(task["Restarts"].Number(), "restart")),
                 Columns(rows));
}

int ShowAllocation(JobClient& client, const std::string& prefix) {
  const auto one = client.FindAllocation(prefix);
  if (!one) return 1;
  if (!client.wants_table())
    return client.session().PrintBody(one->Serialize());
  std::string text =
      FormatAllocationHead(*one) + Section("Ports", FormatPorts(*one));
  for (const auto& [name, task] : (*one)["TaskStates"].Members()) {
    text += FormatTask(name, task);
  }
  return client.Say(text);
}

}  // namespace

void AddStatusCommands(CommandLine& line) {
  const auto id = std::make_shared<std::optional<std::string>>();
  line.Add("job status", "List the jobs, or show one and what is wrong with it",
           "job status web",
           [id](CliSession& session) {
             JobClient client(&session);
             return *id ? ShowJob(client, **id) : ListJobs(client);
           })
      .Option("job", id.get(), "The job's id, or its beginning")
      .Output();
  line.Add("alloc status",
           "List the allocations, or show the tasks, ports and events of one",
           "alloc status 90fc1dfe",
           [id](CliSession& session) {
             JobClient client(&session);
             return *id ? ShowAllocation(client, **id)
                        : ListAllocations(client);
           })
      .Option("id", id.get(), "The allocation's id, or its beginning")
      .Output();
}

}  // namespace jaco::cmd
