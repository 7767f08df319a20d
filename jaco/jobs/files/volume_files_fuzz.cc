#include <cstddef>
#include <cstdint>

#include "absl/strings/match.h"
#include "jaco/base/check.h"
#include "jaco/jobs/files/manifest.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  namespace files = jaco::jobs::files;
  const absl::string_view text(reinterpret_cast<const char*>(data), size);
  files::DecodeVolumeFiles(text).IgnoreError();
  files::DecodeLaterEdits(text).IgnoreError();
  files::DecodeVerdict(text).IgnoreError();
  const auto changes = files::DecodeChanges(text);
  if (!changes.ok()) return 0;
  JACO_CHECK(files::DecodeManifest(Encode(changes->entries)).value() ==
             changes->entries);
  for (const auto& [path, entry] : changes->entries)
    JACO_CHECK(path.starts_with(files::kContent) &&
               !absl::StrContains(path + "/", "/../"));
  return 0;
}
