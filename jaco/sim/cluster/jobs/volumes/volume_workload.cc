#include "jaco/sim/cluster/jobs/volumes/volume_workload.h"

#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/app/state_resources.h"
#include "jaco/base/hash.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/volume_copies.h"
#include "jaco/jobs/state/job_state.h"
#include "jaco/sim/cluster/jobs/files/draw_from.h"
#include "jaco/sim/cluster/jobs/job_rows.h"
#include "jaco/sim/cluster/jobs/state_rollback.h"
#include "jaco/sim/cluster/jobs/volumes/volume_goals.h"
#include "jaco/sim/cluster/jobs/volumes/volume_node.h"
#include "jaco/sim/cluster/jobs/volumes/volume_operator.h"
#include "jaco/sim/cluster/world/checkers/state_limits.h"
#include "jaco/sim/env/stream.h"

namespace jaco::sim {
namespace {

constexpr Duration kVolumeTick = Milliseconds(250);

// Returns true if a service may wait for its operator after this operation.
bool MayNeedRepair(absl::string_view what) {
  return what == "node-wipe" || what == "node-reinstall" ||
         what == "state-roll-back" || what == "volume-delete" ||
         what == "volume-purge-node";
}

class VolumeWorkload final : public ClusterWorkload {
 public:
  VolumeWorkload(World& world, const std::vector<Operation>& operations)
      : world_(world), owner_(world.queue().NewOwner()) {
    state_.OnChange(std::string(jobs::kRowPrefix),
                    [this](raft::LogIndex, const auto& changes) {
                      site_.tracks.OnChanges(ReadJobChanges(tables(), changes));
                    });
    const uint32_t nodes = prng_.Chance(1, 3) ? 2 : 3;
    for (uint32_t number = 1; number <= nodes; ++number) {
      site_.nodes.push_back(
          std::make_unique<VolumeNode>(site_, number, is_upgrading_));
      if (is_upgrading_)
        At(Instant() + prng_.Between(Seconds(1), Seconds(3)),
           [node = site_.nodes.back().get()] { node->Upgrade(); });
    }
    const ClientKind kind = VolumeClientKind(world.options());
    for (const Operation& operation : operations) {
      if (kind.Includes(operation.what) && !Skips(operation.what))
        At(operation.at, [this, operation] { DoOrDefer(operation); });
    }
    At(Instant() + Seconds(1), [this] {
      rollback_.Save();
      operator_.StartServices();
      Tick();
    });
    for (const char* what : {"volume-standby", "volume-backup"}) {
      if (!Skips(what)) DoAfter(Seconds(2), what);
    }
  }
  ~VolumeWorkload() override { world_.queue().CancelAll(owner_); }

  void AfterEvent() override {
    const CommittedLog& log = world_.checkers().committed();
    while (state_.applied() < log.last())
      Apply(*log.At(state_.applied().Next()).entry);
  }

  // A registry that is down stays down for the agents.
  void Finish() override {
    site_.is_healed = true;
    healed_index_ = state_.applied().value();
    healed_write_ = site_.ledger.last_write();
    for (const auto& node : site_.nodes) node->host().Heal();
  }

  // Runs before the checks of tokens, which a late rollback would undo.
  bool Complete(Runner& runner) override {
    const Instant earliest = world_.now() + Seconds(1);
    const bool is_served =
        PollUntil(runner, world_, world_.options().liveness_time * 2,
                  Seconds(1), "volumes are served", [&] {
                    return world_.now() < earliest ? "requests may be in flight"
                                                   : WhyNotServed();
                  });
    // The polls of agents would look like leaked requests.
    world_.queue().CancelAll(owner_);
    for (const auto& node : site_.nodes)
      node->host().Stop(AgentHost::Outage::kAgent);
    return is_served;
  }

  void AddResults(RunResult& result) const override {
    result.tasks = site_.starts;
    auto& violation = result.violation;
    if (violation.has_value() && violation->evidence.empty())
      violation->evidence = site_.tracks.EvidenceFor(violation->detail);
  }

