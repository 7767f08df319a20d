#include "jaco/agent/copier/task_pause.h"

#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>

#include "jaco/agent/copier/child.h"
#include "jaco/agent/copier/copier.pb.h"
#include "jaco/agent/copier/worker.h"
#include "jaco/agent/task/task_protocol.h"
#include "jaco/agent/task/task_remains.h"
#include "jaco/env/posix/descriptor.h"

namespace jaco::agent::copier {
namespace {

// With a limit of zero, no task is frozen in time.
TEST(TaskPauseTest, SaysThatATaskWasNotPausedInTime) {
  std::string root = ::testing::TempDir() + "/pause-XXXXXX";
  ASSERT_NE(mkdtemp(root.data()), nullptr);
  std::filesystem::create_directories(root + kPausedDirectory);
  ASSERT_TRUE(
      BeginRecord(env::OpenDirectoryAt(AT_FDCWD, root).get(), 1, NewBrand())
          .ok());
  const auto ends = NewSocketPair();
  std::ofstream(root + "/writers") << root;
  SendTaskMessage(
      ends[1].get(), kPauseWord, "",
      env::OpenRegularAt(AT_FDCWD, root + "/writers", O_RDONLY).get());
  WorkOrder order;
  order.set_root(root);
  order.set_node_name("node1");
  Worker worker(order, ends[0].get());

  const absl::Status status = TaskPause(worker, {}).Begin();
  EXPECT_THAT(std::string(status.message()),
              ::testing::HasSubstr("a task on node node1 could not be paused "
                                   "within agent_pause_limit"));
  std::filesystem::remove_all(root);
}

}  // namespace
}  // namespace jaco::agent::copier
