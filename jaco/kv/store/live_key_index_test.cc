#include "jaco/kv/store/live_key_index.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "gtest/gtest.h"
#include "jaco/base/prng.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {
namespace {

using Keys = std::vector<std::string>;
// The revisions at which each key was created and deleted, alternately.
using Model = std::map<std::string, std::vector<Revision>>;

Keys List(LiveKeyIndex& index, const KeyRange& range, Revision at) {
  Keys keys;
  index.ForEach(range, at, [&](absl::string_view key) {
    keys.emplace_back(key);
    return true;
  });
  return keys;
}

Keys List(const Model& model, const KeyRange& range, Revision at) {
  Keys keys;
  for (const auto& [key, events] : model) {
    if (key < range.begin || (range.end && key >= *range.end)) continue;
    if ((std::ranges::upper_bound(events, at) - events.begin()) % 2 == 1) {
      keys.push_back(key);
    }
  }
  return keys;
}

// Short keys are drawn so often that their events span several leaves.
std::string DrawKey(Prng& prng) {
  constexpr absl::string_view kLetters("\0a\xff", 3);
  std::string key(prng.Below(6), '\0');
  for (char& letter : key) letter = kLetters[prng.Below(kLetters.size())];
  if (prng.Chance(1, 100)) key.append(40'000, 'x');
  return key;
}

TEST(LiveKeyIndexTest, AgreesWithAModel) {
  for (uint64_t seed = 1; seed <= 28; ++seed) {
    Prng prng(seed);
    LiveKeyIndex index(size_t{4} << seed % 7);
    Model model;
    uint64_t compacted = seed % 2 == 0 ? 0 : uint64_t{1} << 62;
    uint64_t revision = compacted;
    for (int step = 0; step < 3000; ++step) {
      revision += prng.Below(2);
      auto& [key, events] = *model.try_emplace(DrawKey(prng)).first;
      events.push_back(static_cast<Revision>(revision));
      index.Record(key, events.back(), events.size() % 2 == 1);
      if (prng.Chance(1, 30 * seed)) {
        compacted = prng.Between(compacted, revision);
        index.Compact(static_cast<Revision>(compacted));
      }
      if (!prng.Chance(1, 10)) continue;
      SCOPED_TRACE(absl::StrCat("seed ", seed, " step ", step));
      KeyRange range{.begin = DrawKey(prng)};
      if (prng.Chance(2, 3)) range.end = DrawKey(prng);
      const auto at = static_cast<Revision>(prng.Between(compacted, revision));
      const Keys expected = List(model, range, at);
      ASSERT_EQ(index.Count(range, at), std::ssize(expected));
      ASSERT_EQ(List(index, range, at), expected);
    }
  }
}

std::string PodKey(int number) {
  return absl::StrCat("/registry/pods/default/web-", number);
}

TEST(LiveKeyIndexTest, StoresCommonPrefixesOnce) {
  constexpr int kKeys = 20'000;
  LiveKeyIndex index;
  for (int i = 0; i < kKeys; ++i) index.Record(PodKey(i), i, true);
  EXPECT_LT(index.MemoryBytes(), size_t{16} * kKeys);
}

TEST(LiveKeyIndexTest, FreesCompactedDeletions) {
  constexpr int kKeys = 10'000;
  LiveKeyIndex index;
  for (int i = 0; i < kKeys; ++i) {
    index.Record(PodKey(i), 2, true);
    if (i % 100 != 0) index.Record(PodKey(i), 3, false);
  }
  const size_t before = index.MemoryBytes();
  index.Compact(3);
  EXPECT_LT(index.MemoryBytes(), before / 20);
  EXPECT_EQ(index.Count({}, 3), kKeys / 100);
}

// Each round leaves more garbage than one call to Compact frees.
TEST(LiveKeyIndexTest, WritesFinishWhatACompactionHasLeft) {
  constexpr int kKeys = 10'000;
  LiveKeyIndex index(16);
  size_t first_round = 0;
  for (int round = 1; round <= 8; ++round) {
    for (int i = round * kKeys; i < (round + 1) * kKeys; ++i) {
      index.Record(PodKey(i), round, true);
      if (i % 4 != 0) index.Record(PodKey(i), round, false);
    }
    if (round == 1) first_round = index.MemoryBytes();
    index.Compact(round);
  }
  EXPECT_LT(index.MemoryBytes(), 3 * first_round);
}

}  // namespace
}  // namespace jaco::kv
