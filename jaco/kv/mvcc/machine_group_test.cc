#include <string>
#include <vector>

#include "absl/status/status.h"
#include "google/protobuf/text_format.h"
#include "gtest/gtest.h"
#include "jaco/kv/mvcc/machine.h"
#include "jaco/kv/mvcc/testing.h"
#include "jaco/kv/proto/command.pb.h"
#include "jaco/raft/types.h"

namespace jaco::kv {
namespace {

TEST(MachineGroupTest, AGroupHasTheEffectOfItsCommandsInSeparateEntries) {
  CommandGroup group;
  ASSERT_TRUE(google::protobuf::TextFormat::ParseFromString(
      R"(commands { put { key: 'a' value: '1' lease: 5 } }
         commands { put { key: 'b' lease: 6 } }
         commands { txn { compare { key: 'a' target: VERSION version: 1 }
                          success { request_put { key: 'c' lease: 5 } } } }
         commands { delete_range { key: 'a' } }
         commands { delete_range { key: 'a' } }
         commands { put { key: 'a' ignore_value: true } })",
      &group));
  testing::TestKvStore grouped;
  testing::TestKvStore separate;
  grouped.Do("lease_grant { ID: 5 TTL: 9 }");
  separate.Do("lease_grant { ID: 5 TTL: 9 }");

  int count = 0;
  std::vector<std::string> events;
  const auto compare = [&](const MachineStep& step) {
    const ApplyResult expected = separate.Apply(group.commands(count++));
    EXPECT_EQ(step.apply_result->status, expected.status);
    EXPECT_EQ(step.apply_result->response.index(), expected.response.index());
    EXPECT_EQ(grouped.machine().applied(), raft::LogIndex(1));
    if (step.events != nullptr) events.push_back(testing::Line(*step.events));
  };
  ASSERT_TRUE(
      grouped.machine().ApplyGroup(raft::LogIndex(2), group, compare).ok());

  EXPECT_EQ(count, group.commands_size());
  EXPECT_EQ(events, (std::vector<std::string>{"2: a=1", "3: c=", "4: -a"}));
  grouped.Reopen();
  EXPECT_EQ(grouped.machine().applied(), raft::LogIndex(2));
  EXPECT_EQ(grouped.machine().digest(), separate.machine().digest());
}

TEST(MachineGroupTest, StopsAtAMemberThatOnlyALaterVersionCouldHaveGrouped) {
  CommandGroup group;
  group.add_commands()->mutable_compact();
  testing::TestKvStore store;
  EXPECT_TRUE(absl::IsUnimplemented(store.machine().ApplyGroup(
      raft::LogIndex(1), group, [](const MachineStep&) { ADD_FAILURE(); })));
}

}  // namespace
}  // namespace jaco::kv
