// Tests version tags, dynamic node meta, skipped delays and placement scores.

#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/jobs/state/garbage.h"
#include "jaco/jobs/testing/job_rig.h"

namespace jaco::jobs {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using testing::JobOf;

class LabelsTest : public ::testing::Test, public testing::JobRig {
 protected:
  std::string Tag(const std::string& fields) {
    return ErrorOf(absl::StrCat("job_tag { job_id: 'a' ", fields, " }"));
  }
  std::string Override(const std::string& fields) {
    return ErrorOf(absl::StrCat("host_meta { host_id: '", HostId(1),
                                "' overrides { ", fields, " } }"));
  }
  std::vector<uint64_t> Numbers() const {
    std::vector<uint64_t> numbers;
    for (const uint64_t index : tables.FindJob("a")->versions())
      numbers.push_back(tables.FindVersion(index)->number());
    return numbers;
  }
};

TEST_F(LabelsTest, TagKeepsItsVersionAndItsJob) {
  Register(JobOf("a", 0));
  EXPECT_EQ(Tag("name: 'gold'"), "");
  for (uint32_t count = 1; count < 9; ++count) Register(JobOf("a", count));
  EXPECT_THAT(Numbers(), ElementsAre(0, 3, 4, 5, 6, 7, 8));
  EXPECT_THAT(Tag("name: 'gold'"), HasSubstr("already exists"));
  Do("job_stop { job_id: 'a' }");
  Settle();
  EXPECT_FALSE(IsGarbage(tables, *tables.FindJob("a")));
  EXPECT_EQ(Tag("name: 'gold' remove: true"), "");
  EXPECT_TRUE(IsGarbage(tables, *tables.FindJob("a")));
  Register(JobOf("a", 1));
  EXPECT_THAT(Numbers(), ElementsAre(5, 6, 7, 8, 9, 10));
}

TEST_F(LabelsTest, TagsAreLimited) {
  for (uint32_t i = 0; i < 64; ++i) {
    Register(JobOf("a", i));
    ASSERT_EQ(Tag(absl::StrCat("name: 'v", i, "'")), "");
  }
  EXPECT_EQ(Tag("name: 'renamed'"), "");
  Register(JobOf("a", 0));
  EXPECT_THAT(Tag("name: 'more'"), HasSubstr("at most 64"));
  EXPECT_THAT(Tag("name: 'a/b'"), HasSubstr("no slashes"));
}

TEST_F(LabelsTest, OverridesOutliveRegistrations) {
  Command start = RegisterHostCommand(1);
  SetValue("rack", "1",
           start.mutable_host_register()->mutable_facts()->mutable_meta());
  Do(start);
  EXPECT_EQ(Override("key: 'rack'"), "");
  EXPECT_EQ(Override("key: 'zone' value: 'a'"), "");
  EXPECT_FALSE(WouldChangeHost(tables, start.host_register()));
  start.mutable_host_register()->set_start_count(2);
  Do(start);
  const Pairs meta = tables.FindHost(HostId(1))->facts().meta();
  ASSERT_EQ(meta.size(), 1);
  EXPECT_EQ(meta[0].key(), "zone");
  EXPECT_THAT(Override("key: 'a..b'"), HasSubstr("is invalid"));
  EXPECT_THAT(Override("key: 'a' value: '" + std::string(9000, 'x') + "'"),
              HasSubstr("limit is 8192"));
}

TEST_F(LabelsTest, SkippedDelayAppliesOnlyToItsOwnStop) {
  AddHosts(1);
  Launch(JobOf("a", 1));
  Launch(JobOf("b", 1));
  Do("job_stop { job_id: 'a' no_shutdown_delay: true }");
  Register(JobOf("a", 1));
  Do("job_stop { job_id: 'a' }");
  Do("job_evaluate { job_id: 'b' }");
  Do("job_stop { job_id: 'b' no_shutdown_delay: true purge: true }");
  Settle();
  EXPECT_FALSE(Newest("a").no_shutdown_delay());
  EXPECT_TRUE(Newest("b").no_shutdown_delay());
}

TEST_F(LabelsTest, ScoresExplainTheChoice) {
  AddHosts(4);
  Launch(JobOf("a", 2,
               "affinities { weight: 50 condition { operand: '=' "
               "left: '${node.unique.name}' right: 'h3' } }"));
  EXPECT_EQ(Layout("a"), "h3 h3");
  EXPECT_EQ(
      Newest("a", 1).scores().ShortDebugString(),
      absl::StrCat("nodes { affinity: 1000000 siblings: 1 load: 100000 } ",
                   "nodes { host_id: \"", HostId(1), "\" } nodes { host_id: \"",
                   HostId(2), "\" } hosts: 4 evaluated: 4"));
}

}  // namespace
}  // namespace jaco::jobs
