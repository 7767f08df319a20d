#include "jaco/net/grpc/grpc_gzip.h"

#include <zlib.h>

#include <array>
#include <cstdint>

#include "absl/cleanup/cleanup.h"
#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"

namespace jaco::net {

absl::StatusOr<std::string> GunzipMessage(absl::string_view compressed,
                                          size_t bytes_max) {
  constexpr int kGzipFormat = MAX_WBITS + 16;
  JACO_CHECK(compressed.size() <= UINT32_MAX);
  z_stream stream = {};
  JACO_CHECK(inflateInit2(&stream, kGzipFormat) == Z_OK);
  const absl::Cleanup end = [&stream] { inflateEnd(&stream); };
  // zlib does not modify its input.
  stream.next_in =
      reinterpret_cast<Bytef*>(const_cast<char*>(compressed.data()));
  stream.avail_in = static_cast<uInt>(compressed.size());
  std::string message;
  std::array<char, 16 << 10> buffer;
  while (true) {
    stream.next_out = reinterpret_cast<Bytef*>(buffer.data());
    stream.avail_out = buffer.size();
    const int result = inflate(&stream, Z_NO_FLUSH);
    if (result != Z_OK && result != Z_STREAM_END) {
      return absl::InternalError(
          absl::StrCat("grpc: failed to decompress the received message: ",
                       stream.msg == nullptr ? "unexpected EOF" : stream.msg));
    }
    message.append(buffer.data(), buffer.size() - stream.avail_out);
    if (message.size() > bytes_max) {
      return absl::ResourceExhaustedError(absl::StrCat(
          "grpc: received message after decompression larger than max ",
          bytes_max));
    }
    if (result != Z_STREAM_END) continue;
    if (stream.avail_in == 0) return message;
    JACO_CHECK(inflateReset(&stream) == Z_OK);
  }
}

}  // namespace jaco::net
