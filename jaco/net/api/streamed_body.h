#ifndef JACO_NET_API_STREAMED_BODY_H_
#define JACO_NET_API_STREAMED_BODY_H_

#include <memory>
#include <string>
#include <utility>

#include "absl/strings/string_view.h"
#include "jaco/net/api/body_stream.h"

namespace jaco::net {

// Encodes a BodyStream for the wire, either chunked (RFC 9112 section 7.1) or
// raw if closing the connection ends the body. Uses no socket or clock.
class StreamedBody {
 public:
  StreamedBody(std::unique_ptr<BodyStream> stream, bool chunked)
      : stream_(std::move(stream)), chunked_(chunked) {}

  // Returns the bytes to send now. Returns an empty string if none are
  // available yet (see BodyStream::Next) or the body has ended.
  std::string Next(BodyStream::Ready ready);
  // Returns the bytes to send after an idle period. May be empty.
  std::string Heartbeat();
  // Returns true once `Next` has returned the last bytes.
  bool ended() const { return stream_ == nullptr; }

 private:
  std::string Framed(absl::string_view bytes) const;

  std::unique_ptr<BodyStream> stream_;
  const bool chunked_;
};

}  // namespace jaco::net

#endif  // JACO_NET_API_STREAMED_BODY_H_
