#include "jaco/sim/cluster/jobs/job_workload.h"

#include <deque>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/types/span.h"
#include "jaco/agent/env/processes.h"
#include "jaco/app/state_resources.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/fsm/row_set.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/state/job_state.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/cluster/jobs/agent/agent_monitor.h"
#include "jaco/sim/cluster/jobs/agent_host.h"
#include "jaco/sim/cluster/jobs/agent_route.h"
#include "jaco/sim/cluster/jobs/containers/container_jobs.h"
#include "jaco/sim/cluster/jobs/containers/volume_rules.h"
#include "jaco/sim/cluster/jobs/expiry.h"
#include "jaco/sim/cluster/jobs/fact_changes.h"
#include "jaco/sim/cluster/jobs/files/draw_from.h"
#include "jaco/sim/cluster/jobs/http/file_operator.h"
#include "jaco/sim/cluster/jobs/ingress/sim_authority.h"
#include "jaco/sim/cluster/jobs/job_goals.h"
#include "jaco/sim/cluster/jobs/job_operator.h"
#include "jaco/sim/cluster/jobs/job_rows.h"
#include "jaco/sim/cluster/jobs/job_rules.h"
#include "jaco/sim/cluster/jobs/job_tracks.h"
#include "jaco/sim/cluster/jobs/mesh/mesh_jobs.h"
#include "jaco/sim/cluster/jobs/mesh/mesh_rollback.h"
#include "jaco/sim/cluster/jobs/mesh/mesh_rules.h"
#include "jaco/sim/cluster/jobs/models/health_goal.h"
#include "jaco/sim/cluster/jobs/models/job_models.h"
#include "jaco/sim/cluster/jobs/models/node_conditions.h"
#include "jaco/sim/cluster/jobs/outage_drill.h"
#include "jaco/sim/cluster/jobs/process_rules.h"
#include "jaco/sim/cluster/jobs/random_jobs.h"
#include "jaco/sim/cluster/jobs/secrets/credential_rules.h"
#include "jaco/sim/cluster/jobs/secrets/secret_workload.h"
#include "jaco/sim/cluster/jobs/secrets/sim_vault.h"
#include "jaco/sim/cluster/jobs/service_rules.h"
#include "jaco/sim/cluster/jobs/sim_processes.h"
#include "jaco/sim/cluster/jobs/uploads/upload_workload.h"
#include "jaco/sim/cluster/world/checkers/state_limits.h"
#include "jaco/sim/cluster/world/cluster_client_kinds.h"
#include "jaco/sim/cluster/world/job_times.h"
#include "jaco/sim/cluster/world/runner.h"
#include "jaco/sim/env/stream.h"
#include "jaco/sim/swarm_options.h"

