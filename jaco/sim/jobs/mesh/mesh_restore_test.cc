// Rolls a cluster with random stacks back to a snapshot while its agents run.
// Seeds cannot do that, because their other checkers assume that the state
// never goes back.

#include <cstdint>
#include <string>

#include "gtest/gtest.h"
#include "jaco/app/state_resources.h"
#include "jaco/jobs/state/job_state.h"
#include "jaco/ops/backup/backup_api.h"
#include "jaco/sim/checkers/state_limits.h"
#include "jaco/sim/jobs/job_goals.h"
#include "jaco/sim/jobs/mesh/mesh_jobs.h"
#include "jaco/sim/jobs/mesh/mesh_rules.h"
#include "jaco/sim/jobs/testing/site.h"

namespace jaco::sim {
namespace {

class MeshSite final : public Site {
 public:
  // Snapshots are encrypted, and servers only have a keyring if `walk` is set.
  explicit MeshSite(uint64_t seed)
      : Site({.servers = 1, .voter_policy = true, .walk = true, .hosts = 2}),
        prng_(seed) {
    for (const auto& host : hosts) {
      jobs::HostFacts facts = host->facts();
      AddContainerFacts(1, facts, prng_);
      host->SetFacts(WithMeshFacts(facts, prng_));
    }
    Follow(HostTimeout());
  }

  // Lets time pass under the rules.
  void Follow(Duration time) {
    const Instant until = world.now() + time;
    while (world.now() < until && world.Step()) CheckNewEntries();
  }

  void ChangePool() {
    jobs::Command command;
    command.mutable_scheduler_change()->mutable_config()->set_mesh_pool(
        DrawMeshPool(prng_));
    Change(command);
  }

  void ChangeStacks() {
    for (const char* id : {"web0", "web1"}) {
      const jobs::JobVersion* current = tables().FindCurrent(id);
      jobs::Job job = current == nullptr || prng_.Chance(1, 3)
                          ? DrawStack(id, prng_)
                          : current->job();
      VaryMeshFeatures(job, prng_);
      Submit(job);
      Follow(prng_.Between(Milliseconds(10), Seconds(1)));
    }
  }

  // Sometimes moves the nodes to subnets that the snapshot does not know.
  void Disturb() {
    AgentHost& host = *hosts[prng_.Below(hosts.size())];
    const uint64_t kind = prng_.Below(3);
    if (kind == 0) return host.route().Cut(Seconds(5), /*one_way=*/false);
    if (kind == 1) {
      rules_.OnAgentGone(host.host_id());
      return host.Interrupt(AgentHost::Outage::kAgent, Seconds(2));
    }
    for (const char* id : {"web0", "web1"}) {
      jobs::Command command;
      command.mutable_job_stop()->set_job_id(id);
      Change(command);
    }
    ChangePool();
  }

  std::string Save() {
    std::string archive;
    Leader().Get<server::BackupApi>().SaveSnapshot(
        server::Caller::Local(), /*stale=*/false,
        [&archive](const auto& saved) { archive = saved->archive; });
    Follow(Seconds(1));
    return archive;
  }

  void Restore(const std::string& archive) {
    is_restoring_ = true;
    Leader().Get<server::BackupApi>().RestoreSnapshot(
        server::Caller::Local(), {.archive = archive},
        [this](const auto& restored) {
          EXPECT_EQ(restored.status(), absl::OkStatus());
          restored_at_ = restored.ok() ? restored->index : 0;
          is_restoring_ = false;
        });
    Follow(prng_.Between(Milliseconds(100), Seconds(2)));
  }

  // Returns the first violation or what remains unsettled, if anything.
  std::string Settle() {
    std::string why;
    for (int second = 0; second < 60; ++second) {
      Follow(Seconds(1));
      if (const auto& found = world.findings().first()) return found->detail;
      why = UnmetGoal(tables()) + rules_.WhyNotConverged(tables());
      if (why.empty()) break;
    }
    return why;
  }

  void OnAnswered(const std::string& host_id, Instant sent) override {
    rules_.OnAnswered(host_id, sent);
  }

 private:
  void Change(const jobs::Command& command) {
    Leader().Get<server::Jobs>().Change(server::Caller::Local(), command,
                                        [](const auto&) {});
    Follow(HostTimeout());
  }

  void CheckNewEntries() {
    const CommittedLog& log = world.checkers().committed();
    while (state_.applied() < log.last()) {
      const raft::Entry& entry = *log.At(state_.applied().Next()).entry;
      if (entry.kind != raft::EntryKind::kCommand ||
          !state_.Apply(entry.id.index, entry.data).ok()) {
        state_.AdvanceTo(entry.id.index);
      }
      state_.DiscardRowEdits();
      const jobs::JobTables& rows = state_.Get<fsm::JobState>().tables();
      if (is_restoring_ || entry.id.index.value() <= restored_at_) {
        rules_.OnRestore(rows);
      }
      rules_.OnEntry(rows);
    }
  }

  Prng prng_;
  fsm::ClusterState state_ = fsm::NewClusterState(kStateLimits);
  MeshRules rules_{world, hosts};
  bool is_restoring_ = false;
  uint64_t restored_at_ = 0;
};

TEST(MeshRestoreTest, RulesHoldThroughARollback) {
  for (uint64_t seed = 1; seed <= 8; ++seed) {
    SCOPED_TRACE(seed);
    MeshSite site(seed);
    site.ChangePool();
    site.ChangeStacks();
    const std::string archive = site.Save();
    ASSERT_GT(site.starts, 0);
    site.Disturb();
    site.ChangeStacks();
    site.Restore(archive);
    if (seed % 2 == 0) site.ChangeStacks();
    EXPECT_EQ(site.Settle(), "");
  }
}

}  // namespace
}  // namespace jaco::sim
