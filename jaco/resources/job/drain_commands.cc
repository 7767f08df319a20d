#include "jaco/resources/job/drain_commands.h"

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "jaco/cmd/time_argument.h"
#include "jaco/resources/job/command_client.h"
#include "jaco/resources/job/command_trouble.h"
#include "jaco/resources/job/command_words.h"

namespace jaco::cmd {
namespace {

constexpr char kNodeHelp[] = "The node's name, or the beginning of its id";
// A drain looks after so many of the jobs that it moves.
constexpr size_t kDrainedJobsMax = 20;

struct HostOptions {
  std::string node;
  bool enable = false;
  bool disable = false;
  std::optional<std::string> deadline;
  bool no_deadline = false;
  bool force = false;
  bool ignore_system = false;
  bool detach = false;
};

// In nanoseconds, as the API has it: 0 is none, and -1 is now.
absl::StatusOr<int64_t> DeadlineOf(const HostOptions& options) {
  const int given = options.deadline.has_value() + options.no_deadline +
                    options.force + options.disable;
  if (given > 1 || (options.enable && options.disable)) {
    return MakeError(ErrorCode::kValidationFailed,
                     "give one of --deadline, --no-deadline, --force and "
                     "--disable, and the last one without --enable");
  }
  if (options.ignore_system && options.disable) {
    return MakeError(ErrorCode::kValidationFailed,
                     "give either --ignore-system or --disable");
  }
  if (options.no_deadline) return 0;
  if (options.force) return -1;
  const std::string text = options.deadline.value_or("1h");
  absl::Duration time;
  if (!absl::ParseDuration(TimeForServer(text), &time) ||
      time < absl::Nanoseconds(1) || time == absl::InfiniteDuration()) {
    return MakeError(ErrorCode::kValidationFailed,
                     absl::StrCat("--deadline \"", text,
                                  "\" is no duration above 0, as 10m or 1h"));
  }
  return absl::ToInt64Nanoseconds(time);
}

// Lines about the allocations of a service that keep those of their group on
// the host from moving. One that has failed for good holds nothing up.
std::string HoldUpsOf(const JobPicture& picture, const std::string& host_id) {
  if (IsBatch(picture.job) || IsOnEveryHost(picture.job)) return "";
  const std::vector<Json> all = NewestOfEachName(picture.allocations);
  const auto stays = [&](const Json& one) {
    return one["NodeID"].Text() == host_id && IsWanted(one) && !HasEnded(one);
  };
  std::set<std::string> groups;
  for (const Json& one : all) {
    if (stays(one)) groups.insert(one["TaskGroup"].Text());
  }
  std::vector<std::string> lines;
  for (const Json& one : all) {
    if (!groups.contains(one["TaskGroup"].Text()) || stays(one) ||
        !IsWanted(one) || IsHealthy(one) ||
        (HasEnded(one) && one["FollowupEvalID"].Text().empty())) {
      continue;
    }
    const std::string why = WhyItFails(one);
    lines.push_back(Line("The drain waits for ", Whereabouts(one),
                         HasEnded(one)
                             ? ", which has failed and is yet to be replaced"
                             : ", which is not healthy yet",
                         why.empty() ? "" : ": ", why));
  }
  return FirstLines(lines);
}

// Says how the allocations leave a host, each thing once.
class DrainReport {
 public:
  DrainReport(JobClient* client, std::string host_id)
      : client_(client), host_id_(std::move(host_id)) {}

  // Whether any of `allocations` that has to go has not ended.
  bool Tell(const Json& allocations, bool ignore_system) {
    bool busy = false;
    for (const Json& one : InOrder(allocations)) {
      const std::string id = one["ID"].Text();
      if (HasEnded(one) && !told_.contains(id)) continue;
      if (ignore_system && IsOnEveryHost(one["Job"]) && IsWanted(one)) continue;
      busy = busy || !HasEnded(one);
      if (jobs_.size() < kDrainedJobsMax) jobs_.insert(one["JobID"].Text());
      TellOnce(id, Line(Whereabouts(one), NewsOf(one)));
    }
    return busy;
  }

  void TellDeadline(const Json& drain) {
    if (drain["Deadline"].Nanoseconds() < 0) return;
    TellOnce("deadline",
             drain["Deadline"].Nanoseconds() == 0
                 ? Line("There is no deadline: all that cannot move stays.")
                 : Line("The deadline is ", Moment(drain["ForceDeadline"]),
                        ": all that is left then is stopped."));
  }

  // A replacement without a place is told again at the `end`: its job is short
  // of it from then on. False after an error.
  bool TellHoldUps(bool end) {
    for (const std::string& id : jobs_) {
      const auto job = client_->GetIfAny(PathOf("job", id));
      if (!job) return false;
      if (job->IsNull()) continue;
      const auto picture = PictureOf(*client_, *job);
      if (!picture) return false;
      const std::string why =
          WhyUnplaced(UnplacedOf(picture->evaluations), *job, picture->hosts) +
          HoldUpsOf(*picture, host_id_);
      if (end) told_.erase("job " + id);
      if (!why.empty()) TellOnce("job " + id, Line("Job \"", id, "\":") + why);
    }
    return true;
  }

