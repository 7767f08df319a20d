// The client's side of an open WebSocket.

#ifndef JACO_NET_HTTP_WEBSOCKET_CLIENT_H_
#define JACO_NET_HTTP_WEBSOCKET_CLIENT_H_

#include <string>

#include "jaco/net/http/upgraded_connection.h"
#include "jaco/net/http1/websocket/websocket_codec.h"

namespace jaco::net {

// Never blocks. The caller polls fd(), and uses codec() for the messages.
class WebSocketClient {
 public:
  explicit WebSocketClient(UpgradedConnection connection);

  int fd() const { return connection_.fd; }
  WebSocketCodec& codec() { return codec_; }

  // Passes some input to the codec. Returns false if the connection has ended.
  bool Read();
  // Sends the codec's output. Returns false if some of it has to wait. Errors
  // show in Read, after the input that preceded them.
  bool Flush();

 private:
  bool Decrypt();

  const UpgradedConnection connection_;
  WebSocketCodec codec_;
  std::string unsent_;
};

}  // namespace jaco::net

#endif  // JACO_NET_HTTP_WEBSOCKET_CLIENT_H_
