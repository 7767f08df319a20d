// Input: a meta.json, or a large archive without its magic number.

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"
#include "jaco/base/check.h"
#include "jaco/ops/backup/archive_meta.h"
#include "jaco/ops/backup/backup_format.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  jaco::server::DecodeBackup("JACOBULK" + std::string(data, data + size))
      .IgnoreError();
  const auto meta = jaco::net::DecodeArchiveMeta(
      absl::string_view(reinterpret_cast<const char*>(data), size));
  if (!meta.ok()) return 0;
  JACO_CHECK(!jaco::net::ArchiveIdOf(*meta).empty());
  const auto again =
      jaco::net::DecodeArchiveMeta(jaco::net::EncodeArchiveMeta(*meta));
  JACO_CHECK(!again.ok() || again->index == meta->index);
  return 0;
}
