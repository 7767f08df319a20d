#include "jaco/cmd/sim/exec/exec_subject.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/cmd/sim/exec/exec_clients.h"
#include "jaco/cmd/sim/exec/exec_node.h"
#include "jaco/sim/option_fields.h"

namespace jaco::sim {
namespace {

// Passing runs are repeated at this interval, starting with the first.
constexpr uint64_t kRepeatEveryRuns = 16;

// The built-in options that affect an external server.
constexpr absl::string_view kExecOptions[] = {"servers",
                                              "spares",
                                              "copy_on_write",
                                              "power_loss",
                                              "peer_streams",
                                              "lying_disk_one_in",
                                              "election_timeout_us",
                                              "heartbeat_interval_us",
                                              "drift_ppm_max",
                                              "drift_ppm_beyond",
                                              "timer_lateness_us",
                                              "link_delay_us",
                                              "link_tail_us",
                                              "loss_ppm",
                                              "duplicate_ppm",
                                              "reorder_ppm",
                                              "late_ppm",
                                              "late_by_us",
                                              "disk_us",
                                              "disk_tail_us",
                                              "disk_done_us",
                                              "clients",
                                              "client_pause_us",
                                              "client_timeout_us",
                                              "fault_time_us",
                                              "liveness_time_us"};

class ExecTrial final : public Trial {
 public:
  ExecTrial(ProcessWorld& world, NodePool& pool, Transcript& transcript)
      : run_{world, pool, transcript, ExecClients(world, pool.description()),
             RaftChecker(world.findings())} {}

  std::unique_ptr<Process> Start(const ProcessContext& context) override {
    return std::make_unique<ExecNode>(context, run_);
  }

  void Handle(const Call& call, Process& server, Done done) override {
    auto& node = static_cast<ExecNode&>(server);
    node.Deliver(absl::StrCat("c", call.client + 1),
                 run_.clients.Invoke(call, node.number(), std::move(done)));
  }

  void ChangeMembership(const MembershipRequest& request,
                        Process& server) override {
    static_cast<ExecNode&>(server).Deliver(
        "sim", {{"type", request.add ? "add_member" : "remove_member"},
                {"node", absl::StrCat("n", request.node)}});
  }

  void OnAbandoned(const Call& call) override {
    run_.clients.OnAbandoned(call);
  }
  std::optional<Operation> NextFinalOperation() override {
    return run_.clients.NextFinalOperation();
  }
  bool IsSettled() override;
  void CheckFinal() override { run_.clients.CheckFinal(); }

