#include "jaco/jobs/service/lookups/catalog_inputs.h"

#include "gtest/gtest.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/testing/job_rig.h"

namespace jaco::server {
namespace {

TEST(CatalogInputsTest, AnOlderAgentGetsOnlyTheDefaultNamespace) {
  jobs::testing::JobRig rig;
  rig.AddHostWith("attributes { key: 'jaco.agent_level' value: '8' }");
  rig.Do("namespace_put { name: 'team' }");
  jobs::Job job = jobs::testing::JobOf("a", 1, "services { name: 'db' }");
  rig.Register(job);
  job.set_id(jobs::JobKey("team", "a"));
  rig.Register(job);
  rig.Settle();
  for (const auto& [id, one] : rig.tables.allocations()) {
    rig.Report(one,
               "status: CLIENT_STATUS_RUNNING "
               "tasks { name: 't' phase: TASK_PHASE_RUNNING }");
  }
  jobs::Host host;
  auto input =
      jobs::testing::Parsed<jobs::Input>("kind: KIND_SERVICE name: 'db'");
  UpdateCatalogInput(rig.tables, host, input);
  ASSERT_EQ(input.instances_size(), 1);
  EXPECT_EQ(input.instances(0).job_id(), "a");
  input.clear_instances();
  jobs::SetValue(jobs::kAgentLevel, "8",
                 host.mutable_facts()->mutable_attributes());
  UpdateCatalogInput(rig.tables, host, input);
  EXPECT_EQ(input.instances_size(), 2);
}

}  // namespace
}  // namespace jaco::server
