#include "jaco/jobs/cli/drain_commands.h"

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "jaco/cli/command_words.h"
#include "jaco/cli/io/time_argument.h"
#include "jaco/cli/node_dependents.h"
#include "jaco/jobs/cli/output/command_plan.h"
#include "jaco/jobs/cli/output/command_problems.h"
#include "jaco/jobs/client/command_client.h"

namespace jaco::jobs::cli {
namespace {

constexpr char kNodeHelp[] = "Node name or ID prefix";
// The maximum number of jobs whose problems a drain reports.
constexpr size_t kDrainedJobsMax = 20;

struct HostOptions {
  std::string node;
  bool enable = false;
  bool disable = false;
  std::optional<std::string> deadline;
  bool no_deadline = false;
  bool force = false;
  bool ignore_system = false;
  bool move_volumes = false;
  bool detach = false;
  bool dry_run = false;
};

// Returns the deadline in nanoseconds. As in the API, 0 means no deadline and
// -1 means immediately.
absl::StatusOr<int64_t> DeadlineOf(const HostOptions& options) {
  const int given = options.deadline.has_value() + options.no_deadline +
                    options.force + options.disable;
  if (given > 1 || (options.enable && options.disable)) {
    return MakeError(ErrorCode::kValidationFailed,
                     "give only one of --deadline, --no-deadline, --force and "
                     "--disable, and do not combine --disable with --enable");
  }
  if (options.ignore_system && options.disable) {
    return MakeError(ErrorCode::kValidationFailed,
                     "give either --ignore-system or --disable");
  }
  if (options.move_volumes && options.disable) {
    return MakeError(ErrorCode::kValidationFailed,
                     "give either --move-volumes or --disable");
  }
  if (options.force) return -1;
  // A deadline would stop a service whose large volume is still being copied.
  if (options.no_deadline || (options.move_volumes && !options.deadline))
    return 0;
  const std::string text = options.deadline.value_or("1h");
  absl::Duration time;
  if (!absl::ParseDuration(cmd::TimeForServer(text), &time) ||
      time < absl::Nanoseconds(1) || time == absl::InfiniteDuration()) {
    return MakeError(
        ErrorCode::kValidationFailed,
        absl::StrCat("--deadline \"", text,
                     "\" is not a positive duration such as 10m or 1h"));
  }
  return absl::ToInt64Nanoseconds(time);
}

bool BelongsToItsNode(const cmd::Json& allocation) {
  const cmd::Json job = allocation["Job"];
  return IsOnEveryHost(job) ||
         GroupOf(job, allocation["TaskGroup"].Text())["EveryNode"].IsTrue();
}

// Returns lines about a service's allocations that keep others of their group
// from leaving the node. A permanently failed allocation does not block the
// drain.
std::string HoldUpsOf(const JobStatusView& view, const std::string& host_id) {
  if (IsBatch(view.job) || IsOnEveryHost(view.job)) return "";
  const std::vector<cmd::Json> all = NewestOfEachName(view.allocations);
  const auto stays = [&](const cmd::Json& one) {
    return one["NodeID"].Text() == host_id && IsWanted(one) && !HasEnded(one);
  };
  std::set<std::string> groups;
  for (const cmd::Json& one : all) {
    if (stays(one) && !one["EveryNode"].IsTrue())
      groups.insert(one["TaskGroup"].Text());
  }
  std::vector<std::string> lines;
  for (const cmd::Json& one : all) {
    if (!groups.contains(one["TaskGroup"].Text()) || stays(one) ||
        !IsWanted(one) || IsHealthy(one) ||
        (HasEnded(one) && one["FollowupEvalID"].Text().empty())) {
      continue;
    }
    const std::string why = WhyItFails(one);
    lines.push_back(
        cmd::Line("The drain waits for ", AllocationLabel(one),
                  HasEnded(one) ? ", which has failed and is yet to be replaced"
                                : ", which is not healthy yet",
                  why.empty() ? "" : ": ", why));
  }
  return cmd::FirstLines(lines);
}

// Prints the progress of a drain without repeating messages.
class DrainReport {
 public:
  DrainReport(JobClient* client, std::string host_id)
      : client_(client), host_id_(std::move(host_id)) {}

