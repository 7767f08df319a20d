// The test cases that a folder's test binary has for each of its fuzz targets.
// tools/folder.bzl declares them, and tools/fuzz runs the real fuzzer.

#ifndef JACO_BASE_TESTING_FUZZ_CASES_H_
#define JACO_BASE_TESTING_FUZZ_CASES_H_

#include <cstddef>
#include <cstdint>
#include <string>

#include "gtest/gtest.h"

namespace jaco {

using FuzzTarget = int (*)(const uint8_t* data, size_t size);

// Passes each file in `directory` to the target.
void FeedCorpus(FuzzTarget target, const std::string& directory);
// Passes corrupted copies of those files, and random bytes, to the target.
// $JACO_FUZZ_ROUNDS replaces the default number of inputs.
void FeedMutations(FuzzTarget target, const std::string& directory);

}  // namespace jaco

#define JACO_FUZZ_CASES(name)                                 \
  TEST(name##_fuzz, Corpus) {                                 \
    jaco::FeedCorpus(name##_fuzz, "testdata/fuzz/" #name);    \
  }                                                           \
  TEST(name##_fuzz, DamagedAndRandomBytes) {                  \
    jaco::FeedMutations(name##_fuzz, "testdata/fuzz/" #name); \
  }

#endif  // JACO_BASE_TESTING_FUZZ_CASES_H_
