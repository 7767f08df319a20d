#ifndef JACO_KV_STORE_VALUE_H_
#define JACO_KV_STORE_VALUE_H_

#include <cstddef>
#include <memory>
#include <string>

#include "absl/strings/string_view.h"

namespace jaco::kv {

// The immutable value of a key. Copies share its bytes, so the row cache, the
// write buffer, the history and watch events together hold them once. Different
// threads may use different copies.
class Value {
 public:
  Value() = default;
  explicit Value(absl::string_view bytes);
  // NOLINTBEGIN(google-explicit-constructor): it stands in for a string.
  Value(const std::string& bytes) : Value(absl::string_view(bytes)) {}
  Value(const char* bytes) : Value(absl::string_view(bytes)) {}
  // NOLINTEND(google-explicit-constructor)

  size_t size() const { return bytes_ == nullptr ? 0 : size_; }
  const char* data() const { return bytes_ == nullptr ? "" : bytes_.get(); }
  absl::string_view view() const { return {data(), size()}; }

  friend bool operator==(const Value& a, const Value& b) {
    return a.view() == b.view();
  }

 private:
  std::shared_ptr<char[]> bytes_;
  size_t size_ = 0;
};

}  // namespace jaco::kv

#endif  // JACO_KV_STORE_VALUE_H_
