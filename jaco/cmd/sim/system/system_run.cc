#include "jaco/cmd/sim/system/system_run.h"

#include <memory>
#include <optional>
#include <set>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/go_duration.h"
#include "jaco/cmd/sim/system/system_node.h"
#include "jaco/sim/process/process_faults.h"
#include "jaco/sim/process/process_world.h"
#include "jaco/sim/text_trace.h"

namespace jaco::sim {
namespace {

class SystemTrial final : public Trial {
 public:
  SystemTrial(const SystemDescription& system, ProcessWorld& world,
              const SystemRunOptions& options)
      : state_{system,
               world,
               options.calls,
               options.core_directory,
               ClientHistory(system.checker, system.NodeNames(), world.trace(),
                             world.findings()),
               RaftChecker(world.findings())} {}

  SystemState& state() { return state_; }

  std::unique_ptr<Process> Start(const ProcessContext& context) override {
    return std::make_unique<SystemNode>(static_cast<NodeNumber>(context.self),
                                        state_);
  }
  // The clients are programs too, so the simulator makes no calls.
  void Handle(const Call& /*call*/, Process& /*server*/,
              Done /*done*/) override {}

 private:
  SystemState state_;
};

Plan SystemPlan(const SystemDescription& system,
                const SystemRunOptions& options) {
  return {.begin =
              [&](ProcessWorld& world) {
                return std::make_unique<SystemTrial>(system, world, options);
              },
          .client_nodes =
              static_cast<int>(system.services.size()) - system.servers()};
}

class SystemRun {
 public:
  SystemRun(const SystemDescription& system, const Scenario& scenario,
            const SystemRunOptions& options)
      : scenario_(scenario),
        options_(options),
        trace_(options.observer),
        world_(scenario.seed, scenario.options, SystemPlan(system, options),
               trace_),
        state_(static_cast<SystemTrial&>(world_.trial()).state()) {}

  SystemRunResult Finish();

 private:
  // These return false at a violation, or at the last event that was asked for.
  bool RunUntil(Instant deadline, absl::FunctionRef<bool()> done);
  bool AwaitClients(const std::set<NodeNumber>& done, Duration limit,
                    absl::string_view complaint);
  bool InjectFaults();
  bool Recover();
  bool AwaitStableServers();

  void ForRunningNodes(absl::FunctionRef<void(SystemNode&)> visit);
  std::string DescribeNodes();

