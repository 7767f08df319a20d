#include "jaco/sim/simulation.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/prng.h"
#include "jaco/kv/alarm/alarm_state.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/kv/service/replicated_kv.h"
#include "jaco/sim/api/api_workload.h"
#include "jaco/sim/dns/dns_workload.h"
#include "jaco/sim/env/stream.h"
#include "jaco/sim/etcd_wire/etcd_wire_workload.h"
#include "jaco/sim/faults/loss.h"
#include "jaco/sim/faults/nemesis.h"
#include "jaco/sim/faults/schedule.h"
#include "jaco/sim/jobs/job_workload.h"
#include "jaco/sim/jobs/mesh/mesh_jobs.h"
#include "jaco/sim/jobs/mesh/mesh_rollback.h"
#include "jaco/sim/keys/integrity_workload.h"
#include "jaco/sim/keys/key_workload.h"
#include "jaco/sim/lifecycle/drill.h"
#include "jaco/sim/lifecycle/rolling_upgrade.h"
#include "jaco/sim/node_table.h"
#include "jaco/sim/runner.h"
#include "jaco/sim/service_options.h"
#include "jaco/sim/settled.h"
#include "jaco/sim/store/bulk_workload.h"
#include "jaco/sim/text_trace.h"
#include "jaco/sim/trace.h"
#include "jaco/sim/variables/variable_workload.h"
#include "jaco/sim/wire/http/http_wire_workload.h"
#include "jaco/sim/workload/bearer.h"
#include "jaco/sim/workload/cluster_client_kinds.h"
#include "jaco/sim/workload/extra_workload.h"
#include "jaco/sim/workload/fault_free_checks.h"
#include "jaco/sim/workload/growth.h"
#include "jaco/sim/workload/workload.h"
#include "jaco/sim/world.h"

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
        loss_(MakeStream(scenario.seed, Stream::kLoss)) {
    if (scenario.options.keys && scenario.options.bulk_keys == 0) {
      keys_.emplace(world_, scenario.seed, scenario.operations);
    }
    if (scenario.options.integrity) integrity_.emplace(world_);
    if (scenario.options.keys && scenario.options.bulk_keys > 0) {
      extras_.push_back(std::make_unique<BulkWorkload>(
          world_, scenario.operations,
          integrity_.has_value() ? &*integrity_ : nullptr));
    }
    if (scenario.options.hosts > 0) jobs_.emplace(world_, scenario.operations);
    if (scenario.options.variables)
      variables_.emplace(world_, scenario.operations);
    if (scenario.options.client_streams && scenario.options.keys) {
      extras_.push_back(MakeEtcdWireWorkload(world_, scenario.operations));
    }
    if (scenario.options.client_streams && scenario.options.hosts > 0) {
      extras_.push_back(MakeDnsWorkload(world_, scenario.operations));
    }
    if (scenario.options.http_api) {
      extras_.push_back(api::NewApiWorkload(world_, scenario.operations,
                                            workload_.history()));
    }
    if (scenario.options.upgrade_from > 0) {
      upgrade_.emplace(world_, scenario.operations);
    }
    if (scenario.options.restore || scenario.options.idle_days > 0) {
      drill_.emplace(world_, scenario.operations);
    }
    if (scenario.options.client_streams) {
      extras_.push_back(
          std::make_unique<HttpWireWorkload>(world_, scenario.operations));
    }
  }

  RunResult Run();

 private:
  bool RunUntil(Instant deadline, absl::string_view goal,
                absl::FunctionRef<bool()> done) override;
  bool RunFaults();
  bool RunLiveness();
  void RollBackMesh();
  bool RunWithoutSome();
  bool GetWell();
  bool KeysAreWell(Instant deadline);
  bool CorruptionIsRepaired();
  bool DivergenceIsRepaired();
  bool JobsAreWell();
  bool RunJobsUntil(std::string (JobWorkload::*why_not)());
  bool NothingLeaks();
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
  std::optional<KeyWorkload> keys_;
  std::optional<IntegrityWorkload> integrity_;
  std::optional<JobWorkload> jobs_;
  std::optional<VariableWorkload> variables_;
  std::vector<std::unique_ptr<ExtraWorkload>> extras_;
  std::optional<RollingUpgrade> upgrade_;
  std::optional<Drill> drill_;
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
  if (settled) {
    nemesis_.departures().CheckFinal(*world_.node(world_.Leader()).server(),
                                     world_.findings());
    workload_.history().CheckFinal(world_.checkers().state().machine(),
                                   world_.findings());
    if (keys_.has_value()) keys_->CheckFinal();
    if (jobs_.has_value() && HasMesh(world_.options())) RollBackMesh();
  }
  const bool passed = settled && !world_.findings().first().has_value();
  Instant end = world_.now();
  if (passed && drill_.has_value()) {
    drill_->Run(last_event_);
    const auto& violation = world_.findings().first();
    liveness_ = violation.has_value() && violation->invariant == "liveness";
    // The years that drills skip would distort the speed of a hunt.
    if (violation.has_value()) end = drill_->now();
  }
  // Servers that end with their world have not crashed.
  trace_.SetObserver(nullptr);
  std::optional<Violation> violation = world_.findings().first();
  if (violation.has_value() && jobs_.has_value())
    jobs_->AddEvidence(*violation);
  return {
      .violation = std::move(violation),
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
      .refusals = nemesis_.joiners().refused(),
      .key_calls = keys_.has_value() ? keys_->answered() : 0,
      .revisions = keys_.has_value() ? keys_->revisions() : 0,
      .locks = keys_.has_value() ? keys_->locks() : 0,
      .tasks = jobs_.has_value() ? jobs_->tasks() : 0,
      .variable_changes = variables_.has_value() ? variables_->changes() : 0};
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
    if (keys_.has_value()) keys_->AfterEvent();
    if (integrity_.has_value()) integrity_->AfterEvent();
    if (jobs_.has_value()) jobs_->AfterEvent();
    if (variables_.has_value()) variables_->AfterEvent();
    if (upgrade_.has_value()) upgrade_->AfterEvent();
    for (const auto& extra : extras_) extra->AfterEvent();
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
  if (keys_.has_value()) keys_->Finish();
  if (integrity_.has_value()) integrity_->Finish();
  if (jobs_.has_value()) jobs_->Finish();
  if (variables_.has_value()) variables_->Finish();
  for (const auto& extra : extras_) extra->Finish();
  if (drill_.has_value()) drill_->Finish();
  if (upgrade_.has_value() && !upgrade_->Complete(*this)) return false;
  return (!world_.options().lose_some || RunWithoutSome()) && GetWell() &&
         (!integrity_.has_value() || DivergenceIsRepaired());
}