 private:
  const jobs::JobTables& tables() const {
    return state_.Get<jobs::JobState>().tables();
  }

  template <typename Action>
  void At(Instant when, Action action) {
    world_.queue().Schedule(when, owner_, {EventKind::kClient},
                            std::move(action));
  }

  void Tick() {
    for (const auto& node : site_.nodes) node->WriteData();
    is_upgrading_ =
        is_upgrading_ && absl::c_any_of(site_.nodes, [](const auto& node) {
          return !node->IsUpgraded();
        });
    At(world_.now() + kVolumeTick, [this] { Tick(); });
  }

  // Each seed leaves out some kinds of operation. In a quarter of the seeds,
  // the services must recover without help.
  bool Skips(absl::string_view what) const {
    if (MayNeedRepair(what) && salt_ % 4 == 0) return true;
    return what != "volume-apply" && Murmur3(what, {salt_, 0}).low % 4 == 0;
  }

  // Half of the faults, snapshots and cancellations wait until an operation on
  // volumes makes progress.
  void DoOrDefer(const Operation& operation) {
    // With fewer faults, more operations complete.
    if (operation.what.starts_with("node-") &&
        operation.what != "node-failover" && Mix64(operation.draw) % calm_ != 0)
      return;
    const bool may_wait = !operation.what.starts_with("volume-") ||
                          operation.what == "volume-cancel";
    may_wait&& operation.draw % 2 == 0 ? deferred_.push_back(operation)
                                       : Do(operation, "");
  }

  void OnProgress(const jobs::VolumeOperation& copy) {
    while (!deferred_.empty() && prng_.Chance(1, 3)) {
      const Duration delay = prng_.Tail(Milliseconds(10));
      At(world_.now() + delay,
         [this, operation = deferred_.front(),
          victim = prng_.Chance(1, 2) ? copy.host_id() : copy.peer_id()] {
           Do(operation, victim);
         });
      deferred_.pop_front();
    }
  }

  void Do(const Operation& operation, const std::string& victim) {
    if (site_.is_healed) return;
    const std::string& what = operation.what;
    Prng prng(operation.draw);
    // Data that has no label yet cannot be recognized again.
    if (is_upgrading_ && MayNeedRepair(what)) return;
    if (what == "node-failover") return FailOver(prng);
    may_repair_ |= MayNeedRepair(what);
    if (what.starts_with("node-")) return Strike(what, victim, prng);
    world_.trace().Note({EventKind::kCall}, what);
    if (what == "state-save") {
      rollback_.Save();
    } else if (what == "state-roll-back") {
      if (rollback_.has_snapshot()) rollback_.Restore();
    } else if (what == "registry-push") {
      ++site_.registry.pushes;
    } else if (what == "registry-outage") {
      site_.registry.is_up = !site_.registry.is_up;
    } else if (what == "state-age") {
      PassDays(/*only_on_server=*/prng.Chance(1, 5));
    } else {
      operator_.Do(what, prng);
    }
  }

  void PassDays(bool only_on_server) {
    const Duration before = world_.skipped();
    world_.SkipTime({1}, Seconds(24 * 3600) * (only_on_server ? 8 : 4),
                    Milliseconds(10));
    const Duration time = world_.skipped() - before;
    // The first node is on the server's machine.
    if (only_on_server) return site_.nodes[0]->host().SkipTime(time);
    site_.skipped = site_.skipped + time;
    for (const auto& node : site_.nodes) node->host().SkipTime(time);
  }

