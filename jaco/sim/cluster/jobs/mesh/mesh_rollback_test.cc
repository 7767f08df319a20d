#include "jaco/sim/cluster/jobs/mesh/mesh_rollback.h"

#include <cstdint>
#include <limits>

#include "gtest/gtest.h"

namespace jaco::sim {
namespace {

TEST(MeshRollbackTest, RulesHoldThroughRestores) {
  for (uint64_t seed = 1; seed <= 8; ++seed) {
    SCOPED_TRACE(seed);
    Trace trace(nullptr);
    World world(seed, {.hosts = 2}, trace);
    while (world.now() < Instant() + Seconds(2)) ASSERT_TRUE(world.Step());
    EXPECT_GT(RunMeshRollback(world, std::numeric_limits<uint64_t>::max()), 0);
    EXPECT_EQ(world.findings().first().value_or(Violation()).detail, "");
  }
}

}  // namespace
}  // namespace jaco::sim
