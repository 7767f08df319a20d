#include "jaco/server/node/offline.h"

#include "gtest/gtest.h"
#include "jaco/fsm/keys_command.h"

namespace jaco::server {
namespace {

TEST(SummarizeTest, NamesKeyValueWritesWithoutTheirContent) {
  const raft::Entry entry{
      {}, raft::EntryKind::kCommand, fsm::BeginKeysCommand(6) + "secret"};
  EXPECT_EQ(Summarize(entry), "key-value writes, 6 bytes");
}

}  // namespace
}  // namespace jaco::server
