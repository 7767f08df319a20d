// Helpers for the server-to-server routes that use protocol buffers.

#ifndef JACO_NET_API_PROTOBUF_ANSWER_H_
#define JACO_NET_API_PROTOBUF_ANSWER_H_

#include <utility>

#include "absl/strings/string_view.h"
#include "jaco/base/error.h"
#include "jaco/net/api/route.h"

namespace jaco::net {

// Parses `body` into `request`. Returns parse_failed if it is invalid.
template <typename Request>
absl::Status ParseMessage(absl::string_view body, Request* request) {
  return request->ParseFromArray(body.data(), static_cast<int>(body.size()))
             ? absl::OkStatus()
             : MakeError(
                   ErrorCode::kParseFailed,
                   "the body is not a valid message of the expected type");
}

template <typename Response>
server::Reply<Response> AsMessage(Answer answer) {
  return std::move(answer).template Then<Response>(
      [](const Response& response) {
        return HttpResponse{.body = response.SerializeAsString(),
                            .content_type = "application/x-protobuf"};
      });
}

}  // namespace jaco::net

#endif  // JACO_NET_API_PROTOBUF_ANSWER_H_