  // Prints status changes. Returns true if any allocation that must leave has
  // not finished.
  bool Tell(const cmd::Json& allocations, bool ignore_system) {
    bool busy = false;
    for (const cmd::Json& one : InOrder(allocations)) {
      const std::string id = one["ID"].Text();
      if (HasEnded(one) && !told_.contains(id)) continue;
      if (ignore_system && BelongsToItsNode(one) && IsWanted(one)) continue;
      busy = busy || !HasEnded(one);
      if (jobs_.size() < kDrainedJobsMax) {
        jobs_.emplace(one["Namespace"].Text(), one["JobID"].Text());
      }
      TellOnce(id, cmd::Line(AllocationLabel(one), StatusTextOf(one)));
    }
    return busy;
  }

  void TellDeadline(const cmd::Json& drain) {
    if (drain["Deadline"].Nanoseconds() < 0) return;
    TellOnce(
        "deadline",
        drain["Deadline"].Nanoseconds() == 0
            ? cmd::Line("There is no deadline: allocations that cannot move "
                        "will stay.")
            : cmd::Line("The deadline is ", cmd::Moment(drain["ForceDeadline"]),
                        ": any remaining allocations will be stopped then."));
  }

  void TellMoves(const cmd::Json& plan) {
    std::set<std::string> gone = std::exchange(volumes_, {});
    for (const cmd::Json& one : plan["Dependents"].Items()) {
      const std::string text = one["Text"].Text();
      gone.erase(text);
      if (one["Move"].Text().empty()) continue;
      volumes_.insert(text);
      TellOnce(text, cmd::Line("The ", text, " ", one["Move"].Text()));
    }
    for (const std::string& text : gone)
      TellOnce(text, cmd::Line("The ", text, " has left the node"));
  }

  bool has_volumes() const { return !volumes_.empty(); }

  // Prints what delays the drain. If `end` is true, also repeats earlier
  // messages about replacements that could not be placed, because their jobs
  // are left short of allocations. Returns false after printing an error.
  bool TellHoldUps(bool end) {
    for (const auto& [name_space, id] : jobs_) {
      client_->UseNamespace(name_space);
      const std::string about = absl::StrCat("job ", name_space, "/", id);
      const auto job = client_->GetIfAny(PathOf("job", id));
      if (!job) return false;
      if (job->IsNull()) continue;
      const auto view = FetchJobStatusView(*client_, *job);
      if (!view) return false;
      const std::string why =
          WhyUnplaced(UnplacedOf(view->evaluations), *job, view->hosts) +
          HoldUpsOf(*view, host_id_);
      if (end) told_.erase(about);
      if (!why.empty()) TellOnce(about, cmd::Line("Job \"", id, "\":") + why);
    }
    return true;
  }

 private:
  static absl::string_view StatusTextOf(const cmd::Json& one) {
    if (HasEnded(one)) return " has stopped";
    if (!IsWanted(one)) return " is stopping";
    if (BelongsToItsNode(one))
      return " stays until the other allocations have stopped";
    return IsBatch(one["Job"]) ? " may finish its work until the deadline"
                               : " waits for its turn to move";
  }

  void TellOnce(const std::string& about, const std::string& text) {
    if (std::exchange(told_[about], text) != text) client_->Say(text);
  }

