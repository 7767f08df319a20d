// The first input byte sets the size of the pieces. The rest are the frames of
// an HTTP/2 client, without the preface.

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/string_view.h"
#include "jaco/base/check.h"
#include "jaco/net/grpc/grpc_session.h"

namespace jaco::net {
namespace {

constexpr absl::string_view kPreface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";

absl::StatusOr<GrpcMethod> FindMethod(absl::string_view path) {
  if (path.empty()) return absl::UnimplementedError("no path");
  return GrpcMethod{.client_streams = absl::EndsWith(path, "Watch")};
}

// Responds to every call and checks the order of its events.
void Serve(GrpcEvent event, GrpcSession* session,
           std::map<int32_t, bool>* calls) {
  if (event.kind == GrpcEvent::Kind::kCall) {
    JACO_CHECK(calls->emplace(event.stream, true).second);
    if (event.message.size() % 2 == 1) {
      return session->Answer(event.stream, std::move(event.message));
    }
    return session->Send(event.stream, "begin");
  }
  if (event.kind == GrpcEvent::Kind::kHttpRequest) {
    JACO_CHECK(calls->emplace(event.stream, true).second);
    session->BeginHttpResponse(event.stream, 200, {});
    return session->Answer(event.stream, std::move(event.message));
  }
  const auto call = calls->find(event.stream);
  JACO_CHECK(call != calls->end() && call->second);
  if (event.kind == GrpcEvent::Kind::kMessage) {
    return session->Send(event.stream, std::move(event.message));
  }
  call->second = event.kind != GrpcEvent::Kind::kCancelled;
  session->End(event.stream, absl::AbortedError("100 %"));
}

void Run(absl::string_view input) {
  if (input.empty()) return;
  const size_t piece_bytes = 1 + 4 * static_cast<uint8_t>(input.front());
  input.remove_prefix(1);
  GrpcSessionOptions options;
  options.find_method = FindMethod;
  options.metadata_names = {"token"};
  options.message_bytes_max = 2000;
  options.http_body_bytes_max = 2000;
  options.unfinished_bytes_max = 5000;
  options.unread_bytes_max = 1000;
  GrpcSession session(&options);
  JACO_CHECK(session.Feed(kPreface).ok());
  std::map<int32_t, bool> calls;
  std::string out;
  while (!input.empty() && !session.done()) {
    const absl::string_view piece = input.substr(0, piece_bytes);
    input.remove_prefix(piece.size());
    if (!session.Feed(piece).ok()) JACO_CHECK(session.done());
    for (GrpcEvent& event : session.TakeEvents()) {
      Serve(std::move(event), &session, &calls);
    }
    out.clear();
    session.Drain(piece_bytes * 10, &out);
  }
  session.Shutdown();
  session.Drain(SIZE_MAX, &out);
}

}  // namespace
}  // namespace jaco::net

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  jaco::net::Run({reinterpret_cast<const char*>(data), size});
  return 0;
}
