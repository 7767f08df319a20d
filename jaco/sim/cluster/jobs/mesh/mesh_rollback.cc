#include "jaco/sim/cluster/jobs/mesh/mesh_rollback.h"

#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"
#include "jaco/app/state_resources.h"
#include "jaco/base/check.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/service/jobs.h"
#include "jaco/jobs/state/job_state.h"
#include "jaco/sim/cluster/jobs/files/draw_from.h"
#include "jaco/sim/cluster/jobs/job_goals.h"
#include "jaco/sim/cluster/jobs/job_rows.h"
#include "jaco/sim/cluster/jobs/job_tracks.h"
#include "jaco/sim/cluster/jobs/mesh/mesh_jobs.h"
#include "jaco/sim/cluster/jobs/mesh/mesh_rules.h"
#include "jaco/sim/cluster/jobs/random_jobs.h"
#include "jaco/sim/cluster/jobs/state_rollback.h"
#include "jaco/sim/cluster/world/checkers/state_limits.h"
#include "jaco/sim/env/stream.h"

namespace jaco::sim {
namespace {

class MeshRollback final : public ProcessObserver, public PollObserver {
 public:
  MeshRollback(World& world, uint64_t last_event)
      : world_(world), last_event_(last_event) {
    const auto& present = world.checkers().state().machine();
    JACO_CHECK(state_.RestoreSnapshot(present.TakeSnapshot()()).ok());
    state_.OnChange(std::string(jobs::kRowPrefix),
                    [this](raft::LogIndex, const auto& changes) {
                      tracks_.OnChanges(ReadJobChanges(tables(), changes));
                    });
  }

  int Run() {
    world_.trace().Note({EventKind::kPhase}, "mesh rollback");
    for (auto left = prng_.Between(2, 3); left > 0; --left) AddHost();
    Await([this] { return WhyNotSettled(); });
    ChangeStacks();
    Await([this] { return TrySave(); });
    for (int left = prng_.Chance(1, 4) ? 2 : 1; left > 0; --left) {
      if (prng_.Chance(1, 4)) RenumberHosts();
      Disturb();
      ChangeStacks();
      Disturb();
      Await(
          [this, before = rollback_.restores()] { return TryRestore(before); });
      Disturb();
      if (prng_.Chance(1, 2)) ChangeStacks();
    }
    Await([this] { return WhyNotSettled(); });
    return rollback_.restores();
  }

 private:
  static constexpr const char* kStacks[] = {"web0", "web1"};
  // Keeps the random streams apart from those of the world's earlier phases.
  static constexpr uint32_t kStreamOffset = 100;

  const jobs::JobTables& tables() const {
    return state_.Get<jobs::JobState>().tables();
  }

  bool IsOver() const {
    return world_.findings().first().has_value() ||
           world_.trace().events() >= last_event_;
  }

  void Follow(Duration time) {
    const Instant until = world_.now() + time;
    world_.queue().Schedule(until, kWorldOwner, {EventKind::kPhase}, [] {});
    while (!IsOver() && world_.now() < until && world_.Step()) CheckEntries();
  }

  // Calls `why_not` until it returns an empty string.
  void Await(absl::FunctionRef<std::string()> why_not) {
    const Instant deadline = world_.now() + world_.options().liveness_time * 4;
    while (!IsOver()) {
      const std::string why = why_not();
      if (why.empty()) return;
      if (world_.now() >= deadline) {
        world_.findings().Report("liveness",
                                 "not in time: a rollback ends (" + why + ")",
                                 tracks_.EvidenceFor(why));
      }
      Follow(Milliseconds(250));
    }
  }

  void CheckEntries() {
    const CommittedLog& log = world_.checkers().committed();
    while (state_.applied() < log.last()) {
      const raft::Entry& entry = *log.At(state_.applied().Next()).entry;
      if (entry.kind != raft::EntryKind::kCommand ||
          !state_.Apply(entry.id.index, entry.data).ok()) {
        state_.AdvanceTo(entry.id.index);
        continue;
      }
      state_.DiscardRowEdits();
      if (fsm::Command command;
          command.ParseFromString(entry.data) && CompletesRestore(command)) {
        world_.trace().Note({EventKind::kPhase}, "restored");
        rollback_.OnRestored();
        rules_.OnRestore(tables());
      }
      rules_.OnEntry(tables());
    }
  }

  void AddHost() {
    const auto number = static_cast<uint32_t>(hosts_.size() + 1);
    agent::AgentOptions options;
    options.directory = "/agent";
    options.token = std::string(AgentRoute::kToken);
    options.facts = DrawHost(number, prng_);
    AddContainerFacts(1, options.facts, prng_);
    options.facts = WithMeshFacts(options.facts, prng_);
    for (NodeNumber i = 1; i <= world_.servers(); ++i) {
      options.servers.push_back(AgentRoute::AddressOf(i));
    }
    hosts_.push_back(std::make_unique<AgentHost>(
        world_, *this, *this, kStreamOffset + number, options));
    hosts_.back()->Heal();
  }

  void Submit(const jobs::Command& command) {
    if (world_.trace().watched())
      world_.trace().Show({EventKind::kCall}, command.ShortDebugString());
    AtLeader(world_, [command](server::Server& leader) {
      leader.Get<jobs::Jobs>().Change(server::Caller::Local(), command,
                                      [](const auto&) {});
    });
    Follow(prng_.Between(Milliseconds(10), Seconds(1)));
  }