  const Scenario& scenario_;
  const SystemRunOptions& options_;
  Trace trace_;
  ProcessWorld world_;
  SystemState& state_;
  bool liveness_ = false;
};

bool SystemRun::RunUntil(Instant deadline, absl::FunctionRef<bool()> done) {
  // Without this event, time would stop if no program had a timer.
  const EventId end = world_.queue().Schedule(deadline, kWorldOwner,
                                              {EventKind::kPhase}, [] {});
  while (!world_.findings().first().has_value() &&
         trace_.events() < options_.last_event) {
    if (done() || world_.now() >= deadline) {
      world_.queue().Cancel(end);
      return true;
    }
    world_.Step();
  }
  return false;
}

bool SystemRun::AwaitClients(const std::set<NodeNumber>& done, Duration limit,
                             absl::string_view complaint) {
  const auto servers = static_cast<NodeNumber>(state_.system.servers());
  const auto all_done = [&] {
    return done.size() + servers == world_.servers();
  };
  if (!RunUntil(world_.now() + limit, all_done)) return false;
  if (all_done()) return true;
  NodeNumber late = servers + 1;
  while (done.contains(late)) ++late;
  // A wrong response says more than a missing one.
  state_.history.CheckFinal();
  liveness_ = !world_.findings().first().has_value();
  auto& client = *static_cast<SystemNode*>(world_.process(late));
  if (liveness_) client.ShowLastLines();
  world_.findings().Report(
      "liveness",
      absl::StrCat("a client ", complaint, "; the run waited ",
                   GoDuration(absl::Nanoseconds(limit.nanoseconds())),
                   " for node ", late, " (",
                   state_.system.services[late - 1].name, ")",
                   client.LastWords()));
  return false;
}

bool SystemRun::InjectFaults() {
  trace_.Note({EventKind::kPhase}, "faults");
  ForRunningNodes([](SystemNode& node) { node.SyncDisk(); });
  std::vector<Fault> schedule = scenario_.faults;
  for (Fault& fault : schedule)
    fault.at = world_.now() + (fault.at - Instant());
  const bool hits_clients =
      scenario_.options.custom.contains(kClientFaultsOption);
  const ProcessFaults faults(
      world_, std::move(schedule),
      hits_clients ? world_.servers()
                   : static_cast<NodeNumber>(state_.system.servers()));
  return RunUntil(world_.now() + scenario_.options.fault_time,
                  [] { return false; });
}

bool SystemRun::Recover() {
  trace_.Note({EventKind::kPhase}, "liveness");
  state_.history.OnHealed();
  world_.CalmNetwork();
  world_.HealAll();
  if (world_.findings().first().has_value()) return false;
  ForRunningNodes([](SystemNode& node) { node.AnnounceHealing(); });
  return AwaitClients(state_.finished_clients, scenario_.options.liveness_time,
                      "did not finish within recovery_time");
}

// A restart policy excuses exits, but not a server that can no longer start.
// Clients do not notice that while the other servers have a quorum.
bool SystemRun::AwaitStableServers() {
  constexpr Duration kStableUptime = Seconds(10);
  const auto servers = static_cast<NodeNumber>(state_.system.servers());
  const auto find_unstable = [&]() -> NodeNumber {
    for (NodeNumber number = 1; number <= servers; ++number) {
      const auto* node = static_cast<SystemNode*>(world_.process(number));
      if (state_.system.services[number - 1].may_exit &&
          !state_.exits[number].has_succeeded &&
          (node == nullptr || node->uptime() < kStableUptime))
        return number;
    }
    return 0;
  };
  const auto are_stable = [&] { return find_unstable() == 0; };
  if (are_stable()) return true;
  if (!RunUntil(world_.now() + scenario_.options.liveness_time + kStableUptime,
                are_stable))
    return false;
  const NodeNumber unstable = find_unstable();
  if (unstable == 0) return true;
  world_.findings().Report(
      "server_failed",
      absl::StrCat("a server keeps exiting after the faults; on node ",
                   unstable, " (", state_.system.services[unstable - 1].name,
                   "), ", state_.exits[unstable].description));
  return false;
}

SystemRunResult SystemRun::Finish() {
  Findings& findings = world_.findings();
  const bool ended =
      AwaitClients(state_.ready_clients, state_.system.start_time,
                   "did not become ready within start_time") &&
      InjectFaults() && Recover();
  if (ended) state_.history.CheckFinal();
  // Without a checker, an exported history is for another tool to judge.
  const bool is_judged_elsewhere =
      options_.wants_history && state_.system.checker == "none";
  if (ended && !is_judged_elsewhere) state_.history.RequireEvidence();
  const bool passed =
      ended && !findings.first().has_value() && AwaitStableServers();
  if (!passed) ForRunningNodes([](SystemNode& node) { node.WriteCoreFiles(); });
  // The observer must not see the final shutdown as crashes.
  trace_.SetObserver(nullptr);
  return {.result = {.violation = findings.first(),
                     .liveness = liveness_,
                     .events = trace_.events(),
                     .simulated = world_.now() - Instant(),
                     .hash = trace_.hash(),
                     .nodes = passed ? "" : DescribeNodes(),
                     .calls = state_.history.invoked(),
                     .operations = state_.history.succeeded(),
                     .crashes = world_.crashes(),
                     .goals = state_.history.goals()},
          .history = options_.wants_history ? state_.history.ToEdn() : "",
          .notes = state_.notes};
}

void SystemRun::ForRunningNodes(absl::FunctionRef<void(SystemNode&)> visit) {
  for (NodeNumber node = 1; node <= world_.servers(); ++node) {
    if (Process* process = world_.process(node))
      visit(*static_cast<SystemNode*>(process));
  }
}

std::string SystemRun::DescribeNodes() {
  std::string text;
  for (NodeNumber node = 1; node <= world_.servers(); ++node) {
    const Process* const process = world_.process(node);
    absl::StrAppend(
        &text, "node ", node, " (", state_.system.services[node - 1].name,
        "): ", process == nullptr ? "down" : Describe(process->standing()),
        "\n");
  }
  return text + state_.last_lines;
}

}  // namespace

SystemRunResult RunSystem(const SystemDescription& system,
                          const Scenario& scenario,
                          const SystemRunOptions& options) {
  return SystemRun(system, scenario, options).Finish();
}

}  // namespace jaco::sim
