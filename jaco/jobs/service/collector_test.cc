#include "jaco/jobs/service/collector.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "jaco/jobs/testing/job_rig.h"

namespace jaco::jobs {
namespace {

TEST(CollectorTest, KeepsTheLatestFailedRunOfAPeriodicJob) {
  testing::JobRig rig;
  rig.AddHosts(1);
  Job job = testing::JobOf("nightly", 1);
  job.set_type(JOB_TYPE_BATCH);
  job.mutable_periodic()->add_crons("@daily");
  rig.Launch(job);
  std::string runs[2];
  for (std::string& run : runs) {
    run = rig.Do("job_force { job_id: 'nightly' }").child_id();
    rig.Settle();
    rig.Report(rig.Newest(run), "status: CLIENT_STATUS_FAILED");
    rig.Settle();
  }
  const server::JobOptions options;
  Collector collector(options, Instant());
  const auto collect = [&] {
    const Duration age = options.keep_jobs + Seconds(1);
    return collector.Next(rig.tables, Instant() + age,
                          rig.now_ms + age.milliseconds());
  };
  EXPECT_THAT(collect().jobs(), ::testing::ElementsAre(runs[0]));
  collector.Force();
  EXPECT_EQ(collect().jobs_size(), 2);
}

}  // namespace
}  // namespace jaco::jobs
