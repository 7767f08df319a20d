#include "jaco/kv/watch/watch_index.h"

#include <gtest/gtest.h>

#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/base/prng.h"
#include "jaco/kv/mvcc/key_range.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {
namespace {

std::multiset<WatcherId> Found(const WatchIndex& index,
                               const std::string& key) {
  std::multiset<WatcherId> found;
  index.Find(key, [&](WatcherId id) { found.insert(id); });
  return found;
}

TEST(WatchIndexTest, FindsKeysAndRanges) {
  WatchIndex index;
  index.Add(RangeOf("k", ""), 1);
  index.Add(RangeOf("a", "l"), 2);
  index.Add(RangeOf("b", std::string(1, '\0')), 3);
  index.Add(RangeOf("a", "l"), 4);
  EXPECT_EQ(Found(index, "k"), (std::multiset<WatcherId>{1, 2, 3, 4}));
  EXPECT_EQ(Found(index, "a"), (std::multiset<WatcherId>{2, 4}));
  EXPECT_EQ(Found(index, "z"), (std::multiset<WatcherId>{3}));
  index.Remove(RangeOf("a", "l"), 2);
  EXPECT_EQ(Found(index, "a"), (std::multiset<WatcherId>{4}));
}

// Returns a key of one or two letters, so that ranges touch and overlap in
// every possible way.
std::string AnyKey(Prng& prng) {
  std::string key(1, static_cast<char>('a' + prng.Next() % 12));
  if (prng.Next() % 2 == 0) {
    key.push_back(static_cast<char>('a' + prng.Next() % 12));
  }
  return key;
}

TEST(WatchIndexTest, MatchesLinearScan) {
  const uint64_t seed = 7;
  Prng prng(seed);
  WatchIndex index;
  std::map<WatcherId, KeyRange> all;
  for (WatcherId id = 1; id < 4000; ++id) {
    const std::string start = AnyKey(prng);
    const KeyRange range = RangeOf(start, AnyKey(prng));
    if (!IsEmpty(range)) {
      index.Add(range, id);
      all.emplace(id, range);
    }
    if (prng.Next() % 5 < 2 && !all.empty()) {
      auto gone = all.lower_bound(prng.Next() % id);
      if (gone == all.end()) gone = all.begin();
      index.Remove(gone->second, gone->first);
      all.erase(gone);
    }
    const std::string key = AnyKey(prng);
    std::multiset<WatcherId> expected;
    for (const auto& [other, watched] : all) {
      if (Contains(watched, key)) expected.insert(other);
    }
    ASSERT_EQ(Found(index, key), expected) << "seed " << seed << " id " << id;
  }
  for (const auto& [id, range] : all) index.Remove(range, id);
  EXPECT_TRUE(Found(index, "a").empty());
}

}  // namespace
}  // namespace jaco::kv
