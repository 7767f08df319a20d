#include "jaco/sim/cluster/jobs/secrets/credential_rules.h"

#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/jobs/testing/job_rig.h"
#include "jaco/sim/cluster/jobs/testing/site.h"
#include "jaco/sim/cluster/world/testing/world_runner.h"

namespace jaco::sim {
namespace {

// A real agent runs a task with a Vault token and a leased secret.
class CredentialRulesTest : public ::testing::Test, public Site {
 protected:
  CredentialRulesTest() {
    jobs::HostFacts facts = hosts[0]->facts();
    jobs::SetValue(jobs::kHasVault, "true", facts.mutable_attributes());
    hosts[0]->SetFacts(facts);
    hosts[0]->set_devices(&link_);
    RestartAgents();
    Site::Run(Seconds(3));
    jobs::Job job = jobs::testing::JobOf("web", 1);
    jobs::Task& task = *job.mutable_groups(0)->mutable_tasks(0);
    const jobs::Task plain = task;
    for (Prng prng(1); !task.has_vault(); AddCredentials(task, prng))
      task = plain;
    Submit(job);
    Site::Run(Seconds(3));
  }
  ~CredentialRulesTest() override { hosts.clear(); }

  ProgramBehavior OnStart(const agent::ProcessId& id,
                          const agent::ProcessSpec& spec) override {
    for (const agent::TaskFile& file : spec.files) OnWrite(id, file);
    return Site::OnStart(id, spec);
  }
  void OnWrite(const agent::ProcessId& id,
               const agent::TaskFile& file) override {
    rules_.OnWrite(id, file);
  }

  Credentials InUse() const {
    Credentials in_use;
    rules_.AddInUse(in_use);
    return in_use;
  }
  std::string InvariantAfterAMinute() {
    OutliveCredentials(runner_, world, [this] { return InUse(); });
    return world.findings().first().value_or(Violation()).invariant;
  }

  SimVault vault_{world, /*clocks_are_right=*/true};
  SimVaultLink link_{vault_, Prng(1)};
  CredentialRules rules_{vault_, world.findings()};
  WorldRunner runner_{world};
};

TEST_F(CredentialRulesTest, TheAgentRenewsAndReplacesEverything) {
  ASSERT_GE(InUse().size(), 2);
  EXPECT_EQ(InvariantAfterAMinute(), "");
  EXPECT_THAT(vault_.ValidToken(), ::testing::HasSubstr("Vault keeps"));
}

TEST_F(CredentialRulesTest, ReportsAnExpiry) {
  world.queue().Schedule(world.now() + Seconds(20), kWorldOwner,
                         {EventKind::kClient},
                         [this] { hosts[0]->Stop(AgentHost::Outage::kAgent); });
  EXPECT_EQ(InvariantAfterAMinute(), "expired_in_use");
}

TEST_F(CredentialRulesTest, ReportsTheTokenOfAnotherTask) {
  rules_.OnWrite({"other", "t", 1}, {"secrets/vault_token", "token-0"});
  EXPECT_EQ(world.findings().first().value_or(Violation()).invariant,
            "task_secret");
}

}  // namespace
}  // namespace jaco::sim
