// The JSON encoding of etcd's HTTP gateway. Its clients (Patroni, APISIX,
// etcd3gw) depend on the details.
//
// This is a custom codec built on protobuf reflection. Protobuf's own codec
// accepts base64 without padding and numbers such as 1e3, cannot parse a
// sequence of objects, and holds four copies of a large response. Both agree on
// field names, 64-bit numbers as strings, base64, enums by name and omitted
// defaults. This codec differs from the Go gateway only in ways that no client
// can depend on:
//
// - The output escapes only what JSON requires, not '<', '>' and '&'.
// - If several members of a oneof are given, the last one is used.
// - Syntax errors have different messages.

#ifndef JACO_KV_PROTO_GATEWAY_JSON_H_
#define JACO_KV_PROTO_GATEWAY_JSON_H_

#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "google/protobuf/message.h"

namespace jaco::etcd {

// Maximum nesting depth of objects and arrays. A nested transaction takes three
// levels, and protobuf's parser allows a gRPC request 50 of them.
inline constexpr int kGatewayJsonDepthMax = 1 + 3 * 50;

// ---- Requests.

// Parses the first object of `json` into `message`, which must be empty, and
// removes it from `json`. Input with only white space is an empty message. Any
// following objects are further messages of a stream, and are ignored after a
// unary request. Unknown fields are ignored. Field names may be as in the
// .proto file or in camelCase. Returns kInvalidArgument, naming the invalid
// field, and leaves `json` undefined on failure.
absl::Status ParseGatewayJson(absl::string_view* json,
                              google::protobuf::Message* message);

// Returns true if `json` contains no further object.
bool IsGatewayJsonEnd(absl::string_view json);

// ---- Responses.

// Appends `message` as a JSON object. Its string fields must be UTF-8.
void AppendGatewayJson(const google::protobuf::Message& message,
                       std::string* out);

// Returns one message of a stream: {"result":{...}} and a newline. Send each
// immediately in its own HTTP chunk, because clients parse chunk by chunk.
std::string GatewayStreamMessage(const google::protobuf::Message& message);

// Returns the body of a failed unary call. `status` must not be OK. The text is
// in both `error` and `message`, because clients differ in which one they read.
std::string GatewayError(const absl::Status& status);

// Returns the last line of a failed stream. If the stream fails before its
// first message, this is the whole body, and the HTTP status is
// GatewayHttpStatus.
std::string GatewayStreamError(const absl::Status& status);

// Returns the HTTP status for `code`; 200 for kOk.
int GatewayHttpStatus(absl::StatusCode code);

}  // namespace jaco::etcd

#endif  // JACO_KV_PROTO_GATEWAY_JSON_H_