namespace jaco::sim {
namespace {

// Random stream numbers. Stream 0 is used for the options.
constexpr uint64_t kHostsStream = 1;
constexpr uint64_t kProgramsStream = 2;

bool ClocksAreRight(SwarmOptions options) {
  constexpr int64_t kDriftPpmMax = 1'000;
  if (options.drift_ppm_max + options.drift_ppm_beyond > kDriftPpmMax)
    return false;
  return options.FaultsOf(FaultKind::kWallJump).interval == Duration() &&
         !options.walk;
}

// Moments after which an agent has state that it must not lose in a crash.
enum class AgentMoment { kStart, kExit, kStopOrder, kKillSignal, kWrite };

void AddRareEndings(const agent::ProcessSpec& spec, ProgramBehavior& conduct,
                    Prng& prng) {
  constexpr int kInterrupt = 2;
  if (prng.Chance(1, 3)) conduct.stop_signal = kInterrupt;
  if (!spec.isolation.has_value()) return;
  conduct.oom_killed = conduct.exits_after.has_value() && prng.Chance(1, 3);
  conduct.lacks_image = !spec.isolation->image.empty() && prng.Chance(1, 4);
  if (conduct.lacks_image) conduct.starts = false;
}

// Returns random options for an agent. The first hosts may also run servers.
agent::AgentOptions DrawAgent(const World& world, uint32_t number, Prng prng) {
  agent::AgentOptions options;
  options.directory = "/agent";
  options.facts = DrawHost(number, prng);
  options.of_server = number <= world.servers() && prng.Chance(1, 2);
  for (NodeNumber i = 1; i <= world.servers(); ++i) {
    options.servers.push_back(AgentRoute::AddressOf(i));
  }
  options.token = std::string(AgentRoute::kToken);
  options.ended_kept = prng.Between(0, 4);
  if (world.options().job_files) {
    AddNodeAttributes(number, options.facts);
    options.task_env = {"MODE=agent=1"};
    if (prng.Chance(1, 4))
      options.facts.set_address(absl::StrCat("fd00::1:", number));
    options.facts.set_cores(number);
  }
  if (HasContainers(world.options()))
    AddContainerFacts(number, options.facts, prng);
  if (HasMesh(world.options()))
    options.facts = WithMeshFacts(options.facts, prng);
  return options;
}

}  // namespace

class JobWorkload::Impl final : ProcessObserver, PollObserver {
 public:
  Impl(World& world, const std::vector<Operation>& operations)
      : world_(world),
        owner_(world.queue().NewOwner()),
        programs_(MakeStream(world.seed(), Stream::kJobs, kProgramsStream)),
        rules_(world.findings(), ClocksAreRight(world.options())),
        processes_(tables(), rules_, world.findings()),
        services_(tables(), processes_, world.findings()),
        tracks_(world, tables()),
        operator_(world, tables(), processes_, tracks_) {
    state_.OnChange(
        std::string(jobs::kRowPrefix),
        [this](raft::LogIndex index, absl::Span<const fsm::RowChange> changes) {
          OnChanges(index.value(), ReadJobChanges(tables(), changes));
        });
    if (world.options().job_files) {
      models_.emplace(world, tables(), ClocksAreRight(world.options()));
      file_operator_.emplace(world, *models_, operator_, processes_);
    }
    if (HasMesh(world.options())) mesh_.emplace(world, hosts_);
    for (int i = 1; i <= world.options().hosts; ++i) {
      const agent::AgentOptions agent = DrawAgent(
          world, i, MakeStream(world.seed(), Stream::kJobs, kHostsStream, i));
      AgentMonitor* monitor =
          models_.has_value()
              ? &monitors_.emplace_back(world.findings(), *models_, agent.facts)
              : nullptr;
      hosts_.push_back(std::make_unique<AgentHost>(
          world, static_cast<ProcessObserver&>(*this),
          static_cast<PollObserver&>(*this), i, agent, monitor));
      hosts_.back()->ingress().set_authority(&authority_);
      if (HasContainers(world.options())) {
        hosts_.back()->set_devices(
            &vault_links_.emplace_back(vault_, Prng(programs_.Next())));
      }
      hosts_.back()->Start();
    }
    if (models_.has_value() && programs_.Chance(1, 4))
      drill_.emplace(world, tables(), *hosts_[programs_.Below(hosts_.size())]);
    const ClusterClientKinds trades(world.options());
    for (const Operation& operation : operations) {
      const bool is_fault = trades.mishaps.Includes(operation.what);
      if (!is_fault && !trades.jobs.Includes(operation.what)) continue;
      world.queue().Schedule(
          operation.at, owner_, {EventKind::kClient},
          [this, operation, is_fault] { Do(operation, is_fault); });
    }
  }
  ~Impl() override { world_.queue().CancelAll(owner_); }

  void AfterEvent() {
    for (AgentMonitor& monitor : monitors_) monitor.ReadTemplateRestarts();
    const CommittedLog& log = world_.checkers().committed();
    while (state_.applied() < log.last()) {
      const raft::Entry& entry = *log.At(state_.applied().Next()).entry;
      absl::StatusOr<fsm::ApplyResult> result;
      if (entry.kind == raft::EntryKind::kCommand)
        result = state_.Apply(entry.id.index, entry.data);
      if (!result.ok()) state_.AdvanceTo(entry.id.index);
      state_.DiscardRowEdits();
      if (!models_.has_value()) continue;
      models_->OnEntry(entry, result.ok() ? &*result : nullptr,
                       last_change_ == entry.id.index.value());
    }
    if (models_.has_value()) models_->CheckProposal();
  }

