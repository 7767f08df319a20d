#include "jaco/ops/cli/packed_file.h"

#include <cstddef>
#include <string>

#include "absl/strings/escaping.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/server/crypto/archive.h"

namespace jaco::cmd {
namespace {

TEST(PackedFileTest, NamesTheCommandThatUnpacksTheFile) {
  const auto message = [](absl::string_view begin) {
    return std::string(CheckNotPacked(begin).message());
  };
  const std::string snapshot = std::string(16, '\0') + "\xed\xda\x0c\xed";
  const std::string gzipped = absl::HexStringToBytes(
      "1f8b0800000000000203636040056f6ff1bc05004763d0d914000000");
  EXPECT_EQ(message(snapshot), "");
  EXPECT_THAT(message(gzipped), ::testing::HasSubstr("gunzip"));
  EXPECT_THAT(message(*server::EncodeArchive({{"s.db", snapshot}})),
              ::testing::HasSubstr("tar xf"));
  EXPECT_THAT(message(absl::HexStringToBytes("fd377a585a00")),
              ::testing::HasSubstr("unxz"));
}

TEST(PackedFileTest, IgnoresWholeAndTruncatedArchivesOfJaco) {
  const std::string archive = *server::EncodeArchive({{"meta.json", "{}"}});
  for (size_t size = 0; size <= archive.size(); ++size) {
    EXPECT_TRUE(CheckNotPacked(archive.substr(0, size)).ok()) << size;
  }
}

}  // namespace
}  // namespace jaco::cmd
