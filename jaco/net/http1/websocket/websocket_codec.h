// One end of a WebSocket (RFC 6455), without I/O. wslay does the framing.

#ifndef JACO_NET_HTTP1_WEBSOCKET_WEBSOCKET_CODEC_H_
#define JACO_NET_HTTP1_WEBSOCKET_WEBSOCKET_CODEC_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"

namespace jaco::net {

// Returns the Sec-WebSocket-Accept value for a Sec-WebSocket-Key.
std::string WebSocketAccept(absl::string_view key);

// Responds to pings and close frames, and closes after a protocol error.
class WebSocketCodec {
 public:
  static constexpr size_t kMessageBytesMax = 256 << 10;

  using Random = void (*)(uint8_t* bytes, size_t size);

  // A client passes the source of its masks, and a server passes null.
  explicit WebSocketCodec(Random masks = nullptr);
  ~WebSocketCodec();
  WebSocketCodec(const WebSocketCodec&) = delete;
  WebSocketCodec& operator=(const WebSocketCodec&) = delete;

  void Feed(absl::string_view bytes);
  // Returns the next text or binary message, or nullopt if there is none.
  std::optional<std::string> TakeMessage();
  // Returns true after the peer's close frame or a protocol error.
  bool input_ended() const;

  // These have no effect after a close frame has been sent.
  void Send(absl::string_view text);
  void Ping();
  // Sends the code 1000 if `failure` is empty. Otherwise sends 1011, with as
  // much of the text as fits.
  void Close(absl::string_view failure);

  size_t output_bytes() const;
  std::string TakeOutput();

 private:
  struct State;

  const std::unique_ptr<State> state_;
};

}  // namespace jaco::net

#endif  // JACO_NET_HTTP1_WEBSOCKET_WEBSOCKET_CODEC_H_
