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

TEST(CollectorTest, KeepsAWriterUntilTheGroupThatTakesItsDataHasStarted) {
  testing::JobRig rig;
  rig.AddHostWith(
      "attributes { key: 'driver.docker' value: '1' } "
      "attributes { key: 'jaco.agent_level' value: '10' } "
      "attributes { key: 'jaco.allow_host_paths' value: 'true' }");
  Job job = testing::WithTask(
      testing::JobOf("a", 1),
      "driver: 'docker' image: 'i' container { network_mode: 'host' "
      "mounts { kind: KIND_BIND source: '/srv/data' target: '/d' } }");
  rig.Launch(job);
  const std::string writer = rig.Newest("a").id();
  job.mutable_groups(0)->set_name("blue");
  rig.Launch(job);
  const std::string has_run = " tasks { name: 't' start_unix_ms: 1 }";
  rig.Report(rig.Newest("a"), "status: CLIENT_STATUS_COMPLETE" + has_run);
  const auto collected_allocations = [&] {
    const server::JobOptions options;
    Collector collector(options, Instant());
    collector.Force();
    Garbage all;
    do {
      all.MergeFrom(collector.Next(rig.tables, Instant(), rig.now_ms));
    } while (collector.IsBusy());
    return all.allocations();
  };
  EXPECT_THAT(collected_allocations(), ::testing::IsEmpty());
  const std::string stopped =
      rig.tables.AllocationsIn("a", "blue", 0).back()->id();
  job.mutable_groups(0)->set_count(0);
  rig.Launch(job);
  rig.Obey();
  EXPECT_THAT(collected_allocations(), ::testing::IsEmpty());
  job.mutable_groups(0)->set_count(1);
  rig.Launch(job);
  rig.Report(*rig.tables.AllocationsIn("a", "blue", 0).back(),
             "status: CLIENT_STATUS_RUNNING" + has_run);
  EXPECT_THAT(collected_allocations(),
              ::testing::UnorderedElementsAre(writer, stopped));
}

}  // namespace
}  // namespace jaco::jobs