  void Finish() {
    world_.queue().CancelAll(owner_);
    healed_ = true;
    uploads_.Finish();
    vault_.Heal();
    authority_.Heal();
    if (OutlivesCredentials()) authority_.IssueNearlyExpired();
    if (file_operator_.has_value()) file_operator_->Finish();
    for (const auto& host : hosts_) host->Heal();
  }

  // Waits for each periodic job to launch once more and then stops the job.
  // Returns what is still missing. If a leader's clock was ahead earlier, the
  // next launch is delayed by that clock's error.
  std::string WhyStillLaunching() {
    for (const std::string& id : tables().index().launching) {
      const int64_t last = tables().FindJob(id)->launched_unix_ms();
      if (launched_.try_emplace(id, last).first->second == last &&
          ClocksAreRight(world_.options())) {
        return absl::StrCat(id, " is not launched");
      }
    }
    operator_.StopLaunches();
    operator_.StopBacklog();
    return tables().index().launching.empty() ? ""
                                              : "periodic jobs are not stopped";
  }

  std::string WhyNotConverged() {
    if (HasContainers(world_.options())) {
      if (std::string why = secrets_.WhyNotConverged(); !why.empty())
        return why;
    }
    if (models_.has_value() && world_.now() >= next_repair_) {
      next_repair_ = world_.now() + Seconds(1);
      operator_.RepairKeys();
      operator_.RescheduleSystemJobs();
    }
    operator_.StopMisplaced(ChangedHostIds());
    if (std::string why = WhyStillLaunching(); !why.empty()) return why;
    if (services_.NeedsConfig()) operator_.ReadConfig();
    std::set<std::string> with_agent;
    for (const auto& host : hosts_) {
      const jobs::Host* row = tables().FindHost(host->host_id());
      if (row == nullptr || !jobs::IsReady(*row)) {
        return absl::StrCat("host ", host->host_id(), " is not ready");
      }
      // Older feature levels drop some facts.
      if (changed_.contains(host.get()) && world_.options().upgrade_from == 0 &&
          !HasFacts(*row, host->facts()))
        return absl::StrCat("the servers have old facts of ", row->id());
      with_agent.insert(row->id());
    }
    for (const auto& [id, host] : tables().hosts()) {
      if (!jobs::IsReady(host) || with_agent.contains(id)) continue;
      return absl::StrCat("host ", id, " has no agent but is not down");
    }
    std::string unmet = UnmetGoal(tables());
    if (unmet.empty()) unmet = processes_.Mismatch();
    if (unmet.empty())
      unmet = HealthMismatch(tables(), processes_.RunningAllocations());
    if (unmet.empty() && mesh_.has_value())
      unmet = mesh_->WhyNotConverged(tables());
    for (const auto& host : hosts_) {
      if (unmet.empty()) unmet = host->LeakedNetwork(tables());
      if (unmet.empty()) unmet = host->ingress().MissingCertificate();
    }
    for (const AgentMonitor& monitor : monitors_) {
      if (unmet.empty()) unmet = monitor.StaleInput(operator_.keys());
    }
    return unmet.empty() ? services_.Mismatch(operator_.config().value_or(""))
                         : unmet;
  }

  std::string WhyNotDrained() {
    if (drill_.has_value()) {
      if (std::string why = drill_->WhyNotDone(); !why.empty()) return why;
    }
    for (const auto& [id, one] : tables().allocations()) {
      if (canarys_host_.empty() && one.canary() && jobs::IsLive(one)) {
        canarys_host_ = one.host_id();
      }
    }
    const jobs::Host* host = tables().FindHost(canarys_host_);
    if (host == nullptr || host->ineligible()) return WhyNotConverged();
    operator_.Drain(canarys_host_);
    return absl::StrCat("host ", canarys_host_, " does not drain");
  }

  std::string WhyNotStopped() {
    operator_.PurgeJobs();
    return tables().jobs().empty() ? WhyNotConverged() : "jobs are not purged";
  }

