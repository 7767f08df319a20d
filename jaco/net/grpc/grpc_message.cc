#include "jaco/net/grpc/grpc_message.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"
#include "jaco/net/grpc/grpc_gzip.h"

namespace jaco::net {
namespace {

// Writes the prefix of an uncompressed message of `size` bytes.
void WritePrefix(size_t size, char* out) {
  out[0] = 0;
  for (int i = 0; i < 4; ++i) {
    out[1 + i] = static_cast<char>(size >> (8 * (3 - i)));
  }
}

}  // namespace

bool GrpcMessageReader::ReadPrefix(absl::string_view* piece) {
  const size_t size = std::min(kGrpcPrefixBytes - prefix_size_, piece->size());
  piece->copy(prefix_ + prefix_size_, size);
  piece->remove_prefix(size);
  prefix_size_ += size;
  return prefix_size_ == kGrpcPrefixBytes;
}

uint32_t GrpcMessageReader::message_bytes() const {
  uint32_t size = 0;
  for (size_t i = 1; i < kGrpcPrefixBytes; ++i) {
    size = size << 8 | static_cast<uint8_t>(prefix_[i]);
  }
  return size;
}

absl::Status GrpcMessageReader::CheckPrefix() const {
  if (prefix_[0] == 1 && !accepts_gzip_) {
    return absl::InternalError(
        "grpc: compressed flag set with identity or empty encoding");
  }
  if (prefix_[0] != 0 && prefix_[0] != 1) {
    return absl::InternalError(
        absl::StrCat("grpc: received unexpected payload format ",
                     static_cast<uint8_t>(prefix_[0])));
  }
  if (message_bytes() > bytes_max_) {
    return absl::ResourceExhaustedError(
        absl::StrCat("grpc: received message larger than max (",
                     message_bytes(), " vs. ", bytes_max_, ")"));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::optional<std::string>> GrpcMessageReader::Next(
    absl::string_view* piece) {
  if (prefix_size_ < kGrpcPrefixBytes) {
    if (!ReadPrefix(piece)) return std::nullopt;
    const absl::Status status = CheckPrefix();
    if (!status.ok()) return status;
  }
  const size_t size =
      std::min<size_t>(message_bytes() - message_.size(), piece->size());
  message_.append(piece->data(), size);
  piece->remove_prefix(size);
  if (message_.size() < message_bytes()) return std::nullopt;
  prefix_size_ = 0;
  if (prefix_[0] == 0) return std::exchange(message_, {});
  auto message = GunzipMessage(std::exchange(message_, {}), bytes_max_);
  if (!message.ok()) return message.status();
  return *std::move(message);
}

void GrpcOutbox::OmitPrefixes() {
  JACO_CHECK(messages_.empty());
  prefix_bytes_ = 0;
}

void GrpcOutbox::Push(std::string message) {
  JACO_CHECK(message.size() <= UINT32_MAX);
  bytes_ += prefix_bytes_ + message.size();
  messages_.push_back(std::move(message));
}

size_t GrpcOutbox::ReadFromFirst(char* out, size_t size) {
  const std::string& message = messages_[first_];
  size_t read = 0;
  if (offset_ < prefix_bytes_) {
    char prefix[kGrpcPrefixBytes];
    WritePrefix(message.size(), prefix);
    read = std::min(size, kGrpcPrefixBytes - offset_);
    std::copy_n(prefix + offset_, read, out);
    offset_ += read;
    if (offset_ < kGrpcPrefixBytes) return read;
  }
  const size_t copied =
      message.copy(out + read, size - read, offset_ - prefix_bytes_);
  offset_ += copied;
  return read + copied;
}

void GrpcOutbox::DropFirst() {
  std::string().swap(messages_[first_]);
  offset_ = 0;
  ++first_;
  // Drop the sent messages once they fill half of the vector, which bounds a
  // queue that is never empty.
  if (2 * first_ >= messages_.size()) {
    messages_.erase(messages_.begin(),
                    messages_.begin() + static_cast<ptrdiff_t>(first_));
    first_ = 0;
  }
}

size_t GrpcOutbox::Read(char* out, size_t size) {
  size_t read = 0;
  while (read < size && !empty()) {
    const size_t piece = ReadFromFirst(out + read, size - read);
    read += piece;
    bytes_ -= piece;
    if (offset_ == prefix_bytes_ + messages_[first_].size()) DropFirst();
  }
  return read;
}

}  // namespace jaco::net
