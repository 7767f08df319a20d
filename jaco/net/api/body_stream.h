// A streaming response body, such as a live log or a change feed.

#ifndef JACO_NET_API_BODY_STREAM_H_
#define JACO_NET_API_BODY_STREAM_H_

#include <optional>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/strings/string_view.h"

namespace jaco::net {

inline constexpr int kSwitchingProtocols = 101;

// A stream is destroyed after its end was sent or when the client disconnects.
// Must be used on the event loop thread.
class BodyStream {
 public:
  virtual ~BodyStream() = default;

  // Runs once on the event loop, never before the call that received it has
  // returned, and possibly after the stream is destroyed.
  using Ready = absl::AnyInvocable<void()>;

  // Returns the next bytes of the body, or nullopt at its end. Returns an empty
  // string if none are available yet, and calls `ready` when it is worth trying
  // again. Called only after all earlier bytes were sent, so a slow client
  // causes no buffering.
  virtual std::optional<std::string> Next(Ready ready) = 0;

  // Returns the bytes to send after a few idle seconds, so that both sides can
  // detect a dead connection. If empty, nothing is sent.
  virtual std::string Heartbeat() { return ""; }

  // Returns true if the body has ended early and cannot say so itself. The
  // connection then closes without the final chunk.
  virtual bool IsBroken() const { return false; }

  // ---- A response with status 101 is a WebSocket. Each result of Next and
  // Heartbeat is then one text message. The stream must do nothing before one
  // of its methods is called, because the request may not be a valid upgrade.

  // Takes a message from the client. Returns false to get no further messages
  // until it has called `ready`.
  virtual bool Receive(absl::string_view /*message*/, Ready /*ready*/) {
    return true;
  }
  // Returns why the stream has ended, or an empty string after a normal end.
  virtual std::string Failure() { return ""; }
};

}  // namespace jaco::net

#endif  // JACO_NET_API_BODY_STREAM_H_
