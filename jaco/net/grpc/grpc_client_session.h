// The client side of one gRPC connection, the counterpart of GrpcSession. Used
// by `jaco kv import`, by tests and by the simulator's clients.

#ifndef JACO_NET_GRPC_GRPC_CLIENT_SESSION_H_
#define JACO_NET_GRPC_GRPC_CLIENT_SESSION_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/base/time.h"
#include "jaco/net/grpc/grpc_request_headers.h"
#include "jaco/net/grpc/http2_connection.h"

namespace jaco::net {

struct GrpcClientEvent {
  enum class Kind { kMessage, kEnd };
  Kind kind = Kind::kMessage;
  int32_t stream = 0;
  std::string message;

  // The remaining fields are set only for kEnd.
  absl::Status status;
  // Every header field that the server sent, trailers last.
  GrpcMetadata fields;
  // The HTTP/2 error code, if the stream was reset before it ended.
  std::optional<uint32_t> reset;
};

class GrpcClientSession {
 public:
  GrpcClientSession();
  ~GrpcClientSession();

  // Starts a call and returns its stream id. Use `Send` and HalfClose to send
  // the request.
  int32_t Begin(absl::string_view path, const GrpcMetadata& metadata = {},
                std::optional<Duration> timeout = std::nullopt);
  // Like `Begin`, but sends exactly these header fields, even if they are
  // invalid.
  int32_t BeginWith(const GrpcMetadata& fields);
  // Starts a call with a single request message and returns its stream id.
  int32_t Call(absl::string_view path, std::string request);

  void Send(int32_t stream, std::string message);
  void HalfClose(int32_t stream);
  void Cancel(int32_t stream);

  // If `reads` is false, the client stops reopening stream windows, like a
  // client that does not read.
  void set_reads(bool reads) { reads_ = reads; }

  absl::Status Feed(absl::string_view bytes) { return http2_.Feed(bytes); }
  std::vector<GrpcClientEvent> TakeEvents() { return std::move(events_); }
  // See Http2Connection.
  void Drain(size_t limit, std::string* out) { http2_.Drain(limit, out); }
  bool wants_to_send() const { return http2_.wants_to_send(); }
  bool done() const { return http2_.done(); }

  // Returns the raw session, for tests that need more than this class offers.
  nghttp2_session* session() const { return http2_.session(); }

 private:
  struct Stream;
  struct Callbacks;

  Stream* Find(int32_t stream);
  void OnData(Stream* stream, absl::string_view piece);
  void OnClose(Stream* stream, uint32_t error);
  void Resume(Stream* stream);

  bool reads_ = true;
  std::map<int32_t, Stream> streams_;
  std::vector<GrpcClientEvent> events_;
  Http2Connection http2_;
};

}  // namespace jaco::net

#endif  // JACO_NET_GRPC_GRPC_CLIENT_SESSION_H_
