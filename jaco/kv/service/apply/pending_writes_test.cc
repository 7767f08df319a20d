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
        raft::LogIndex(index),
        [&](const absl::StatusOr<WriteResults>& applied) {
          results.push_back(
              applied.ok()
                  ? applied->results.at(0).status.ToString()
                  : std::string(ErrorCodeName(CodeOf(applied.status()))));
        });
    loop.Advance(Seconds(1));
  }
  writes.Complete({raft::LogIndex(1), {kv::ApplyResult()}});
  loop.Advance(PendingWrites::kTimeout - Seconds(2));
  writes.Complete({raft::LogIndex(2), {kv::ApplyResult()}});
  EXPECT_TRUE(writes.Contains(raft::LogIndex(3)));
  writes.Reset();
  EXPECT_EQ(results, (std::vector<std::string>{"OK", "timeout", "timeout"}));
}

}  // namespace
}  // namespace jaco::server
