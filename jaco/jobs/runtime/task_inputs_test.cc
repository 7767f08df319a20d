#include "jaco/jobs/runtime/task_inputs.h"

#include "gtest/gtest.h"

namespace jaco::env {
namespace {

TEST(TaskInputsTest, AnAbsoluteCommandIsAPathAsTheTaskSeesIt) {
  ProcessSpec spec = {.command = "/local/run", .files = {{"local/run"}}};
  MakeCommandFileExecutable("/a1/web", spec);
  EXPECT_EQ(spec.files[0].mode, 0644);
  spec.isolation.emplace();
  MakeCommandFileExecutable("/a1/web", spec);
  EXPECT_EQ(spec.files[0].mode, 0755);
}

}  // namespace
}  // namespace jaco::env
