#include "jaco/fsm/row_set.h"

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "jaco/base/prng.h"

namespace jaco::fsm {
namespace {

using Model = std::map<std::string, std::string>;

void ExpectRows(const std::vector<SharedRow>& rows, const Model& model) {
  std::vector<KeyValue> values;
  values.reserve(rows.size());
  for (const SharedRow& row : rows) values.push_back(*row);
  EXPECT_EQ(values, std::vector<KeyValue>(model.begin(), model.end()));
}

// The set grows to thousands of rows and shrinks to none, so chunks are split
// and removed.
TEST(RowSetTest, ViewsAreUnaffectedByLaterWrites) {
  Prng prng(1);
  RowSet rows;
  Model model;
  std::vector<std::pair<RowSet::View, Model>> views;
  for (int step = 0; step < 6'000 || !model.empty(); ++step) {
    const std::string key = absl::StrCat(prng.Below(5'000));
    if (step < 6'000 && prng.Chance(5, 6)) {
      EXPECT_EQ(rows.Put(key, absl::StrCat(step)), absl::StrCat(step));
      model[key] = absl::StrCat(step);
    } else if (const auto row = model.lower_bound(key); !model.empty()) {
      const auto gone = row == model.end() ? model.begin() : row;
      rows.Remove(gone->first);
      model.erase(gone);
    }
    if (step % 500 == 0) views.emplace_back(rows.TakeView(), model);
  }
  EXPECT_EQ(rows.digest(), Digest());
  EXPECT_TRUE(rows.ComesNext(""));
  for (const auto& [view, then] : views) {
    ExpectRows(view.Rows(), then);
    RowSet loaded;
    for (const auto& row : then) {
      loaded.LoadNext(std::make_shared<const KeyValue>(row));
    }
    ExpectRows(loaded.Capture(), then);
  }
}

}  // namespace
}  // namespace jaco::fsm