void Simulation::RollBackMesh() {
  const auto& violation = world_.findings().first();
  if (violation.has_value()) return;
  RunMeshRollback(world_, last_event_);
  liveness_ = violation.has_value() && violation->invariant == "liveness";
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
  if (!GetWell()) return false;
  lost_ = {};
  world_.HealAll();
  return true;
}

bool Simulation::CorruptionIsRepaired() {
  constexpr Duration kLookEvery = Milliseconds(500);
  const Instant deadline = world_.now() + world_.options().liveness_time * 2;
  for (;;) {
    const std::string what = integrity_->Unrepaired();
    if (what.empty()) return true;
    if (world_.now() >= deadline) {
      return RunUntil(deadline,
                      absl::StrCat("corruption is repaired (", what, ")"),
                      [] { return false; });
    }
    const Instant next = world_.now() + kLookEvery;
    world_.queue().Schedule(next, kWorldOwner, {EventKind::kPhase}, [] {});
    if (!RunUntil(next, "", [] { return false; })) return false;
  }
}

// This comes last, when no client can see the difference. KeyDigests judges the
// result of the repair.
bool Simulation::DivergenceIsRepaired() {
  if (!keys_.has_value()) return true;
  keys_->StopSampling();
  if (!integrity_->DivergeOneMember()) return true;
  return CorruptionIsRepaired() &&
         KeysAreWell(world_.now() + world_.options().liveness_time);
}

bool Simulation::GetWell() {
  if (integrity_.has_value() && lost_.servers.empty() &&
      !CorruptionIsRepaired()) {
    return false;
  }
  if (lost_.servers.empty() && !SpaceAlarmsClear()) return false;
  if (lost_.servers.empty() && keys_.has_value() && !keys_->Recover(*this)) {
    return false;
  }
  for (const auto& extra : extras_) {
    if (lost_.servers.empty() && !extra->Recover(*this)) return false;
  }
  if (jobs_.has_value() && !JobsAreWell()) return false;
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
  if (keys_.has_value() && !KeysAreWell(deadline)) return false;
  if (variables_.has_value() &&
      !RunUntil(deadline, "locks expire, and one key encrypts all variables",
                [this] { return variables_->IsAtRest(); })) {
    return false;
  }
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
         NothingLeaks() && (!world_.options().wishes || RunFaultFreeChecks());
}

// All disks have space again, and no run reaches the quota.
bool Simulation::SpaceAlarmsClear() {
  return RunUntil(world_.now() + world_.options().liveness_time,
                  "space alarms are cleared", [this] {
                    const auto& state = world_.checkers().state().machine();
                    return std::ranges::none_of(
                        state.Get<fsm::AlarmState>().alarms(),
                        [](const auto& row) {
                          return row.second.type() == etcdserverpb::NOSPACE;
                        });
                  });
}

