// Tests dependencies between groups, and groups that may complete.

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "jaco/jobs/state/garbage.h"
#include "jaco/jobs/state/volumes.h"
#include "jaco/jobs/testing/job_rig.h"

namespace jaco::jobs {
namespace {

// In job "a", the group "web" depends on the group "g".
class DependenciesTest : public ::testing::Test, public testing::JobRig {
 protected:
  static constexpr char kStarted[] =
      "status: CLIENT_STATUS_RUNNING tasks { name: 't' start_unix_ms: 1 }";
  static constexpr char kHealthy[] =
      "status: CLIENT_STATUS_RUNNING healthy: true "
      "tasks { name: 't' start_unix_ms: 1 phase: TASK_PHASE_RUNNING }";
  static constexpr char kDone[] =
      "status: CLIENT_STATUS_COMPLETE succeeded: true";
  static constexpr char kFailed[] = "status: CLIENT_STATUS_FAILED";

  DependenciesTest() { AddHosts(2); }

  static Job Stack(const std::string& condition, const std::string& program,
                   const std::string& update = "") {
    Job job = testing::WithTask(
        testing::JobOf("a", 1,
                       "may_complete: true update { max_parallel: 1 "
                       "healthy_deadline_ns: 5 progress_deadline_ns: 9 " +
                           update + " }"),
        "args: '" + program + "'");
    Group web = job.groups(0);
    web.set_name("web");
    *web.add_dependencies() = testing::Parsed<Dependency>(
        "group: 'g' condition: CONDITION_" + condition);
    *job.add_groups() = std::move(web);
    return job;
  }