  void ChangeStacks() {
    for (const char* id : kStacks) {
      const jobs::JobVersion* current = tables().FindCurrent(id);
      jobs::Command command;
      jobs::Job& job = *command.mutable_job_register()->mutable_job();
      job = current == nullptr || prng_.Chance(1, 3) ? DrawStack(id, prng_)
                                                     : current->job();
      VaryMeshFeatures(job, prng_);
      Submit(command);
    }
  }

  // Tries to move the nodes to subnets that the snapshot does not know.
  void RenumberHosts() {
    jobs::Command command;
    for (const char* id : kStacks) {
      command.mutable_job_stop()->set_job_id(id);
      Submit(command);
    }
    Follow(Seconds(2));
    command.mutable_scheduler_change()->mutable_config()->set_mesh_pool(
        DrawMeshPool(prng_));
    Submit(command);
  }

  void Isolate(NodeNumber server, Duration length) {
    for (NodeNumber other = 1; other <= world_.servers(); ++other) {
      if (other == server) continue;
      world_.fabric().Cut(server, other);
      world_.fabric().Cut(other, server);
    }
    world_.queue().Schedule(world_.now() + length, kWorldOwner,
                            {EventKind::kPhase},
                            [this] { world_.fabric().HealAll(); });
  }

  void Disturb() {
    if (IsOver()) return;
    AgentHost& host = *hosts_[prng_.Below(hosts_.size())];
    const Duration length = prng_.Between(Milliseconds(50), Seconds(4));
    const NodeNumber leader = world_.Leader();
    const std::string what =
        DrawWord({"host-cut", "agent-crash", "host-crash", "host-add",
                  "leader-crash", "leader-cut", "no fault"},
                 prng_);
    world_.trace().Note({EventKind::kCall},
                        absl::StrCat(what, " ", host.facts().name(), " ",
                                     length.milliseconds(), "ms"));
    if (what == "host-cut") {
      host.route().Cut(length, /*one_way=*/prng_.Chance(1, 3));
    } else if (what == "agent-crash" || what == "host-crash") {
      rules_.OnAgentGone(host.host_id());
      host.Interrupt(what == "host-crash" ? AgentHost::Outage::kPower
                                          : AgentHost::Outage::kAgent,
                     length);
    } else if (what == "host-add") {
      AddHost();
    } else if (what == "leader-crash" && leader != kWorld) {
      world_.Crash(leader, StopKind::kKill, length / 4);
    } else if (what == "leader-cut" && leader != kWorld) {
      Isolate(leader, length / 4);
    }
  }

  std::string TrySave() {
    if (rollback_.has_snapshot()) return "";
    rollback_.Save();
    return "no snapshot is saved";
  }

  std::string TryRestore(int restores_before) {
    if (rollback_.restores() > restores_before) return "";
    rollback_.Restore();
    return "the snapshot is not restored: " + rollback_.refusal().ToString();
  }

  std::string WhyNotSettled() {
    for (const auto& host : hosts_) {
      const jobs::Host* row = tables().FindHost(host->host_id());
      if (row == nullptr || !jobs::IsReady(*row))
        return host->facts().name() + " is not ready";
      if (std::string why = host->LeakedNetwork(tables()); !why.empty())
        return why;
    }
    if (std::string why = UnmetGoal(tables()); !why.empty()) return why;
    std::set<std::string> strays;
    for (const auto& [allocation, task] : running_) strays.insert(allocation);
    for (const auto& [id, one] : tables().allocations()) {
      if (!jobs::IsFinished(one) && strays.erase(id) == 0)
        return id + " has no process";
    }
    return strays.empty() ? rules_.WhyNotConverged(tables())
                          : *strays.begin() + " runs but should not";
  }

  ProgramBehavior OnStart(const agent::ProcessId& id,
                          const agent::ProcessSpec& spec) override {
    tracks_.Note(id.allocation, "task starts");
    if (!running_.emplace(id.allocation, id.task).second) {
      world_.findings().Report("task_twice",
                               id.allocation + " has two processes");
    }
    ProgramBehavior conduct = DrawProgramBehavior(spec, /*healed=*/true, prng_);
    if (conduct.exits_after.has_value())
      conduct.exits_after = *conduct.exits_after / 4;
    return conduct;
  }
  void OnStop(const agent::ProcessId& id) override {
    tracks_.Note(id.allocation, "task gets its kill signal");
  }
  void OnEnd(const agent::ProcessId& id, const agent::ProcessEnd&) override {
    tracks_.Note(id.allocation, "task exits");
    running_.erase({id.allocation, id.task});
  }
  void OnAnswered(const std::string& host_id, Instant sent) override {
    rules_.OnAnswered(host_id, sent);
  }

  World& world_;
  const uint64_t last_event_;
  Prng prng_ = MakeStream(world_.seed(), Stream::kJobs, kStreamOffset);
  fsm::ClusterState state_ = fsm::NewClusterState(kStateLimits);
  JobTracks tracks_{world_, tables()};
  // Allocation IDs and task names.
  std::set<std::pair<std::string, std::string>> running_;
  std::vector<std::unique_ptr<AgentHost>> hosts_;
  MeshRules rules_{world_, hosts_};
  StateRollback rollback_{world_};
};

}  // namespace

int RunMeshRollback(World& world, uint64_t last_event) {
  return MeshRollback(world, last_event).Run();
}

}  // namespace jaco::sim