  // Replaces the copy of a node that is away, and may then undo that on the
  // servers.
  void FailOver(Prng& prng) {
    const auto& rows = tables().VolumesNamed("default", "data");
    VolumeNode* node =
        rows.empty() ? nullptr : site_.FindNode(rows.begin()->first);
    if (node == nullptr) return;
    away_ = rows.begin()->first;
    const std::string fault =
        DrawWord({"node-cut", "node-crash", "node-agent-crash"}, prng);
    Strike(fault, *node, prng.Between(Seconds(4), Seconds(10)), prng);
    DoAfter(prng.Tail(Milliseconds(500)), "state-save");
  }

  void ContinueFailover() {
    const jobs::Host* host = tables().FindHost(away_);
    if (host == nullptr || jobs::IsReady(*host)) return;
    away_.clear();
    DoAfter(Duration(), "volume-promote");
    DoAfter(Milliseconds(100), DrawWord({"volume-promote", "volume-restore",
                                         "volume-adopt", "volume-delete"},
                                        prng_));
    if (prng_.Chance(2, 3))
      DoAfter(prng_.Between(Milliseconds(300), Seconds(2)), "state-roll-back");
  }

  void DoAfter(Duration delay, const std::string& what) {
    if (MayNeedRepair(what) && Skips(what)) return;
    At(world_.now() + delay,
       [this, what] { Do({.what = what, .draw = prng_.Next()}, ""); });
  }

  // About half of the outages outlast the heartbeat timeout.
  void Strike(absl::string_view what, const std::string& victim, Prng& prng) {
    VolumeNode* node = site_.FindNode(victim);
    if (node == nullptr)
      node = site_.nodes[prng.Below(site_.nodes.size())].get();
    const Duration length = prng.Chance(1, 2)
                                ? prng.Tail(Milliseconds(300))
                                : prng.Between(Seconds(2), Seconds(8));
    Strike(what, *node, length, prng);
  }

  void Strike(absl::string_view what, VolumeNode& node, Duration length,
              Prng& prng) {
    using enum AgentHost::Outage;
    AgentHost& host = node.host();
    world_.trace().Note({EventKind::kCall},
                        absl::StrCat(what, " ", host.facts().name(), " ",
                                     length.milliseconds(), "ms"));
    site_.tracks.Note(host.host_id(), absl::StrCat("fault: ", what));
    if (what == "node-agent-crash") return node.Interrupt(kAgent, length);
    if (what == "node-crash") return node.Interrupt(kPower, length);
    if (what == "node-wipe") return node.Interrupt(kDisk, length);
    if (what == "node-reinstall") return node.Interrupt(kReinstall, length);
    if (what == "node-cut")
      return host.route().Cut(length, /*one_way=*/prng.Chance(1, 4));
    if (what == "node-task-kill")
      return host.supervisors().KillOne(prng, /*with_supervisor=*/false);
    node.FillDisk(length);
    if (prng.Chance(1, 2)) host.FailDisk(prng.Between(1, 20));
  }

  void Apply(const raft::Entry& entry) {
    const raft::LogIndex index = entry.id.index;
    fsm::Command outer;
    if (entry.kind != raft::EntryKind::kCommand ||
        !outer.ParseFromString(entry.data))
      return state_.AdvanceTo(index);
    jobs::Command command;
    ReadJobCommand(outer, command);
    site_.Ledger().BeforeEntry(command);
    site_.replicas.BeforeEntry();
    for (const auto& node : site_.nodes) node->images().NoteUnused();
    if (!state_.Apply(index, entry.data).ok()) return state_.AdvanceTo(index);
    state_.DiscardRowEdits();
    if (CompletesRestore(outer)) return OnRestored();
    site_.ledger.AfterEntry(command, index.value());
    site_.replicas.AfterEntry(command);
    ContinueFailover();
    for (const auto& [id, copy] : tables().copies().active) {
      if (copy->modify_index() == index.value()) OnProgress(*copy);
    }
    if (world_.trace().watched()) ShowRows(index.value());
  }

  void OnRestored() {
    world_.trace().Note({EventKind::kPhase}, "restored");
    rollback_.OnRestored();
    site_.ledger.AfterRollback();
    site_.replicas.AfterRollback();
    if (world_.trace().watched()) ShowRows(0);
    if (prng_.Chance(1, 2)) operator_.StartServices();
  }

