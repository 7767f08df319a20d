#include "jaco/kv/mvcc/key_value.h"

#include <cstddef>
#include <cstdint>

#include "absl/strings/string_view.h"
#include "jaco/kv/proto/kv.pb.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {
namespace {

// Allowance for the tags, lengths and four integer fields of one KeyValue.
constexpr int64_t kFrameBytes = 64;

}  // namespace

void FillWithoutValue(absl::string_view key, const Row& row,
                      mvccpb::KeyValue* out) {
  out->mutable_key()->assign(key.data(), key.size());
  out->set_create_revision(row.create_revision);
  out->set_mod_revision(row.mod_revision);
  out->set_version(row.version);
  out->set_lease(row.lease);
}

void Fill(absl::string_view key, const Row& row, mvccpb::KeyValue* out) {
  FillWithoutValue(key, row, out);
  out->mutable_value()->assign(row.value.data(), row.value.size());
}

int64_t BytesOf(absl::string_view key, const Row& row) {
  return static_cast<int64_t>(key.size() + row.value.size()) + kFrameBytes;
}

int64_t BytesOf(const Change& change) {
  constexpr size_t kOverheadBytes = 512;
  // The key is also copied for its lease and for the flush.
  return static_cast<int64_t>(
      kOverheadBytes + 3 * change.key.size() +
      (change.now ? change.now->value.memory_bytes() : 0) +
      (change.before ? change.before->value.memory_bytes() : 0));
}

}  // namespace jaco::kv
