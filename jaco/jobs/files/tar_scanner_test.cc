#include "jaco/jobs/files/tar_scanner.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <cstdio>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/env/posix/descriptor.h"

namespace jaco::jobs::files {
namespace {

// Has tar pack a long path, a file that is an archive itself, a file with many
// holes and a link.
std::string ArchiveByTar(const std::string& options, const std::string& deep) {
  const std::string script = absl::StrCat(
      "cd \"$(mktemp -d)\" && mkdir -p ", deep, " && tar -cf inner.tar ", deep,
      " && for i in $(seq 30); do echo x | dd of=holes bs=16k seek=$i "
      "status=none; done && ln -s ",
      deep.substr(0, 90), " link && tar -c ", options, " inner.tar holes ",
      deep, " link; rm -r \"$PWD\"");
  // NOLINTNEXTLINE(bugprone-command-processor)
  std::FILE* const pipe = popen(script.c_str(), "r");
  std::string bytes = env::ReadRest(fileno(pipe), 1 << 20);
  pclose(pipe);
  return bytes;
}

TEST(TarScannerTest, FindsTheMembersInEachFormat) {
  const std::string deep = std::string(90, 'a') + "/" + std::string(90, 'b');
  for (const char* options : {"-H ustar", "-SH gnu", "-SH posix"}) {
    const std::string archive = ArchiveByTar(options, deep);
    TarScanner scanner;
    std::vector<std::string> members;
    const auto note = [&](const std::string& name, bool is_directory) {
      members.push_back(absl::StrCat(is_directory ? "d " : "f ", name));
      return absl::OkStatus();
    };
    for (size_t at = 0; at < archive.size(); at += TarScanner::kBlockBytes) {
      ASSERT_TRUE(
          scanner.Scan(archive.substr(at, TarScanner::kBlockBytes), note).ok());
    }
    EXPECT_THAT(members, ::testing::ElementsAre("f inner.tar", "f holes",
                                                "d " + deep + "/", "f link"))
        << options;
  }
}

TEST(TarScannerTest, RefusesOtherData) {
  const absl::Status status = TarScanner().Scan(
      std::string(TarScanner::kBlockBytes, 'x'),
      [](const std::string&, bool) { return absl::OkStatus(); });
  EXPECT_THAT(std::string(status.message()),
              ::testing::HasSubstr("not an uncompressed tar archive"));
}

}  // namespace
}  // namespace jaco::jobs::files
