#include "jaco/base/suggest.h"

#include "gtest/gtest.h"

namespace jaco::cmd {
namespace {

TEST(SuggestTest, FindsWhatWasMeant) {
  const std::vector<std::string> known = {"cluster", "token", "data_dir"};
  EXPECT_EQ(Suggest("clutser", known), "cluster");
  EXPECT_EQ(Suggest("tokn", known), "token");
  EXPECT_EQ(Suggest("datadir", known), "data_dir");
  EXPECT_EQ(Suggest("colour", known), "");
  EXPECT_EQ(Suggest("", known), "");
  EXPECT_EQ(Suggest(std::string(100'000, 'x'), known), "");
}

TEST(SuggestTest, TheBeginningIsEnoughWhereItIsClear) {
  const std::vector<std::string> known = {"transfer-leadership", "remove-peer",
                                          "remove-all"};
  EXPECT_EQ(Suggest("transfer", known), "transfer-leadership");
  EXPECT_EQ(Suggest("remove", known), "");
  EXPECT_EQ(Suggest("tr", known), "");
}

}  // namespace
}  // namespace jaco::cmd