  std::string WhyNotReleased() {
    // A request from before the purge may still register a job.
    if (!tables().jobs().empty()) return WhyNotStopped();
    for (const auto& host : hosts_) {
      std::string leak = host->Leak();
      if (leak.empty()) continue;
      // An agent keeps sticky disks for a while.
      host->SkipTime(Seconds(3 * 3600));
      return leak;
    }
    return vault_.ValidToken();
  }

  bool OutlivesCredentials() const {
    const SwarmOptions& options = world_.options();
    return HasContainers(options) && ClocksAreRight(options) &&
           !IsSlow(options);
  }

  Credentials InUse() const {
    Credentials in_use;
    credentials_.AddInUse(in_use);
    for (const auto& host : hosts_) host->ingress().AddInUse(in_use);
    return in_use;
  }

  std::string WhyNotCollected() {
    for (const auto& host : hosts_) host->Stop(AgentHost::Outage::kAgent);
    operator_.PurgeJobs();
    operator_.PurgeHosts();
    // Rows stamped by a wrong clock may not expire for an hour, so force
    // collection.
    if (!ClocksAreRight(world_.options())) operator_.Collect();
    const jobs::Index& index = tables().index();
    const size_t rows = tables().jobs().size() + tables().versions().size() +
                        index.jobs.size() + index.hosts.size() +
                        tables().blobs().rows().size();
    return rows == 0 ? "" : "rows of purged jobs and hosts remain";
  }

  uint64_t tasks() const { return processes_.starts(); }
  const JobTracks& tracks() const { return tracks_; }

 private:
  const jobs::JobTables& tables() const {
    return state_.Get<jobs::JobState>().tables();
  }

  std::set<std::string> ChangedHostIds() const {
    std::set<std::string> ids;
    for (const AgentHost* host : changed_) ids.insert(host->host_id());
    return ids;
  }

  void Do(const Operation& operation, bool is_fault) {
    if (file_operator_.has_value() && file_operator_->Skips(operation)) return;
    if (operation.what == "vault-fault") {
      Prng prng(operation.draw);
      world_.trace().Note({EventKind::kCall}, operation.what);
      return vault_.Disturb(prng);
    }
    if (is_fault) return Strike(operation);
    if (operation.what == "job-secret") return secrets_.Do(operation.draw);
    if (operation.what == "job-upload") return uploads_.Do(operation.draw);
    file_operator_.has_value() ? file_operator_->Do(operation)
                               : operator_.Do(operation);
  }

  void OnChanges(uint64_t index, absl::Span<const JobRowChange> changes) {
    last_change_ = index;
    tracks_.OnChanges(changes);
    rules_.OnEntry(tables(), index, changes, state_.feature_level());
    rules_.CheckIndexes(index, changes);
    if (mesh_.has_value()) mesh_->OnEntry(tables());
    if (HasContainers(world_.options()))
      CheckVolumeRules(tables(), changes, operator_.deletions(),
                       world_.findings());
    for (const JobRowChange& change : changes) {
      if (change.Is<jobs::Host>() && change.removes())
        processes_.OnPurged(std::string(change.id()));
      const auto* allocation = change.After<jobs::Allocation>();
      if (allocation == nullptr) continue;
      processes_.OnAllocation(*allocation);
      services_.OnAllocation(*allocation, world_.now());
      if (!jobs::IsLive(*allocation) && !jobs::IsFinished(*allocation))
        MaybeCrashAgent(AgentMoment::kStopOrder, allocation->id());
    }
    const server::JobOptions times = JobOptionsOf(world_.options());
    const Duration timeout = times.heartbeat_ttl + times.heartbeat_grace;
    const int64_t drift_ppm =
        world_.options().drift_ppm_max + world_.options().drift_ppm_beyond;
    for (const auto& [id, host] : tables().hosts()) {
      if (!jobs::IsReady(host)) {
        down_.insert(id);
      } else if (down_.erase(id) > 0 && host.create_index() != index) {
        processes_.OnReady(host);
      }
      if (host.down_index() != index || host.create_index() == index) continue;
      processes_.OnDown(host, world_.now(),
                        timeout - timeout / 1'000'000 * drift_ppm);
    }
  }

