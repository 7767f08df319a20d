// Input: an etcd snapshot or write-ahead log. Whatever the reader accepts must
// survive being written and read again.

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"
#include "jaco/base/check.h"
#include "jaco/kv/etcd_snapshot/restored_wal.h"
#include "jaco/kv/etcd_snapshot/testing/in_memory.h"

namespace jaco::kv::testing {
namespace {

void ReadAndRewrite(absl::string_view bytes) {
  const auto first = OpenSnapshot(bytes);
  if (!first.ok()) return;
  const std::string rewritten = DatabaseOf(**first, (*first)->auth());
  const auto second = OpenSnapshot(rewritten);
  JACO_CHECK(second.ok());
  JACO_CHECK((*first)->summary() == (*second)->summary());
  JACO_CHECK(LinesOf(**first) == LinesOf(**second));
}

}  // namespace
}  // namespace jaco::kv::testing

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const absl::string_view bytes(reinterpret_cast<const char*>(data), size);
  jaco::kv::testing::ReadAndRewrite(bytes);
  // Without the checksum, mutations reach the pages.
  jaco::kv::testing::ReadAndRewrite(bytes.substr(0, size - size % 512));
  jaco::kv::ParseRestoredWal(bytes).IgnoreError();
  return 0;
}