 private:
  ExecRun run_;
  // The highest indexes when the final operations had ended.
  std::optional<Standing> goal_;
};

// Every member that reports its Raft state must catch up. With membership
// changes, the simulator does not know the members.
bool ExecTrial::IsSettled() {
  ProcessWorld& world = run_.world;
  if (world.options().MembersChange()) return true;
  std::vector<Standing> members;
  const auto servers = static_cast<NodeNumber>(world.options().servers);
  for (NodeNumber node = 1; node <= servers; ++node) {
    if (world.corrupted(node)) continue;
    if (world.process(node) == nullptr) return false;
    members.push_back(world.standing(node));
  }
  if (!goal_.has_value()) {
    goal_.emplace();
    for (const Standing& member : members) {
      goal_->commit = std::max(goal_->commit, member.commit);
      goal_->applied = std::max(goal_->applied, member.applied);
    }
  }
  return absl::c_all_of(members, [this](const Standing& member) {
    return !member.has_log ||
           (member.commit >= goal_->commit && member.applied >= goal_->applied);
  });
}

void AdjustForExec(const NodeDescription& server, SwarmOptions& options) {
  // Start from the defaults, so that jaco's own options do not clutter output.
  SwarmOptions plain;
  plain.servers = options.servers;
  plain.spares = std::min(options.spares, 2);
  plain.copy_on_write = options.copy_on_write;
  plain.drift_ppm_max = options.drift_ppm_max;
  plain.timer_lateness = options.timer_lateness;
  plain.link = options.link;
  plain.disk = options.disk;
  plain.faults = options.faults;
  plain.custom = options.custom;
  plain.peer_streams = server.features.contains("streams");
  // This fault recognizes only jaco's messages.
  plain.FaultsOf(FaultKind::kKeepBack) = {};
  if (!IsSlow(options)) {
    plain.election_timeout = options.election_timeout;
    plain.heartbeat_interval = options.heartbeat_interval;
    plain.clients = options.clients;
    plain.client_pause = options.client_pause;
  }
  plain.lose_some = false;
  plain.fault_time = Seconds(10);
  // A client must get enough attempts to find a server that responds.
  plain.client_timeout = Seconds(1);
  plain.liveness_time = Seconds(60);
  options = std::move(plain);
}

Plan ExecPlan(NodePool& pool, Transcript& transcript) {
  const NodeDescription& server = pool.description();
  return {
      .name = "an external server",
      .trades =
          [&server](const SwarmOptions& options) {
            return std::vector<ClientKind>{{"clients", options.clients,
                                            options.client_pause,
                                            ExecClients::OperationsOf(server)}};
          },
      .begin =
          [&pool, &transcript](ProcessWorld& world) {
            return std::make_unique<ExecTrial>(world, pool, transcript);
          },
      .adjust =
          [&server](SwarmOptions& options) { AdjustForExec(server, options); },
      .frame_text = DescribeNodeLine,
      .options = server.options,
      .membership = server.features.contains("membership"),
      .corruption = server.features.contains("corruption"),
      .roaming_clients = true,
      .client_link_faults = true};
}

// Returns true if a node hung, flooded or broke the protocol. Repeating such a
// run is slow, and nondeterminism could only hide the more basic problem.
bool BrokeProtocol(const RunResult& result) {
  return result.violation.has_value() &&
         absl::StartsWith(result.violation->invariant, "node_");
}

std::string InvariantOfRun(const RunResult& result) {
  return result.violation.has_value() ? result.violation->invariant : "success";
}

}  // namespace

absl::StatusOr<std::unique_ptr<ExecSubject>> ExecSubject::Create(
    const NodeCommand& command) {
  NodePool pool(command);
  const absl::Status started = pool.Acquire().status();
  if (!started.ok()) return started;
  return std::unique_ptr<ExecSubject>(new ExecSubject(std::move(pool)));
}

ExecSubject::ExecSubject(NodePool pool)
    : pool_(std::move(pool)), processes_(ExecPlan(pool_, transcript_)) {}

std::vector<std::string> ExecSubject::supported_options() const {
  std::vector<std::string> names(std::begin(kExecOptions),
                                 std::end(kExecOptions));
  for (const std::string& fault : processes_.SupportedFaults()) {
    names.push_back(fault);
  }
  return names;
}

Scenario ExecSubject::Draw(uint64_t seed, const SwarmOptions& options) const {
  Scenario scenario = processes_.Draw(seed, options);
  scenario.exec = true;
  return scenario;
}

absl::Status ExecSubject::Check(const Scenario& scenario) const {
  absl::Status status =
      CheckOnlyTheseOptions(scenario.options, kExecOptions, "--exec");
  status.Update(processes_.Check(scenario));
  return status;
}

RunResult ExecSubject::Run(const Scenario& scenario, Observer* observer,
                           uint64_t last_event) const {
  // A trace shows the second run, so that it ends where the runs differ.
  const bool traced = observer != nullptr && observer->WantsLines();
  const bool sampled = runs_++ % kRepeatEveryRuns == 0;
  transcript_ = {};
  RunResult first =
      processes_.Run(scenario, traced ? nullptr : observer, last_event);
  if (BrokeProtocol(first)) {
    transcript_ = {};
    return traced ? processes_.Run(scenario, observer, last_event) : first;
  }
  if (!traced && !sampled && !first.violation.has_value()) return first;
  transcript_.Rewind();
  RunResult second =
      processes_.Run(scenario, traced ? observer : nullptr, last_event);
  const std::string invariant = InvariantOfRun(second);
  if (invariant == "nondeterministic" || BrokeProtocol(second) ||
      (invariant == InvariantOfRun(first) && second.hash == first.hash)) {
    return second;
  }
  second.liveness = false;
  second.violation = Violation{
      "nondeterministic",
      absl::StrCat("the server is not deterministic: one run ended with ",
                   InvariantOfRun(first), " after ", first.events,
                   " events, and the next with ", invariant, " after ",
                   second.events, ": ",
                   second.violation.value_or(Violation()).detail)};
  return second;
}

}  // namespace jaco::sim