 private:
  static absl::string_view NewsOf(const Json& one) {
    if (HasEnded(one)) return " has ended";
    if (!IsWanted(one)) return " is stopping";
    if (IsOnEveryHost(one["Job"])) return " stays until the others have gone";
    return IsBatch(one["Job"]) ? " may finish its work until the deadline"
                               : " waits for its turn to move";
  }

  void TellOnce(const std::string& about, const std::string& text) {
    if (std::exchange(told_[about], text) != text) client_->Say(text);
  }

  JobClient* const client_;
  const std::string host_id_;
  std::map<std::string, std::string> told_;
  std::set<std::string> jobs_;
};

int FollowDrain(JobClient& client, const std::string& id,
                const std::string& name, bool ignore_system) {
  DrainReport report(&client, id);
  absl::Duration next_look = client.world().follow_every;
  for (Pace pace(client.world());; pace.Pause()) {
    const auto host = client.Get(PathOf("node", id));
    if (!host) return 1;
    const auto all = client.Get(PathOf("node", id, "/allocations"));
    if (!all) return 1;
    const bool draining = !(*host)["DrainStrategy"].IsNull();
    if (!draining && (*host)["LastDrain"]["Status"].Text() == "canceled") {
      return client.Fail(ErrorCode::kConflict,
                         absl::StrCat("the drain of ", name, " was canceled"));
    }
    const bool busy = report.Tell(*all, ignore_system);
    if (busy && draining) report.TellDeadline((*host)["DrainStrategy"]);
    const bool done = !busy && !draining;
    if (done || pace.waited() > next_look) {
      if (!report.TellHoldUps(done)) return 1;
      next_look = pace.waited() + client.world().retry_for;
    }
    if (!done) continue;
    return client.Say(Line("Drained node ", name, ". `jaco node eligibility ",
                           name, " --enable` lets it take work again."));
  }
}

int Drain(CliSession& session, const HostOptions& options) {
  JobClient client(&session);
  const auto deadline = DeadlineOf(options);
  if (!deadline.ok()) {
    return client.Fail(CodeOf(deadline.status()), deadline.status().message());
  }
  const auto host = client.FindHost(options.node);
  if (!host) return 1;
  const std::string id = (*host)["ID"].Text(), name = (*host)["Name"].Text();
  const std::string body =
      options.disable
          ? R"({"DrainSpec":null,"MarkEligible":true})"
          : absl::StrCat(
                R"({"DrainSpec":{"Deadline":)", *deadline,
                options.ignore_system ? R"(,"IgnoreSystemJobs":true)" : "",
                "}}");
  if (!client.Put(PathOf("node", id, "/drain"), body)) return 1;
  if (options.disable) {
    return client.Say(Line("Node ", name, " does not drain, and takes work."));
  }
  client.Say(Line("Draining node ", name));
  return options.detach ? 0
                        : FollowDrain(client, id, name, options.ignore_system);
}

int SetEligibility(CliSession& session, const HostOptions& options) {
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
                    " --disable` ends the drain");
  }
  if (!client.Read(outcome)) return 1;
  return client.Say(Line(
      "Node ", name,
      options.enable ? " takes new allocations."
                     : " takes no new allocations; those that it has stay."));
}

int Purge(CliSession& session, const HostOptions& options) {
  JobClient client(&session);
  const auto host = client.FindHost(options.node, /*rather_down=*/true);
  if (!host) return 1;
  const auto outcome =
      client.Repeat({"PUT", PathOf("node", (*host)["ID"].Text(), "/purge")});
  const bool gone = client.repeated() && HasCode(outcome, ErrorCode::kNotFound);
  if (!gone && !client.Read(outcome)) return 1;
  return client.Say(Line("Purged node ", (*host)["Name"].Text()));
}

}  // namespace

void AddDrainCommands(CommandLine& line) {
  const auto options = std::make_shared<HostOptions>();
  const auto with = [options](int (*run)(CliSession&, const HostOptions&)) {
    return
        [options, run](CliSession& session) { return run(session, *options); };
  };
  line.Add("node drain", "Move all allocations off a node, and wait for that",
           "node drain node-2 --deadline 10m", with(Drain))
      .Required("node", &options->node, kNodeHelp)
      .Flag("--enable", &options->enable, "Begin the drain; the default")
      .Flag("--disable", &options->disable,
            "End the drain, and let the node take work again")
      .Option("--deadline", &options->deadline,
              "Stop all that is left after this time; default 1h")
      .Flag("--no-deadline", &options->no_deadline, "Take as long as it takes")
      .Flag("--force", &options->force, "Stop all allocations at once")
      .Flag("--ignore-system", &options->ignore_system,
            "Let system jobs run on")
      .Flag("--detach", &options->detach, "Do not wait for the end");
  line.Add("node eligibility", "Let a node take new allocations, or not",
           "node eligibility node-2 --disable", with(SetEligibility))
      .Required("node", &options->node, kNodeHelp)
      .Flag("--enable", &options->enable, "It takes new allocations")
      .Flag("--disable", &options->disable, "It keeps only those that it has");
  line.Add("node purge",
           "Forget a node, whose allocations are lost. This also shuts a live "
           "one out, unless it has a good token or its server is a member",
           "node purge node-2", with(Purge))
      .Required("node", &options->node, kNodeHelp);
}

}  // namespace jaco::cmd
