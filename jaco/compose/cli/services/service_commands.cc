// Implements `jaco compose start`, `stop` and `restart`.

#include "jaco/compose/cli/services/service_commands.h"

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "jaco/cli/command_words.h"
#include "jaco/compose/cli/project_command.h"
#include "jaco/compose/cli/replica_selection.h"
#include "jaco/compose/cli/services/deployed_stack.h"
#include "jaco/compose/cli/services/service_watch.h"

namespace jaco::compose::cli {
namespace {

struct StartStopOptions {
  std::vector<std::string> services;
  std::optional<uint64_t> timeout;
  std::optional<uint64_t> wait_timeout;
  bool wait = false;
  bool no_deps = false;
};

int StopServices(jobs::cli::JobClient& client, const ComposeFiles& files,
                 const StartStopOptions& options) {
  auto stack = DeployedStack::Find(client, files);
  const auto groups =
      stack ? stack->Select(files, options.services) : std::nullopt;
  return groups && stack->CheckWholeGroups(options.services) &&
                 stack->Stop(*groups, options.timeout)
             ? 0
             : 1;
}

int StartServices(jobs::cli::JobClient& client, const ComposeFiles& files,
                  const StartStopOptions& options) {
  const auto json = FindProjectStack(client, files);
  auto stack = json ? DeployedStack::Of(client, (*json)["ID"].Text(), *json)
                    : std::nullopt;
  const auto named =
      stack ? client.Take(GroupsOfServices(stack->job(), options.services))
            : std::nullopt;
  const auto exited = named ? stack->Exited(*named) : std::nullopt;
  if (!exited) return 1;
  const GroupNames groups = WithDependencies(stack->job(), *named);
  if (!stack->Start(groups, *exited)) return 1;
  const bool waits = options.wait || options.wait_timeout;
  return AwaitServices(
      client, stack->name(),
      GoalsFor(groups, waits ? ServiceGoal::kHealthy : ServiceGoal::kStarted),
      options.wait_timeout.value_or(0) == 0
          ? absl::InfiniteDuration()
          : absl::Seconds(*options.wait_timeout));
}

// Restarts containers where they run, which needs no revision.
class InPlaceRestart {
 public:
  InPlaceRestart(jobs::cli::JobClient& client, cmd::Json job)
      : client_(client), job_(std::move(job)) {}

  // `services` selects among those of `groups`, unless it is empty.
  bool Run(const GroupNames& groups, const std::vector<std::string>& services) {
    const auto all = Allocations();
    if (!all) return false;
    for (const cmd::Json& one : jobs::cli::NewestOfEachName(*all)) {
      if (!groups.contains(one["TaskGroup"].Text()) ||
          !jobs::cli::IsWanted(one) || jobs::cli::HasEnded(one))
        continue;
      for (const auto& [name, task] : one["TaskStates"].Members()) {
        if (task["State"].Text() == "running" &&
            (services.empty() || absl::c_linear_search(services, name)))
          Ask(one, name);
      }
    }
    return Await() && ok_;
  }

 private:
  std::optional<cmd::Json> Allocations() {
    return client_.Get(
        jobs::cli::PathOf("job", job_["ID"].Text(), "/allocations"));
  }

  // A retry could restart the task twice.
  void Ask(const cmd::Json& one, const std::string& service) {
    const std::string id = one["ID"].Text();
    if (client_.Read(client_.Call(
            {"PUT", jobs::cli::PathOf("client/allocation", id, "/restart"),
             absl::StrCat(R"({"TaskName":)", cmd::JsonString(service),
                          "}")}))) {
      starts_[{id, service}] = one["TaskStates"][service]["StartedAt"].Text();
    } else {
      ok_ = false;
    }
  }

