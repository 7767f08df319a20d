// The first input byte sets the size of the pieces. The rest is the data of a
// gRPC stream.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/string_view.h"
#include "jaco/base/check.h"
#include "jaco/net/grpc/grpc_gzip.h"
#include "jaco/net/grpc/grpc_message.h"

namespace jaco::net {
namespace {

constexpr size_t kBytesMax = 10'000;

void ReadMessages(absl::string_view input) {
  // The whole input also serves as a compressed message.
  JACO_CHECK(GunzipMessage(input, kBytesMax).value_or("").size() <= kBytesMax);
  if (input.empty()) return;
  const size_t piece_bytes = 1 + static_cast<uint8_t>(input.front());
  input.remove_prefix(1);
  const absl::string_view stream = input;
  GrpcMessageReader reader(kBytesMax);
  GrpcOutbox outbox;
  while (!input.empty()) {
    absl::string_view piece = input.substr(0, piece_bytes);
    input.remove_prefix(piece.size());
    while (true) {
      auto message = reader.Next(&piece);
      if (!message.ok()) return;
      if (!message->has_value()) break;
      JACO_CHECK((*message)->size() <= kBytesMax);
      outbox.Push(*std::move(*message));
    }
    JACO_CHECK(piece.empty());
    JACO_CHECK(reader.buffered_bytes() <= stream.size());
  }
  // Encoding the messages must reproduce the stream.
  std::string again(outbox.bytes(), '\0');
  for (size_t size = 0; size < again.size();) {
    const size_t read = outbox.Read(again.data() + size,
                                    std::min(piece_bytes, again.size() - size));
    JACO_CHECK(read > 0);
    size += read;
  }
  JACO_CHECK(outbox.empty() && absl::StartsWith(stream, again));
}

}  // namespace
}  // namespace jaco::net

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  jaco::net::ReadMessages({reinterpret_cast<const char*>(data), size});
  return 0;
}
