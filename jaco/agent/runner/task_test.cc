#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/agent/runner/task_spec.h"
#include "jaco/agent/runner/task_state_tracker.h"
#include "jaco/jobs/model/limits.h"
#include "jaco/jobs/testing/job_rig.h"

namespace jaco::agent {
namespace {

using jobs::testing::Parsed;
using ::testing::ElementsAre;
using ::testing::IsSupersetOf;
using Kind = ProcessEnd::Kind;

TEST(TaskSpecTest, ExpandsOnlyKnownVariables) {
  const auto assignment = Parsed<jobs::Assignment>(R"(
    id: "0123456789" slot: 2 ports { label: "my-port" number: 80 }
    job { id: "web" meta { key: "a" value: "job" } groups { name: "g" tasks {
      name: "t" command: "${NOMAD_TASK_DIR}/run"
      meta { key: "a" value: "${node.unique.name}" }
      meta { key: "b.c-d" value: "1" }
      env { key: "PATH" value: "/x:${PATH}" }
      args: ["${ NOMAD_ADDR_my-port }", "${env[\"PATH\"]}", "${NO:-${NOMAD_DC}}",
             "${attr.none} ${"] } } })");
  AgentOptions options{.task_env = {"PATH=/bin"}};
  options.facts =
      Parsed<jobs::HostFacts>("name: 'h' address: '::1' datacenter: 'dc1'");
  const TaskContext context{assignment, assignment.job().groups(0).tasks(0),
                            options, "id", "/a"};
  const ProcessSpec spec = *SpecOf(context, {}, {context.VariablesWithEnv()});
  EXPECT_EQ(spec.command, "/a/t/local/run");
  EXPECT_THAT(spec.args, ElementsAre("[::1]:80", "/x:/bin", "${NO:-dc1}",
                                     "${attr.none} ${"));
  EXPECT_THAT(
      spec.env,
      IsSupersetOf({"NOMAD_META_a=h", "NOMAD_META_A=h", "NOMAD_META_b.c_d=1",
                    "NOMAD_META_B_C_D=1", "NOMAD_ALLOC_NAME=web.g[2]",
                    "NOMAD_PORT_my_port=80", "NOMAD_SHORT_ALLOC_ID=01234567"}));
}

class TaskStateTrackerTest : public ::testing::Test {
 protected:
  // Returns the restart delay in whole seconds, or -1 if the task is dead.
  int64_t End(int64_t second, const ProcessEnd& end,
              TaskStateTracker::Circumstances circumstances = {}) {
    const auto delay = TaskStateTracker(&record_, 1'000'000 + second * 1000)
                           .OnEnd(end, policy_, circumstances, prng_);
    return delay.has_value() ? delay->milliseconds() / 1000 : -1;
  }
  std::string LastEvent() const {
    return record_.state().events().rbegin()->message();
  }

  jobs::RestartPolicy policy_ = Parsed<jobs::RestartPolicy>(
      "attempts: 1 interval_ns: 90000000000 delay_ns: 2000000000");
  TaskRecord record_;
  Prng prng_{1};
};

TEST_F(TaskStateTrackerTest,
       AServiceFailsWhenItsAttemptsOfOneIntervalAreUsedUp) {
  EXPECT_EQ(End(0, {}), 2);
  EXPECT_EQ(End(90, {}), 2);
  EXPECT_EQ(End(91, {.kind = Kind::kStopped}), 0);
  EXPECT_EQ(End(92, {}), -1);
  EXPECT_TRUE(record_.state().failed());
  EXPECT_EQ(
      LastEvent(),
      "Exceeded allowed attempts 1 in interval 1m30s and mode is \"fail\"");
  EXPECT_EQ(record_.state().events_size(), jobs::kEventsKept);
}

TEST_F(TaskStateTrackerTest, ModeDelayWaitsForTheEndOfTheInterval) {
  policy_.set_waits(true);
  EXPECT_EQ(End(0, {}), 2);
  EXPECT_EQ(End(10, {}), 80);
  EXPECT_EQ(End(90, {}), 2);
}

TEST_F(TaskStateTrackerTest, BatchTaskSucceedsOnlyByItsOwnExit) {
  EXPECT_EQ(End(0, {.kind = Kind::kStopped}, {true, true}), -1);
  EXPECT_FALSE(record_.succeeded());
  EXPECT_EQ(End(0, {}, {true, true}), -1);
  EXPECT_TRUE(record_.succeeded());
  EXPECT_FALSE(record_.state().failed());
}

TEST_F(TaskStateTrackerTest, AMissingProgramFailsAtOnceInValidText) {
  EXPECT_EQ(End(0, {.kind = Kind::kNoStart, .message = "no \xff"}), -1);
  EXPECT_EQ(record_.state().events(0).message(), "no ?");
  std::string long_text;
  for (int i = 0; i < 1000; ++i) long_text += "€";
  EXPECT_EQ(EventText(long_text).size(), 510);
}

}  // namespace
}  // namespace jaco::agent
