#include "jaco/kv/mvcc/lease_table.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "jaco/kv/store/memory_store.h"
#include "jaco/kv/store/store.h"
#include "jaco/raft/types.h"

namespace jaco::kv {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

void Write(MemoryStore& rows, std::vector<MetadataEdit> notes) {
  Batch batch{.applied = rows.applied() + 1, .revision = rows.revision()};
  batch.notes = std::move(notes);
  ASSERT_TRUE(rows.Write(std::move(batch)).ok());
}

Change Put(const std::string& key, LeaseId before, LeaseId now) {
  return {.key = key, .now = Row{.lease = now}, .before = Row{.lease = before}};
}

TEST(LeaseTableTest, IsTheSameAfterALoad) {
  MemoryStore rows;
  LeaseTable table;
  std::vector<MetadataEdit> notes;
  table.Grant(-1, 60, &notes);
  table.Grant(2, 5, &notes);
  table.Grant(3, 5, &notes);
  const std::string key("k\0/", 3);
  table.Take(Put(key, 0, -1), &notes);
  table.Take(Put("b", 0, -1), &notes);
  table.Take(Put("b", -1, 2), &notes);
  table.End(3, &notes);
  Write(rows, std::move(notes));

  LeaseTable loaded;
  ASSERT_TRUE(loaded.Load(rows).ok());
  EXPECT_EQ(loaded.leases().size(), 2);
  EXPECT_EQ(loaded.Find(-1)->ttl_seconds, 60);
  EXPECT_THAT(loaded.Find(-1)->keys, ElementsAre(key));
  EXPECT_THAT(loaded.Find(2)->keys, ElementsAre("b"));
  EXPECT_EQ(loaded.digest(), table.digest());
}

TEST(LeaseTableTest, UnchangedKeysWriteNoMetadata) {
  LeaseTable table;
  std::vector<MetadataEdit> notes;
  table.Grant(1, 60, &notes);
  table.Take(Put("k", 0, 1), &notes);
  notes.clear();
  table.Take(Put("k", 1, 1), &notes);
  table.Take(Put("other", 0, 0), &notes);
  EXPECT_THAT(notes, IsEmpty());
}

TEST(LeaseTableTest, RejectsInvalidMetadata) {
  for (const std::string name : {"lease/1234567", "lease_key/12345678key"}) {
    MemoryStore rows;
    Write(rows, {{.name = name, .value = "12345678"}});
    LeaseTable table;
    EXPECT_TRUE(absl::IsDataLoss(table.Load(rows))) << name;
  }
}

}  // namespace
}  // namespace jaco::kv
