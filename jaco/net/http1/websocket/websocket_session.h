// Runs the server side of a WebSocket between a connection and a BodyStream.

#ifndef JACO_NET_HTTP1_WEBSOCKET_WEBSOCKET_SESSION_H_
#define JACO_NET_HTTP1_WEBSOCKET_WEBSOCKET_SESSION_H_

#include <array>
#include <memory>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/strings/string_view.h"
#include "jaco/base/time.h"
#include "jaco/env/byte_stream.h"
#include "jaco/env/reactor.h"
#include "jaco/net/api/body_stream.h"
#include "jaco/net/http1/websocket/websocket_codec.h"

namespace jaco::net {

// Reads only while the body takes messages, and asks the body for a message
// only when the previous one is sent. Must be owned by a shared_ptr and used on
// the event loop thread.
class WebSocketSession : public std::enable_shared_from_this<WebSocketSession> {
 public:
  static constexpr Duration kPingInterval = Seconds(5);
  static constexpr Duration kSilenceMax = Seconds(60);

  // `stream` must have no pending operation. `response` is the 101 response.
  // `on_end` asks the owner to call Stop and close the stream.
  WebSocketSession(std::shared_ptr<env::ClientStream> stream,
                   env::Reactor* reactor, std::string response,
                   env::Task on_end);

  void Start();
  // Passes the first message to `take`, or ends if it is not in time.
  void AwaitMessage(Duration timeout,
                    absl::AnyInvocable<void(const std::string&)> take);
  // Connects the client to `body`. Messages wait until then.
  void Serve(std::unique_ptr<BodyStream> body);
  // Starts the closing handshake. `failure` is empty after a normal end.
  void Close(absl::string_view failure);
  // Like Close, but waits only briefly for the client.
  void Finish();
  // Destroys the body. No callback runs afterwards.
  void Stop();

 private:
  void AdvanceSoon();
  void Advance();
  void Deliver();
  void Pull();
  void Read();
  void Write();
  void Ping();
  void EndAfter(Duration delay);
  void End();

  const std::shared_ptr<env::ClientStream> stream_;
  env::Reactor* const reactor_;
  const std::unique_ptr<env::Timer> ping_timer_, end_timer_;
  std::string sending_;
  env::Task on_end_;  // Null once stopped.
  WebSocketCodec codec_;
  absl::AnyInvocable<void(const std::string&)> take_first_;
  std::unique_ptr<BodyStream> body_;
  std::array<char, 16 << 10> space_ = {};
  Instant last_heard_;
  bool reading_ = false;
  bool writing_ = false;
  bool paused_ = true;  // True while messages cannot be delivered.
  bool closing_ = false;
};

}  // namespace jaco::net

#endif  // JACO_NET_HTTP1_WEBSOCKET_WEBSOCKET_SESSION_H_
