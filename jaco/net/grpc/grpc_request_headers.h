// Collects and validates the header fields of a request. nghttp2's own
// validation is disabled; see http2_connection.cc.

#ifndef JACO_NET_GRPC_GRPC_REQUEST_HEADERS_H_
#define JACO_NET_GRPC_GRPC_REQUEST_HEADERS_H_

#include <cstddef>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/base/time.h"

namespace jaco::net {

// Lower-case names and their values, in the order received.
using GrpcMetadata = std::vector<std::pair<std::string, std::string>>;

class GrpcRequestHeaders {
 public:
  // Adds a header field. Fields named in `wanted` are kept as metadata.
  void Add(absl::string_view name, absl::string_view value,
           absl::Span<const std::string> wanted);

  // Call the remaining methods only after all fields were added.

  // Returns true if this is not a valid HTTP/2 request, so the stream must be
  // reset.
  bool malformed() const;
  // Returns 200 for a gRPC call, and 405, 415 or 431 for any other request.
  int http_status() const;
  // Returns the error if the call cannot be served because of its headers.
  const absl::Status& status() const { return status_; }

  // Returns true for a request that is not gRPC but otherwise acceptable.
  bool is_plain_http() const { return http_status() == 415; }
  bool uses_gzip() const { return uses_gzip_; }

  const std::string& method() const { return method_; }
  const std::string& path() const { return path_; }
  // Returns the client's timeout, or nullopt if it has none.
  std::optional<Duration> timeout() const { return timeout_; }
  GrpcMetadata TakeMetadata() { return std::move(metadata_); }

 private:
  void AddPseudo(absl::string_view name, absl::string_view value);
  void AddTimeout(absl::string_view value);
  bool MarkSeen(unsigned bit);

  unsigned seen_ = 0;  // one bit per pseudo-header field
  bool regular_ = false;
  bool malformed_ = false;
  bool uses_gzip_ = false;
  bool is_grpc_ = false;
  size_t bytes_ = 0;
  std::string method_;
  std::string path_;
  std::optional<Duration> timeout_;
  GrpcMetadata metadata_;
  absl::Status status_;
};

}  // namespace jaco::net

#endif  // JACO_NET_GRPC_GRPC_REQUEST_HEADERS_H_
