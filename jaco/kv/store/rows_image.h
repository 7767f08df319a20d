// Serializes a whole store, including its history, to a single string. Used by
// servers that keep the store in memory.

#ifndef JACO_KV_STORE_ROWS_IMAGE_H_
#define JACO_KV_STORE_ROWS_IMAGE_H_

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/kv/store/memory_store.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {

// Returns the serialized form of `rows`, or the error from reading `rows`.
absl::StatusOr<std::string> EncodeRows(Store& rows);

// Returns the store that EncodeRows serialized into `image`, or a corruption
// error (see storage/damage.h).
absl::StatusOr<std::unique_ptr<MemoryStore>> DecodeRows(
    absl::string_view image);

}  // namespace jaco::kv

#endif  // JACO_KV_STORE_ROWS_IMAGE_H_
