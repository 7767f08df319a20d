// Input: the frames with which an HTTP/2 server responds to one call.

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"
#include "jaco/base/check.h"
#include "jaco/net/grpc/grpc_client_session.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using jaco::net::GrpcClientEvent;
  constexpr size_t kPieceBytes = 23;
  const absl::string_view bytes(reinterpret_cast<const char*>(data), size);
  jaco::net::GrpcClientSession session;
  const int32_t stream = session.Call("/etcdserverpb.KV/Range", "request");
  std::string out;
  session.Drain(SIZE_MAX, &out);
  bool has_ended = false;
  for (size_t offset = 0; offset < size && !session.done();
       offset += kPieceBytes) {
    const bool is_valid = session.Feed(bytes.substr(offset, kPieceBytes)).ok();
    JACO_CHECK(is_valid || session.done());
    session.Drain(SIZE_MAX, &out);
    for (const GrpcClientEvent& event : session.TakeEvents()) {
      JACO_CHECK(event.stream == stream && !has_ended);
      has_ended = event.kind == GrpcClientEvent::Kind::kEnd;
    }
  }
  // The server's frames must not make the next call crash.
  session.Call("/etcdserverpb.KV/Range", "request");
  session.Drain(SIZE_MAX, &out);
  return 0;
}
