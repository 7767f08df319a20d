// Counts the bytes of the separate values that a store still needs. The rest of
// their files is garbage. The counts decide when files are rewritten, but never
// which values are dropped.

#ifndef JACO_KV_ROCKSDB_VALUE_USAGE_H_
#define JACO_KV_ROCKSDB_VALUE_USAGE_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {

// Returns the approximate size of a separate value in a table file.
inline uint64_t SeparateValueBytes(absl::string_view key, const Value& value) {
  constexpr size_t kOverheadBytes = 80;
  return key.size() + value.size() + kOverheadBytes;
}

class ValueUsage {
 public:
  // Neighbouring revisions are counted together beyond this number.
  static constexpr size_t kSpansMax = 256;

  void Add(uint64_t bytes) { latest_bytes_ += bytes; }
  // Moves a value into the history. Revisions must not descend.
  void Replace(Revision revision, uint64_t bytes);
  // Forgets the values that were replaced before `revision`.
  void Compact(Revision revision);

  // Returns the size of the values of the latest rows.
  uint64_t latest_bytes() const { return latest_bytes_; }
  // Returns the size of the values that changes after `revision` have replaced.
  // It may be too high by about 1 % of all replaced values.
  uint64_t BytesReplacedAfter(Revision revision) const;

  std::string Encode() const;
  static std::optional<ValueUsage> Decode(absl::string_view bytes);

 private:
  // The values replaced by the revisions since the previous span.
  struct Span {
    Revision last = 0;
    uint64_t bytes = 0;
  };

  void MergeSmallSpans();

  uint64_t latest_bytes_ = 0;
  std::vector<Span> spans_;
};

}  // namespace jaco::kv

#endif  // JACO_KV_ROCKSDB_VALUE_USAGE_H_
