// The part of command_problems.h that explains placement failures.

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "jaco/cli/command_words.h"
#include "jaco/jobs/cli/output/command_problems.h"

namespace jaco::jobs::cli {
namespace {

int64_t SumOverTasks(const cmd::Json& group, absl::string_view resource) {
  int64_t sum = 0;
  for (const cmd::Json& task : group["Tasks"].Items()) {
    sum += task["Resources"][resource].Number();
  }
  return sum;
}

std::string WhyNoHosts(const cmd::Json& hosts) {
  const auto all = static_cast<int64_t>(hosts.Items().size());
  if (all == 0) {
    return cmd::Line("  There are no nodes: no agent has registered.") +
           cmd::Line(
               "  Each server runs an agent unless its settings say `agent: "
               "false`; check agent.log in its agent_dir or the log of the "
               "unit jaco-agent.");
  }
  int64_t down = 0, ineligible = 0;
  for (const cmd::Json& host : hosts.Items()) {
    if (host["Status"].Text() != "ready") {
      ++down;
    } else if (host["SchedulingEligibility"].Text() != "eligible") {
      ++ineligible;
    }
  }
  return cmd::Line("  No node is eligible: of ", cmd::Counted(all, "node"),
                   ", ", down, " down and ", ineligible,
                   " ineligible or draining.") +
         cmd::Line("  `jaco node status` shows them",
                   ineligible > 0
                       ? "; `jaco node eligibility NODE --enable` makes "
                         "a node eligible again."
                       : ".");
}

std::string WhyNoDatacenter(const cmd::Json& metric, const cmd::Json& job,
                            const cmd::Json& hosts) {
  std::vector<std::string> wanted;
  for (const cmd::Json& name : job["Datacenters"].Items()) {
    wanted.push_back(absl::StrCat("\"", name.Text(), "\""));
  }
  std::set<std::string> present;
  for (const cmd::Json& host : hosts.Items()) {
    if (host["Status"].Text() == "ready" &&
        host["SchedulingEligibility"].Text() == "eligible") {
      present.insert(absl::StrCat("\"", host["Datacenter"].Text(), "\""));
    }
  }
  return cmd::Line("  No eligible node is in datacenter ",
                   absl::StrJoin(wanted, " or "), "; there ",
                   metric["NodesInPool"].Number() == 1 ? "is " : "are ",
                   cmd::Counted(metric["NodesInPool"].Number(), "node"), " in ",
                   absl::StrJoin(present, ", "), ".");
}

// A resource's name in the scheduler, its unit, and its JSON path in the node
// list.
struct Dimension {
  absl::string_view name, unit, kind, amount;
};
constexpr Dimension kDimensions[] = {{"memory", "MB", "Memory", "MemoryMB"},
                                     {"cpu", "MHz", "Cpu", "CpuShares"},
                                     {"disk", "MB", "Disk", "DiskMB"}};

int64_t NeedOf(const cmd::Json& group, const Dimension& dimension) {
  if (dimension.name == "disk")
    return group["EphemeralDisk"]["SizeMB"].Number();
  return SumOverTasks(group, dimension.name == "cpu" ? "CPU" : "MemoryMB");
}

std::string WhyExhausted(const std::string& name, const std::string& where,
                         const cmd::Json& group, const cmd::Json& hosts) {
  for (const Dimension& dimension : kDimensions) {
    if (dimension.name != name || hosts.IsNull()) continue;
    int64_t largest = 0;
    for (const cmd::Json& host : hosts.Items()) {
      largest = std::max(
          largest,
          host["NodeResources"][dimension.kind][dimension.amount].Number());
    }
    return cmd::Line("  Not enough free ", name, " on ", where,
                     ": an allocation needs ", NeedOf(group, dimension), " ",
                     dimension.unit, ", and the largest node has ", largest,
                     " ", dimension.unit, " in total.");
  }
  return cmd::Line("  No capacity on ", where, ": ", name, ".");
}

std::string ReasonsOf(const cmd::Json& metric, const cmd::Json& job,
                      const cmd::Json& group, const cmd::Json& hosts) {
  const int64_t evaluated = metric["NodesEvaluated"].Number();
  const std::string pool = metric["NodePool"].Text();
  const auto is_elsewhere = [&pool](const cmd::Json& host) {
    return host["NodePool"].Text() != pool;
  };
  if (!pool.empty() && pool != "all" && !hosts.Items().empty() &&
      std::ranges::all_of(hosts.Items(), is_elsewhere)) {
    return cmd::Line("  No node is in the node pool \"", pool, "\".");
  }
  if (evaluated == 0) {
    if (hosts.IsNull())
      return cmd::Line(
          "  No eligible node is in the job's pool and datacenters.");
    return metric["NodesInPool"].Number() == 0
               ? WhyNoHosts(hosts)
               : WhyNoDatacenter(metric, job, hosts);
  }
  const auto where = [&](const cmd::Json& count) {
    return absl::StrCat(count.Number(), " of ",
                        cmd::Counted(evaluated, "node"));
  };
  std::string text;
  for (const auto& [name, count] : metric["ConstraintFiltered"].Members()) {
    text += cmd::Line("  The constraint \"", name, "\" rules out ",
                      where(count), ".");
  }
  for (const auto& [name, count] : metric["DimensionExhausted"].Members()) {
    text += WhyExhausted(name, where(count), group, hosts);
  }
  for (const auto& [name, count] : metric["NodesAvailable"].Members()) {
    if (count.Number() > 0) continue;
    text += cmd::Line("  No eligible node is in datacenter \"", name, "\".");
  }
  return text;
}

// Returns, for example, "db" is healthy.
std::string AwaitedStateOf(const cmd::Json& group, const std::string& other) {
  std::string condition = "started";
  for (const cmd::Json& one : group["DependsOn"].Items()) {
    if (one["Group"].Text() == other) condition = one["Condition"].Text();
  }
  return absl::StrCat("\"", other,
                      condition == "healthy" ? "\" is " : "\" has ", condition);
}

}  // namespace

std::string DescribeWaitingGroups(const cmd::Json& job) {
  std::vector<std::string> lines;
  for (const auto& [name, awaited] : job["WaitingGroups"].Members()) {
    const cmd::Json group = GroupOf(job, name);
    std::vector<std::string> states;
    for (const cmd::Json& other : awaited.Items()) {
      states.push_back(AwaitedStateOf(group, other.Text()));
    }
    lines.push_back(cmd::Line(JobTerms(job).NameGroup(name), " waits until ",
                              absl::StrJoin(states, " and "), "."));
  }
  return cmd::FirstLines(lines);
}

cmd::Json UnplacedOf(const cmd::Json& evaluations) {
  for (const cmd::Json& evaluation : evaluations.Items()) {
    if (evaluation["Status"].Text() == "blocked") {
      return evaluation["FailedTGAllocs"];
    }
  }
  return {};
}

bool LacksHosts(const cmd::Json& unplaced) {
  const auto groups = unplaced.Members();
  return !groups.empty() && groups[0].second["NodesInPool"].Number() == 0 &&
         groups[0].second["NodesEvaluated"].Number() == 0;
}

std::string WhyUnplaced(const cmd::Json& unplaced, const cmd::Json& job,
                        const cmd::Json& hosts) {
  const JobTerms terms(job);
  std::string text;
  for (const auto& [name, metric] : unplaced.Members()) {
    text +=
        cmd::Line(terms.NameGroup(name), ": ",
                  terms.CountReplicas(metric["CoalescedFailures"].Number() + 1),
                  " cannot be placed.");
    text += ReasonsOf(metric, job, GroupOf(job, name), hosts);
  }
  return text;
}

}  // namespace jaco::jobs::cli
