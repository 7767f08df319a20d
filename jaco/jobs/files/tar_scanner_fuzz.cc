// Fuzzes the reader of tar headers. Each block gets a valid checksum, which the
// fuzzer could not find.

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/strings/str_format.h"
#include "jaco/base/check.h"
#include "jaco/jobs/files/tar_scanner.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using jaco::jobs::files::TarScanner;
  constexpr size_t kChecksumAt = 148;
  const std::string input(reinterpret_cast<const char*>(data), size);
  TarScanner scanner;
  for (size_t at = 0; at < size; at += TarScanner::kBlockBytes) {
    std::string block = input.substr(at, TarScanner::kBlockBytes);
    block.resize(TarScanner::kBlockBytes);
    block.replace(kChecksumAt, 8, 8, ' ');
    unsigned sum = 0;
    for (const char c : block) sum += static_cast<uint8_t>(c);
    block.replace(kChecksumAt, 7, absl::StrFormat("%07o", sum));
    const absl::Status status =
        scanner.Scan(block, [](const std::string& name, bool) {
          JACO_CHECK(name.size() <= TarScanner::kExtensionBytesMax);
          return absl::OkStatus();
        });
    if (!status.ok()) break;
  }
  return 0;
}