  JobClient* const client_;
  const std::string host_id_;
  std::map<std::string, std::string> told_;
  std::set<std::string> volumes_;  // Those of the last TellMoves.
  std::set<std::pair<std::string, std::string>> jobs_;  // Namespace and ID.
};

std::string DrainPlanPath(const std::string& id, bool move_volumes) {
  return PathOf("node", id,
                move_volumes ? "/drain/plan?move_volumes=true" : "/drain/plan");
}

// Returns a null value if the server is too old to have the route.
std::optional<cmd::Json> FetchDrainPlan(JobClient& client,
                                        const std::string& id,
                                        bool move_volumes) {
  const auto outcome = client.Repeat({"GET", DrainPlanPath(id, move_volumes)});
  return HasCode(outcome, ErrorCode::kNotFound) ? cmd::Json()
                                                : client.Read(outcome);
}

bool AreVolumesStuck(const cmd::Json& plan) {
  std::vector<cmd::Json> volumes = plan["Dependents"].Items();
  std::erase_if(volumes, [](const cmd::Json& one) {
    return one["Kind"].Text() != "volume";
  });
  return !volumes.empty() && absl::c_all_of(volumes, [](const cmd::Json& one) {
    return one["Stuck"].IsTrue();
  });
}

int EndDrain(JobClient& client, const std::string& name, const cmd::Json& plan,
             bool move_volumes) {
  const std::string eligible = absl::StrCat(
      "`jaco node eligibility ", name, " --enable` makes it eligible again.");
  std::set<std::string> kinds;
  for (const cmd::Json& one : plan["Dependents"].Items())
    kinds.insert(one["Kind"].Text());
  if (kinds.empty())
    return client.Say(cmd::Line("Drained node ", name, ". ", eligible));
  const int code = client.Say(
      cmd::Line("The allocations have left ", name,
                ", but the cluster still depends on it for:") +
      cmd::FormatDependents(plan) +
      (kinds.contains("volume")
           ? cmd::Line("`jaco node drain ", name,
                       " --move-volumes` moves its volumes.")
           : "") +
      (kinds.contains("standby") ? cmd::Line("`jaco volume standby NAME --node "
                                             "NODE` puts a standby elsewhere.")
                                 : "") +
      cmd::Line("The node can be rebooted, but must not be wiped. ", eligible));
  kinds.erase("node_volume");
  if (!move_volumes || kinds.empty()) return code;
  return client.Fail(ErrorCode::kConflict,
                     absl::StrCat("node ", name, " still holds data"));
}

int FollowDrain(JobClient& client, const std::string& id,
                const std::string& name, const HostOptions& options) {
  DrainReport report(&client, id);
  absl::Duration last_progress;
  absl::Duration next_look = client.world().follow_every;
  for (PollBackoff pace(client.world());; pace.Pause()) {
    const auto host = client.Get(PathOf("node", id));
    if (!host) return 1;
    const auto all = client.Get(PathOf("node", id, "/allocations"));
    if (!all) return 1;
    const bool draining = !(*host)["DrainStrategy"].IsNull();
    if (!draining && (*host)["LastDrain"]["Status"].Text() == "canceled") {
      return client.Fail(ErrorCode::kConflict,
                         absl::StrCat("the drain of ", name, " was canceled"));
    }
    const bool busy = report.Tell(*all, options.ignore_system);
    if (busy && draining) report.TellDeadline((*host)["DrainStrategy"]);
    const bool done = !busy && !draining;
    // A service whose volumes are moving cannot be placed yet, as expected.
    if (done || (pace.waited() > next_look && !report.has_volumes())) {
      if (!report.TellHoldUps(done)) return 1;
      next_look = pace.waited() + client.world().retry_for;
    }
    if (!done && !options.move_volumes) continue;
    const auto plan = FetchDrainPlan(client, id, options.move_volumes);
    if (!plan) return 1;
    if (options.move_volumes) report.TellMoves(*plan);
    if (done) return EndDrain(client, name, *plan, options.move_volumes);
    // Capacity may be short only while other allocations move.
    if (!AreVolumesStuck(*plan)) last_progress = pace.waited();
    if (pace.waited() - last_progress < client.world().retry_for) continue;
    return client.Fail(ErrorCode::kConflict,
                       absl::StrCat("the remaining volumes of ", name,
                                    " cannot move. The drain stays active, and "
                                    "moves them when it can; `jaco node drain ",
                                    name, " --disable` cancels it"));
  }
}

int PlanDrain(JobClient& client, const std::string& id, bool move_volumes) {
  const auto plan = client.Get(DrainPlanPath(id, move_volumes));
  if (!plan) return 1;
  const std::string dependents = cmd::FormatDependents(*plan);
  const std::string text =
      absl::StrCat(FormatDataWarnings(*plan),
                   dependents.empty() ? "" : "The node holds:\n", dependents);
  return client.Say(text.empty() ? "A drain would leave no data behind.\n"
                                 : text);
}

int Drain(cmd::CliSession& session, const HostOptions& options) {
  JobClient client(&session);
  const auto deadline = DeadlineOf(options);
  if (!deadline.ok()) {
    return client.Fail(CodeOf(deadline.status()), deadline.status().message());
  }
  const auto host = client.FindHost(options.node);
  if (!host) return 1;
  const std::string id = (*host)["ID"].Text(), name = (*host)["Name"].Text();
  if (options.dry_run) return PlanDrain(client, id, options.move_volumes);
  if (!options.disable) {
    const auto plan = FetchDrainPlan(client, id, options.move_volumes);
    if (!plan) return 1;
    // An older server would ignore the option.
    if (options.move_volumes && !(*plan)["Dependents"].IsList())
      return client.Fail(ErrorCode::kConfigMismatch,
                         "the server cannot move volumes; upgrade the servers");
    client.Say(FormatDataWarnings(*plan));
  }
  const std::string body =
      options.disable
          ? R"({"DrainSpec":null,"MarkEligible":true})"
          : absl::StrCat(
                R"({"DrainSpec":{"Deadline":)", *deadline,
                options.ignore_system ? R"(,"IgnoreSystemJobs":true)" : "",
                options.move_volumes ? R"(,"MoveVolumes":true)" : "", "}}");
  if (!client.Put(PathOf("node", id, "/drain"), body)) return 1;
  if (options.disable) {
    return client.Say(
        cmd::Line("Node ", name,
                  " is not draining and is eligible for new allocations."));
  }
  client.Say(cmd::Line("Draining node ", name));
  return options.detach ? 0 : FollowDrain(client, id, name, options);
}

int SetEligibility(cmd::CliSession& session, const HostOptions& options) {
  JobClient client(&session);
  if (options.enable == options.disable) {
    return client.Fail(ErrorCode::kValidationFailed,
                       "give either --enable or --disable");
  }
  const auto host = client.FindHost(options.node);
  if (!host) return 1;
  const std::string name = (*host)["Name"].Text();
  auto outcome = client.Repeat(
      {"PUT", PathOf("node", (*host)["ID"].Text(), "/eligibility"),
       options.enable ? R"({"Eligibility":"eligible"})"
                      : R"({"Eligibility":"ineligible"})"});
  if (HasCode(outcome, ErrorCode::kConflict)) {
    absl::StrAppend(&outcome.error->message, "; `jaco node drain ", name,
                    " --disable` cancels the drain");
  }
  if (!client.Read(outcome)) return 1;
  return client.Say(cmd::Line("Node ", name,
                              options.enable
                                  ? " takes new allocations."
                                  : " takes no new allocations; its "
                                    "current allocations keep running."));
}

int Purge(cmd::CliSession& session, const HostOptions& options) {
  JobClient client(&session);
  const auto host = client.FindHost(options.node, /*rather_down=*/true);
  if (!host) return 1;
  const std::string dependents = cmd::FormatDependents(client.GetIfAllowed(
      DrainPlanPath((*host)["ID"].Text(), /*move_volumes=*/false)));
  const auto outcome =
      client.Repeat({"PUT", PathOf("node", (*host)["ID"].Text(), "/purge")});
  const bool gone = client.repeated() && HasCode(outcome, ErrorCode::kNotFound);
  if (!gone && !client.Read(outcome)) return 1;
  if (!dependents.empty()) {
    session.Tell(absl::StrCat(
        "Warning: the node's disk holds:\n", dependents,
        "If that disk joins the cluster again, run `jaco volume adopt --all`. "
        "Otherwise use `jaco volume promote` or `jaco volume restore`.\n"));
  }
  return client.Say(cmd::Line("Purged node ", (*host)["Name"].Text()));
}

}  // namespace

void AddDrainCommands(cmd::CommandLine& line) {
  const auto options = std::make_shared<HostOptions>();
  const auto with =
      [options](int (*run)(cmd::CliSession&, const HostOptions&)) {
        return [options, run](cmd::CliSession& session) {
          return run(session, *options);
        };
      };
  line.Add("node drain",
           "Move all allocations off a node and wait until it is empty",
           "node drain node-2 --deadline 10m", with(Drain))
      .Required("node", &options->node, kNodeHelp)
      .Flag("--enable", &options->enable, "Start the drain (default)")
      .Flag("--disable", &options->disable,
            "Cancel the drain and make the node eligible again")
      .Option("--deadline", &options->deadline,
              "Stop any remaining allocations after this time (default: 1h, or "
              "none with --move-volumes)")
      .Flag("--no-deadline", &options->no_deadline, "Drain without a deadline")
      .Flag("--force", &options->force, "Stop all allocations immediately")
      .Flag("--ignore-system", &options->ignore_system,
            "Leave system jobs running")
      .Flag("--move-volumes", &options->move_volumes,
            "Move the node's volumes to other nodes as well")
      .Flag("--dry-run", &options->dry_run,
            "Only show which data the drain would leave behind")
      .Flag("--detach", &options->detach,
            "Do not wait for the drain to complete");
  line.Add("node eligibility",
           "Set whether a node is eligible for new allocations",
           "node eligibility node-2 --disable", with(SetEligibility))
      .Required("node", &options->node, kNodeHelp)
      .Flag("--enable", &options->enable, "Allow new allocations on the node")
      .Flag("--disable", &options->disable,
            "Keep the node's current allocations but place no new ones");
  line.Add("node purge",
           "Remove a node and mark its allocations as lost. A running agent "
           "can rejoin only if it has a valid token or its server is a member",
           "node purge node-2", with(Purge))
      .Required("node", &options->node, kNodeHelp);
}

}  // namespace jaco::jobs::cli
