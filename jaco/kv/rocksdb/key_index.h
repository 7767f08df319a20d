#ifndef JACO_KV_ROCKSDB_KEY_INDEX_H_
#define JACO_KV_ROCKSDB_KEY_INDEX_H_

#include <algorithm>
#include <cstddef>
#include <optional>
#include <utility>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "absl/hash/hash.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {

// A key with its precomputed hash, which is valid for every KeyIndex.
struct HashedKey {
  explicit HashedKey(absl::string_view key)
      : hash(absl::Hash<absl::string_view>()(key)), text(key) {}

  size_t hash;
  absl::string_view text;
};

// Returns the memory that the value of `row` takes.
inline size_t ValueBytes(const std::optional<Row>& row) {
  return row.has_value() ? row->value.memory_bytes() : 0;
}

inline bool HasReference(const std::optional<Row>& row) {
  return row.has_value() && row->value.is_reference();
}

// Prefetches `size` bytes, or at most the first 512, into the CPU cache. Cache
// misses account for most of the time of a write.
inline void PrefetchBytes(const void* begin, size_t size) {
  constexpr size_t kLineBytes = 64;
  constexpr size_t kBytesMax = 512;
  const char* bytes = static_cast<const char*>(begin);
  size = std::min(size, kBytesMax);
  for (size_t at = 0; at < size; at += kLineBytes)
    __builtin_prefetch(bytes + at);
  __builtin_prefetch(bytes + size);
  // Without this, g++ removes calls to a function that only prefetches.
  asm volatile("");
}

inline void PrefetchValue(const std::optional<Row>& row) {
  // The reference count follows the bytes.
  constexpr size_t kCountBytes = 16;
  if (row.has_value() && !HasReference(row))
    PrefetchBytes(row->value.data(), row->value.size() + kCountBytes);
}

// A hash index of entries that it does not own. `Entry` must have the members
// `key` and `now` (its row). It uses linear probing, because the slot of a key
// can then be prefetched from its hash alone, unlike in Abseil's tables.
template <typename Entry>
class KeyIndex {
 public:
  static constexpr size_t kBytesEach = 2 * sizeof(size_t);

  // Returns the entry for `key`, or nullptr if there is none.
  Entry* Find(const HashedKey& key) const { return slots_[SlotOf(key)].entry; }

  // The key of `entry` must not be in the index.
  void Add(size_t hash, Entry* entry) {
    if (++size_ > slots_.size() / 4 * 3) {
      for (const Slot& slot :
           std::exchange(slots_, std::vector<Slot>(2 * slots_.size()))) {
        if (slot.entry != nullptr) Insert(slot);
      }
    }
    Insert({hash, entry});
  }

  // `key` must be in the index.
  void Remove(const HashedKey& key) {
    --size_;
    size_t gap = SlotOf(key);
    // Move back the entries that a search would no longer reach.
    for (size_t at = Wrap(gap + 1); slots_[at].entry != nullptr;
         at = Wrap(at + 1)) {
      if (Wrap(at - slots_[at].hash) < Wrap(at - gap)) continue;
      slots_[gap] = slots_[at];
      gap = at;
    }
    slots_[gap] = {};
  }

  // Prefetches the entries of `keys` into the CPU cache, in parallel.
  void Prefetch(absl::Span<const HashedKey> keys) const {
    for (const HashedKey& key : keys) {
      PrefetchBytes(&slots_[Wrap(key.hash)], 2 * sizeof(Slot));
    }
    absl::InlinedVector<const Entry*, 256> entries;
    for (const HashedKey& key : keys) {
      const Entry* entry = slots_[Probe(key.hash, key.hash)].entry;
      if (entry == nullptr) continue;
      entries.push_back(entry);
      PrefetchBytes(entry, sizeof(Entry));
    }
    for (const Entry* entry : entries) {
      PrefetchBytes(entry->key.data(), entry->key.size());
      PrefetchValue(entry->now);
    }
  }

 private:
  // The hash is stored with the pointer, so that growing the table does not
  // have to read keys scattered across memory.
  struct Slot {
    size_t hash = 0;
    Entry* entry = nullptr;
  };

  size_t Wrap(size_t position) const { return position & (slots_.size() - 1); }
  // Returns the first slot from `start` on that has `hash` or is empty.
  size_t Probe(size_t start, size_t hash) const {
    size_t at = Wrap(start);
    while (slots_[at].entry != nullptr && slots_[at].hash != hash) {
      at = Wrap(at + 1);
    }
    return at;
  }
  // Returns the slot of `key`, or an empty slot.
  size_t SlotOf(const HashedKey& key) const {
    size_t at = Probe(key.hash, key.hash);
    while (slots_[at].entry != nullptr && slots_[at].entry->key != key.text) {
      at = Probe(at + 1, key.hash);
    }
    return at;
  }
  void Insert(const Slot& slot) {
    size_t at = Wrap(slot.hash);
    while (slots_[at].entry != nullptr) at = Wrap(at + 1);
    slots_[at] = slot;
  }

  std::vector<Slot> slots_ = std::vector<Slot>(16);  // A power of two.
  size_t size_ = 0;
};

}  // namespace jaco::kv

#endif  // JACO_KV_ROCKSDB_KEY_INDEX_H_
