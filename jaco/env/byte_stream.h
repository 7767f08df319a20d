// Ordered, reliable connections such as those of TCP, with or without TLS.

#ifndef JACO_ENV_BYTE_STREAM_H_
#define JACO_ENV_BYTE_STREAM_H_

#include <cstddef>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/base/time.h"
#include "jaco/env/event_loop.h"

namespace jaco::env {

// One end of a connection. At most one read and one write may be pending. The
// stream and the bytes must live until the callback has run or been destroyed,
// so the callback usually owns them. Must be used on the event loop thread.
class ByteStream {
 public:
  // Receives the number of bytes transferred, which is at least 1. Never runs
  // within the call that took it. These errors have a fixed meaning:
  //
  //   kOutOfRange        The other side has finished sending.
  //   kUnavailable       The other side has reset or refused the connection.
  //   kDeadlineExceeded  The time set by SetTimeout has passed.
  //   kCancelled         This side has called Cancel or Close.
  using Done = absl::AnyInvocable<void(const absl::StatusOr<size_t>&)>;

  virtual ~ByteStream() = default;

  // Fills a prefix of `space`, which must not be empty.
  virtual void Read(absl::Span<char> space, Done done) = 0;
  // Writes a prefix of the concatenated `pieces`, which must not all be empty.
  // The span itself need not outlive the call.
  virtual void Write(absl::Span<const absl::string_view> pieces, Done done) = 0;
  // Closes both directions. Unread input resets the connection, and the other
  // side may then lose what it has not read yet.
  virtual void Close() = 0;
};

// A client's connection to a server. Twins: net's HttpStream, SimStream.
class ClientStream : public ByteStream {
 public:
  // Sets or clears the deadline of each direction that has no pending
  // operation, of which there must be one. An operation that reaches its
  // deadline fails, and the stream closes.
  virtual void SetTimeout(Duration timeout) = 0;
  virtual void ClearTimeout() = 0;
  // Fails the pending operations, unless they have just completed.
  virtual void Cancel() = 0;
  // Returns true if the other side has stopped sending. Consumes no input.
  virtual bool HasHungUp() = 0;
  // Closes the sending direction and runs `done`, possibly at once. Later reads
  // return undecrypted bytes. `close_notify` sends the TLS alert of that name
  // first, and requires that no read is pending.
  virtual void ShutDown(bool close_notify, Task done) = 0;

  // ---- TLS. The defaults are those of a stream without it.

  virtual bool secure() const { return false; }
  // Performs the server's side of the handshake. Fails with kOutOfRange if the
  // client has sent nothing. If the client speaks plain text, the handshake
  // fails and the stream continues without TLS.
  virtual void Handshake(absl::AnyInvocable<void(const absl::Status&)> done) {
    done(absl::OkStatus());
  }
  // Returns a value that is unique to this connection (RFC 9266).
  virtual std::string channel_binding() { return ""; }
  // Returns true if the client has proved that it has the bootstrap key.
  virtual bool bootstrap_peer() { return false; }
};

}  // namespace jaco::env

#endif  // JACO_ENV_BYTE_STREAM_H_
