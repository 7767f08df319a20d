// Tests that blocking queries notice rows that leave their results.

#include <cstdint>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "gtest/gtest.h"
#include "jaco/jobs/service/jobs.h"
#include "jaco/jobs/testing/job_rig.h"
#include "jaco/sim/cluster/jobs/testing/site.h"

namespace jaco::sim {
namespace {

class JobQueriesTest : public ::testing::Test {
 protected:
  using Kind = jobs::JobTopic::Kind;

  // Starts a query that waits for the next change of the topic.
  void Block(Kind kind, std::string id) {
    const jobs::JobTopic topic{kind, std::move(id)};
    auto& service = site_.Leader().Get<jobs::Jobs>();
    service.Await(
        topic, 0, Duration(), /*stale=*/true,
        [this, &service, topic](const absl::StatusOr<uint64_t>& index) {
          service.Await(topic, *index, Seconds(60), /*stale=*/true,
                        [this](const auto&) { ++woken_; });
        });
    site_.Run(Milliseconds(10));
    EXPECT_EQ(woken_, 0);
  }

  int woken_ = 0;
  Site site_;
};

TEST_F(JobQueriesTest, GarbageCollectionWakesQueries) {
  site_.Submit(jobs::testing::JobOf("web", 2));
  site_.Run(Seconds(1));
  const jobs::Allocation extra = *site_.tables().AllocationsOf("web").at(1);
  site_.Submit(jobs::testing::JobOf("web", 1));
  site_.Run(Seconds(2));
  Block(Kind::kJob, "web");
  Block(Kind::kHost, extra.host_id());
  Block(Kind::kEvaluation, extra.evaluation_id());
  site_.Run(Seconds(10));
  ASSERT_EQ(site_.tables().FindAllocation(extra.id()), nullptr);
  EXPECT_EQ(woken_, 3);
}

TEST(JobQueriesRestartTest, TheIndexStillCoversGarbageCollection) {
  Site site({.snapshot_entries = 1, .hosts = 2});
  const auto index_of_job = [&site] {
    uint64_t result = 0;
    site.world.node(1).server()->Get<jobs::Jobs>().Await(
        {jobs::JobTopic::Kind::kJob, "web"}, 0, Duration(), /*stale=*/true,
        [&](const absl::StatusOr<uint64_t>& index) { result = *index; });
    site.Run(Milliseconds(10));
    return result;
  };
  for (const uint32_t count : {2, 1}) {
    site.Submit(jobs::testing::JobOf("web", count));
    site.Run(Seconds(10));
  }
  const uint64_t before = index_of_job();
  site.Submit(jobs::testing::JobOf("other", 1));
  site.Run(Milliseconds(500));
  site.world.Crash(1, StopKind::kKill, Milliseconds(10));
  site.Run(Seconds(1));
  EXPECT_GE(index_of_job(), before);
}

TEST_F(JobQueriesTest, AnInPlaceUpdateThatDropsAServiceWakesItsQueries) {
  for (const char* id : {"a", "b"}) {
    site_.Submit(jobs::testing::JobOf(id, 1, "services { name: 'web' }"));
  }
  site_.Run(Seconds(2));
  Block(Kind::kService, "web");
  site_.Submit(jobs::testing::JobOf("a", 1));
  site_.Run(Seconds(1));
  ASSERT_EQ(site_.starts, 2);
  ASSERT_EQ(site_.Passing("web"), 1);
  EXPECT_EQ(woken_, 1);
}

}  // namespace
}  // namespace jaco::sim
