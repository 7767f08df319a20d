#include "jaco/server/crypto/parted_archive.h"

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/base/error.h"

namespace jaco::server {
namespace {

using ::testing::ElementsAre;

std::string Write(const std::vector<std::string>& parts) {
  PartedArchiveWriter writer;
  std::string archive;
  for (const std::string& part : parts) archive += writer.Add(part);
  return archive + writer.Finish();
}

// Feeds `step` bytes at a time. Returns the parts, or the code of the first
// error.
std::vector<std::string> Read(absl::string_view archive, size_t step) {
  std::vector<std::string> parts;
  PartedArchiveReader reader;
  absl::Status status;
  while (status.ok() && !archive.empty()) {
    status = reader.Add(archive.substr(0, step), [&](absl::string_view part) {
      parts.emplace_back(part);
      return absl::OkStatus();
    });
    archive.remove_prefix(std::min(step, archive.size()));
  }
  if (status.ok()) status = reader.Finish();
  if (status.ok()) return parts;
  return {std::string(ErrorCodeName(CodeOf(status)))};
}

TEST(PartedArchiveTest, GivesBackWhatWentInHoweverItIsCut) {
  const std::string archive = Write({"head", std::string(700, 'x'), "y"});
  EXPECT_TRUE(IsPartedArchive(archive));
  EXPECT_FALSE(IsPartedArchive(*EncodeArchive({})));
  for (const size_t step : {1u, 7u, 512u, 10'000u}) {
    EXPECT_THAT(Read(archive, step),
                ElementsAre("head", std::string(700, 'x'), "y"));
  }
}

TEST(PartedArchiveTest, NoByteCanBeChangedNoneIsMissing) {
  const std::string archive = Write({"head", "one", "two"});
  for (size_t i = 0; i < archive.size(); ++i) {
    std::string changed = archive;
    changed[i] = static_cast<char>(changed[i] ^ 1);
    const bool is_version = i >= kPartedMagicBytes && i < kPartedMagicBytes + 4;
    EXPECT_THAT(Read(changed, 1000),
                ElementsAre(is_version ? "validation_failed" : "data_loss"))
        << i;
    EXPECT_THAT(Read(archive.substr(0, i), 1000), ElementsAre("data_loss"));
  }
}

TEST(PartedArchiveTest, MayEndInAWholeBlockAndADigest) {
  std::string archive = Write({"head"});
  archive.resize(512, '\0');
  const std::string digest(32, 'd');
  EXPECT_THAT(Read(archive + digest, 100), ElementsAre("head"));
  EXPECT_THAT(Read(archive, 100), ElementsAre("data_loss"));
  EXPECT_THAT(Read(archive + digest + "x", 100), ElementsAre("data_loss"));
  archive.back() = 'x';
  EXPECT_THAT(Read(archive + digest, 100), ElementsAre("data_loss"));
}

TEST(PartedArchiveTest, TheReaderMayRefuseAPart) {
  PartedArchiveReader reader;
  EXPECT_TRUE(
      absl::IsCancelled(reader.Add(Write({"head"}), [](absl::string_view) {
        return absl::CancelledError("no");
      })));
}

}  // namespace
}  // namespace jaco::server