// Counters say what is there: when nobody asks for anything, that is nothing.
bool Simulation::NothingLeaks() {
  const auto all_done = [this] {
    const NodeNumber leader = world_.Leader();
    if (leader == kWorld) return false;
    // One that left takes no part any more, and keeps its counts as they were.
    const auto members =
        world_.node(leader).server()->raft()->configuration().Members();
    return std::all_of(members.begin(), members.end(), [&](raft::NodeId id) {
      const server::Server& server = *world_.node(world_.NumberOf(id)).server();
      return server.open_requests() == 0 && server.raft()->waiting() == 0;
    });
  };
  return RunUntil(world_.now() + world_.options().liveness_time,
                  "no server has leaked pending requests", all_done);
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

// With all servers back, jobs and hosts go, so that the cluster can be quiet.
bool Simulation::JobsAreWell() {
  if (!RunJobsUntil(&JobWorkload::WhyNotConverged)) return false;
  return !lost_.servers.empty() ||
         (RunJobsUntil(&JobWorkload::WhyNotDrained) &&
          RunJobsUntil(&JobWorkload::WhyNotStopped) &&
          RunJobsUntil(&JobWorkload::WhyNotCollected));
}

// Rolling updates, reschedules and drains take their turns, each for seconds.
bool Simulation::RunJobsUntil(std::string (JobWorkload::*why_not)()) {
  constexpr Duration kLookEvery = Milliseconds(250);
  const Instant deadline = world_.now() + world_.options().liveness_time * 4;
  for (;;) {
    const std::string why = ((*jobs_).*why_not)();
    if (why.empty()) return true;
    if (world_.now() >= deadline) {
      return RunUntil(deadline,
                      absl::StrCat("jobs reach a steady state (", why, ")"),
                      [] { return false; });
    }
    const Instant next = world_.now() + kLookEvery;
    world_.queue().Schedule(next, kWorldOwner, {EventKind::kPhase}, [] {});
    if (!RunUntil(next, "", [] { return false; })) return false;
  }
}

bool Simulation::KeysAreWell(Instant deadline) {
  const auto idle = [this] { return keys_->Idle(); };
  if (!RunUntil(deadline, "every call for keys ends", idle)) return false;
  keys_->ReadAll();
  if (!RunUntil(deadline, "all keys are read", idle)) return false;
  if (!RunUntil(deadline, "watches report all key changes",
                [this] { return keys_->AllTold(); })) {
    return false;
  }
  keys_->Compare();
  return RunUntil(deadline, "all members report their key digests",
                  [this] { return keys_->Compared(); });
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
  const bool has_keys = world_.options().keys || jobs_.has_value();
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
  return CheckOperations(scenario.operations,
                         ClusterClientKinds(scenario.options).All());
}

std::string ClusterSubject::MissingOption(const SwarmOptions& options,
                                          const std::string& what) const {
  const ClusterClientKinds kinds(options);
  const std::pair<std::vector<ClientKind>, const char*> needs[] = {
      {{kinds.keys, kinds.sessions, kinds.lockers, kinds.watchers},
       "keys: true, without key_api, key_auth or bulk_keys"},
      {{kinds.etcd.keys, kinds.etcd.leases, kinds.etcd.locks,
        kinds.etcd.watches, kinds.etcd.operators},
       "key_api: true, with keys"},
      {{kinds.etcd.accounts}, "key_auth: true, with keys"},
      {{kinds.bulk_writes, kinds.bulk_reads}, "bulk_keys, with keys"},
      {{kinds.jobs, kinds.mishaps}, "hosts"},
      {{kinds.variables}, "variables: true"},
      {{kinds.wire}, "client_streams: true"},
      {{kinds.etcd_wire}, "client_streams: true, with keys"},
      {{kinds.dns}, "client_streams: true, with hosts"},
      {{kinds.api, kinds.api_watchers}, "http_api: true"},
      {{kinds.upgrades}, "upgrade_from"},
      {{kinds.backups, kinds.drill}, "restore: true"}};
  const auto includes = [&](const ClientKind& kind) {
    return kind.Includes(what);
  };
  const auto runs = [](const ClientKind& kind) { return kind.clients > 0; };
  for (const auto& [group, option] : needs) {
    if (std::ranges::any_of(group, includes) &&
        std::ranges::none_of(group, runs))
      return option;
  }
  return "";
}

RunResult ClusterSubject::Run(const Scenario& scenario, Observer* observer,
                              uint64_t last_event) const {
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
