#include "jaco/net/api/streamed_body.h"

#include <optional>

#include "absl/strings/str_cat.h"

namespace jaco::net {

std::string StreamedBody::Next(BodyStream::Ready ready) {
  if (ended()) return "";
  const std::optional<std::string> bytes = stream_->Next(std::move(ready));
  if (bytes.has_value()) return Framed(*bytes);
  stream_.reset();
  return chunked_ ? "0\r\n\r\n" : "";
}

std::string StreamedBody::Heartbeat() {
  return ended() ? "" : Framed(stream_->Heartbeat());
}

// Empty input is not framed, because an empty chunk would end the body.
std::string StreamedBody::Framed(absl::string_view bytes) const {
  if (!chunked_ || bytes.empty()) return std::string(bytes);
  return absl::StrCat(absl::Hex(bytes.size()), "\r\n", bytes, "\r\n");
}

}  // namespace jaco::net
