// Input: what the other end of a link sends. It reaches a server before and
// after a member's hello, and a client that has a request in progress.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/strings/string_view.h"
#include "jaco/base/check.h"
#include "jaco/regions/link/link.h"
#include "jaco/regions/link/testing/link_world.h"

namespace jaco::regions {
namespace {

// Proves its identity, and then sends arbitrary bytes.
class FuzzedLink final : public Link {
 public:
  FuzzedLink(LinkHost* host, std::shared_ptr<env::ClientStream> stream)
      : Link(host), stream_(std::move(stream)) {}

  void Send(const std::string& key, absl::string_view bytes) {
    Open(stream_, net::kRegionLinkRequest, net::kRegionLinkResponse);
    const std::string hello = HelloFor(key, true)->SerializeAsString();
    const char size[] = {0, 0, static_cast<char>(hello.size() >> 8),
                         static_cast<char>(hello.size())};
    stream_->Write({{size, sizeof size}, hello, bytes}, [](const auto&) {});
  }

 private:
  void OnFrame(LinkFrame&) override {}
  void OnTick() override {}
  void OnClosed(const absl::Status&) override {}

  const std::shared_ptr<env::ClientStream> stream_;
};

// Returns the first frame of `input`, by the last byte of its size.
absl::string_view FirstShortFrame(absl::string_view input) {
  return input.size() > 4 ? input.substr(4, static_cast<uint8_t>(input[3]))
                          : "";
}

void FuzzClient(absl::string_view input) {
  std::unique_ptr<net::BodyStream> body;
  const auto call = std::make_shared<RemoteCall>(
      "west", LinkRequest(), nullptr,
      [&body](absl::StatusOr<net::HttpResponse> response) {
        if (response.ok()) body = std::move(response->stream);
      });
  while (input.size() > 4) {
    const absl::string_view bytes = FirstShortFrame(input);
    input.remove_prefix(4 + bytes.size());
    LinkFrame frame;
    if (frame.ParseFromString(std::string(bytes))) call->OnFrame(frame);
    if (body != nullptr && !body->Next([] {})) body->Failure();
  }
}

void FuzzServer(absl::string_view input) {
  LinkWorld world;
  FakeRegionServer& east = world.Add("east", "e:1");
  FakeRegionServer& west = world.Add("west", "w:1");
  if (!input.empty()) world.Connect(west)->Write({input}, [](const auto&) {});
  world.reactor.RunFor(Seconds(1));
  JACO_CHECK(west.served.empty());
  // Signatures are slow, so a member sends only what begins with a request.
  LinkFrame first;
  if (!first.ParseFromString(std::string(FirstShortFrame(input))) ||
      !first.has_request()) {
    return;
  }
  const auto member = std::make_shared<FuzzedLink>(&east, world.Connect(west));
  member->Send(west.own_key(), input);
  world.reactor.RunFor(Seconds(6));
  member->Abandon();
}

}  // namespace
}  // namespace jaco::regions

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const absl::string_view input(reinterpret_cast<const char*>(data), size);
  jaco::regions::FuzzServer(input);
  jaco::regions::FuzzClient(input);
  return 0;
}
