#include "jaco/kv/service/apply/pending_writes.h"

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "gtest/gtest.h"
#include "jaco/base/error.h"
#include "jaco/base/time.h"
#include "jaco/kv/service/testing/manual_loop.h"
#include "jaco/raft/types.h"

namespace jaco::server {
namespace {

TEST(PendingWritesTest, RespondsOnceAndNeverReportsADefiniteFailure) {
  testing::ManualLoop loop;
  PendingWrites writes({.clock = &loop, .loop = &loop});
  std::vector<std::string> results;
  for (const uint64_t index : {1, 2, 3}) {
    writes.Add(
        raft::LogIndex(index), [&](const absl::StatusOr<Applied>& applied) {
          results.push_back(applied.ok() ? applied->result.reply
                                         : std::string(ErrorCodeName(
                                               CodeOf(applied.status()))));
        });
    loop.Advance(Seconds(1));
  }
  writes.Complete(raft::LogIndex(1), "ok");
  loop.Advance(PendingWrites::kTimeout - Seconds(2));
  writes.Complete(raft::LogIndex(2), "late");
  EXPECT_TRUE(writes.Contains(raft::LogIndex(3)));
  writes.Reset();
  EXPECT_EQ(results, (std::vector<std::string>{"ok", "timeout", "timeout"}));
}

}  // namespace
}  // namespace jaco::server
