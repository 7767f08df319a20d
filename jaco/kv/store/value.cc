#include "jaco/kv/store/value.h"

#include <cstring>

namespace jaco::kv {

Value::Value(absl::string_view bytes)
    : size_(static_cast<uint32_t>(bytes.size())) {
  JACO_CHECK(size_ == bytes.size());
  if (bytes.empty()) return;
  bytes_ = std::make_shared_for_overwrite<char[]>(size_);
  bytes.copy(bytes_.get(), size_);
}

Value::Value(const ValueReference& reference)
    : bytes_(std::make_shared_for_overwrite<char[]>(sizeof(reference))),
      size_(reference.size),
      is_reference_(true) {
  std::memcpy(bytes_.get(), &reference, sizeof(reference));
}

ValueReference Value::reference() const {
  JACO_CHECK(is_reference());
  ValueReference reference;
  std::memcpy(&reference, bytes_.get(), sizeof(reference));
  return reference;
}

}  // namespace jaco::kv
