// The input is the properties block of a table file that a member has sent.

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/base/check.h"
#include "jaco/storage/block_checksums.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const jaco::storage::BlockChecksums checksums(
      absl::string_view(reinterpret_cast<const char*>(data), size));
  std::string whole(300, 'x');
  std::string in_parts = whole;
  checksums.InvalidateMismatches(0, absl::MakeSpan(whole));
  // The result must not depend on where the reads begin and end.
  for (size_t at = 0; at < in_parts.size(); at += 3)
    checksums.InvalidateMismatches(at, absl::MakeSpan(in_parts).subspan(at, 3));
  JACO_CHECK(in_parts == whole);
  return 0;
}