  const Allocation& Web() const {
    return *tables.AllocationsIn("a", "web", 0).back();
  }
  void Tell(const Allocation& allocation, const std::string& report) {
    Report(allocation, report);
    Settle();
  }
  void Step() {
    Obey();
    Settle();
  }
  const Deployment& Latest() const {
    return *tables.FindDeployment(*tables.FindCurrent("a"));
  }
  // Returns the group and program of each live allocation.
  std::string Running() const {
    std::string text;
    for (const Allocation* one : tables.AllocationsOf("a")) {
      if (!IsLive(*one)) continue;
      absl::StrAppend(&text, text.empty() ? "" : " ", one->group(), ":",
                      tables.GroupOf(*one).tasks(0).args(0));
    }
    return text;
  }
};

TEST_F(DependenciesTest, WaitsUntilEveryReplicaMeetsTheCondition) {
  const struct {
    const char *condition, *too_little, *enough;
  } cases[] = {{"STARTED", "status: CLIENT_STATUS_PENDING", kStarted},
               {"HEALTHY", kStarted, kHealthy},
               {"HEALTHY", kStarted, kDone},
               {"COMPLETED", kHealthy, kDone},
               {"COMPLETED is_optional: true", kHealthy, kFailed}};
  for (const auto& [condition, too_little, enough] : cases) {
    for (const JobType type : {JOB_TYPE_SERVICE, JOB_TYPE_BATCH}) {
      SCOPED_TRACE(absl::StrCat(condition, " ", TypeName(type)));
      Job job = Stack(condition, "1");
      job.set_type(type);
      for (Group& group : *job.mutable_groups()) {
        group.set_count(2);
        group.set_may_complete(!IsBatch(type));
        group.clear_update();
      }
      Launch(job);
      Tell(Newest("a", 0), enough);
      Tell(Newest("a", 1), too_little);
      EXPECT_TRUE(tables.IndexOfGroup("a", "web").live.empty());
      Tell(Newest("a", 1), enough);
      EXPECT_FALSE(tables.IndexOfGroup("a", "web").live.empty());
      Do("job_stop { job_id: 'a' purge: true }");
      Settle();
      Step();
    }
  }
}

TEST(HandoverTest, OnlyDataThatIsNotSharedIsHandedOver) {
  const auto job = [](const std::map<std::string, std::string>& paths) {
    Job result;
    for (const auto& [name, path] : paths) {
      *result.add_groups() = testing::Parsed<Group>(absl::StrCat(
          "name: '", name, "' count: 1 tasks { container { mounts { ",
          "kind: KIND_BIND source: '", path, "' } } }"));
    }
    return result;
  };
  const auto hands_over = [&](const char* before, const char* after,
                              const char* third = "/other") {
    return HandsOverVolume(job({{"a", before}, {"c", third}}),
                           job({{"b", after}, {"c", third}}), "a");
  };
  EXPECT_TRUE(hands_over("/x", "//x/"));
  EXPECT_TRUE(hands_over("/x", "/x/./pg"));
  EXPECT_TRUE(hands_over("/x/a/../pg", "/x/pg"));
  EXPECT_TRUE(hands_over("/x/pg", "/x"));
  EXPECT_TRUE(hands_over("/x/pg", "/x/pg", "/x"));
  EXPECT_FALSE(hands_over("/x/pg", "/y", "/x"));
  for (const char* path : {"/dev/shm/pg", "/x/${NOMAD_JOB_NAME}"})
    EXPECT_TRUE(hands_over(path, path)) << path;
  for (const char* path : {"/run/docker.sock", "/x/${NOMAD_GROUP_NAME}"})
    EXPECT_FALSE(hands_over(path, path)) << path;
  EXPECT_FALSE(hands_over("/x", "/xy"));
  EXPECT_FALSE(hands_over("/x", "/x", "/x"));
  EXPECT_FALSE(hands_over("/etc/localtime", "/etc/localtime"));
}

TEST_F(DependenciesTest, AWaitingGroupStopsIfItHandsOverAVolume) {
  AddHostWith(
      "attributes { key: 'driver.docker' value: '1' } "
      "attributes { key: 'jaco.agent_level' value: '10' }");
  const auto stack = [](const std::string& program,
                        const std::set<std::string>& writers) {
    Job job = Stack("HEALTHY", program);
    for (Group& group : *job.mutable_groups()) {
      Task& task = *group.mutable_tasks(0);
      task.MergeFrom(testing::Parsed<Task>(
          "driver: 'docker' image: 'i' container { network_mode: 'host' }"));
      if (!writers.contains(group.name())) continue;
      *task.mutable_container()->add_mounts() = testing::Parsed<Mount>(
          "kind: KIND_VOLUME target: '/d' source: 'data'");
    }
    return job;
  };
  const auto finish = [this] {
    for (int i = 0; i < 4; ++i) Step();
  };
  const auto update = [&](const Job& job) {
    Register(job);
    Settle();
    return Running();
  };
  Launch(stack("1", {"web"}));
  finish();
  EXPECT_EQ(update(stack("2", {"g"})), "g:2");
  finish();
  EXPECT_EQ(Running(), "g:2 web:2");
  // Groups that are meant to share the volume take their turns.
  EXPECT_EQ(update(stack("3", {"g", "web"})), "g:3 web:2");
  finish();
  EXPECT_EQ(update(stack("4", {"g"})), "g:4 web:3");
}

TEST_F(DependenciesTest, StartsTheProgressDeadlineAfterTheWait) {
  Launch(Stack("HEALTHY", "1"));
  const auto stall = [this](uint64_t index) {
    Do(absl::StrCat("expiries { stalls { group: 'web' deployment_id: '",
                    Latest().id(), "' progress_index: ", index, " } }"));
    return Latest().status();
  };
  const uint64_t begun = Latest().groups(1).progress_index();
  EXPECT_EQ(stall(begun), DEPLOYMENT_STATUS_RUNNING);
  Obey();
  EXPECT_EQ(stall(begun), DEPLOYMENT_STATUS_RUNNING);
  EXPECT_EQ(stall(Latest().groups(1).progress_index()),
            DEPLOYMENT_STATUS_FAILED);
}

TEST_F(DependenciesTest, ReplacesAnAllocationWhileItsDependencyIsDown) {
  Launch(Stack("HEALTHY", "1"));
  Step();
  Tell(Newest("a"), kFailed);
  Do("expiries { silent_hosts: '" + Web().host_id() + "' }");
  Settle();
  EXPECT_EQ(Running(), "web:1");
}

TEST_F(DependenciesTest, ThePlanThatEndsAWaitPlacesNoOldVersion) {
  Job job = Stack("STARTED", "1");
  Launch(job);
  Tell(Newest("a"), kHealthy);
  job.mutable_groups(1)->mutable_tasks(0)->set_args(0, "2");
  Register(job);
  Do("allocation_stop { id: '" + Web().id() + "' }");
  Settle();
  EXPECT_EQ(Running(), "g:1 web:2");
  EXPECT_EQ(tables.AllocationsIn("a", "web", 0).size(), 2U);
}

TEST_F(DependenciesTest, RerunsAMigrationBeforeItsDependentIsReplaced) {
  AddHostWith("attributes { key: 'jaco.agent_level' value: '10' }");
  Job job = Stack("COMPLETED", "1");
  job.mutable_groups(0)->set_rerun_for_dependents(true);
  Launch(job);
  Tell(Newest("a"), kDone);
  Step();
  job.mutable_groups(1)->mutable_tasks(0)->set_args(0, "2");
  Launch(job);
  EXPECT_EQ(Running(), "g:1 web:1");
  Tell(Newest("a"), kDone);
  for (int i = 0; i < 3; ++i) Step();
  EXPECT_EQ(Running(), "web:2");
  EXPECT_EQ(Latest().status(), DEPLOYMENT_STATUS_SUCCESSFUL);
  job.mutable_groups(1)->set_count(2);
  Launch(job);
  EXPECT_EQ(Running(), "web:2 web:2");
}

TEST_F(DependenciesTest, RunsTheOldVersionUntilAMigrationSucceeds) {
  const auto launch = [this](int version, bool deploys) {
    Job job = Stack("COMPLETED", absl::StrCat(version));
    if (!deploys) job.mutable_groups(1)->clear_update();
    Launch(job);
  };
  launch(1, true);
  Tell(Newest("a"), kDone);
  Step();
  for (const bool deploys : {true, false}) {
    launch(2, deploys);
    EXPECT_EQ(Running(), "g:2 web:1");
    Tell(Newest("a"), kFailed);
    Do("allocation_stop { id: '" + Web().id() + "' }");
    Step();
    EXPECT_EQ(Running(), "web:1");
  }
  launch(3, true);
  Tell(Newest("a"), kDone);
  Step();
  EXPECT_EQ(Running(), "web:3");
  EXPECT_EQ(Latest().status(), DEPLOYMENT_STATUS_SUCCESSFUL);
}

TEST_F(DependenciesTest, PromotesADependencyFirst) {
  const std::string canary = "canaries: 1 auto_promote: true";
  Launch(Stack("HEALTHY", "1", canary));
  Step();
  Step();
  Launch(Stack("HEALTHY", "2", canary));
  EXPECT_EQ(Running(), "g:1 g:2 web:1");
  Step();
  EXPECT_EQ(Running(), "g:2 web:1 web:2");
  Step();
  EXPECT_EQ(Running(), "g:2 web:2");
  EXPECT_EQ(Latest().status(), DEPLOYMENT_STATUS_SUCCESSFUL);
}

TEST_F(DependenciesTest, RepeatsFinishedWorkOnlyIfItsTasksChange) {
  Job job = Stack("COMPLETED", "1");
  Launch(job);
  Tell(Newest("a"), kDone);
  Tell(Web(), kDone);
  EXPECT_EQ(Latest().status(), DEPLOYMENT_STATUS_SUCCESSFUL);
  job.set_priority(60);
  Launch(job);
  EXPECT_EQ(Running(), "");
  EXPECT_EQ(Latest().status(), DEPLOYMENT_STATUS_SUCCESSFUL);
  EXPECT_FALSE(IsGarbage(tables, Web()));
  Launch(Stack("COMPLETED", "2"));
  EXPECT_EQ(Running(), "g:2");
}

TEST_F(DependenciesTest, DoesNotRepeatWorkThatFinishesDuringTheWait) {
  Launch(Stack("COMPLETED", "1"));
  Tell(Newest("a"), kDone);
  Launch(Stack("COMPLETED", "2"));
  Tell(Web(), kDone);
  EXPECT_EQ(Running(), "g:2");
  Tell(Newest("a"), kDone);
  EXPECT_EQ(Running(), "web:2");
}

TEST_F(DependenciesTest, DoesNotFallBackToFinishedWork) {
  Launch(Stack("COMPLETED", "1"));
  Tell(Newest("a"), kDone);
  const Allocation& finished = Web();
  Tell(finished, kDone);
  Launch(Stack("COMPLETED", "2"));
  Tell(Newest("a"), kDone);
  EXPECT_FALSE(IsGarbage(tables, finished));
  Launch(Stack("COMPLETED", "3"));
  EXPECT_EQ(Running(), "g:3 web:2");
  Do("host_drain { enable: true host_id: '" + Web().host_id() + "' }");
  Settle();
  EXPECT_EQ(Running(), "g:3");
  Step();
  Do("job_evaluate { job_id: 'a' }");
  Settle();
  EXPECT_EQ(Running(), "g:3");
}

// No evaluation follows a collection, so it must not change what a slot needs.
TEST_F(DependenciesTest, KeepsTheFinishedWorkThatRulesOutTheFallback) {
  const auto job = [](const char* program, bool may_complete,
                      const char* update = "") {
    Job one = Stack("HEALTHY", program, update);
    one.mutable_groups()->RemoveLast();
    one.mutable_groups(0)->set_may_complete(may_complete);
    return one;
  };
  Launch(job("1", false));
  Tell(Newest("a"), kHealthy);
  ASSERT_EQ(Latest().status(), DEPLOYMENT_STATUS_SUCCESSFUL);
  const Allocation& first = Newest("a");
  Register(job("2", true));
  Settle();
  Tell(first, "status: CLIENT_STATUS_COMPLETE");
  const Allocation& finished = Newest("a");
  Register(job("3", false, "canaries: 1"));
  Settle();
  Tell(finished, kDone);
  EXPECT_EQ(Running(), "g:3");
  EXPECT_TRUE(RulesOutFallback(tables, finished));
  EXPECT_FALSE(RulesOutFallback(tables, first));
  // A leader of release 0.3.0 deletes it, and every server must follow.
  const std::string id = finished.id();
  Do("garbage { allocations: '" + id + "' }");
  EXPECT_EQ(tables.FindAllocation(id), nullptr);
}

}  // namespace
}  // namespace jaco::jobs
