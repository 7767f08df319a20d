// The JSON that belongs to no feature. The codecs of all features follow these
// conventions:
//
// Request decoders are strict, so that a misspelled field is not silently
// ignored. They fail with parse_failed for invalid or too deeply nested JSON,
// and with validation_failed for unknown, missing or mistyped fields. An empty
// body is an empty object.
//
// Response decoders ignore unknown fields, which a newer server may send, and
// fail with kInternal. Times are RFC 3339 in UTC.

#ifndef JACO_NET_API_API_JSON_H_
#define JACO_NET_API_API_JSON_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/server/api.h"

namespace jaco::net {

std::string EncodeHealth(server::Lifecycle lifecycle);
std::string EncodeVersion(absl::string_view version);

// {"code":...,"message":...,"details":{...}}. `status` is not OK.
std::string EncodeError(const absl::Status& status);

// An error as a client sees it; `code` may be newer than this program.
struct ApiError {
  std::string code;
  std::string message;
};
// kInternal when `body` is not an error of ours.
absl::StatusOr<ApiError> DecodeError(absl::string_view body);

}  // namespace jaco::net

#endif  // JACO_NET_API_API_JSON_H_
