#include "jaco/sim/process/process_subject.h"

#include <algorithm>

#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"
#include "jaco/sim/faults/schedule.h"
#include "jaco/sim/process/file_corruption.h"
#include "jaco/sim/process/process_clients.h"
#include "jaco/sim/process/process_faults.h"
#include "jaco/sim/process/process_world.h"

namespace jaco::sim {
namespace {

// A run with more events than this is assumed to be stuck.
constexpr uint64_t kEventsMax = 100'000'000;

class ProcessRun {
 public:
  ProcessRun(const Plan& plan, const Scenario& scenario, Observer* observer,
             uint64_t last_event)
      : last_event_(last_event),
        trace_(observer),
        world_(scenario.seed, scenario.options, plan, trace_),
        clients_(world_, plan.trades(scenario.options), scenario.operations,
                 plan.roaming_clients, plan.client_link_faults),
        faults_(world_, scenario.faults) {}
  // Stops the servers first, because they may respond to clients as they stop.
  ~ProcessRun() { world_.StopAll(); }
  ProcessRun(const ProcessRun&) = delete;
  ProcessRun& operator=(const ProcessRun&) = delete;

  RunResult Result();

 private:
  // Runs events until `done` returns true. Returns false and reports a
  // violation if an invariant fails or `deadline` passes first. If `goal` is
  // empty, reaching the deadline is not a violation.
  bool RunUntil(Instant deadline, absl::string_view goal,
                absl::FunctionRef<bool()> done);
  void LetTimePassUntil(Instant end);
  bool GetWell();

