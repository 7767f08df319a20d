#include "jaco/jobs/health/health_sweep.h"

#include <gtest/gtest.h>

#include <numeric>

#include "absl/strings/str_cat.h"
#include "jaco/jobs/testing/job_rig.h"
#include "jaco/kv/service/testing/manual_loop.h"

namespace jaco::jobs {
namespace {

class HealthMonitorTest : public ::testing::Test, public testing::JobRig {
 protected:
  // There are no nodes, so each job is blocked and its service is down.
  void AddJobs(size_t count) {
    Job job = testing::JobOf("job", 1, "services { name: 'api' port: '80' }");
    for (size_t i = 0; i < count; ++i) {
      job.set_id(absl::StrCat("job-", tables.jobs().size()));
      Register(job);
    }
    while (!tables.index().due.empty())
      Do(PlanFor(**tables.index().due.begin()));
  }
  size_t CountedJobs() {
    const HealthSummary* const summary = monitor_.Read();
    if (summary == nullptr) return 0;
    return std::reduce(summary->by_health.begin(), summary->by_health.end());
  }

  server::testing::ManualLoop loop_;
  int sweeps_ = 0;
  HealthMonitor monitor_{&loop_, &loop_,
                         [this]() -> const JobTables& { return tables; },
                         [this] { ++sweeps_; }};
};

TEST_F(HealthMonitorTest, ASmallClusterIsAssessedAtEachRead) {
  AddJobs(2);
  EXPECT_EQ(CountedJobs(), 2u);
  AddJobs(1);
  EXPECT_EQ(CountedJobs(), 3u);
  loop_.Advance(Seconds(60));
  EXPECT_EQ(sweeps_, 0);
}

TEST_F(HealthMonitorTest, ALargeClusterIsSweptWhileItHasReaders) {
  constexpr size_t kJobs = HealthSummary::kOfOneKindMax + 7;
  AddJobs(kJobs);
  EXPECT_EQ(monitor_.Read(), nullptr);
  loop_.Advance(Seconds(1));
  ASSERT_EQ(CountedJobs(), kJobs);
  EXPECT_EQ(monitor_.Read()->problems.size(), 2 * HealthSummary::kOfOneKindMax);
  EXPECT_EQ(monitor_.Read()->omitted_problems, 14u);
  EXPECT_EQ(monitor_.Read()->omitted_services, 7u);
  EXPECT_EQ(sweeps_, 1);
  AddJobs(1);
  loop_.Advance(Seconds(3));
  EXPECT_EQ(CountedJobs(), kJobs + 1);
}

TEST_F(HealthMonitorTest, AnOldSummaryIsNotServedAfterSweepsHaveStopped) {
  // Stopped jobs make the 200 sweeps cheap.
  AddJobs(1'001);
  for (size_t i = 0; i < tables.jobs().size(); ++i)
    Do(absl::StrCat("job_stop { job_id: 'job-", i, "' }"));
  EXPECT_EQ(monitor_.Read(), nullptr);
  loop_.Advance(Seconds(610));
  const int before = sweeps_;
  loop_.Advance(Seconds(60));
  EXPECT_EQ(sweeps_, before);
  EXPECT_EQ(monitor_.Read(), nullptr);
}

}  // namespace
}  // namespace jaco::jobs
