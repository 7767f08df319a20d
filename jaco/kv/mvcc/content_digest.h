// A hash of the store's keys. Servers with the same keys have the same hash,
// regardless of what they have compacted.

#ifndef JACO_KV_MVCC_CONTENT_DIGEST_H_
#define JACO_KV_MVCC_CONTENT_DIGEST_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/base/hash.h"
#include "jaco/kv/mvcc/hash_sum.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {

// The metadata record in which `Machine` stores the encoded ContentDigest. One
// more byte follows, which is 1 while a log entry is only partly applied.
inline constexpr absl::string_view kContentMetadataName = "content";

// Returns what `row` adds to a ContentDigest.
Hash128 HashOfRow(absl::string_view key, const Row& row);

class ContentDigest {
 public:
  static constexpr size_t kEncodedBytes = 16;

  void Add(absl::string_view key, const Row& row);
  void Remove(absl::string_view key, const Row& row);
  void Take(const Change& change);

  Hash128 value() const { return rows_.value(); }

  // `Encode` returns 16 bytes. `Decode` returns nullopt for any other length.
  std::string Encode() const;
  static std::optional<ContentDigest> Decode(absl::string_view bytes);

  friend bool operator==(const ContentDigest&, const ContentDigest&) = default;

 private:
  HashSum rows_;
};

// Computes the ContentDigest of the store at one revision, a slice at a time.
class ContentReader {
 public:
  // A `revision` of 0 or less means the current revision.
  explicit ContentReader(Revision revision) : asked_(revision) {}

  // Reads up to `rows_max` more rows. Returns true when all rows have been
  // read. Returns etcd's error for a compacted or future revision, and
  // propagates errors from `rows`.
  absl::StatusOr<bool> Step(Store& rows, int64_t rows_max);

  // The results, which are valid once `Step` has returned true.
  const ContentDigest& digest() const { return digest_; }
  Revision revision() const { return at_; }

 private:
  const Revision asked_;
  Revision at_ = 0;  // The revision being read; 0 before the first step.
  std::string next_;
  ContentDigest digest_;
};

}  // namespace jaco::kv

#endif  // JACO_KV_MVCC_CONTENT_DIGEST_H_
