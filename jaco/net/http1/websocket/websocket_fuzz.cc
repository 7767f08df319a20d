// Checks that the messages of a WebSocket do not depend on how its bytes
// arrive.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/base/check.h"
#include "jaco/net/http1/websocket/websocket_codec.h"
#include "jaco/net/http1/websocket/websocket_upgrade.h"

namespace {

using jaco::net::WebSocketCodec;

std::vector<std::string> MessagesOf(absl::string_view bytes, size_t step,
                                    WebSocketCodec::Random masks) {
  WebSocketCodec codec(masks);
  for (size_t i = 0; i < bytes.size(); i += step)
    codec.Feed(bytes.substr(i, step));
  std::vector<std::string> messages;
  while (const auto message = codec.TakeMessage()) {
    JACO_CHECK(message->size() <= WebSocketCodec::kMessageBytesMax);
    messages.push_back(*message);
  }
  codec.Close(bytes);
  return messages;
}

void FixedMask(uint8_t* bytes, size_t size) {
  std::ranges::fill(bytes, bytes + size, 7);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const absl::string_view bytes(reinterpret_cast<const char*>(data), size);
  for (const auto masks : {WebSocketCodec::Random(), &FixedMask}) {
    JACO_CHECK(MessagesOf(bytes, 1, masks) == MessagesOf(bytes, size, masks));
  }
  jaco::net::TokenOfMessage(bytes).IgnoreError();
  return 0;
}
