#include "jaco/kv/mvcc/history_reader.h"

#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "jaco/kv/mvcc/testing.h"

namespace jaco::kv {
namespace {

// Ends at revision 5, without keys.
void WriteAndDelete(testing::TestKvStore& store, const std::string& value) {
  store.Do(absl::StrCat("put { key: 'a' value: '", value, "' }"));
  store.Do("put { key: 'a' }");
  store.Do("put { key: 'b' }");
  store.Do("delete_range { key: 'a' range_end: 'c' }");
}

uint64_t HistoryHashOf(Store& rows, int64_t rows_max,
                       HistoryReader reader = {}) {
  while (!reader.Step(rows, 5, rows_max).value()) continue;
  return reader.hash().low;
}

TEST(HistoryReaderTest, TellsOldRevisionsApartUntilTheyAreCompacted) {
  testing::TestKvStore one, other;
  WriteAndDelete(one, "x");
  WriteAndDelete(other, "y");
  const uint64_t hash = HistoryHashOf(one.rows(), 100);
  EXPECT_NE(hash, HistoryHashOf(other.rows(), 100));
  one.Do("put { key: 'later' }");
  EXPECT_EQ(hash, HistoryHashOf(one.rows(), 1));

  HistoryReader begun;
  ASSERT_FALSE(begun.Step(one.rows(), 5, 2).value());
  for (auto* store : {&one, &other}) store->Do("compact { revision: 3 }");
  EXPECT_EQ(HistoryHashOf(one.rows(), 1, begun),
            HistoryHashOf(other.rows(), 100));
  one.Do("compact { revision: 5 }");
  EXPECT_EQ(HistoryHashOf(one.rows(), 1), 0);
  one.Do("compact { revision: 6 }");
  EXPECT_FALSE(begun.Step(one.rows(), 5, 1).ok());
}

}  // namespace
}  // namespace jaco::kv
