#include "jaco/jobs/service/usage_table.h"

#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"

namespace jaco::jobs {
namespace {

template <typename Message>
Message MessageOf(const std::string& text) {
  Message message;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &message));
  return message;
}

TEST(UsageTableTest, ListsTheFullWritableDisksOfTheReportingNode) {
  fsm::Tables all;
  JobTables tables(&all);
  tables.Put(MessageOf<Host>(
      "id: 'h' facts { volumes { name: 'inodes' } "
      "volumes { name: 'empty' } volumes { name: 'cd' read_only: true } }"));
  tables.Put(MessageOf<Volume>(
      "id: 'v' name: 'own' host_id: 'h' capacity_max_bytes: 10"));
  tables.Put(MessageOf<Volume>(
      "id: 'w' name: 'foreign' host_id: 'i' capacity_max_bytes: 10"));
  const auto report = MessageOf<inspect::NodeUsage>(
      "disk { size_bytes: 200 used_bytes: 85 available_bytes: 15 } "
      "volumes { name: 'inodes' file_system { inodes: 10 used_inodes: 9 } } "
      "volumes { name: 'empty' } "
      "volumes { name: 'cd' file_system { used_bytes: 1 } } "
      "volumes { id: 'v' used_bytes: 11 } volumes { id: 'w' used_bytes: 11 }");
  UsageTable table;
  table.Put("h", report.SerializeAsString(), Instant());
  table.Put("h", "\xff", Instant());
  table.Put("purged", report.SerializeAsString(), Instant());
  std::string text;
  for (const auto& disk : table.FullDisks(tables, Instant()))
    absl::StrAppend(&text, disk.volume_name, "=", disk.percent, " ");
  EXPECT_EQ(text, "own=100 inodes=90 =85 ");
  EXPECT_EQ(table.FullDisks(tables, Instant() + Seconds(60)).size(), 0U);
}

}  // namespace
}  // namespace jaco::jobs
