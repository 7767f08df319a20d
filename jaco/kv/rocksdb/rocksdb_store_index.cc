#include "jaco/kv/rocksdb/rocksdb_store_index.h"

#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/base/check.h"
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
                         Place stored_end)
    : db_(db),
      stored_end_(stored_end),
      iterator_(db.Iterate(Family::kIndex, Ended(end))) {}

void ChangedKeys::Seek(absl::string_view key, Place place) {
  place_ = place;
  buffer_.clear();
  AppendTerminatedKey(key, &buffer_);
  AppendPlace(place, &buffer_);
  iterator_->Seek(buffer_);
  DecodeEntry();
}

bool ChangedKeys::FindUpTo(std::optional<absl::string_view> last) {
  while (valid_ && (!last.has_value() || key_ <= *last)) {
    if (change_ < place_) {
      buffer_.clear();
      AppendTerminatedKey(key_, &buffer_);
      AppendPlace(place_, &buffer_);
      SkipToBuffer();
    } else if (change_ >= stored_end_) {
      SkipKey();
    } else {
      return true;
    }
  }
  return false;
}

void ChangedKeys::SkipChange() {
  JACO_CHECK(valid_);
  iterator_->Next();
  DecodeEntry();
}

void ChangedKeys::SkipKey() {
  buffer_.clear();
  AppendKeyUpperBound(key_, &buffer_);
  SkipToBuffer();
}

// Most keys have few changes, and a step is much cheaper than a seek.
void ChangedKeys::SkipToBuffer() {
  constexpr int kStepsMax = 8;
  JACO_CHECK(valid_);
  for (int step = 0; iterator_->Valid() && iterator_->key() < buffer_; ++step) {
    if (step < kStepsMax) {
      iterator_->Next();
    } else {
      iterator_->Seek(buffer_);
    }
  }
  DecodeEntry();
}

void ChangedKeys::DecodeEntry() {
  valid_ = iterator_->Valid();
  if (valid_ && !DecodeIndexKey(iterator_->key(), &key_, &change_)) {
    damaged_ = true;
    valid_ = false;
  }
}

absl::Status ChangedKeys::status() const {
  if (damaged_) return db_.Damage("a key of the index cannot be read");
  return valid_ ? absl::OkStatus() : db_.StatusOf(*iterator_);
}

}  // namespace jaco::kv
