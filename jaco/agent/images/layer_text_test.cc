#include "jaco/agent/images/layer_text.h"

#include <string>

#include "absl/strings/str_replace.h"
#include "gtest/gtest.h"

namespace jaco::agent {
namespace {

// Returns the first digit of each layer. A and B stand for whole IDs.
std::string ChainDigits(absl::string_view images, absl::string_view layers) {
  const auto expand = [](absl::string_view text) {
    return absl::StrReplaceAll(
        text, {{"A", std::string(64, 'a')}, {"B", std::string(64, 'b')}});
  };
  const auto chain = ParseLayerChain(expand(images), expand(layers));
  if (!chain) return "refused";
  std::string digits;
  for (const LayerRecord& layer : *chain) digits += layer.id[0];
  return digits;
}

TEST(LayerTextTest, AChainFollowsParents) {
  constexpr char kLayers[] = R"([{"id":"B","parent":"A"},{"id":"A"}])";
  EXPECT_EQ(ChainDigits(R"([{"layer":"B"}])", kLayers), "ab");
  EXPECT_EQ(ChainDigits(R"([{"layer":"A"}])", kLayers), "a");
  EXPECT_EQ(ChainDigits("[{}]", kLayers), "");
}

TEST(LayerTextTest, MalformedChainsAreRefused) {
  for (const char* layers : {"", "[1]", R"([{"id":"A","parent":"A"}])",
                             R"([{"id":"A","parent":"B"}])",
                             R"([{"id":"A","parent":".."},{"id":".."}])"}) {
    EXPECT_EQ(ChainDigits(R"([{"layer":"A"}])", layers), "refused") << layers;
  }
  for (const char* images : {"", "[]", "[{},{}]", R"([{"layer":1}])"}) {
    EXPECT_EQ(ChainDigits(images, "[]"), "refused") << images;
  }
}

}  // namespace
}  // namespace jaco::agent
