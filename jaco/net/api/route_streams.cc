#include "jaco/net/api/route_streams.h"

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "jaco/base/error.h"
#include "jaco/net/api/body_stream.h"
#include "jaco/server/permissions.h"
#include "jaco/server/request_gate.h"

namespace jaco::net {
namespace {

// Ends a stream before the first chunk that its caller may no longer see.
class ReauthorizedStream final : public BodyStream {
 public:
  // `gate` must outlive this object.
  ReauthorizedStream(const server::RequestGate* gate, server::Caller caller,
                     Access access, std::unique_ptr<BodyStream> inner)
      : gate_(gate),
        caller_(std::move(caller)),
        access_(access),
        inner_(std::move(inner)) {}

  std::optional<std::string> Next(Ready ready) override {
    if (!RecheckAccess(*gate_, caller_, access_).ok()) return std::nullopt;
    return inner_->Next(std::move(ready));
  }
  std::string Heartbeat() override { return inner_->Heartbeat(); }
  bool IsBroken() const override { return inner_->IsBroken(); }

 private:
  const server::RequestGate* const gate_;
  const server::Caller caller_;
  const Access access_;
  const std::unique_ptr<BodyStream> inner_;
};

}  // namespace

absl::Status RecheckAccess(const server::RequestGate& gate,
                           const server::Caller& caller, Access access) {
  const auto now = gate.Reauthenticate(caller);
  if (!now.ok()) return now.status();
  // An operator's request does not record which job it is about.
  if (caller.rights == nullptr && now->rights != nullptr &&
      access != Access::kAnyToken && access != Access::kByPermissions) {
    return MakeError(ErrorCode::kPermissionDenied,
                     "the token is no longer an operator token");
  }
  return CheckAccess(access, InScopeOf(*now, caller));
}

HttpReply ReauthorizeStreams(const server::RequestGate& gate,
                             const server::Caller& caller, const Route* route,
                             HttpReply reply) {
  if (route == nullptr || route->from == ReadFrom::kNothing) return reply;
  return ReauthorizeStreams(gate, caller, route->access, std::move(reply));
}

HttpReply ReauthorizeStreams(const server::RequestGate& gate,
                             const server::Caller& caller, Access access,
                             HttpReply reply) {
  return [gate = &gate, caller, access,
          reply = std::move(reply)](HttpResponse response) mutable {
    // A WebSocket checks its caller itself, because it must also stop input.
    if (response.stream != nullptr && response.status != kSwitchingProtocols) {
      response.stream = std::make_unique<ReauthorizedStream>(
          gate, caller, access, std::move(response.stream));
    }
    reply(std::move(response));
  };
}

}  // namespace jaco::net
