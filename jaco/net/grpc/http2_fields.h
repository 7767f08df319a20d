// Conversions between strings and nghttp2's header fields.

#ifndef JACO_NET_GRPC_HTTP2_FIELDS_H_
#define JACO_NET_GRPC_HTTP2_FIELDS_H_

#include <nghttp2/nghttp2.h>

#include <cstddef>
#include <cstdint>

#include "absl/strings/string_view.h"

namespace jaco::net {

// HTTP/2 adds this overhead to the size of each field's name and value.
inline constexpr size_t kFieldBytes = 32;

inline absl::string_view BytesText(const uint8_t* bytes, size_t size) {
  return {reinterpret_cast<const char*>(bytes), size};
}

// Returns a header field. nghttp2 copies the name and value when the field is
// submitted, unless `flags` has NGHTTP2_NV_FLAG_NO_COPY_*.
inline nghttp2_nv Field(absl::string_view name, absl::string_view value,
                        uint8_t flags = NGHTTP2_NV_FLAG_NONE) {
  const auto bytes = [](absl::string_view text) {
    // nghttp2 never modifies the name or the value.
    return reinterpret_cast<uint8_t*>(const_cast<char*>(text.data()));
  };
  return {bytes(name), bytes(value), name.size(), value.size(), flags};
}

// Returns a header field for string literals, which nghttp2 need not copy.
inline nghttp2_nv ConstantField(absl::string_view name,
                                absl::string_view value) {
  return Field(name, value,
               NGHTTP2_NV_FLAG_NO_COPY_NAME | NGHTTP2_NV_FLAG_NO_COPY_VALUE);
}

}  // namespace jaco::net

#endif  // JACO_NET_GRPC_HTTP2_FIELDS_H_
