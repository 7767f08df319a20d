#include "jaco/ops/cli/packed_file.h"

#include <cstddef>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/kv/etcd_snapshot/bolt_reader.h"
#include "jaco/server/crypto/archive.h"
#include "jaco/server/crypto/parted_archive.h"
#include "jaco/server/crypto/sealed_file.h"

namespace jaco::cmd {
namespace {

constexpr size_t kTarBlockBytes = 512;
constexpr size_t kTarMagicOffset = 257;
constexpr size_t kUnpackedBytesMax = size_t{64} << 10;

bool IsBackupOrSnapshot(absl::string_view begin) {
  return kv::bolt::HasMagic(begin) || server::IsPartedArchive(begin) ||
         server::IsSealedFile(begin);
}

// jaco's own archives are gzipped tar files too, so the contents decide.
bool IsTarWithBackupOrSnapshot(absl::string_view begin) {
  if (!absl::StartsWith(absl::ClippedSubstr(begin, kTarMagicOffset), "ustar")) {
    return false;
  }
  for (size_t at = kTarBlockBytes; at < begin.size(); at += kTarBlockBytes) {
    if (IsBackupOrSnapshot(begin.substr(at))) return true;
  }
  return false;
}

absl::string_view UnpackCommand(absl::string_view begin) {
  if (absl::StartsWith(begin, "\3757zXZ")) return "unxz";
  if (absl::StartsWith(begin, "\x28\xb5\x2f\xfd")) return "unzstd";
  if (absl::StartsWith(begin, "BZh")) return "bunzip2";
  if (absl::StartsWith(begin, "PK\3\4")) return "unzip";
  if (IsTarWithBackupOrSnapshot(begin)) return "tar xf";
  const std::string unpacked = server::GunzipPrefix(begin, kUnpackedBytesMax);
  if (IsBackupOrSnapshot(unpacked)) return "gunzip";
  return IsTarWithBackupOrSnapshot(unpacked) ? "tar xf" : "";
}

}  // namespace

absl::Status CheckNotPacked(absl::string_view begin) {
  const absl::string_view command = UnpackCommand(begin);
  if (command.empty()) return absl::OkStatus();
  return MakeError(ErrorCode::kValidationFailed,
                   absl::StrCat("the file is compressed or archived; unpack it "
                                "with `",
                                command, "` first"));
}

}  // namespace jaco::cmd
