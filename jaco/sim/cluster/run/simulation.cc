#include "jaco/sim/cluster/run/simulation.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/prng.h"
#include "jaco/kv/alarm/alarm_state.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/kv/service/replicated_kv.h"
#include "jaco/sim/cluster/members/bearer.h"
#include "jaco/sim/cluster/members/fault_free_checks.h"
#include "jaco/sim/cluster/members/growth.h"
#include "jaco/sim/cluster/members/leaks.h"
#include "jaco/sim/cluster/members/loss.h"
#include "jaco/sim/cluster/members/nemesis.h"
#include "jaco/sim/cluster/members/settled.h"
#include "jaco/sim/cluster/members/workload.h"
#include "jaco/sim/cluster/regions/region_run.h"
#include "jaco/sim/cluster/run/node_table.h"
#include "jaco/sim/cluster/run/service_options.h"
#include "jaco/sim/cluster/run/workload_list.h"
#include "jaco/sim/cluster/world/cluster_workload.h"
#include "jaco/sim/cluster/world/runner.h"
#include "jaco/sim/cluster/world/world.h"
#include "jaco/sim/env/stream.h"
#include "jaco/sim/faults/schedule.h"
#include "jaco/sim/text_trace.h"
#include "jaco/sim/trace.h"

namespace jaco::sim {
namespace {

// A run that does more than this is a storm that will not end.
constexpr uint64_t kEventsMax = 20'000'000;
// For so many election timeouts nobody else may become leader.
constexpr int64_t kSteadyTimeouts = 6;
// Logs are cut when a snapshot has been taken, and when keys are durable.
constexpr Duration kKeysFlushed =
    server::ReplicatedKv::kFlushEvery + Seconds(1);

class Simulation final : public Runner {
 public:
  Simulation(const Scenario& scenario, Observer* observer, uint64_t last_event)
      : last_event_(last_event),
        trace_(observer),
        world_(scenario.seed, scenario.options, trace_),
        workload_(world_, scenario.operations),
        bearer_(world_, workload_, scenario.operations),
        nemesis_(world_, scenario.faults),
        workloads_(world_, scenario.operations, workload_.history()),
        loss_(MakeStream(scenario.seed, Stream::kLoss)) {}

  RunResult Run();

 private:
  bool RunUntil(Instant deadline, absl::string_view goal,
                absl::FunctionRef<bool()> done) override;
  // Runs one phase of every workload. Returns false if the run must end.
  template <typename... Args>
  bool RunPhase(bool (ClusterWorkload::*phase)(Runner&, Args...),
                Args... args) {
    for (const auto& workload : workloads_) {
      if (!(*workload.*phase)(*this, args...)) return false;
    }
    return true;
  }
  bool RunFaults();
  bool RunLiveness();
  void CheckFinal();
  Instant RunEpilogues();
  bool Failed() { return world_.findings().first().has_value(); }
  bool FailedLiveness() {
    return Failed() && world_.findings().first()->invariant == "liveness";
  }
  bool RunWithoutSome();
  void TransferToLostServer();
  bool GetWell();
  bool SpaceAlarmsClear();
  bool AllHaveKeys();
  bool RunFaultFreeChecks();
  bool Settled() { return IsSettled(world_, lost_.servers); }
  bool Steady();
  bool Small();

