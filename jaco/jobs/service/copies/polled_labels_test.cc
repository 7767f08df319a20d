#include "jaco/jobs/service/copies/polled_labels.h"

#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/jobs/testing/copy_fixture.h"

namespace jaco::jobs {
namespace {

// The third node has a label with the name of the volume "default/data".
class PolledLabelsTest : public testing::CopyFixture {
 protected:
  PolledLabelsTest() {
    Volume label = LabelOf(First());
    label.set_directory(UuidOf(7, 7));
    polled_ = {{HostId(1), {LabelKey(First())}},
               {HostId(2), {}},
               {HostId(3), {LabelKey(label)}}};
    Do("namespace_put { name: 'red' grants { restricted: true node_pools: "
       "'edge' } }");
  }

  void BindThirdNodeTo(const std::string& pool) {
    Host host = *tables.FindHost(HostId(3));
    host.set_bound_pool(pool);
    tables.Put(host);
  }

  PolledLabels polled_;
};

TEST_F(PolledLabelsTest, ATeamsNodeCannotHoldBackTheNewVolumesOfOthers) {
  const auto expect_only_own_node_to_block = [this] {
    for (const char* pool : {"", "default"}) {
      BindThirdNodeTo(pool);
      EXPECT_THAT(WhyNotToCreate(tables, polled_, First()),
                  ::testing::HasSubstr("node h3"));
    }
    BindThirdNodeTo("edge");
    EXPECT_EQ(WhyNotToCreate(tables, polled_, First()), "");
  };
  expect_only_own_node_to_block();
  polled_.erase(HostId(3));  // The agent never lists its labels.
  expect_only_own_node_to_block();
}

TEST_F(PolledLabelsTest, AVolumeOnATeamsNodeWaitsForThatNode) {
  BindThirdNodeTo("edge");
  polled_.erase(HostId(3));
  Volume placed = First();
  placed.set_host_id(HostId(3));
  EXPECT_THAT(WhyNotToCreate(tables, polled_, placed),
              ::testing::HasSubstr("node h3"));
}

TEST_F(PolledLabelsTest, ATeamsNodeCannotHoldBackTheMovesOfOthers) {
  ASSERT_EQ(Start("MOVE", first_, 2), "");
  for (const std::string pool : {"", "default", "edge"}) {
    BindThirdNodeTo(pool);
    EXPECT_EQ(AwaitsLabels(tables, polled_, *tables.FindOperation(operation_)),
              pool != "edge");
  }
}

}  // namespace
}  // namespace jaco::jobs