  // Injects a host fault. About half of the outages outlast the heartbeat
  // timeout.
  void Strike(const Operation& operation) {
    Prng prng(operation.draw);
    const uint64_t number = prng.Below(hosts_.size());
    AgentHost& host = *hosts_[number];
    const Duration length = Milliseconds(50) * (int64_t{1} << prng.Below(9));
    const std::string& what = operation.what;
    if (what == "agent-crash" && models_.has_value() && prng.Chance(1, 2)) {
      using enum AgentMoment;
      constexpr AgentMoment kMoments[] = {kStart,     kExit,       kExit, kExit,
                                          kStopOrder, kKillSignal, kWrite};
      const AgentMoment moment = DrawFrom(kMoments, prng);
      waiting_crashes_.emplace(moment,
                               prng.Between(Duration(), Milliseconds(80)));
      return;
    }
    world_.trace().NoteAs(
        {EventKind::kCall}, what,
        absl::StrCat(what, " h", number + 1, " ", length.milliseconds(), "ms"));
    tracks_.Note(host.host_id(), absl::StrCat("fault: ", what));
    if (what == "agent-crash" || what == "host-crash") {
      processes_.OnAgentGone(host.host_id());
      if (mesh_.has_value()) mesh_->OnAgentGone(host.host_id());
    }
    if (what == "agent-crash") {
      host.Interrupt(AgentHost::Outage::kAgent, length);
    } else if (what == "host-crash") {
      host.Interrupt(AgentHost::Outage::kPower, length);
    } else if (what == "host-wipe") {
      host.Interrupt(AgentHost::Outage::kDisk, length);
      // Otherwise the new node has the key of the old one, as a clone would.
      if (mesh_.has_value() && prng.Chance(3, 4))
        host.SetFacts(WithMeshFacts(host.facts(), prng));
    } else if (what == "host-isolation") {
      host.networks().set_mesh_status(host.networks().MeshStatus().ok()
                                          ? absl::InternalError("nft failed")
                                          : absl::OkStatus());
    } else if (what == "host-tunnel") {
      for (const auto& other : hosts_) {
        other->networks().set_health(
            TunnelHealthOf(tables(), other->host_id(), host.host_id()));
      }
    } else if (what == "host-change") {
      ChangeFact(host, static_cast<uint32_t>(number + 1), prng);
    } else if (what == "host-cut") {
      host.route().Cut(length, /*one_way=*/prng.Chance(1, 3));
    } else if (what == "host-disk-full") {
      host.FailDisk(prng.Between(1, 20));
      disks_fail_ = true;
    } else {
      host.supervisors().KillOne(prng, /*with_supervisor=*/prng.Chance(1, 3));
    }
  }

  // Half of the changes come with a restart of the agent.
  void ChangeFact(AgentHost& host, uint32_t number, Prng& prng) {
    jobs::HostFacts facts = host.facts();
    const jobs::HostFacts other =
        Reconfigured(DrawAgent(world_, number, Prng(prng.Next())).facts, prng);
    const std::string name = ChangeOneFact(other, facts, prng);
    tracks_.Note(host.host_id(), "another " + name);
    changed_.insert(&host);
    // Tasks with ports restart to get their new addresses.
    for (const auto& [id, one] : tables().allocations()) {
      if ((name == "address" || name == "networks") && !one.ports().empty() &&
          (one.host_id() == host.host_id() || host.host_id().empty()))
        processes_.AllowStops(id);
    }
    if (prng.Chance(1, 2)) {
      processes_.OnAgentGone(host.host_id());
      if (mesh_.has_value()) mesh_->OnAgentGone(host.host_id());
      host.Interrupt(AgentHost::Outage::kAgent, Milliseconds(50));
    }
    host.SetFacts(std::move(facts));
  }

