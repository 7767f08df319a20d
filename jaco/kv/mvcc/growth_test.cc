#include "jaco/kv/mvcc/growth.h"

#include <string>

#include "gtest/gtest.h"
#include "jaco/kv/proto/command.pb.h"

namespace jaco::kv {
namespace {

TEST(GrowthTest, CountsKeysAndValues) {
  Command command;
  command.mutable_put()->set_key("key");
  const int64_t empty = BytesToAdd(command);
  EXPECT_GT(empty, 0);
  command.mutable_put()->set_value(std::string(1000, 'x'));
  EXPECT_EQ(BytesToAdd(command), empty + 1000);
}

TEST(GrowthTest, TransactionsCountTheirLargerBranch) {
  Command command;
  auto* txn = command.mutable_txn();
  txn->add_success()->mutable_request_delete_range()->set_key("key");
  EXPECT_EQ(BytesToAdd(command), 0);
  auto* inner = txn->add_failure()->mutable_request_txn();
  inner->add_success()->mutable_request_put()->set_key("key");
  EXPECT_GT(BytesToAdd(command), 0);
}

TEST(GrowthTest, DeletesDoNotCount) {
  Command command;
  command.mutable_delete_range()->set_key("key");
  EXPECT_EQ(BytesToAdd(command), 0);
  command.mutable_compact()->set_revision(5);
  EXPECT_EQ(BytesToAdd(command), 0);
  command.mutable_lease_revoke()->set_id(5);
  EXPECT_EQ(BytesToAdd(command), 0);
  command.mutable_lease_grant()->set_id(5);
  EXPECT_GT(BytesToAdd(command), 0);
}

}  // namespace
}  // namespace jaco::kv
