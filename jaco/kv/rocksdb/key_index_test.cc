#include "jaco/kv/rocksdb/key_index.h"

#include <cstddef>
#include <map>
#include <optional>
#include <string>

#include "gtest/gtest.h"
#include "jaco/base/prng.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {
namespace {

struct NamedEntry {
  std::string key;
  std::optional<Row> now;
};

TEST(KeyIndexTest, MatchesAMapWhenHashesCollideAtTheEndOfTheTable) {
  KeyIndex<NamedEntry> index;
  std::map<size_t, NamedEntry> model;
  Prng prng(1);
  for (int step = 0; step < 5000; ++step) {
    const size_t number = prng.Below(90);
    const std::string text = std::to_string(number);
    HashedKey key(text);
    key.hash = number / 3 * 2 - 30;
    index.Prefetch({key});
    const auto [known, is_new] =
        model.try_emplace(number, NamedEntry{text, {}});
    ASSERT_EQ(index.Find(key), is_new ? nullptr : &known->second) << step;
    if (is_new) {
      index.Add(key.hash, &known->second);
    } else {
      index.Remove(key);
      model.erase(known);
    }
  }
}

}  // namespace
}  // namespace jaco::kv
