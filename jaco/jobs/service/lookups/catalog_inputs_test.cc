#include "jaco/jobs/service/lookups/catalog_inputs.h"

#include <string>

#include "gtest/gtest.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/testing/job_rig.h"

namespace jaco::jobs {
namespace {

TEST(CatalogInputsTest, AnOlderAgentGetsOnlyTheDefaultNamespace) {
  testing::JobRig rig;
  rig.AddHostWith("attributes { key: 'jaco.agent_level' value: '8' }");
  rig.Do("namespace_put { name: 'team' }");
  Job job = testing::JobOf("a", 1, "services { name: 'db' }");
  rig.Register(job);
  job.set_id(JobKey("team", "a"));
  rig.Register(job);
  rig.Settle();
  for (const auto& [id, one] : rig.tables.allocations()) {
    rig.Report(one,
               "status: CLIENT_STATUS_RUNNING "
               "tasks { name: 't' phase: TASK_PHASE_RUNNING }");
  }
  Host host;
  auto input = testing::Parsed<Input>("kind: KIND_SERVICE name: 'db'");
  CatalogInputs().Update(rig.tables, host, input);
  ASSERT_EQ(input.instances_size(), 1);
  EXPECT_EQ(input.instances(0).job_id(), "a");
  input.clear_instances();
  SetValue(kAgentLevel, "8", host.mutable_facts()->mutable_attributes());
  CatalogInputs().Update(rig.tables, host, input);
  EXPECT_EQ(input.instances_size(), 2);
}

TEST(CatalogInputsTest, ATeamsNodeGetsOnlyTheNamespacesThatRunOnIt) {
  testing::JobRig rig;
  for (int i = 0; i < 2; ++i)
    rig.AddHostWith("attributes { key: 'jaco.agent_level' value: '10' }");
  rig.Do("namespace_put { name: 'team' }");
  Job job = testing::JobOf("a", 1, "services { name: 'db' }");
  rig.Register(job);
  job.set_id(JobKey("team", "a"));
  rig.Register(job);
  rig.Settle();
  for (const auto& [id, one] : rig.tables.allocations()) {
    rig.Report(one,
               "status: CLIENT_STATUS_RUNNING "
               "tasks { name: 't' phase: TASK_PHASE_RUNNING }");
  }
  Host host = *rig.tables.FindHost(rig.Newest(job.id()).host_id());
  host.set_bound_pool("edge");
  auto input = testing::Parsed<Input>("kind: KIND_SERVICE name: 'db'");
  CatalogInputs().Update(rig.tables, host, input);
  ASSERT_EQ(input.instances_size(), 1);
  EXPECT_EQ(input.instances(0).job_id(), job.id());
}

TEST(CatalogInputsTest, TheListOfServicesFollowsChanges) {
  testing::JobRig rig;
  rig.AddHostWith("");
  CatalogInputs catalog;
  const auto list = [&](const std::string& name_space) {
    auto input = testing::Parsed<Input>("kind: KIND_SERVICES");
    input.set_name(name_space);
    catalog.Update(rig.tables, {}, input);
    return input.instances().empty() ? "" : input.instances(0).tags(0);
  };
  for (const std::string tag : {"old", "new"}) {
    rig.Register(
        testing::JobOf("a", 1, "services { name: 'db' tags: '" + tag + "' }"));
    rig.Settle();
    rig.Report(rig.Newest("a"),
               "status: CLIENT_STATUS_RUNNING "
               "tasks { name: 't' phase: TASK_PHASE_RUNNING }");
    EXPECT_EQ(list("default"), tag);
    EXPECT_EQ(list("team"), "");
  }
  rig.Do("job_stop { job_id: 'a' }");
  rig.Settle();
  EXPECT_EQ(list("default"), "");
}

}  // namespace
}  // namespace jaco::jobs
