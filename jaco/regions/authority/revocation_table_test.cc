#include "jaco/regions/authority/revocation_table.h"

#include <algorithm>
#include <vector>

#include "gtest/gtest.h"
#include "jaco/fsm/testing.h"

namespace jaco::regions {
namespace {

Revocation Withdrawn(int secret, int64_t until, int successor = 0) {
  Revocation row;
  row.set_hash(fsm::testing::Hash(secret));
  row.set_valid_until_unix_ms(until);
  if (successor != 0) row.set_successor(fsm::testing::Hash(successor));
  row.set_time_unix_ms(secret);
  return row;
}

TEST(RevocationTableTest, RevokesSuccessorsInAnyOrder) {
  const std::vector<Revocation> rows = {Withdrawn(1, 1, 2), Withdrawn(2, 50, 3),
                                        Withdrawn(3, 70, 4), Withdrawn(2, 0)};
  std::vector<int> order = {0, 1, 2, 3};
  do {
    fsm::Tables tables;
    RevocationTable table(&tables);
    for (const int i : order) table.Merge(rows[i]);
    std::vector<int64_t> ends;
    for (const auto& [hash, row] : table.rows())
      ends.push_back(row.valid_until_unix_ms());
    EXPECT_EQ(ends, (std::vector<int64_t>{1, 0, 0, 0}));
  } while (std::ranges::next_permutation(order).found);
}

TEST(RevocationTableTest, EndsOnACycle) {
  fsm::Tables tables;
  RevocationTable table(&tables);
  table.Merge(Withdrawn(1, 5, 2));
  table.Merge(Withdrawn(2, 5, 1));
  EXPECT_EQ(table.Merge(Withdrawn(1, 0)).size(), 2);
}

TEST(RevocationTableTest, KeepsTheNewestRows) {
  fsm::Tables tables;
  RevocationTable table(&tables, /*rows_max=*/2);
  for (const int secret : {2, 1, 3}) table.Merge(Withdrawn(secret, 0));
  EXPECT_EQ(table.rows().size(), 2);
  EXPECT_EQ(table.Find(fsm::testing::Hash(1)), nullptr);
  EXPECT_FALSE(table.IsNews(Withdrawn(1, 0)));
  EXPECT_TRUE(table.IsNews(Withdrawn(4, 0)));
}

}  // namespace
}  // namespace jaco::regions
