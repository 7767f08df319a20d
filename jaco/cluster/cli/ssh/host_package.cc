#include "jaco/cluster/cli/ssh/host_package.h"

#include <fcntl.h>

#include <algorithm>
#include <system_error>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "jaco/base/error.h"
#include "jaco/base/unicode.h"
#include "jaco/cli/command_text.h"
#include "jaco/cli/io/input_file.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/server/crypto/sha256.h"

namespace jaco::cmd {
namespace {

constexpr size_t kPackageBytesMax = 512 << 20;
constexpr size_t kChecksumFileBytesMax = 4 << 20;
constexpr size_t kSha256HexDigits = 64;

// Returns an empty string if no SHA256SUMS lists the file.
std::string ListedChecksum(const std::filesystem::path& file) {
  const std::filesystem::path parent = file.parent_path();
  for (const std::filesystem::path& directory :
       {parent, parent.parent_path()}) {
    const auto checksums =
        ParseChecksums(ReadInput((directory / "SHA256SUMS").string(),
                                 kChecksumFileBytesMax, nullptr)
                           .value_or(""));
    const auto it = checksums.find(file.lexically_relative(directory).string());
    if (it != checksums.end()) return it->second;
  }
  return "";
}

absl::StatusOr<HostPackage> ReadHostPackage(const std::string& path,
                                            bool must_be_listed) {
  auto bytes = ReadInput(path, kPackageBytesMax, nullptr);
  if (!bytes.ok()) return bytes.status();
  server::Sha256 digest;
  digest.Add(*bytes);
  const std::string sha256 = absl::BytesToHexString(digest.Finish());
  std::error_code ignored;
  const std::string listed = ListedChecksum(
      std::filesystem::absolute(path, ignored).lexically_normal());
  if (listed.empty() ? must_be_listed : listed != sha256) {
    return MakeError(
        ErrorCode::kValidationFailed,
        absl::StrCat(path,
                     listed.empty() ? " is not listed in SHA256SUMS"
                                    : " does not match its entry in SHA256SUMS",
                     "; download or unpack jaco again"));
  }
  if (!absl::StartsWith(*bytes, "!<arch>\ndebian-binary")) {
    return MakeError(ErrorCode::kValidationFailed,
                     absl::StrCat(path, " is not a Debian package"));
  }
  return HostPackage{path, *std::move(bytes), sha256};
}

}  // namespace

std::map<std::string, std::string> ParseChecksums(absl::string_view bytes) {
  std::map<std::string, std::string> checksums;
  const std::string text = DecodeText(bytes).value_or("");
  for (absl::string_view line : absl::StrSplit(text, absl::ByAnyChar("\r\n"))) {
    const absl::string_view digest = line.substr(0, kSha256HexDigits);
    line.remove_prefix(digest.size());
    if (!std::all_of(digest.begin(), digest.end(), absl::ascii_isxdigit) ||
        !(absl::ConsumePrefix(&line, "  ") ||
          absl::ConsumePrefix(&line, " *"))) {
      continue;
    }
    checksums[std::string(absl::StripPrefix(line, "./"))] =
        absl::AsciiStrToLower(digest);
  }
  return checksums;
}

std::filesystem::path ArchiveDirectory() {
  std::error_code ignored;
  return std::filesystem::read_symlink("/proc/self/exe", ignored)
      .parent_path()
      .parent_path();
}

absl::StatusOr<const HostPackage*> PackageSource::Find(
    const std::string& architecture) {
  const auto path = file_.empty() ? FindInArchive(architecture) : file_;
  if (!path.ok()) return path.status();
  if (!by_path_.contains(*path)) {
    auto package = ReadHostPackage(*path, /*must_be_listed=*/file_.empty());
    if (!package.ok()) return package.status();
    by_path_[*path] = *std::move(package);
  }
  return &by_path_[*path];
}

absl::StatusOr<std::string> PackageSource::FindInArchive(
    const std::string& architecture) const {
  const std::string directory = (archive_ / "packages").string();
  const env::Descriptor opened = env::OpenDirectoryAt(AT_FDCWD, directory);
  if (!opened.ok()) {
    return MakeError(
        ErrorCode::kNotFound,
        absl::StrCat("there is no package to install, because ", directory,
                     " does not exist; run the `jaco` of an unpacked archive, "
                     "or pass --package FILE"));
  }
  const std::string suffix = absl::StrCat("_", architecture, ".deb");
  std::vector<std::string> all, fitting;
  for (const std::string& name : env::NamesIn(opened.get())) {
    if (!name.starts_with("jaco_") || !name.ends_with(".deb")) continue;
    all.push_back(name);
    if (name.ends_with(suffix)) fitting.push_back(name);
  }
  if (fitting.size() == 1) return absl::StrCat(directory, "/", fitting[0]);
  std::sort(all.begin(), all.end());
  return MakeError(
      ErrorCode::kValidationFailed,
      ShowBytes(absl::StrCat(
          "the host's architecture is ", architecture, ", but ", directory,
          " has ", fitting.empty() ? "no package" : "several packages",
          " for it (", absl::StrJoin(all, ", "), "); pass --package FILE")));
}

}  // namespace jaco::cmd
