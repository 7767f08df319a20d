#include "jaco/net/api/route_streams.h"

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "jaco/net/api/body_stream.h"

namespace jaco::net {
namespace {

// Ends a stream before the first chunk that its caller may no longer see.
class ReauthorizedStream final : public BodyStream {
 public:
  // `api` must outlive this object.
  ReauthorizedStream(server::Api* api, server::Caller caller, Access access,
                     std::unique_ptr<BodyStream> inner)
      : api_(api),
        caller_(std::move(caller)),
        access_(access),
        inner_(std::move(inner)) {}

  std::optional<std::string> Next(Ready ready) override {
    const auto now = api_->Reauthenticate(caller_);
    if (!now.ok() || !CheckAccess(access_, *now).ok()) return std::nullopt;
    return inner_->Next(std::move(ready));
  }
  std::string Heartbeat() override { return inner_->Heartbeat(); }

 private:
  server::Api* const api_;
  const server::Caller caller_;
  const Access access_;
  const std::unique_ptr<BodyStream> inner_;
};

}  // namespace

HttpReply ReauthorizeStreams(server::Api& api, const server::Caller& caller,
                             const Route* route, HttpReply reply) {
  if (route == nullptr || route->from == ReadFrom::kNothing) return reply;
  return [api = &api, caller, access = route->access,
          reply = std::move(reply)](HttpResponse response) mutable {
    if (response.stream != nullptr) {
      response.stream = std::make_unique<ReauthorizedStream>(
          api, caller, access, std::move(response.stream));
    }
    reply(std::move(response));
  };
}

}  // namespace jaco::net
