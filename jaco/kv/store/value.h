#ifndef JACO_KV_STORE_VALUE_H_
#define JACO_KV_STORE_VALUE_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/strings/string_view.h"
#include "jaco/base/check.h"
#include "jaco/base/hash.h"

namespace jaco::kv {

// Stands for a value that a store keeps apart from its row.
struct ValueReference {
  // The change that wrote the value.
  int64_t revision = 0;
  uint32_t order = 0;
  uint32_t size = 0;
  Hash128 row_hash;  // What the row with its value adds to a ContentDigest.

  friend bool operator==(const ValueReference&,
                         const ValueReference&) = default;
};

// The immutable value of a key. Copies share its bytes, so the row cache, the
// write buffer, the history and watch events together hold them once. Different
// threads may use different copies.
class Value {
 public:
  Value() = default;
  explicit Value(absl::string_view bytes);
  explicit Value(const ValueReference& reference);
  // NOLINTBEGIN(google-explicit-constructor): it stands in for a string.
  Value(const std::string& bytes) : Value(absl::string_view(bytes)) {}
  Value(const char* bytes) : Value(absl::string_view(bytes)) {}
  // NOLINTEND(google-explicit-constructor)

  // Only the methods of Store that say so return references.
  bool is_reference() const { return bytes_ != nullptr && is_reference_; }
  ValueReference reference() const;

  size_t size() const { return bytes_ == nullptr ? 0 : size_; }
  size_t memory_bytes() const {
    return is_reference() ? sizeof(ValueReference) : size();
  }
  const char* data() const {
    JACO_CHECK(!is_reference());
    return bytes_ == nullptr ? "" : bytes_.get();
  }
  absl::string_view view() const { return {data(), size()}; }

  friend bool operator==(const Value& a, const Value& b) {
    if (a.is_reference() != b.is_reference()) return false;
    return a.is_reference() ? a.reference() == b.reference()
                            : a.view() == b.view();
  }

 private:
  std::shared_ptr<char[]> bytes_;
  uint32_t size_ = 0;
  bool is_reference_ = false;  // If so, `bytes_` holds the reference.
};

}  // namespace jaco::kv

#endif  // JACO_KV_STORE_VALUE_H_
