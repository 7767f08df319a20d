// A digest of all metadata records of a key store. It is updated with every
// write and stored with every flush, so it does not depend on a scan of the
// records.

#ifndef JACO_KV_ROCKSDB_METADATA_DIGEST_H_
#define JACO_KV_ROCKSDB_METADATA_DIGEST_H_

#include <string>

#include "absl/strings/string_view.h"
#include "jaco/base/hash.h"
#include "jaco/kv/mvcc/hash_sum.h"
#include "jaco/kv/rocksdb/rocksdb_store_format.h"

namespace jaco::kv {

class MetadataDigest {
 public:
  enum class Comparison { kEqual, kDifferent, kUnknown };

  void Add(absl::string_view name, absl::string_view value);
  void Remove(absl::string_view name, absl::string_view value);
  // Removes a record whose value is not in memory, given its HashOf.
  void Remove(const Hash128& hash) { sum_.Remove(hash); }
  static Hash128 HashOf(absl::string_view name, absl::string_view value) {
    return Murmur3(value, Murmur3(name));
  }

  // Returns the value of the row kMetadataDigestKey for a store at `header`.
  std::string Encode(const Header& header) const;

  // Compares this digest with `stored`, which is the value of the row
  // kMetadataDigestKey, or "" if the row is absent. Returns kUnknown unless the
  // row was written for `header`, because older versions of jaco flush without
  // updating the row.
  Comparison Compare(absl::string_view stored, const Header& header) const;

 private:
  HashSum sum_;
};

}  // namespace jaco::kv

#endif  // JACO_KV_ROCKSDB_METADATA_DIGEST_H_
