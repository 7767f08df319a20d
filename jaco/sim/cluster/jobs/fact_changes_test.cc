#include "jaco/sim/cluster/jobs/fact_changes.h"

#include <set>
#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/sim/cluster/jobs/containers/container_jobs.h"
#include "jaco/sim/cluster/jobs/mesh/mesh_jobs.h"
#include "jaco/sim/cluster/jobs/random_jobs.h"
#include "jaco/sim/cluster/jobs/testing/site.h"

namespace jaco::sim {
namespace {

// A new field of HostFacts fails this test until the simulator gives it values.
TEST(FactChangesTest, EveryFactChanges) {
  Prng prng(1);
  const auto draw = [&prng] {
    jobs::HostFacts facts = DrawHost(2, prng);
    AddContainerFacts(2, facts, prng);
    return WithMeshFacts(facts, prng);
  };
  jobs::HostFacts facts = draw();
  std::set<std::string> changed;
  for (int i = 0; i < 1000; ++i)
    changed.insert(ChangeOneFact(Reconfigured(draw(), prng), facts, prng));
  const auto* type = jobs::HostFacts::descriptor();
  for (int i = 0; i < type->field_count(); ++i) {
    const std::string& name = type->field(i)->name();
    EXPECT_THAT(changed, ::testing::Contains(
                             name == "attributes" ? "driver.docker" : name));
  }
}

TEST(AgentLeakTest, AFileThatStaysOpenIsReported) {
  Site site;
  EXPECT_EQ(site.hosts[0]->Leak(), "");
  const auto file =
      site.hosts[0]->files().Open("/agent/x", env::OpenMode::kCreate);
  EXPECT_EQ(site.hosts[0]->Leak(), "h1 keeps 1 open files");
}

}  // namespace
}  // namespace jaco::sim
