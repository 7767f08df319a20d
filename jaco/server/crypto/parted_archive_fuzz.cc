// The input starts with the number of bytes to feed at a time. The rest is
// either an archive or a list of edits to a valid archive. Each edit has three
// bytes, which give a position and a value.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/base/check.h"
#include "jaco/server/crypto/parted_archive.h"

namespace jaco::server {
namespace {

using Parts = std::vector<std::string>;

std::string Write(const Parts& parts) {
  PartedArchiveWriter writer;
  std::string archive;
  for (const std::string& part : parts) archive += writer.Add(part);
  return archive + writer.Finish();
}

// Returns true if `archive` is valid, and stores its parts in `parts`.
bool Read(absl::string_view archive, size_t step, Parts* parts) {
  PartedArchiveReader reader;
  while (!archive.empty()) {
    const absl::Status status =
        reader.Add(archive.substr(0, step), [parts](absl::string_view part) {
          parts->emplace_back(part);
          return absl::OkStatus();
        });
    if (!status.ok()) return false;
    archive.remove_prefix(std::min(step, archive.size()));
  }
  return reader.Finish().ok();
}

std::string EditParts(std::string bytes, absl::string_view edits) {
  for (size_t i = 0; i + 3 <= edits.size(); i += 3) {
    const size_t at = static_cast<uint8_t>(edits[i]) * size_t{256} +
                      static_cast<uint8_t>(edits[i + 1]);
    bytes[at % bytes.size()] = edits[i + 2];
  }
  return bytes;
}

void Check(absl::string_view input, size_t step) {
  Parts parts;
  if (Read(input, step, &parts)) {
    Parts again;
    JACO_CHECK(Read(Write(parts), step, &again) && again == parts);
  }
  static const auto& good = *new Parts{"head", std::string(600, 'x'), "end"};
  static const auto& archive = *new std::string(Write(good));
  Parts edited;
  JACO_CHECK(!Read(EditParts(archive, input), step, &edited) || edited == good);
}

}  // namespace
}  // namespace jaco::server

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size == 0) return 0;
  const absl::string_view bytes(reinterpret_cast<const char*>(data), size);
  jaco::server::Check(bytes.substr(1), size_t{data[0]} + 1);
  return 0;
}
