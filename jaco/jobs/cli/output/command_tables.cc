#include "jaco/jobs/cli/output/command_tables.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "jaco/cli/command_words.h"
#include "jaco/jobs/cli/output/command_problems.h"

namespace jaco::jobs::cli {

void Load::Add(const cmd::Json& allocation) {
  const cmd::Json resources = allocation["AllocatedResources"];
  ++allocations;
  disk_mb += resources["Shared"]["DiskMB"].Number();
  for (const auto& [name, task] : resources["Tasks"].Members()) {
    cpu_mhz += task["Cpu"]["CpuShares"].Number();
    memory_mb += task["Memory"]["MemoryMB"].Number();
  }
}

std::string HealthOf(const cmd::Json& allocation, const HealthReport& report) {
  // The report leaves out the global replicas of such a node.
  if (allocation["NodeDown"].IsTrue()) return "failing";
  const std::string present = report.OfAllocation(allocation)["health"].Text();
  const std::string verdict = IsUnhealthy(allocation) ? "unhealthy"
                              : present == "failing" || present == "starting"
                                  ? present
                              : IsHealthy(allocation) ? "healthy"
                                                      : "";
  if (!IsCanary(allocation)) return verdict;
  return verdict.empty() ? "canary" : "canary, " + verdict;
}

std::string FormatAllocations(const cmd::Json& allocations, absl::Time now,
                              const HealthReport& report) {
  cmd::Rows rows = {{"ID", "NAME", "NODE", "VERSION", "DESIRED", "STATUS",
                     "HEALTH", "RESTARTS", "CREATED"}};
  const std::vector<cmd::Json> sorted = InOrder(allocations);
  for (const cmd::Json& one : sorted) {
    const cmd::Json version =
        one["JobVersion"].IsNull() ? one["Job"]["Version"] : one["JobVersion"];
    int64_t restarts = 0;
    for (const auto& [name, task] : one["TaskStates"].Members()) {
      restarts += task["Restarts"].Number();
    }
    rows.push_back({cmd::ShortId(one["ID"]), one["Name"].Text(),
                    one["NodeName"].Text(), absl::StrCat(version.Number()),
                    one["DesiredStatus"].Text(), one["ClientStatus"].Text(),
                    HealthOf(one, report), absl::StrCat(restarts),
                    cmd::Ago(one["CreateTime"], now)});
  }
  AddNamespaceColumn(sorted, rows);
  return rows.size() == 1 ? "" : cmd::Columns(rows);
}

void AddNamespaceColumn(const std::vector<cmd::Json>& items, cmd::Rows& rows) {
  const auto is_default = [](const cmd::Json& item) {
    return item["Namespace"].IsNull() || item["Namespace"].Text() == "default";
  };
  if (std::ranges::all_of(items, is_default)) return;
  rows[0].emplace_back("NAMESPACE");
  for (size_t i = 0; i < items.size(); ++i) {
    rows[i + 1].push_back(items[i]["Namespace"].Text());
  }
}

std::string Section(absl::string_view title, const std::string& table) {
  return table.empty() ? "" : absl::StrCat("\n", cmd::Line(title), table);
}

std::string JsonObject(
    const std::vector<std::pair<absl::string_view, cmd::Json>>& members) {
  std::string text;
  for (const auto& [name, value] : members) {
    absl::StrAppend(&text, text.empty() ? "" : ",", cmd::JsonString(name), ":",
                    value.Serialize());
  }
  return absl::StrCat("{", text, "}");
}

}  // namespace jaco::jobs::cli
