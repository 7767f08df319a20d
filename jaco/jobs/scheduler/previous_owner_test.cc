// Tests groups that take over a path or a static volume of another group.

#include "jaco/jobs/scheduler/previous_owner.h"

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/jobs/scheduler/scheduler.h"
#include "jaco/jobs/testing/job_rig.h"

namespace jaco::jobs {
namespace {

using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;

// Each node has the static volume "data" at /srv/data.
class PreviousOwnerTest : public ::testing::Test, public testing::JobRig {
 protected:
  PreviousOwnerTest() {
    for (int i = 0; i < 3; ++i) {
      AddHostWith(
          "attributes { key: 'driver.docker' value: '1' } "
          "attributes { key: 'jaco.agent_level' value: '10' } "
          "attributes { key: 'jaco.allow_host_paths' value: 'true' } "
          "volumes { name: 'data' path: '/srv/data/' }");
    }
  }

  // `place` is a path, or the fields of a `volume` block.
  static Job JobWith(const std::string& name, const std::string& place) {
    Job job = testing::WithTask(
        testing::JobOf("a", 1),
        "driver: 'docker' image: 'i' container { network_mode: 'host' }");
    Group& group = *job.mutable_groups(0);
    group.set_name(name);
    if (place.starts_with('/')) {
      *group.mutable_tasks(0)->mutable_container()->add_mounts() =
          testing::Parsed<Mount>("kind: KIND_BIND target: '/d' source: '" +
                                 place + "'");
    } else {
      *group.add_volumes() =
          testing::Parsed<VolumeRequest>("name: 'v' " + place);
    }
    return job;
  }

  static Job WithImage(Job job, const std::string& image) {
    job.mutable_groups(0)->mutable_tasks(0)->set_image(image);
    return job;
  }

  static Job BlueBesideStatelessGroup(const std::string& place = "/srv/data") {
    Job job = JobWith("blue", place);
    *job.add_groups() = testing::JobOf("a", 1).groups(0);
    return job;
  }

  // A group with a count of 0 keeps its last allocation.
  static Job WriterBesideStoppedBlue() {
    Job job = JobWith("g", "/srv/data");
    *job.add_groups() = JobWith("blue", "/srv/data").groups(0);
    job.mutable_groups(1)->set_count(0);
    return job;
  }

  std::string NodeOf(const std::string& group) const {
    return tables.AllocationsIn("a", group, 0).back()->host_id();
  }

  void MarkAsRun(Allocation allocation) {
    allocation.add_tasks()->set_start_unix_ms(1);
    tables.Put(std::move(allocation));
  }

  void MarkAsRun(const std::string& group) {
    MarkAsRun(*tables.AllocationsIn("a", group, 0).back());
  }

  // Runs "blue", and renames it to "g" while its node is ineligible. Returns
  // that node.
  std::string RenameOntoAnotherNode() {
    Launch(JobWith("blue", "/srv/data"));
    MarkAsRun("blue");
    const std::string first = NodeOf("blue");
    Do("host_eligibility { host_id: '" + first + "' }");
    Launch(JobWith("g", "/srv/data"));
    EXPECT_NE(NodeOf("g"), first);
    Do("host_eligibility { host_id: '" + first + "' eligible: true }");
    return first;
  }

  // Runs "blue", and then "g" in its place on another node. Returns that node.
  std::string ReplaceBlueOnAnotherNode() {
    Launch(JobWith("blue", "/srv/data"));
    const std::string first = NodeOf("blue");
    Do("host_eligibility { host_id: '" + first + "' }");
    Launch(WriterBesideStoppedBlue());
    Obey();
    MarkAsRun("blue");
    MarkAsRun("g");
    EXPECT_NE(NodeOf("g"), first);
    Do("host_eligibility { host_id: '" + first + "' eligible: true }");
    return NodeOf("g");
  }

  // Runs "g", and gives its path to a "blue" on another node, while "g" stays
  // in the job and moves too. Returns the node of the data.
  std::string HandOverToAnotherNode(const std::string& place = "/srv/data") {
    Launch(JobWith("g", place));
    const std::string id = Newest("a").id();
    Job job = BlueBesideStatelessGroup(place);
    *job.add_constraints() = testing::Parsed<Constraint>(
        "left: '${node.unique.id}' operand: '!=' right: '" + NodeOf("g") + "'");
    Launch(job);
    Obey();
    const Allocation writer = *tables.FindAllocation(id);
    MarkAsRun(writer);
    EXPECT_NE(NodeOf("blue"), writer.host_id());
    EXPECT_NE(NodeOf("g"), writer.host_id());
    return writer.host_id();
  }

