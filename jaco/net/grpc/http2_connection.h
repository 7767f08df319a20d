// Wraps nghttp2, configured for either side of a gRPC connection. It turns
// received bytes into frame callbacks and produces bytes to send. Uses no
// socket, clock or thread.

#ifndef JACO_NET_GRPC_HTTP2_CONNECTION_H_
#define JACO_NET_GRPC_HTTP2_CONNECTION_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/net/grpc/idle_reset_filter.h"

struct nghttp2_session;
struct nghttp2_session_callbacks;

namespace jaco::net {

// The flow control windows for a stream and for a connection. They are large
// enough that a 1.5 MB message never waits for a window update.
inline constexpr int32_t kHttp2StreamWindowBytes = 4 << 20;
inline constexpr int32_t kHttp2ConnectionWindowBytes = 16 << 20;
// Limit on a request's header fields, counted as for
// SETTINGS_MAX_HEADER_LIST_SIZE.
inline constexpr size_t kHttp2HeaderBytesMax = 64 << 10;
// Limit on the queued acknowledgements of PING and SETTINGS frames.
inline constexpr size_t kHttp2AcksMax = 10'000;

class Http2Connection {
 public:
  enum class Side { kServer, kClient };

  // Deletes with nghttp2_session_callbacks_del.
  struct DeleteCallbacks {
    void operator()(nghttp2_session_callbacks* callbacks) const;
  };
  using Callbacks = std::unique_ptr<nghttp2_session_callbacks, DeleteCallbacks>;
  static Callbacks NewCallbacks();

  // `owner` is passed to the callbacks. They may submit frames, but must not
  // call `Feed` or `Drain` or destroy the connection. `streams_max` limits the
  // concurrent streams that the peer may open.
  Http2Connection(Side side, const Callbacks& callbacks, void* owner,
                  uint32_t streams_max);
  ~Http2Connection();
  Http2Connection(const Http2Connection&) = delete;
  Http2Connection& operator=(const Http2Connection&) = delete;

  // Consumes received bytes. After an error the caller must close the
  // connection. A protocol error is instead reported to the peer: `Feed`
  // returns OK, and done() becomes true once everything is sent.
  absl::Status Feed(absl::string_view bytes);

  // Appends frames to `out` until it has `limit` bytes (at most one frame more)
  // or nothing is pending. Streams are interleaved. Call it once per event loop
  // iteration and write the result once, because a write per frame costs ten
  // times as much. Do not call it while the socket is full: the later the frame
  // order is chosen, the sooner short responses overtake long ones.
  void Drain(size_t limit, std::string* out);
  bool wants_to_send() const;

  // Returns true if nothing more will be read or sent, so the caller should
  // close the connection.
  bool done() const;

  // Ends the connection once the open calls have finished.
  void Shutdown();

  nghttp2_session* session() const { return session_; }

 private:
  nghttp2_session* session_ = nullptr;
  std::optional<IdleResetFilter> filter_;  // Only servers have one.
  bool failed_ = false;
};

}  // namespace jaco::net

#endif  // JACO_NET_GRPC_HTTP2_CONNECTION_H_