  void ShowRows(uint64_t since) {
    const auto show = [this](const std::string& host_id, const auto&... text) {
      const jobs::Host* host = tables().FindHost(host_id);
      world_.trace().Show(
          {EventKind::kReply},
          absl::StrCat(text..., " on ",
                       host == nullptr ? "purged" : host->facts().name(), " ",
                       host_id.substr(0, 8)));
    };
    for (const auto& [id, row] : tables().volumes()) {
      if (row.modify_index() < since) continue;
      show(row.host_id(), "copy ", jobs::DirectoryOf(row), " of ", row.name(),
           " is ", jobs::StateName(row.state()),
           jobs::IsLabelled(row) ? ", labelled" : "",
           row.missing() ? ", missing" : "",
           row.deleting() ? ", to be erased" : "");
    }
    for (const auto& [id, one] : tables().operations()) {
      if (one.modify_index() < since || (since == 0 && !jobs::IsActive(one)))
        continue;
      show(one.host_id(), jobs::KindName(one.kind()), " ", id, " ",
           jobs::VolumeOperation::Phase_Name(one.phase()), " ",
           one.result().error());
    }
  }

  std::string WhyNotServed() {
    std::string why = UnmetNodeGoal(site_);
    if (why.empty()) why = UnfinishedVolumeOperation(tables(), healed_index_);
    if (!why.empty()) return why;
    operator_.EndDrains();
    why = UnmetServiceGoal(site_, operator_.services());
    if (why.empty()) return StaleVolumeCopy(site_, healed_write_);
    if (may_repair_) operator_.Repair();
    operator_.ReuniteVolumes();
    operator_.StartServices();
    return why;
  }

  World& world_;
  const EventOwner owner_;
  Prng prng_ = MakeStream(world_.seed(), Stream::kVolumes, 0, 1);
  const uint64_t salt_ = prng_.Next();
  const uint64_t calm_ = uint64_t{1} << prng_.Below(4);
  fsm::ClusterState state_ = fsm::NewClusterState(kStateLimits);
  VolumeSite site_{world_, tables()};
  VolumeOperator operator_{site_, Prng(prng_.Next())};
  StateRollback rollback_{world_};
  std::deque<Operation> deferred_;
  bool is_upgrading_ = prng_.Chance(1, 5);
  std::string away_;  // The node of a failover, until it is marked as down.
  bool may_repair_ = false;
  uint64_t healed_index_ = 0;
  uint32_t healed_write_ = 0;
};

}  // namespace

ClientKind VolumeClientKind(const SwarmOptions& options) {
  return {"volumes",
          HasVolumes(options) ? 1 : 0,
          Milliseconds(250),
          {{"volume-apply", 10},    {"volume-stop", 1},
           {"volume-move", 14},     {"volume-drain", 2},
           {"volume-undrain", 5},   {"volume-backup", 7},
           {"volume-restore", 7},   {"volume-standby", 6},
           {"volume-promote", 8},   {"volume-cancel", 2},
           {"volume-delete", 4},    {"volume-undelete", 6},
           {"volume-adopt", 12},    {"volume-purge-node", 2},
           {"node-agent-crash", 3}, {"node-crash", 3},
           {"node-cut", 4},         {"node-failover", 2},
           {"node-disk-full", 2},   {"node-task-kill", 2},
           {"node-wipe", 1},        {"node-reinstall", 2},
           {"state-save", 5},       {"state-roll-back", 4},
           {"state-age", 2},        {"registry-push", 3},
           {"registry-outage", 2}}};
}

std::unique_ptr<ClusterWorkload> MakeVolumeWorkload(
    World& world, const std::vector<Operation>& operations) {
  return std::make_unique<VolumeWorkload>(world, operations);
}

}  // namespace jaco::sim