  const uint64_t last_event_;
  Trace trace_;
  World world_;
  Workload workload_;
  Bearer bearer_;
  Nemesis nemesis_;
  WorkloadList workloads_;
  Prng loss_;
  Loss lost_;
  // Who leads in which term, and since when.
  std::pair<NodeNumber, raft::Term> leads_;
  Instant leads_since_;
  uint64_t writes_ = 0;  // so that files become small
  Instant next_write_;
  bool liveness_ = false;
};

RunResult Simulation::Run() {
  const bool settled = RunFaults() && RunLiveness();
  if (settled) CheckFinal();
  const bool passed = settled && !Failed();
  const Instant end = passed ? RunEpilogues() : world_.now();
  // Servers that end with their world have not crashed.
  trace_.SetObserver(nullptr);
  RunResult result = {.violation = world_.findings().first(),
                      .liveness = liveness_,
                      .events = trace_.events(),
                      .simulated = end - Instant(),
                      .hash = trace_.hash(),
                      .nodes = passed ? "" : DescribeNodes(world_),
                      .calls = workload_.calls(),
                      .operations = workload_.completed(),
                      .committed = world_.checkers().committed().last().value(),
                      .leaders = world_.checkers().elections().leaders(),
                      .crashes = world_.crashes(),
                      .installs = world_.installs(),
                      .leases = world_.leases(),
                      .damages = world_.damages(),
                      .wipes = world_.wipes(),
                      .skips = world_.skips(),
                      .repairs = world_.repairs(),
                      .steps = nemesis_.steps(),
                      .walked = nemesis_.walked(),
                      .refusals = nemesis_.joiners().refused()};
  for (const auto& workload : workloads_) workload->AddResults(result);
  return result;
}

bool Simulation::RunUntil(Instant deadline, absl::string_view goal,
                          absl::FunctionRef<bool()> done) {
  Findings& findings = world_.findings();
  while (!done()) {
    if (trace_.events() >= last_event_) return false;
    const bool late = world_.now() >= deadline;
    if (late && goal.empty()) return true;
    if (late || trace_.events() >= kEventsMax || !world_.Step()) {
      liveness_ = !findings.first().has_value();
      findings.Report("liveness", absl::StrCat("not in time: ", goal, "; ",
                                               workload_.Unfinished()));
      return false;
    }
    for (const auto& workload : workloads_) workload->AfterEvent();
    if (findings.first().has_value()) return false;
  }
  return true;
}

bool Simulation::RunFaults() {
  return RunUntil(Instant() + world_.options().fault_time, "",
                  [this] { return nemesis_.walked(); });
}

bool Simulation::RunLiveness() {
  trace_.Note({EventKind::kPhase}, "liveness");
  nemesis_.Stop();
  world_.CalmNetwork();
  world_.HealAll();
  workload_.Finish();
  bearer_.Stop();
  for (const auto& workload : workloads_) workload->Finish();
  return RunPhase(&ClusterWorkload::Complete) &&
         (!world_.options().lose_some || RunWithoutSome()) && GetWell() &&
         RunPhase(&ClusterWorkload::InjectLateFaults) &&
         RunUntil(world_.now() + world_.options().liveness_time,
                  "a leader is elected",
                  [this] { return world_.Leader() != kWorld; });
}

void Simulation::CheckFinal() {
  nemesis_.departures().CheckFinal(*world_.node(world_.Leader()).server(),
                                   world_.findings());
  workload_.history().CheckFinal(world_.checkers().state().machine(),
                                 world_.findings());
  for (const auto& workload : workloads_) {
    if (Failed()) return;
    workload->CheckFinal(last_event_);
    liveness_ = FailedLiveness();
  }
}

// Returns the end of the run. An epilogue counts only if it fails, because the
// years that drills skip would distort the speed of a hunt.
Instant Simulation::RunEpilogues() {
  const Instant world_end = world_.now();
  for (const auto& workload : workloads_) {
    const std::optional<Instant> end = workload->RunEpilogue(last_event_);
    liveness_ = FailedLiveness();
    if (Failed()) return end.value_or(world_end);
  }
  return world_end;
}

// Nobody may have to wait for servers that the rest can do without.
bool Simulation::RunWithoutSome() {
  const Instant deadline = world_.now() + world_.options().liveness_time;
  // The voter policy may still be taking the vote from servers that were down
  // a moment ago, and give all votes to those that are about to be lost.
  const auto started = [this] {
    return AllStarted(world_) && nemesis_.joiners().Idle() &&
           (!world_.options().voter_policy || Settled());
  };
  if (!RunUntil(deadline, "all servers start", started)) return false;
  lost_ = Lose(world_, loss_);
  if (lost_.servers.empty()) return true;
  if (world_.options().wishes) TransferToLostServer();
  if (!GetWell()) return false;
  lost_ = {};
  world_.HealAll();
  return true;
}

// A request that cannot succeed must not keep the cluster from working.
void Simulation::TransferToLostServer() {
  const NodeNumber leader = world_.Leader();
  if (leader == kWorld) return;
  world_.queue().Schedule(
      world_.now(), kWorldOwner, {EventKind::kTask, leader},
      [this, leader, target = world_.IdOf(*lost_.servers.begin())] {
        server::Server* server = world_.node(leader).server();
        if (server != nullptr) server->TransferLeadership(target).IgnoreError();
      });
}

bool Simulation::GetWell() {
  const bool all_servers = lost_.servers.empty();
  if (all_servers &&
      !(RunPhase(&ClusterWorkload::AwaitRepair) && SpaceAlarmsClear() &&
        RunPhase(&ClusterWorkload::Recover))) {
    return false;
  }
  if (!RunPhase(&ClusterWorkload::Converge, all_servers)) return false;
  // A server that hears and is not heard keeps its callers waiting.
  const Instant deadline = world_.now() + world_.options().liveness_time *
                                              (lost_.servers.empty() ? 1 : 3);
  const auto idle = [this] { return workload_.Idle(); };
  if (!RunUntil(deadline, "every operation ends", idle)) return false;
  // Before that it would only be refused, again and again.
  if (!RunUntil(deadline, "a leader is elected",
                [this] { return world_.Leader() != kWorld; })) {
    return false;
  }
  workload_.IssueOneMore();
  if (!RunUntil(deadline, "a new token is issued", idle)) return false;
  workload_.ListOnceMore();
  if (!RunUntil(deadline, "all tokens are listed", idle)) return false;
  if (!RunPhase(&ClusterWorkload::Settle, deadline)) return false;
  if (!lost_.partly &&
      !RunUntil(deadline, "all members follow one leader with one log",
                [this] { return Settled(); })) {
    return false;
  }
  if (lost_.servers.empty() && world_.options().HostsMove() &&
      !RunUntil(deadline, "all members know each other's addresses",
                [this] { return world_.AllFound(); })) {
    return false;
  }
  // A leader that is alone does nothing, so time has to pass by itself.
  world_.queue().Schedule(deadline, kWorldOwner, {EventKind::kPhase}, [] {});
  if (!RunUntil(deadline, "leadership is stable",
                [this] { return Steady(); })) {
    return false;
  }
  if (!lost_.servers.empty()) return true;
  // The lead may be going to a preferred server meanwhile.
  return RunUntil(
             world_.options().keys ? deadline + kKeysFlushed * 2 : deadline,
             "the servers' storage use is back within its limits",
             [this] { return Small() && Settled(); }) &&
         AwaitNoLeaks(*this, world_) &&
         (!world_.options().wishes || RunFaultFreeChecks());
}

// All disks have space again, and no run reaches the quota.
bool Simulation::SpaceAlarmsClear() {
  return RunUntil(
      world_.now() + world_.options().liveness_time, "space alarms are cleared",
      [this] {
        const auto& state = world_.checkers().state().machine();
        return !state.Get<fsm::AlarmState>().IsRaised(etcdserverpb::NOSPACE);
      });
}

// A member that still waits for a copy of the keys hands the lead on at once.
bool Simulation::AllHaveKeys() {
  const NodeNumber leader = world_.Leader();
  if (leader == kWorld) return false;
  const auto members =
      world_.node(leader).server()->raft()->configuration().Members();
  return std::all_of(members.begin(), members.end(), [&](raft::NodeId id) {
    server::Server& server = *world_.node(world_.NumberOf(id)).server();
    const raft::LogIndex since = server.state().keys_since();
    const raft::LogIndex start = server.raft()->log().start().index;
    return since.value() == 0 || since > start ||
           server.keys().durable() >= start;
  });
}

// A server that started lately does not know yet what it promised, and takes
// over from nobody.
bool Simulation::RunFaultFreeChecks() {
  if (world_.options().keys &&
      !RunUntil(world_.now() + world_.options().liveness_time,
                "all members have the keys",
                [this] { return AllHaveKeys(); })) {
    return false;
  }
  const Instant calm =
      std::max(world_.now() + world_.options().election_timeout * 2,
               world_.fabric().LastArrival());
  world_.queue().Schedule(calm, kWorldOwner, {EventKind::kPhase}, [] {});
  if (!RunUntil(calm, "", [] { return false; })) return false;
  FaultFreeChecks wishes(world_, [this](Duration time, absl::string_view goal,
                                        absl::FunctionRef<bool()> done) {
    const Instant deadline = world_.now() + time;
    world_.queue().Schedule(deadline, kWorldOwner, {EventKind::kPhase}, [] {});
    return RunUntil(deadline, goal, done);
  });
  return wishes.RequestsComplete() &&
         (!IsSlow(world_.options()) || wishes.LeadersAreReplaced()) &&
         RunUntil(world_.now() + world_.options().liveness_time,
                  "all members follow one leader after an operator request",
                  [this] { return Settled(); });
}

// Servers keep less and less while they work. With keys, a log has all that
// came since these were flushed: so work pauses after enough for a snapshot.
bool Simulation::Small() {
  if (!workload_.Idle()) return false;
  std::string what = Overgrown(world_, GrowthLimitsOf(world_.options()));
  if (what.empty() && world_.options().rocksdb) what = WithoutStore(world_);
  if (what.empty()) return true;
  if (world_.now() < next_write_) return false;
  trace_.Note({EventKind::kPhase}, what);
  const bool has_keys = world_.options().keys || world_.options().hosts > 0;
  if (has_keys && ++writes_ % world_.options().snapshot_entries == 0) {
    next_write_ = world_.now() + kKeysFlushed;
  }
  workload_.IssueOneMore();
  return false;
}

// Where nothing is wrong, a leader leads on.
bool Simulation::Steady() {
  const NodeNumber leader = world_.Leader();
  raft::Term term;
  if (leader != kWorld) term = world_.node(leader).last_seen()->hard_state.term;
  if (const auto now = std::pair(leader, term); leads_ != now) {
    leads_ = now;
    leads_since_ = world_.now();
  }
  return leader != kWorld &&
         world_.now() - leads_since_ >=
             world_.options().election_timeout * kSteadyTimeouts;
}

}  // namespace

SwarmOptions ClusterSubject::DrawOptions(uint64_t seed) const {
  return DrawServiceOptions(seed);
}

void ClusterSubject::MakeWalk(uint64_t seed, SwarmOptions& options) const {
  sim::MakeWalk(seed, options);
}

Scenario ClusterSubject::Draw(uint64_t seed,
                              const SwarmOptions& options) const {
  return {.seed = seed,
          .options = options,
          .faults = DrawSchedule(seed, options),
          .operations = DrawClusterOperations(seed, options),
          .violates = ""};
}

absl::Status ClusterSubject::Check(const Scenario& scenario) const {
  const SwarmOptions& options = scenario.options;
  if (options.containers && !options.job_files && options.http_api) {
    return absl::InvalidArgumentError(
        "containers cannot be combined with http_api, because the API model "
        "knows only the default namespace and node pool");
  }
  if (options.job_files && options.upgrade_from > 0) {
    return absl::InvalidArgumentError(
        "job_files cannot be combined with upgrade_from, because the job "
        "models describe only the newest feature level");
  }
  if (options.volumes && !HasVolumes(options)) {
    return absl::InvalidArgumentError(
        "volumes cannot be combined with another workload, because it rolls "
        "the servers back");
  }
  if (options.regions > 0) {
    absl::Status status = CheckRegionScenario(scenario);
    if (!status.ok()) return status;
  }
  return CheckOperations(scenario.operations, AllClusterClientKinds(options));
}

std::string ClusterSubject::MissingOption(const SwarmOptions& options,
                                          const std::string& what) const {
  return MissingClusterOption(options, what);
}

RunResult ClusterSubject::Run(const Scenario& scenario, Observer* observer,
                              uint64_t last_event) const {
  if (HasRegions(scenario.options))
    return RunRegions(scenario, observer, last_event);
  return Simulation(scenario, observer, last_event).Run();
}

RunResult Run(uint64_t seed, const SwarmOptions& options, std::FILE* trace) {
  const ClusterSubject subject;
  const Scenario scenario = subject.Draw(seed, options);
  if (trace == nullptr) return subject.Run(scenario, nullptr);
  TextTrace text(trace, TraceFilter());
  return subject.Run(scenario, &text);
}

}  // namespace jaco::sim
