#include "jaco/resources/job/command_trouble.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "jaco/resources/job/command_words.h"

namespace jaco::cmd {
namespace {

bool IsFailure(const Json& event) {
  const std::string type = event["Type"].Text();
  return type == "Terminated" || absl::StrContains(type, "Fail");
}

// The newest event that tells why the task does not run, and the one that tells
// what comes of it.
std::string StoryOf(const Json& task) {
  std::string cause, sequel;
  for (const Json& event : task["Events"].Items()) {
    const std::string type = event["Type"].Text();
    const std::string message = event["DisplayMessage"].Text();
    if (IsFailure(event)) {
      cause = absl::StrCat(type == "Terminated" ? "ended" : "did not start",
                           ": ", message);
    }
    if (type == "Restart Signaled") cause.clear();
    sequel = absl::EndsWith(type, "Restarting") ? " (" + message + ")" : "";
  }
  if (cause.empty()) return task["Failed"].IsTrue() ? "has failed" : "";
  return cause + sequel;
}

Json GroupOf(const Json& job, const std::string& name) {
  for (const Json& group : job["TaskGroups"].Items()) {
    if (group["Name"].Text() == name) return group;
  }
  return {};
}

int64_t SumOverTasks(const Json& group, absl::string_view resource) {
  int64_t sum = 0;
  for (const Json& task : group["Tasks"].Items()) {
    sum += task["Resources"][resource].Number();
  }
  return sum;
}

std::string WhyNoHosts(const Json& hosts) {
  const auto all = static_cast<int64_t>(hosts.Items().size());
  if (all == 0) {
    return Line("  There are no nodes: no agent has registered.") +
           Line(
               "  Each server has one unless its settings say `agent: false`; "
               "agent.log in its agent_dir or the log of the unit jaco-agent "
               "says what is wrong.");
  }
  int64_t down = 0, ineligible = 0;
  for (const Json& host : hosts.Items()) {
    if (host["Status"].Text() != "ready") {
      ++down;
    } else if (host["SchedulingEligibility"].Text() != "eligible") {
      ++ineligible;
    }
  }
  return Line("  No node takes work: of ", Counted(all, "node"), ", ", down,
              " down and ", ineligible, " ineligible or draining.") +
         Line("  `jaco node status` shows them",
              ineligible > 0 ? "; `jaco node eligibility NODE --enable` opens "
                               "one again."
                             : ".");
}

std::string WhyNoDatacenter(const Json& metric, const Json& job,
                            const Json& hosts) {
  std::vector<std::string> wanted;
  for (const Json& name : job["Datacenters"].Items()) {
    wanted.push_back(absl::StrCat("\"", name.Text(), "\""));
  }
  std::set<std::string> present;
  for (const Json& host : hosts.Items()) {
    if (host["Status"].Text() == "ready" &&
        host["SchedulingEligibility"].Text() == "eligible") {
      present.insert(absl::StrCat("\"", host["Datacenter"].Text(), "\""));
    }
  }
  return Line("  No node that takes work is in datacenter ",
              absl::StrJoin(wanted, " or "), "; there ",
              metric["NodesInPool"].Number() == 1 ? "is " : "are ",
              Counted(metric["NodesInPool"].Number(), "node"), " in ",
              absl::StrJoin(present, ", "), ".");
}

// A resource as the scheduler names it, and where the list of hosts has it.
struct Dimension {
  absl::string_view name, unit, kind, amount;
};
constexpr Dimension kDimensions[] = {{"memory", "MB", "Memory", "MemoryMB"},
                                     {"cpu", "MHz", "Cpu", "CpuShares"},
                                     {"disk", "MB", "Disk", "DiskMB"}};

int64_t NeedOf(const Json& group, const Dimension& dimension) {
  if (dimension.name == "disk")
    return group["EphemeralDisk"]["SizeMB"].Number();
  return SumOverTasks(group, dimension.name == "cpu" ? "CPU" : "MemoryMB");
}

std::string WhyExhausted(const std::string& name, const std::string& where,
                         const Json& group, const Json& hosts) {
  for (const Dimension& dimension : kDimensions) {
    if (dimension.name != name) continue;
    int64_t largest = 0;
    for (const Json& host : hosts.Items()) {
      largest = std::max(
          largest,
          host["NodeResources"][dimension.kind][dimension.amount].Number());
    }
    return Line("  Not enough free ", name, " on ", where,
                ": an allocation needs ", NeedOf(group, dimension), " ",
                dimension.unit, ", and the largest node has ", largest, " ",
                dimension.unit, " in all.");
  }
  return Line("  No room on ", where, ": ", name, ".");
}

std::string ReasonsOf(const Json& metric, const Json& job, const Json& group,
                      const Json& hosts) {
  const int64_t evaluated = metric["NodesEvaluated"].Number();
  if (evaluated == 0) {
    return metric["NodesInPool"].Number() == 0
               ? WhyNoHosts(hosts)
               : WhyNoDatacenter(metric, job, hosts);
  }
  const auto where = [&](const Json& count) {
    return absl::StrCat(count.Number(), " of ", Counted(evaluated, "node"));
  };
  std::string text;
  for (const auto& [name, count] : metric["ConstraintFiltered"].Members()) {
    text +=
        Line("  The constraint \"", name, "\" rules out ", where(count), ".");
  }
  for (const auto& [name, count] : metric["DimensionExhausted"].Members()) {
    text += WhyExhausted(name, where(count), group, hosts);
  }
  for (const auto& [name, count] : metric["NodesAvailable"].Members()) {
    if (count.Number() > 0) continue;
    text += Line("  No node that takes work is in datacenter \"", name, "\".");
  }
  return text;
}

// The fate of an allocation that has failed or was lost, and has no successor.
std::string SequelOf(const JobPicture& picture, absl::Time now) {
  absl::Time next = absl::InfiniteFuture();
  for (const Json& evaluation : picture.evaluations.Items()) {
    const std::string status = evaluation["Status"].Text();
    const absl::Time due = TimeOf(evaluation["WaitUntil"]);
    if (status == "pending") next = std::min(next, due);
  }
  if (!UnplacedOf(picture.evaluations).IsNull()) {
    return "Its replacement waits for room.";
  }
  if (next == absl::InfiniteFuture()) {
    return "The job's reschedule policy does not replace it.";
  }
  return absl::StrCat("The next reschedule is due in ", Roughly(next - now),
                      ".");
}

std::string TroubleOf(const Json& allocation, const Json& all,
                      const std::string& sequel) {
  const std::string status = allocation["ClientStatus"].Text();
  const std::string which = Whereabouts(allocation);
  const std::string why = WhyItFails(allocation);
  if (status == "lost") return Line(which, " was lost with its node.");
  if (!IsWanted(allocation)) return "";
  if (status == "failed") {
    return Line(which, " has failed", why.empty() ? "" : ": ", why) +
           Line("  ", sequel);
  }
  if (!why.empty()) return Line(which, ": ", why);
  if (status == "pending") return Line(which, " ", WhyItWaits(allocation, all));
  return "";
}

bool Fails(const Json& allocation) {
  return allocation["ClientStatus"].Text() == "failed" ||
         (!HasEnded(allocation) && !WhyItFails(allocation).empty());
}

bool IsCurrent(const Json& job, const Json& allocation) {
  return allocation["JobVersion"].Number() >= job["Version"].Number();
}

// By group, the names that have failed in the job's present version and have
// not been healthy since.
std::map<std::string, int64_t> SetbacksOf(const Json& job,
                                          const Json& allocations) {
  std::set<std::string> failed;
  for (const Json& one : allocations.Items()) {
    if (IsCurrent(job, one) && Fails(one)) failed.insert(one["Name"].Text());
  }
  std::map<std::string, int64_t> setbacks;
  for (const Json& one : NewestOfEachName(allocations)) {
    setbacks[one["TaskGroup"].Text()] +=
        failed.contains(one["Name"].Text()) && (Fails(one) || !IsHealthy(one));
  }
  return setbacks;
}

}  // namespace

bool IsBatch(const Json& job) { return job["Type"].Text() == "batch"; }

bool HasEnded(const Json& allocation) {
  const std::string status = allocation["ClientStatus"].Text();
  return status != "pending" && status != "running";
}

bool IsWanted(const Json& allocation) {
  return allocation["DesiredStatus"].Text() == "run";
}

bool IsHealthy(const Json& allocation) {
  return !HasEnded(allocation) &&
         allocation["DeploymentStatus"]["Healthy"].IsTrue();
}

std::string Whereabouts(const Json& allocation) {
  const std::string host = allocation["NodeName"].Text();
  return absl::StrCat(allocation["Name"].Text(), " (",
                      ShortId(allocation["ID"]), ") on ",
                      host.empty() ? ShortId(allocation["NodeID"]) : host);
}

std::vector<Json> InOrder(const Json& allocations) {
  using Key =
      std::tuple<std::string, std::string, size_t, std::string, uint64_t>;
  std::multimap<Key, Json> sorted;
  for (const Json& one : allocations.Items()) {
    const std::string name = one["Name"].Text();
    sorted.emplace(
        Key(one["JobID"].Text(), one["TaskGroup"].Text(), name.size(), name,
            ~static_cast<uint64_t>(one["CreateIndex"].Number())),
        one);
  }
  std::vector<Json> result;
  for (auto& [key, one] : sorted) result.push_back(std::move(one));
  return result;
}

std::vector<Json> NewestOfEachName(const Json& allocations) {
  std::vector<Json> all = InOrder(allocations);
  const auto same = [](const Json& a, const Json& b) {
    return a["Name"].Text() == b["Name"].Text();
  };
  all.erase(std::unique(all.begin(), all.end(), same), all.end());
  return all;
}

std::string WhyItFails(const Json& allocation) {
  for (const auto& [name, task] : allocation["TaskStates"].Members()) {
    if (!task["Failed"].IsTrue() && task["State"].Text() != "pending") continue;
    const std::string story = StoryOf(task);
    if (!story.empty()) return absl::StrCat("task \"", name, "\" ", story);
  }
  return "";
}

std::vector<Json> FailingOf(const Json& job, const Json& allocations) {
  std::vector<Json> failing = NewestOfEachName(allocations);
  std::erase_if(failing, [&](const Json& one) {
    return !IsWanted(one) || !IsCurrent(job, one) || !Fails(one);
  });
  return failing;
}

std::string WhyItWaits(const Json& allocation, const Json& all) {
  for (const Json& other : all.Items()) {
    if (other["Name"].Text() == allocation["Name"].Text() &&
        other["ID"].Text() != allocation["ID"].Text() && !HasEnded(other)) {
      return absl::StrCat("waits until the allocation before it, ",
                          ShortId(other["ID"]), " on ",
                          other["NodeName"].Text(), ", has ended.");
    }
  }
  // The servers also wait for the tasks of a lost one to end by themselves.
  return absl::StartsWith(allocation["ClientDescription"].Text(), "Waiting")
             ? "waits until the allocation before it has ended."
             : "has not started yet.";
}

Json UnplacedOf(const Json& evaluations) {
  for (const Json& evaluation : evaluations.Items()) {
    if (evaluation["Status"].Text() == "blocked") {
      return evaluation["FailedTGAllocs"];
    }
  }
  return {};
}

bool LacksHosts(const Json& unplaced) {
  const auto groups = unplaced.Members();
  return !groups.empty() && groups[0].second["NodesInPool"].Number() == 0 &&
         groups[0].second["NodesEvaluated"].Number() == 0;
}

std::string WhyUnplaced(const Json& unplaced, const Json& job,
                        const Json& hosts) {
  std::string text;
  for (const auto& [name, metric] : unplaced.Members()) {
    text += Line(
        "Group \"", name,
        "\": ", Counted(metric["CoalescedFailures"].Number() + 1, "allocation"),
        " cannot be placed.");
    text += ReasonsOf(metric, job, GroupOf(job, name), hosts);
  }
  return text;
}

std::string UpdateOf(const Json& job, const Json& allocations) {
  int64_t older = 0;
  std::set<std::string> groups;
  for (const Json& one : allocations.Items()) {
    if (!IsWanted(one) || HasEnded(one) || IsCurrent(job, one)) continue;
    ++older;
    groups.insert(one["TaskGroup"].Text());
  }
  if (older == 0) return "";
  std::map<std::string, int64_t> setbacks = SetbacksOf(job, allocations);
  const bool stuck = std::ranges::any_of(groups, [&](const std::string& name) {
    const int64_t at_once =
        GroupOf(job, name)["Update"]["MaxParallel"].Number();
    return setbacks[name] >= std::max<int64_t>(at_once, 1);
  });
  return Line("Still of an earlier version: ", Counted(older, "allocation"),
              stuck ? ". The update is stuck, because the new version fails. "
                      "To go back, submit the former file."
                    : ". The update goes on as the new ones become healthy.");
}

std::optional<JobPicture> PictureOf(JobClient& client, const Json& job) {
  const std::string id = job["ID"].Text();
  const auto allocations = client.Get(PathOf("job", id, "/allocations"));
  if (!allocations) return std::nullopt;
  const auto evaluations = client.Get(PathOf("job", id, "/evaluations"));
  if (!evaluations) return std::nullopt;
  const auto hosts =
      UnplacedOf(*evaluations).IsNull() ? Json() : client.Hosts();
  if (!hosts) return std::nullopt;
  return JobPicture{job, *allocations, *evaluations, *hosts};
}

std::string TroublesOf(const JobPicture& picture, absl::Time now) {
  if (picture.job["Stop"].IsTrue()) return "";
  const std::string sequel = SequelOf(picture, now);
  std::vector<std::string> lines;
  for (const Json& allocation : NewestOfEachName(picture.allocations)) {
    // The reason for a wait takes a walk through all allocations.
    const Json all = lines.size() < kLinesShown ? picture.allocations : Json();
    std::string trouble = TroubleOf(allocation, all, sequel);
    if (!trouble.empty()) lines.push_back(std::move(trouble));
  }
  return WhyUnplaced(UnplacedOf(picture.evaluations), picture.job,
                     picture.hosts) +
         FirstLines(lines) + UpdateOf(picture.job, picture.allocations);
}

}  // namespace jaco::cmd
