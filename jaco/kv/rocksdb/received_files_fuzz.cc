// The input is the header of a key store, followed by the name and content of
// each file. Each of these starts with its length. The receiver of a snapshot
// must refuse the files, or leave a store that opens.

#include <cstddef>
#include <cstdint>

#include "absl/status/status.h"
#include "jaco/base/check.h"
#include "jaco/base/endian.h"
#include "jaco/base/prng.h"
#include "jaco/kv/rocksdb/file_transfer.h"
#include "jaco/kv/rocksdb/rocksdb_store.h"
#include "jaco/kv/rocksdb/rocksdb_store_chunk.h"
#include "jaco/sim/env/sim_file_system.h"

namespace jaco::kv {
namespace {

void ReceiveInput(ByteReader input) {
  const auto header = DecodeHeader(input.ReadSized(), "input");
  if (!header.ok()) return;
  sim::SimFileSystem fs(Prng(1));
  const auto sink = ReceiveFiles(fs, "keys", {}).value();
  while (!sink->done()) {
    ChunkBuilder chunk(*header, sink->position());
    chunk.Add({Family::kMeta, input.ReadSized(), input.ReadSized()});
    if (!input.ok()) return;
    const absl::Status status =
        sink->Add(chunk.Finish(input.AtEnd() ? "" : "next"));
    if (absl::IsInvalidArgument(status)) return;
    JACO_CHECK_MSG(status.ok(), status.message());
  }
  JACO_CHECK(RocksDbStore::Open(fs, "keys", {}).value()->revision() ==
             header->revision);
}

}  // namespace
}  // namespace jaco::kv

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  jaco::kv::ReceiveInput(
      jaco::ByteReader({reinterpret_cast<const char*>(data), size}));
  return 0;
}
