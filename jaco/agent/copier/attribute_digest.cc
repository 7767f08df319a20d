#include "jaco/agent/copier/attribute_digest.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "jaco/agent/copier/file_versions.h"
#include "jaco/agent/host/extended_attributes.h"
#include "jaco/base/hash.h"
#include "jaco/base/unicode.h"

namespace jaco::agent::copier {
namespace {

void AddAttributesOf(const ListedFile& file, AttributeDigest& digest) {
  const std::string path =
      file.parent == AT_FDCWD
          ? file.name
          : absl::StrCat("/proc/self/fd/", file.parent, "/", file.name);
  for (const auto& [name, value] : ExtendedAttributesOf(path)) {
    ++digest.count;
    digest.hash +=
        Murmur3(value, Murmur3(name, Murmur3(file.entry.path()))).low;
    const bool is_link = S_ISLNK(file.info.st_mode);
    if (!is_link && IsUtf8(name)) continue;
    digest.unstorable = absl::StrCat(
        name, " of /", file.entry.path(),
        is_link ? ", which is on a symlink" : ", whose name is not UTF-8");
  }
}

}  // namespace

absl::StatusOr<AttributeDigest> DigestAttributes(const std::string& path) {
  AttributeDigest digest;
  const absl::Status status = ListFiles(path, 0, [&](const ListedFile& file) {
    // A file that has vanished has no name.
    if (!file.name.empty() && !S_ISSOCK(file.info.st_mode))
      AddAttributesOf(file, digest);
    return absl::OkStatus();
  });
  if (!status.ok()) return status;
  return digest;
}

}  // namespace jaco::agent::copier
