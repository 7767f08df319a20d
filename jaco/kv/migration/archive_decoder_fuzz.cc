// Input: one chunk of a backup's keys, without its checksum. The target adds
// all checksums, so that mutations reach the rows and the import.

#include <cstddef>
#include <cstdint>
#include <string>

#include "jaco/base/check.h"
#include "jaco/base/crc32c.h"
#include "jaco/base/endian.h"
#include "jaco/kv/migration/archive_decoder.h"
#include "jaco/kv/migration/import_plan.h"
#include "jaco/kv/migration/sorted_history.h"
#include "jaco/server/crypto/parted_archive.h"

namespace jaco::kv {
namespace {

void DecodeAndPlan(std::string chunk) {
  AppendLittleEndian(Crc32c(chunk), &chunk);
  // With this buffer size, the history needs no file.
  SortedHistory history(nullptr, "", /*buffer_bytes=*/SIZE_MAX);
  ArchiveDecoder decoder(&history);
  server::PartedArchiveWriter writer;
  JACO_CHECK(decoder.Add(writer.Add("cluster state")).ok());
  if (!decoder.Add(writer.Add(chunk)).ok()) return;
  JACO_CHECK(decoder.Add(writer.Finish()).ok());
  if (!decoder.Finish().ok()) return;
  auto plan = ImportPlan::Make(&history, {.with_history = true});
  while (plan.ok() && !plan->done()) JACO_CHECK(plan->NextPiece().ok());
}

}  // namespace
}  // namespace jaco::kv

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  jaco::kv::DecodeAndPlan({reinterpret_cast<const char*>(data), size});
  return 0;
}