  // Restarts the allocation's agent soon if a crash waits for this moment.
  void MaybeCrashAgent(AgentMoment moment, const std::string& allocation_id) {
    const auto crash = waiting_crashes_.lower_bound(moment);
    if (healed_ || crash == waiting_crashes_.upper_bound(moment)) return;
    const jobs::Allocation* allocation = tables().FindAllocation(allocation_id);
    if (allocation == nullptr) return;
    const Duration delay = waiting_crashes_.extract(crash).mapped();
    world_.queue().Schedule(world_.now() + delay, owner_, {EventKind::kClient},
                            [this, id = allocation->host_id()] {
                              for (const auto& host : hosts_) {
                                if (host->host_id() != id) continue;
                                tracks_.Note(id, "fault: agent-crash");
                                processes_.OnAgentGone(id);
                                host->Interrupt(AgentHost::Outage::kAgent,
                                                Milliseconds(20));
                              }
                            });
  }

  ProgramBehavior OnStart(const agent::ProcessId& id,
                          const agent::ProcessSpec& spec) override {
    ProgramBehavior conduct = DrawProgramBehavior(spec, healed_, programs_);
    if (models_.has_value() && !healed_)
      AddRareEndings(spec, conduct, programs_);
    // Hooks must leave time for the main tasks within a deployment's deadlines.
    if (id.task.starts_with("hook") && conduct.exits_after.has_value())
      conduct.exits_after = *conduct.exits_after / 8;
    // The same holds for groups that others wait for.
    if (mesh_.has_value() && conduct.exits_after.has_value())
      conduct.exits_after = *conduct.exits_after / 2;
    // Dozens of batch allocations may be waiting for the same port or node.
    if (models_.has_value() && healed_ && conduct.exits_after.has_value())
      conduct.exits_after = *conduct.exits_after / 8;
    world_.trace().NoteAs({EventKind::kCall}, "start",
                          absl::StrCat("start ", id.allocation, " ", id.task));
    tracks_.Note(id.allocation,
                 absl::StrCat("task ", id.task,
                              conduct.starts ? " starts" : " cannot start"));
    if (conduct.starts) {
      processes_.OnStart(id, spec);
      secrets_.rules().OnStart(id, spec);
      for (const agent::TaskFile& file : spec.files)
        credentials_.OnWrite(id, file);
      services_.OnStart(id, spec, world_.now());
      MaybeCrashAgent(AgentMoment::kStart, id.allocation);
    } else {
      processes_.AllowStops(id.allocation);
    }
    return conduct;
  }

  // If the disk is too full for a task's record, that task fails and its
  // sibling is stopped, so such stops are not checked.
  void OnStop(const agent::ProcessId& id) override {
    tracks_.Note(id.allocation,
                 absl::StrCat("task ", id.task, " gets its kill signal"));
    MaybeCrashAgent(AgentMoment::kKillSignal, id.allocation);
    const jobs::Allocation* allocation = tables().FindAllocation(id.allocation);
    if (disks_fail_ && allocation != nullptr &&
        tables().GroupOf(*allocation).tasks_size() > 1) {
      return;
    }
    if (!services_.OnStop(id, world_.now())) processes_.OnStop(id);
  }

  bool OnProbe(const agent::ProcessId& id) override {
    const ServiceRules::Process& process = services_.At(id);
    const bool passes = DrawAnswer(
        process.program, world_.now() - process.since, healed_, programs_);
    services_.OnAnswer(id, passes);
    return passes;
  }

  std::string ProbeOutput(bool passed) override {
    if (!models_.has_value()) return "";
    return passed ? "ok" : "caf\u00e9 \xff";
  }

  bool FailsSetup(const std::string& allocation) override {
    if (healed_ || !programs_.Chance(1, 16)) return false;
    processes_.AllowStops(allocation);
    return true;
  }

  void OnFiles(const agent::ProcessId& id,
               const AllocationFiles& files) override {
    processes_.OnFiles(id, files);
    CheckUploadsAreInstalled(tables(), id, files, world_.findings());
  }

  bool FailsWrite() override {
    return models_.has_value() && !healed_ && programs_.Chance(1, 12);
  }

  void OnWrite(const agent::ProcessId& id,
               const agent::TaskFile& file) override {
    services_.OnWrite(id, file);
    secrets_.rules().OnWrite(id, file);
    credentials_.OnWrite(id, file);
    MaybeCrashAgent(AgentMoment::kWrite, id.allocation);
  }

