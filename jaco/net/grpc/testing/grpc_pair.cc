#include "jaco/net/grpc/testing/grpc_pair.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"

namespace jaco::net {
namespace {

constexpr size_t kEverything = SIZE_MAX;
constexpr size_t kFrameHeaderBytes = 9;

GrpcSessionOptions TestOptions() {
  GrpcSessionOptions options;
  options.metadata_names = {"token"};
  options.find_method =
      [](absl::string_view path) -> absl::StatusOr<GrpcMethod> {
    if (path == "/test.Service/Unary") return GrpcMethod{.number = 1};
    if (path == "/test.Service/Stream") {
      return GrpcMethod{.number = 2, .client_streams = true};
    }
    return absl::UnimplementedError(absl::StrCat("no ", path));
  };
  return options;
}

uint32_t BigEndian(absl::string_view bytes) {
  uint32_t value = 0;
  for (const char byte : bytes) value = value << 8 | static_cast<uint8_t>(byte);
  return value;
}

}  // namespace

GrpcPair::GrpcPair(uint64_t seed)
    : prng(seed), options(TestOptions()), server(&options) {
  // Exchange the SETTINGS frames.
  ToServer();
  ToClient();
  ToServer();
}

template <typename Session>
void GrpcPair::Deliver(absl::string_view bytes, Session* session) {
  while (!bytes.empty()) {
    const size_t bound = prng.Below(2) == 0 ? 20 : 40'000;
    const absl::string_view piece = bytes.substr(0, prng.Between(1, bound));
    bytes.remove_prefix(piece.size());
    const absl::Status status = session->Feed(piece);
    JACO_CHECK_MSG(status.ok(), status.message());
  }
}

std::vector<GrpcEvent> GrpcPair::ToServer() {
  std::string bytes;
  client.Drain(kEverything, &bytes);
  Deliver(bytes, &server);
  return server.TakeEvents();
}

std::vector<GrpcClientEvent> GrpcPair::ToClient() {
  server.Drain(kEverything, &to_client_);
  Deliver(std::exchange(to_client_, {}), &client);
  return client.TakeEvents();
}

std::vector<GrpcPair::Frame> GrpcPair::FramesIn(absl::string_view bytes) {
  std::vector<Frame> frames;
  while (!bytes.empty()) {
    JACO_CHECK(bytes.size() >= kFrameHeaderBytes);
    frames.push_back(
        {.type = static_cast<uint8_t>(bytes[3]),
         .flags = static_cast<uint8_t>(bytes[4]),
         .stream = static_cast<int32_t>(BigEndian(bytes.substr(5, 4)))});
    bytes.remove_prefix(kFrameHeaderBytes + BigEndian(bytes.substr(0, 3)));
  }
  return frames;
}

std::vector<GrpcPair::Frame> GrpcPair::FramesToClient() {
  server.Drain(kEverything, &to_client_);
  return FramesIn(to_client_);
}

void GrpcPair::Collect() {
  for (GrpcClientEvent& event : ToClient()) {
    if (event.kind == GrpcClientEvent::Kind::kMessage) {
      messages_[event.stream] = std::move(event.message);
    } else {
      ends_[event.stream] = std::move(event);
    }
  }
}

GrpcClientEvent GrpcPair::EndOf(int32_t stream) {
  constexpr int kTurnsMax = 1000;
  for (int turn = 0; turn < kTurnsMax && !ends_.contains(stream); ++turn) {
    for (GrpcEvent& event : ToServer()) {
      if (event.kind == GrpcEvent::Kind::kCall && event.method == 1) {
        server.Answer(event.stream, std::move(event.message));
      }
    }
    Collect();
  }
  JACO_CHECK_MSG(ends_.contains(stream), "stream ", stream, " has no end");
  GrpcClientEvent end = ends_[stream];
  end.message = messages_[stream];
  return end;
}

}  // namespace jaco::net
