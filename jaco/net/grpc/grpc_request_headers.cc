#include "jaco/net/grpc/grpc_request_headers.h"

#include <algorithm>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "jaco/net/grpc/grpc_timeout.h"
#include "jaco/net/grpc/http2_connection.h"
#include "jaco/net/grpc/http2_fields.h"

namespace jaco::net {
namespace {

enum Pseudo : unsigned { kMethod = 1, kPath = 2, kScheme = 4, kAuthority = 8 };

// Returns true for "application/grpc", optionally followed by "+proto" or
// parameters.
bool IsGrpc(absl::string_view content_type) {
  return absl::ConsumePrefix(&content_type, "application/grpc") &&
         (content_type.empty() || content_type.front() == '+' ||
          content_type.front() == ';');
}

}  // namespace

bool GrpcRequestHeaders::MarkSeen(unsigned bit) {
  const bool first = (seen_ & bit) == 0;
  seen_ |= bit;
  return first;
}

void GrpcRequestHeaders::AddPseudo(absl::string_view name,
                                   absl::string_view value) {
  unsigned bit = 0;
  if (name == ":method") {
    bit = kMethod;
    method_.assign(value.data(), value.size());
  } else if (name == ":path") {
    bit = kPath;
    path_.assign(value.data(), value.size());
  } else if (name == ":scheme") {
    bit = kScheme;
  } else if (name == ":authority") {
    bit = kAuthority;
  }
  if (bit == 0 || regular_ || !MarkSeen(bit)) malformed_ = true;
}

void GrpcRequestHeaders::AddTimeout(absl::string_view value) {
  timeout_ = ParseGrpcTimeout(value);
  if (!timeout_.has_value()) {
    status_.Update(absl::InternalError(absl::StrCat(
        "malformed grpc-timeout: \"", absl::CHexEscape(value), "\"")));
  }
}

void GrpcRequestHeaders::Add(absl::string_view name, absl::string_view value,
                             absl::Span<const std::string> wanted) {
  bytes_ += name.size() + value.size() + kFieldBytes;
  if (bytes_ > kHttp2HeaderBytesMax) return;
  if (absl::StartsWith(name, ":")) return AddPseudo(name, value);
  regular_ = true;
  if (name == "content-type") {
    is_grpc_ = IsGrpc(value);
  } else if (name == "grpc-timeout") {
    AddTimeout(value);
  } else if (name == "grpc-encoding") {
    uses_gzip_ = value == "gzip";
    if (uses_gzip_ || value.empty() || value == "identity") return;
    status_.Update(absl::UnimplementedError(
        absl::StrCat("grpc: Decompressor is not installed for grpc-encoding \"",
                     absl::CHexEscape(value), "\"")));
  } else if (std::find(wanted.begin(), wanted.end(), name) != wanted.end()) {
    metadata_.emplace_back(name, value);
  }
}

bool GrpcRequestHeaders::malformed() const {
  constexpr unsigned kNeeded = kMethod | kPath;
  return malformed_ || (seen_ & kNeeded) != kNeeded;
}

int GrpcRequestHeaders::http_status() const {
  if (bytes_ > kHttp2HeaderBytesMax) return 431;
  if (!is_grpc_) return 415;
  return method_ == "POST" ? 200 : 405;
}

}  // namespace jaco::net
