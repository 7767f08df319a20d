#include "jaco/kv/store/value.h"

namespace jaco::kv {

Value::Value(absl::string_view bytes) : size_(bytes.size()) {
  if (bytes.empty()) return;
  bytes_ = std::make_shared_for_overwrite<char[]>(size_);
  bytes.copy(bytes_.get(), size_);
}

}  // namespace jaco::kv
