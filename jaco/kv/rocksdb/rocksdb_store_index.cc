#include "jaco/kv/rocksdb/rocksdb_store_index.h"

#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/kv/rocksdb/rocksdb_store_db.h"
#include "jaco/kv/rocksdb/rocksdb_store_format.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {
namespace {

std::optional<std::string> Ended(std::optional<absl::string_view> key) {
  if (!key.has_value()) return std::nullopt;
  std::string ended;
  AppendTerminatedKey(*key, &ended);
  return ended;
}

}  // namespace

ChangedKeys::ChangedKeys(KvDatabase& db, std::optional<absl::string_view> end,
                         Revision stored)
    : db_(db),
      stored_(stored),
      iterator_(db.Iterate(Family::kIndex, Ended(end))) {}

void ChangedKeys::Seek(absl::string_view key, Place place) {
  place_ = place;
  buffer_.clear();
  AppendTerminatedKey(key, &buffer_);
  AppendPlace(place, &buffer_);
  iterator_->Seek(buffer_);
  Settle();
}

void ChangedKeys::Next() {
  SeekBeyondKey();
  Settle();
}

void ChangedKeys::Settle() {
  valid_ = false;
  while (iterator_->Valid()) {
    if (!DecodeIndexKey(iterator_->key(), &key_, &change_)) {
      damaged_ = true;
      return;
    }
    if (change_ < place_) {
      buffer_.clear();
      AppendTerminatedKey(key_, &buffer_);
      AppendPlace(place_, &buffer_);
      iterator_->Seek(buffer_);
    } else if (change_.revision > stored_) {
      SeekBeyondKey();
    } else {
      valid_ = true;
      return;
    }
  }
}

void ChangedKeys::SeekBeyondKey() {
  buffer_.clear();
  AppendKeyUpperBound(key_, &buffer_);
  iterator_->Seek(buffer_);
}

absl::Status ChangedKeys::status() const {
  if (damaged_) return db_.Damage("a key of the index cannot be read");
  return db_.StatusOf(*iterator_);
}

}  // namespace jaco::kv