  void OnSignal(const agent::ProcessId& id) override {
    services_.At(id).has_read_it = true;
  }

  void OnEnd(const agent::ProcessId& id,
             const agent::ProcessEnd& end) override {
    world_.trace().NoteAs({EventKind::kReply}, "end",
                          absl::StrCat("end ", id.allocation, " ", id.task,
                                       " with ", end.exit_code));
    tracks_.Note(id.allocation,
                 absl::StrCat("task ", id.task, " exits with ", end.exit_code));
    processes_.OnEnd(id, end);
    services_.OnEnd(id);
    secrets_.rules().OnEnd(id);
    credentials_.OnEnd(id);
    if (end.kind == agent::ProcessEnd::Kind::kExited)
      MaybeCrashAgent(AgentMoment::kExit, id.allocation);
  }

  void OnAnswered(const std::string& host_id, Instant sent) override {
    processes_.OnAnswered(host_id, sent, world_.now());
    if (mesh_.has_value()) mesh_->OnAnswered(host_id, sent);
  }

  World& world_;
  const EventOwner owner_;
  Prng programs_;
  fsm::ClusterState state_ =
      fsm::NewClusterState(kStateLimits);  // Reflects all committed entries.
  SecretWorkload secrets_{world_, state_};
  UploadWorkload uploads_{world_, state_};
  JobRules rules_;
  ProcessRules processes_;
  ServiceRules services_;
  JobTracks tracks_;
  JobOperator operator_;
  // The next four members are used only with job files.
  std::optional<JobModels> models_;
  std::optional<FileOperator> file_operator_;
  std::deque<AgentMonitor> monitors_;
  std::optional<OutageDrill> drill_;
  SimAuthority authority_{world_.findings()};
  SimVault vault_{world_, ClocksAreRight(world_.options())};
  std::deque<SimVaultLink> vault_links_;
  CredentialRules credentials_{vault_, world_.findings()};
  std::vector<std::unique_ptr<AgentHost>> hosts_;
  std::optional<MeshRules> mesh_;
  // The delay of each crash after its moment.
  std::multimap<AgentMoment, Duration> waiting_crashes_;
  uint64_t last_change_ = 0;
  Instant next_repair_;
  std::set<std::string> down_;  // IDs of the hosts that are down.
  std::map<std::string, int64_t>
      launched_;  // The last launch time of each job when the faults stopped.
  std::string canarys_host_;
  bool healed_ = false;
  bool disks_fail_ = false;
  std::set<const AgentHost*> changed_;  // Their facts have changed.
};

JobWorkload::JobWorkload(World& world, const std::vector<Operation>& operations)
    : world_(world), impl_(std::make_unique<Impl>(world, operations)) {}

JobWorkload::~JobWorkload() = default;

void JobWorkload::AfterEvent() { impl_->AfterEvent(); }

void JobWorkload::Finish() { impl_->Finish(); }

bool JobWorkload::Converge(Runner& runner, bool all_servers) {
  // Rolling updates, reschedules and drains take their turns, each for seconds.
  const auto reach = [&](auto why_not) {
    return PollUntil(runner, world_, world_.options().liveness_time * 4,
                     Milliseconds(250), "jobs reach a steady state",
                     [&] { return (*impl_.*why_not)(); });
  };
  if (!reach(&Impl::WhyNotConverged)) return false;
  if (!all_servers) return true;
  if (impl_->OutlivesCredentials() &&
      !OutliveCredentials(runner, world_, [this] { return impl_->InUse(); }))
    return false;
  return reach(&Impl::WhyNotDrained) && reach(&Impl::WhyNotStopped) &&
         reach(&Impl::WhyNotReleased) && reach(&Impl::WhyNotCollected);
}

void JobWorkload::CheckFinal(uint64_t last_event) {
  if (HasMesh(world_.options())) RunMeshRollback(world_, last_event);
}

void JobWorkload::AddResults(RunResult& result) const {
  result.tasks = impl_->tasks();
  auto& violation = result.violation;
  if (!violation.has_value() || !violation->evidence.empty()) return;
  violation->evidence = impl_->tracks().EvidenceFor(violation->detail);
}

}  // namespace jaco::sim