  bool WarnsOfData(const Job& job) const {
    return ::testing::Matches(Contains(
        HasSubstr("without the data that group \"g\" has in /srv/data on")))(
        DryRun(tables, job, now_ms).warnings);
  }
};

TEST_F(PreviousOwnerTest, ARenamedGroupGoesToTheNodeOfItsData) {
  Launch(JobWith("g", "/srv/data"));
  int renames = 0;
  for (const char* place :
       {"/srv/data", "source: 'data'", "source: 'data'", "/srv/data/pg"}) {
    const std::string name = absl::StrCat("g", ++renames);
    Launch(JobWith(name, place));
    EXPECT_EQ(NodeOf(name), NodeOf("g")) << place;
  }
}

TEST_F(PreviousOwnerTest, ARevertedGroupReturnsToItsOwnData) {
  const std::string first = RenameOntoAnotherNode();
  EXPECT_FALSE(WarnsOfData(JobWith("blue", "/srv/data")));
  MarkAsRun("g");
  EXPECT_TRUE(WarnsOfData(JobWith("blue", "/srv/data")));
  Launch(JobWith("blue", "/srv/data"));
  EXPECT_EQ(NodeOf("blue"), first);
}

TEST_F(PreviousOwnerTest, AGroupThatNeverStartedHasNoData) {
  const std::string first = RenameOntoAnotherNode();
  Launch(JobWith("red", "/srv/data"));
  EXPECT_EQ(NodeOf("red"), first);
}

TEST_F(PreviousOwnerTest, ARenameThatNeverStartedCanBeRepeated) {
  const std::string first = RenameOntoAnotherNode();
  Launch(JobWith("blue", "/srv/data"));
  Launch(JobWith("g", "/srv/data"));
  EXPECT_EQ(NodeOf("g"), first);
}

TEST_F(PreviousOwnerTest, AHandoverToAnExistingGroupCanBeRepeated) {
  Launch(BlueBesideStatelessGroup());
  MarkAsRun("blue");
  MarkAsRun("g");
  const std::string first = NodeOf("blue");
  Do("host_eligibility { host_id: '" + first + "' }");
  Launch(JobWith("g", "/srv/data"));
  EXPECT_NE(NodeOf("g"), first);
  Do("host_eligibility { host_id: '" + first + "' eligible: true }");
  Launch(WithImage(JobWith("g", "/srv/data"), "corrected"));
  EXPECT_EQ(NodeOf("g"), first);
}

TEST_F(PreviousOwnerTest, AGroupKeepsItsNodeAfterItsLastRunIsCollected) {
  const std::string node = ReplaceBlueOnAnotherNode();
  const std::string has_run = Newest("a").id();
  Launch(WithImage(WriterBesideStoppedBlue(), "missing"));
  Obey();
  Do("garbage { allocations: '" + has_run + "' }");
  ASSERT_EQ(tables.FindAllocation(has_run), nullptr);
  Report(Newest("a"), "status: CLIENT_STATUS_FAILED");
  Launch(WithImage(WriterBesideStoppedBlue(), "corrected"));
  EXPECT_EQ(NodeOf("g"), node);
}

TEST_F(PreviousOwnerTest, AGroupKeepsItsNodeIfTheAgentForgetsThatItRan) {
  const std::string node = ReplaceBlueOnAnotherNode();
  const std::string forgotten = Newest("a").id();
  Report(Newest("a"), "status: CLIENT_STATUS_LOST");
  Settle();
  ASSERT_NE(Newest("a").id(), forgotten);
  EXPECT_EQ(NodeOf("g"), node);
}

TEST_F(PreviousOwnerTest, ARevertedHandoverReturnsToTheFirstData) {
  const std::string first = HandOverToAnotherNode();
  MarkAsRun("g");
  MarkAsRun("blue");
  Launch(JobWith("g", "/srv/data"));
  EXPECT_EQ(NodeOf("g"), first);
  Launch(WithImage(JobWith("g", "/srv/data"), "corrected"));
  EXPECT_EQ(NodeOf("g"), first);
}

TEST_F(PreviousOwnerTest, AHandoverCanBeRevertedIfNeitherGroupHasStarted) {
  const std::string first = HandOverToAnotherNode();
  Launch(JobWith("g", "/srv/data"));
  EXPECT_EQ(NodeOf("g"), first);
}

TEST_F(PreviousOwnerTest, AHandoverOfAStaticVolumeCanBeReverted) {
  const std::string first = HandOverToAnotherNode("source: 'data'");
  Launch(JobWith("g", "source: 'data'"));
  EXPECT_EQ(NodeOf("g"), first);
}

TEST_F(PreviousOwnerTest, AHandoverCanBeRevertedIfTheNewOwnerHasNotStarted) {
  const std::string first = HandOverToAnotherNode();
  MarkAsRun("g");
  Launch(JobWith("g", "/srv/data"));
  EXPECT_EQ(NodeOf("g"), first);
}

TEST_F(PreviousOwnerTest, AHandoverCanBeRevertedAfterScalingTheNewOwnerDown) {
  const std::string first = HandOverToAnotherNode();
  Job job = tables.FindCurrent("a")->job();
  job.mutable_groups(0)->set_count(0);
  Launch(job);
  Launch(JobWith("g", "/srv/data"));
  EXPECT_EQ(NodeOf("g"), first);
}

TEST_F(PreviousOwnerTest, AWriterDoesNotAwaitAStoppedGroupBesideTheNewOwner) {
  Job job = WriterBesideStoppedBlue();
  Launch(job);
  job.mutable_groups(0)->set_name("red");
  Launch(job);
  Obey();
  MarkAsRun("g");
  EXPECT_TRUE(AwaitsNewOwner(tables, Newest("a")));
  MarkAsRun("red");
  EXPECT_FALSE(AwaitsNewOwner(tables, Newest("a")));
}

TEST_F(PreviousOwnerTest, AGroupThatHasSharedTheDataIsNoNewOwner) {
  Job job = WriterBesideStoppedBlue();
  job.mutable_groups(1)->set_count(1);
  Launch(job);
  EXPECT_THAT(NewOwners(tables, BlueBesideStatelessGroup(), Newest("a")),
              IsEmpty());
}

TEST_F(PreviousOwnerTest, AGroupOnEveryNodeIsANewOwnerThatNobodyAwaits) {
  Launch(JobWith("g", "/srv/data"));
  Job job = JobWith("blue", "/srv/data");
  job.mutable_groups(0)->set_every_node(true);
  Launch(job);
  MarkAsRun("g");
  EXPECT_THAT(NewOwners(tables, job, Newest("a")), SizeIs(1));
  EXPECT_FALSE(AwaitsNewOwner(tables, Newest("a")));
}

TEST_F(PreviousOwnerTest, ARenameThatIsLostBeforeItStartsGoesToTheData) {
  const std::string first = RenameOntoAnotherNode();
  Do("expiries { silent_hosts: '" + NodeOf("g") + "' }");
  Settle();
  EXPECT_EQ(NodeOf("g"), first);
}

TEST_F(PreviousOwnerTest, AGroupThatMovedWhileReadOnlyKeepsItsNewNode) {
  Launch(JobWith("g", "source: 'data'"));
  MarkAsRun("g");
  const std::string first = NodeOf("g");
  Do("host_eligibility { host_id: '" + first + "' }");
  Launch(JobWith("g", "source: 'data' read_only: true"));
  const std::string second = NodeOf("g");
  ASSERT_NE(second, first);
  Do("host_eligibility { host_id: '" + first + "' eligible: true }");
  const std::string reader = Newest("a").id();
  Report(Newest("a"), "status: CLIENT_STATUS_FAILED");
  Launch(JobWith("g", "source: 'data'"));
  ASSERT_NE(Newest("a").id(), reader);
  EXPECT_EQ(NodeOf("g"), second);
}

// The owner's run may have been garbage-collected after a failed update.
TEST_F(PreviousOwnerTest, AnExistingGroupFollowsAnOwnerWithoutAKnownRun) {
  Launch(BlueBesideStatelessGroup());
  MarkAsRun("g");
  ASSERT_NE(NodeOf("g"), NodeOf("blue"));
  Launch(JobWith("g", "/srv/data"));
  EXPECT_EQ(NodeOf("g"), NodeOf("blue"));
}

TEST_F(PreviousOwnerTest, TheFirstGroupLeavesRoomForTheSecond) {
  const auto with_large_tasks = [](Job job) {
    for (Group& group : *job.mutable_groups())
      group.mutable_tasks(0)->set_memory_mb(400);
    return job;
  };
  Launch(with_large_tasks(JobWith("g", "/srv/data")));
  MarkAsRun("g");
  const std::string first = NodeOf("g");
  Job job = with_large_tasks(BlueBesideStatelessGroup());
  job.mutable_groups()->SwapElements(0, 1);
  Launch(job);
  EXPECT_EQ(NodeOf("blue"), first);
}

TEST_F(PreviousOwnerTest, AnUnrelatedPathDoesNotChooseTheNode) {
  Launch(JobWith("g", "/srv/data"));
  Launch(JobWith("db", "/srv/other"));
  EXPECT_NE(NodeOf("db"), NodeOf("g"));
}

TEST_F(PreviousOwnerTest, APlanWarnsIfAGroupCannotGoToItsData) {
  Launch(JobWith("g", "/srv/data"));
  EXPECT_FALSE(WarnsOfData(JobWith("db", "/srv/data")));
  Do("host_eligibility { host_id: '" + NodeOf("g") + "' }");
  EXPECT_TRUE(WarnsOfData(JobWith("db", "/srv/data")));
  EXPECT_TRUE(WarnsOfData(JobWith("db", "source: 'data'")));
  EXPECT_FALSE(WarnsOfData(JobWith("db", "source: 'data' read_only: true")));
  EXPECT_FALSE(WarnsOfData(JobWith("db", "/srv/other")));
  Job shared = JobWith("g", "/srv/data");
  *shared.add_groups() = JobWith("db", "/srv/data").groups(0);
  EXPECT_FALSE(WarnsOfData(shared));
}

}  // namespace
}  // namespace jaco::jobs
