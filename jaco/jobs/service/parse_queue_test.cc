#include "jaco/jobs/service/parse_queue.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/kv/service/testing/inline_disk.h"
#include "jaco/kv/service/testing/manual_loop.h"

namespace jaco::jobs {
namespace {

absl::StatusOr<std::string> AcceptUnlessZero(absl::string_view text) {
  if (text == "0") return MakeError(ErrorCode::kValidationFailed, "zero");
  return std::string(text);
}

TEST(ParseQueueTest, RepliesInOrderAndRefusesWhenFull) {
  server::testing::ManualLoop loop;
  server::testing::InlineDisk disk(&loop);
  ParseQueue queue(&disk);
  std::vector<absl::StatusOr<std::string>> results;
  const auto keep = [&results](const absl::StatusOr<std::string>& result) {
    results.push_back(result);
  };
  for (size_t i = 0; i <= ParseQueue::kWaitingMax; ++i)
    queue.Parse(AcceptUnlessZero, absl::StrCat(i), keep);
  ASSERT_EQ(results.size(), 1u);
  EXPECT_EQ(CodeOf(results[0].status()), ErrorCode::kRateLimited);

  results.clear();
  loop.Run();
  ASSERT_EQ(results.size(), ParseQueue::kWaitingMax);
  EXPECT_EQ(CodeOf(results[0].status()), ErrorCode::kValidationFailed);
  for (size_t i = 1; i < results.size(); ++i)
    EXPECT_EQ(results[i].value_or(""), absl::StrCat(i));

  queue.Parse(AcceptUnlessZero, "again", keep);
  loop.Run();
  EXPECT_EQ(results.back().value_or(""), "again");
}

}  // namespace
}  // namespace jaco::jobs
