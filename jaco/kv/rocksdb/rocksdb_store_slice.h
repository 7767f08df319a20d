#ifndef JACO_KV_ROCKSDB_ROCKSDB_STORE_SLICE_H_
#define JACO_KV_ROCKSDB_ROCKSDB_STORE_SLICE_H_

#include <rocksdb/slice.h>

#include "absl/strings/string_view.h"

namespace jaco::kv {

inline rocksdb::Slice SliceOf(absl::string_view text) {
  return rocksdb::Slice(text.data(), text.size());
}

inline absl::string_view ViewOf(const rocksdb::Slice& slice) {
  return absl::string_view(slice.data(), slice.size());
}

}  // namespace jaco::kv

#endif  // JACO_KV_ROCKSDB_ROCKSDB_STORE_SLICE_H_
