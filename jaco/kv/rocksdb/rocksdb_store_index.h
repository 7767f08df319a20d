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
  // Considers only keys before `end`, if set, and changes up to revision
  // `stored`. `db` must outlive this object.
  ChangedKeys(KvDatabase& db, std::optional<absl::string_view> end,
              Revision stored);

  // Positions at the first key >= `key` that changed at or after `place`.
  void Seek(absl::string_view key, Place place);
  // Advances to the next key that changed at or after the place passed to
  // `Seek`.
  void Next();
  // Returns false at the end or after an error.
  bool Valid() const { return valid_; }
  absl::Status status() const;

  const std::string& key() const { return key_; }
  // Returns the key's first change at or after the place passed to `Seek`.
  Place change() const { return change_; }

 private:
  // Advances the iterator to the next change within the requested bounds.
  void Settle();
  void SeekBeyondKey();

  KvDatabase& db_;
  const Revision stored_;
  std::unique_ptr<FamilyIterator> iterator_;
  Place place_;
  std::string key_;
  Place change_;
  bool valid_ = false;
  bool damaged_ = false;
  std::string buffer_;
};

}  // namespace jaco::kv

#endif  // JACO_KV_ROCKSDB_ROCKSDB_STORE_INDEX_H_
