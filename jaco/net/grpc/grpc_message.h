// Message framing in a gRPC stream. Each message is preceded by a one-byte
// compression flag and its size as four big-endian bytes.

#ifndef JACO_NET_GRPC_GRPC_MESSAGE_H_
#define JACO_NET_GRPC_GRPC_MESSAGE_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace jaco::net {

inline constexpr size_t kGrpcPrefixBytes = 5;

// Extracts messages from a stream that arrives in pieces. The input is
// untrusted: memory grows only with the bytes received, never with an announced
// size. The limit also applies to a message after decompression.
class GrpcMessageReader {
 public:
  // Messages longer than `bytes_max` are errors.
  explicit GrpcMessageReader(size_t bytes_max) : bytes_max_(bytes_max) {}

  // Accepts compressed messages, because the stream has announced gzip.
  void AcceptGzip() { accepts_gzip_ = true; }

  // Consumes bytes from the front of `piece` and returns the message that they
  // complete, or nullopt if all of `piece` was consumed and more is needed.
  // Errors are permanent and use grpc-go's messages: kResourceExhausted for an
  // oversized message and kInternal for one that cannot be decompressed.
  absl::StatusOr<std::optional<std::string>> Next(absl::string_view* piece);

  // Returns true if the stream may validly end here.
  bool between_messages() const { return prefix_size_ == 0; }
  // Returns the number of bytes received for the incomplete message.
  size_t buffered_bytes() const { return message_.size(); }

 private:
  bool ReadPrefix(absl::string_view* piece);
  absl::Status CheckPrefix() const;
  uint32_t message_bytes() const;

  size_t bytes_max_;
  bool accepts_gzip_ = false;
  char prefix_[kGrpcPrefixBytes] = {};
  size_t prefix_size_ = 0;
  std::string message_;
};

// A queue of outgoing messages for one stream, read as framed bytes.
class GrpcOutbox {
 public:
  // Omits the prefixes, for the body of a plain HTTP response. Requires an
  // empty queue.
  void OmitPrefixes();

  void Push(std::string message);
  // Copies up to `size` bytes to `out` and returns the number copied.
  size_t Read(char* out, size_t size);

  bool empty() const { return bytes_ == 0; }
  // Returns the number of queued bytes, including prefixes.
  size_t bytes() const { return bytes_; }

 private:
  size_t ReadFromFirst(char* out, size_t size);
  void DropFirst();

  size_t prefix_bytes_ = kGrpcPrefixBytes;
  std::vector<std::string> messages_;
  size_t first_ = 0;   // index of the first unsent message
  size_t offset_ = 0;  // offset into that message, including its prefix
  size_t bytes_ = 0;
};

}  // namespace jaco::net

#endif  // JACO_NET_GRPC_GRPC_MESSAGE_H_
