// gRPC's C core resets a stream that it has not opened yet if the call ends
// while it is queued. HTTP/2 forbids that, and nghttp2 would close the
// connection with all its other calls. etcd's server ignores such a frame.

#ifndef JACO_NET_GRPC_IDLE_RESET_FILTER_H_
#define JACO_NET_GRPC_IDLE_RESET_FILTER_H_

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"

namespace jaco::net {

// Follows the frames that a client sends, and gives each RST_STREAM of an idle
// stream an unknown type, which receivers ignore.
class IdleResetFilter {
 public:
  // Takes a prefix of `input`, which must not be empty. Returns the bytes to
  // pass on, if any. They are valid until the next call.
  absl::string_view Next(absl::string_view& input);

 private:
  static constexpr size_t kPrefaceBytes = 24;

  bool IsIdleReset(absl::string_view header) const;
  void Enter(absl::string_view header);

  size_t skip_ = kPrefaceBytes;  // The bytes before the next frame header.
  uint32_t last_stream_ = 0;     // The highest one that the client has opened.
  std::string header_;           // One that is incomplete or has been changed.
};

}  // namespace jaco::net

#endif  // JACO_NET_GRPC_IDLE_RESET_FILTER_H_
