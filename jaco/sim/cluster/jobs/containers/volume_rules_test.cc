// Tests that the volume rules detect violations.

#include "jaco/sim/cluster/jobs/containers/volume_rules.h"

#include <set>
#include <string>

#include "gtest/gtest.h"
#include "jaco/jobs/testing/job_rig.h"

namespace jaco::sim {
namespace {

// A job with a sticky disk is the only writer of a volume on the first node.
class VolumeRulesTest : public ::testing::Test, public jobs::testing::JobRig {
 protected:
  VolumeRulesTest() {
    AddHosts(2);
    Do("volume_put { volume { name: 'data' host_id: '" + HostId(1) +
       "' access_modes: 'single-node-single-writer' } }");
    Launch(jobs::testing::JobOf(
        "a", 1, "sticky_disk: true volumes { name: 'v' source: 'data' }"));
    Report(Newest("a"),
           "status: CLIENT_STATUS_RUNNING tasks { start_unix_ms: 1 }");
    EXPECT_EQ(Violated(), "");
    second_ = Newest("a");
    second_.set_id("second");
    second_.set_serial(second_.serial() + 1);
  }

  std::string Violated(const std::set<std::string>& deletions = {}) {
    CheckVolumeRules(tables, ReadJobChanges(tables, rows.rows().changes()),
                     deletions, findings_);
    rows.rows().TakeEdits();
    return findings_.first() ? findings_.first()->invariant : "";
  }

  jobs::Allocation second_;
  Findings findings_;
};

TEST_F(VolumeRulesTest, SecondWriter) {
  tables.Put(second_);
  EXPECT_EQ(Violated(), "volume_writer");
}

TEST_F(VolumeRulesTest, SecondUserOfADevice) {
  jobs::Allocation first = Newest("a");
  for (jobs::Allocation* one : {&first, &second_}) {
    one->add_devices()->add_instances("acme.test/gpu=0");
    tables.Put(*one);
  }
  EXPECT_EQ(Violated(), "job_fit");
}

TEST_F(VolumeRulesTest, AwayFromItsVolume) {
  second_.set_host_id(HostId(2));
  tables.Put(second_);
  EXPECT_EQ(Violated(), "volume_placement");
}

TEST_F(VolumeRulesTest, SuccessorWithoutTheDisk) {
  second_.set_previous_id(Newest("a").id());
  tables.Put(second_);
  EXPECT_EQ(Violated(), "volume_disk");
}

TEST_F(VolumeRulesTest, VolumeDeletedWhileInUse) {
  const jobs::Volume volume = tables.volumes().begin()->second;
  tables.Remove(volume);
  EXPECT_EQ(Violated({volume.id()}), "volume_lost");
}

TEST_F(VolumeRulesTest, NodeWithAVolumeRemovedWithoutARequest) {
  Do("host_purge { host_id: '" + HostId(1) + "' }");
  EXPECT_EQ(Violated(), "volume_lost");
}

}  // namespace
}  // namespace jaco::sim