  bool Await() {
    for (jobs::cli::PollBackoff pace(client_.world()); !starts_.empty();
         pace.Pause()) {
      const auto all = Allocations();
      if (!all) return false;
      std::map<std::string, cmd::Json> by_id;
      for (const cmd::Json& one : all->Items()) by_id[one["ID"].Text()] = one;
      std::erase_if(starts_, [&](const auto& entry) {
        return IsOver(by_id[entry.first.first], entry.first.second,
                      entry.second);
      });
    }
    return true;
  }

  bool IsOver(const cmd::Json& one, const std::string& service,
              const std::string& start) {
    if (one.IsNull()) return true;
    const std::string name = ComposeReplicaName(job_, service, one);
    if (one["TaskStates"][service]["StartedAt"].Text() != start) {
      client_.session().Tell(cmd::Line(name, " has restarted"));
      return true;
    }
    if (!jobs::cli::HasEnded(one) && !one["NodeDown"].IsTrue()) return false;
    client_.Fail(ErrorCode::kConflict,
                 absl::StrCat(name, " has not started again; `jaco status ",
                              job_["ID"].Text(), "` says why"));
    ok_ = false;
    return true;
  }

  jobs::cli::JobClient& client_;
  const cmd::Json job_;
  // The previous start of each allocation's task that has yet to restart.
  std::map<std::pair<std::string, std::string>, std::string> starts_;
  bool ok_ = true;
};

int RestartServices(jobs::cli::JobClient& client, const ComposeFiles& files,
                    const StartStopOptions& options) {
  auto stack = DeployedStack::Find(client, files);
  const auto groups =
      stack ? stack->Select(files, options.services) : std::nullopt;
  if (!groups) return 1;
  if (groups->empty()) return 0;
  // A restart in place always allows the whole stop_grace_period.
  if (options.timeout ? !stack->CheckWholeGroups(options.services) ||
                            !stack->Stop(*groups, options.timeout)
                      : !InPlaceRestart(client, stack->json())
                             .Run(*groups, options.services))
    return 1;
  const auto exited = stack->Exited(*groups);
  const int64_t before = stack->json()["Version"].Number();
  if (!exited || !stack->Start(*groups, *exited)) return 1;
  if (stack->json()["Version"].Number() == before) return 0;
  return AwaitServices(client, stack->name(),
                       GoalsFor(*groups, ServiceGoal::kStarted));
}

void AddStartStopCommands(cmd::CommandLine& line) {
  const auto options = std::make_shared<StartStopOptions>();
  AddProjectCommand(line, "start",
                    "Start stopped services again in their containers",
                    "compose start web", InProject(options, StartServices))
      .Option("services", &options->services, kServicesHelp)
      .Flag("--wait", &options->wait, "Wait until the services are healthy")
      .Option("--wait-timeout", &options->wait_timeout,
              "Wait at most this many seconds");
  AddProjectCommand(line, "stop", "Stop services, and keep their containers",
                    "compose stop web", InProject(options, StopServices))
      .Option("services", &options->services, kServicesHelp)
      .Option("-t,--timeout", &options->timeout, kStopTimeoutHelp);
  AddProjectCommand(line, "restart", "Restart services in their containers",
                    "compose restart web", InProject(options, RestartServices))
      .Option("services", &options->services, kServicesHelp)
      .Option("-t,--timeout", &options->timeout, kStopTimeoutHelp)
      .Flag("--no-deps", &options->no_deps,
            "Restart no dependent services, which is the default");
}

}  // namespace

void RefuseComposeOption(cmd::CommandLine& line, const std::string& command,
                         const std::string& names, const std::string& instead) {
  line.parser().Command("compose")->Command(command)->Refuse(
      names, absl::StrCat(names.substr(names.find(',') + 1),
                          " is not supported; ", instead));
}

void AddServiceCommands(cmd::CommandLine& line) {
  AddUpCommand(line);
  AddDownCommand(line);
  AddPsCommand(line);
  AddRunCommand(line);
  AddStartStopCommands(line);
  AddImageCommands(line);
}

}  // namespace jaco::compose::cli