  const uint64_t last_event_;
  Trace trace_;
  ProcessWorld world_;
  ProcessClients clients_;
  ProcessFaults faults_;
  bool liveness_ = false;
};

RunResult ProcessRun::Result() {
  const Instant end = Instant() + world_.options().fault_time;
  LetTimePassUntil(end);
  const bool well = RunUntil(end, "", [] { return false; }) && GetWell();
  if (well) world_.trial().CheckFinal();
  const bool whole = well && !world_.findings().first().has_value();
  // Detach the observer so that it does not see the final shutdown as crashes.
  trace_.SetObserver(nullptr);
  uint64_t committed = 0;
  for (NodeNumber i = 1; i <= world_.servers(); ++i) {
    committed = std::max(committed, world_.standing(i).commit);
  }
  return {.violation = world_.findings().first(),
          .liveness = liveness_,
          .events = trace_.events(),
          .simulated = world_.now() - Instant(),
          .hash = trace_.hash(),
          .nodes = whole ? "" : world_.DescribeNodes(),
          .calls = clients_.calls(),
          .operations = clients_.completed(),
          .committed = committed,
          .crashes = world_.crashes()};
}

bool ProcessRun::RunUntil(Instant deadline, absl::string_view goal,
                          absl::FunctionRef<bool()> done) {
  Findings& findings = world_.findings();
  while (!done()) {
    if (trace_.events() >= last_event_) return false;
    const bool late = world_.now() >= deadline;
    if (late && goal.empty()) return true;
    if (late || trace_.events() >= kEventsMax || !world_.Step()) {
      liveness_ = !findings.first().has_value();
      findings.Report("liveness", absl::StrCat("not in time: ", goal,
                                               clients_.Unfinished()));
      return false;
    }
    if (findings.first().has_value()) return false;
  }
  return true;
}

// Schedules an empty event at `end`. Without it, time would not advance if no
// server had a timer.
void ProcessRun::LetTimePassUntil(Instant end) {
  world_.queue().Schedule(end, kWorldOwner, {EventKind::kPhase}, [] {});
}

bool ProcessRun::GetWell() {
  trace_.Note({EventKind::kPhase}, "liveness");
  faults_.Stop();
  world_.CalmNetwork();
  world_.HealAll();
  clients_.Finish();
  Instant deadline = world_.now() + world_.options().liveness_time;
  LetTimePassUntil(deadline);
  const auto idle = [this] { return clients_.Idle(); };
  if (!RunUntil(deadline, "every operation ends", idle)) return false;
  clients_.DoOneMore();
  if (!RunUntil(deadline, "a new operation ends", idle)) return false;
  while (const auto operation = world_.trial().NextFinalOperation()) {
    deadline = world_.now() + world_.options().liveness_time;
    LetTimePassUntil(deadline);
    clients_.Perform(*operation);
    if (!RunUntil(deadline, "the final operations end", idle)) return false;
  }
  return RunUntil(deadline, "the servers settle",
                  [this] { return world_.trial().IsSettled(); });
}

bool PlanSupports(const Plan& plan, FaultKind kind) {
  if (kind == FaultKind::kReconfigure) return plan.membership;
  if (IsFileCorruption(kind)) return plan.corruption;
  return ProcessFaults::Includes(kind);
}

absl::string_view WhoSupports(FaultKind kind) {
  if (kind == FaultKind::kReconfigure) return "servers that enable membership";
  if (IsFileCorruption(kind)) return "servers that enable corruption";
  return "jaco's own clusters";
}

}  // namespace

SwarmOptions ProcessSubject::DrawOptions(uint64_t seed) const {
  SwarmOptions options = DrawSwarmOptions(seed);
  const SwarmOptions first;
  if (!plan_.membership) options.spares = 0;
  options.rocksdb = options.keys = options.voter_policy = false;
  options.store_flush_entries = first.store_flush_entries;
  options.settle_time = first.settle_time;
  options.remove_dead_after = first.remove_dead_after;
  options.lease_reads = options.lease_mixed = options.priorities = false;
  options.lose_some = false;
  options.member_quorum = options.lose_keys = false;
  options.transfer_log_bytes = first.transfer_log_bytes;
  for (int i = 0; i < kFaultKinds; ++i) {
    const auto kind = static_cast<FaultKind>(i);
    if (!PlanSupports(plan_, kind)) options.FaultsOf(kind) = {};
  }
  DrawCustomValues(seed, plan_.options, options);
  if (plan_.adjust != nullptr) plan_.adjust(options);
  return options;
}

Scenario ProcessSubject::Draw(uint64_t seed,
                              const SwarmOptions& options) const {
  return {.seed = seed,
          .options = options,
          .faults = DrawSchedule(seed, options),
          .operations =
              DrawOperations(seed, options.fault_time, plan_.trades(options)),
          .violates = ""};
}

absl::Status ProcessSubject::Check(const Scenario& scenario) const {
  absl::Status custom = CheckCustomDeclarations(plan_.options);
  custom.Update(CheckCustomValues(plan_.options, scenario.options));
  if (!custom.ok()) return custom;
  if (scenario.options.spares > 0 && !plan_.membership) {
    return absl::InvalidArgumentError(
        "spares is only supported for servers that enable membership");
  }
  for (const Fault& fault : scenario.faults) {
    if (PlanSupports(plan_, fault.kind)) continue;
    return absl::InvalidArgumentError(
        absl::StrCat("\"", FaultKindName(fault.kind),
                     "\" is only supported for ", WhoSupports(fault.kind)));
  }
  return CheckOperations(scenario.operations, plan_.trades(scenario.options));
}

std::vector<std::string> ProcessSubject::SupportedFaults() const {
  std::vector<std::string> names;
  for (int i = 0; i < kFaultKinds; ++i) {
    const auto kind = static_cast<FaultKind>(i);
    if (PlanSupports(plan_, kind)) names.emplace_back(FaultKindName(kind));
  }
  return names;
}

RunResult ProcessSubject::Run(const Scenario& scenario, Observer* observer,
                              uint64_t last_event) const {
  return ProcessRun(plan_, scenario, observer, last_event).Result();
}

}  // namespace jaco::sim
