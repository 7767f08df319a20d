// Converts rows to the KeyValue messages that clients receive.

#ifndef JACO_KV_MVCC_KEY_VALUE_H_
#define JACO_KV_MVCC_KEY_VALUE_H_

#include <cstdint>

#include "absl/strings/string_view.h"
#include "jaco/kv/proto/kv.pb.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {

// Sets all fields of `out` except the value.
void FillWithoutValue(absl::string_view key, const Row& row,
                      mvccpb::KeyValue* out);
void Fill(absl::string_view key, const Row& row, mvccpb::KeyValue* out);

// Returns the size of the key and value plus an allowance for message overhead.
int64_t BytesOf(absl::string_view key, const Row& row);
// Returns an estimate of the memory that `change` needs until it is flushed.
int64_t BytesOf(const Change& change);

}  // namespace jaco::kv

#endif  // JACO_KV_MVCC_KEY_VALUE_H_
