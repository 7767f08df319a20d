#ifndef JACO_KV_ROCKSDB_ROCKSDB_STORE_INDEX_H_
#define JACO_KV_ROCKSDB_ROCKSDB_STORE_INDEX_H_

#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/kv/rocksdb/rocksdb_store_db.h"
#include "jaco/kv/rocksdb/rocksdb_store_format.h"
#include "jaco/kv/rocksdb/rocksdb_store_iterator.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {

// Iterates over the changed keys in the index column family, in key order.
class ChangedKeys {
 public:
  // Considers only keys before `end`, if set, and changes before
  // `stored_end`. `db` must outlive this object.
  ChangedKeys(KvDatabase& db, std::optional<absl::string_view> end,
              Place stored_end);

  // Starts at `key`, and considers only changes at or after `place`.
  void Seek(absl::string_view key, Place place);
  // Advances to the first change that is considered, which may be the current
  // one. Returns false after an error, or if there is no such change to a key
  // up to and including `last`. The bound keeps a short read from searching the
  // rest of the index.
  bool FindUpTo(std::optional<absl::string_view> last);
  absl::Status status() const;

  // The following methods require that FindUpTo has returned true.

  const std::string& key() const { return key_; }
  Place change() const { return change_; }
  // Moves past change().
  void SkipChange();
  // Moves past all changes of key().
  void SkipKey();

 private:
  // Advances to the first entry at or after `buffer_`.
  void SkipToBuffer();
  void DecodeEntry();

  KvDatabase& db_;
  const Place stored_end_;
  std::unique_ptr<FamilyIterator> iterator_;
  Place place_;
  std::string key_;
  Place change_;
  bool valid_ = false;  // True if `key_` and `change_` hold an entry.
  bool damaged_ = false;
  std::string buffer_;
};

}  // namespace jaco::kv

#endif  // JACO_KV_ROCKSDB_ROCKSDB_STORE_INDEX_H_
