#include "jaco/base/testing/fuzz_cases.h"

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>
#include <vector>

#include "absl/strings/numbers.h"
#include "gtest/gtest.h"
#include "jaco/base/prng.h"

namespace jaco {
namespace {

// In the order of their names.
std::vector<std::string> Corpus(const std::string& directory) {
  std::vector<std::filesystem::path> paths;
  for (const auto& file : std::filesystem::directory_iterator(directory)) {
    paths.push_back(file.path());
  }
  std::sort(paths.begin(), paths.end());
  std::vector<std::string> corpus;
  for (const auto& path : paths) {
    std::ifstream file(path, std::ios::binary);
    corpus.emplace_back(std::istreambuf_iterator<char>(file),
                        std::istreambuf_iterator<char>());
  }
  return corpus;
}

void Feed(FuzzTarget target, const std::string& input) {
  target(reinterpret_cast<const uint8_t*>(input.data()), input.size());
}

void Damage(Prng& prng, std::string& text) {
  for (uint64_t edits = prng.Below(6); edits > 0 && !text.empty(); --edits) {
    const size_t at = prng.Below(text.size());
    switch (prng.Below(4)) {
      case 0:
        text[at] = static_cast<char>(prng.Next());
        break;
      case 1:
        text.erase(at, prng.Below(8));
        break;
      case 2: {
        const size_t from = prng.Below(text.size());
        text.insert(at, text.substr(from, prng.Below(16)));
        break;
      }
      default: {
        const size_t count = prng.Below(50);
        text.insert(at, count, "[{\"'&*-:\n"[prng.Below(9)]);
      }
    }
  }
}

}  // namespace

void FeedCorpus(FuzzTarget target, const std::string& directory) {
  const std::vector<std::string> corpus = Corpus(directory);
  ASSERT_FALSE(corpus.empty());
  for (const std::string& input : corpus) Feed(target, input);
}

void FeedMutations(FuzzTarget target, const std::string& directory) {
  int rounds = 20'000;
  if (const char* text = std::getenv("JACO_FUZZ_ROUNDS")) {
    ASSERT_TRUE(absl::SimpleAtoi(text, &rounds)) << text;
  }
  const std::vector<std::string> corpus = Corpus(directory);
  Prng prng(20'26);
  for (int i = 0; i < rounds; ++i) {
    std::string text;
    if (prng.Chance(1, 4)) {
      for (uint64_t n = prng.Below(200); n > 0; --n) {
        text.push_back(static_cast<char>(prng.Next()));
      }
    } else {
      text = corpus[prng.Below(corpus.size())];
      Damage(prng, text);
    }
    Feed(target, text);
  }
}

}  // namespace jaco
