#include "jaco/fsm/audit_table.h"

#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"

namespace jaco::fsm {
namespace {

struct SmallAuditLog {
  SmallAuditLog() { table.LimitTo(2); }

  void Add(uint64_t index, const std::string& detail) {
    AuditEvent& event = table.BlankEvent();
    event.set_index(index);
    event.set_identity("local");
    event.add_details()->set_value(detail);
    table.Append(event);
  }

  // Returns the index and the details of each event.
  std::string Text() const {
    std::string text;
    for (const AuditEvent& event : table.events()) {
      absl::StrAppend(&text, event.index());
      for (const AuditDetail& detail : event.details()) text += detail.value();
    }
    return text;
  }

  Tables tables;
  AuditTable table{&tables};
};

TEST(AuditTableTest, ReadsFollowMergesAndDrops) {
  SmallAuditLog log;
  log.Add(1, "a");
  EXPECT_EQ(log.Text(), "1a");
  log.Add(1, "b");
  log.Add(2, "c");
  EXPECT_EQ(log.Text(), "1ab2c");
  log.Add(3, "d");
  log.Add(3, "e");
  EXPECT_EQ(log.Text(), "2c3de");
  for (uint64_t index = 4; index <= 6; ++index) log.Add(index, "f");
  EXPECT_EQ(log.Text(), "5f6f");
}

TEST(AuditTableTest, LoadedEventsReplaceThoseThatWereRead) {
  SmallAuditLog source;
  source.Add(7, "a");
  source.Add(7, "b");
  SmallAuditLog loaded;
  ASSERT_TRUE(loaded.tables.Load({*source.tables.rows().Capture()[0]}).ok());

  SmallAuditLog log;
  log.Add(1, "x");
  EXPECT_EQ(log.Text(), "1x");
  log.tables.ReplaceBy(loaded.tables);
  EXPECT_EQ(log.Text(), "7ab");
  log.Add(7, "c");
  EXPECT_EQ(log.Text(), "7abc");
}

}  // namespace
}  // namespace jaco::fsm
