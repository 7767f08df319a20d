#include "jaco/auth/shared_writes.h"

#include <utility>

#include "jaco/net/api/region_routing.h"
#include "jaco/server/request_gate.h"

namespace jaco::net {

server::SharedWrites* SharedWritesOf(const RouteCall& call) {
  auto* const writes = call.services().Find<server::SharedWrites>();
  return writes != nullptr && writes->IsFederated() ? writes : nullptr;
}

void DelayUntilCopied(RouteCall& call, std::string revoked_hash) {
  server::SharedWrites* const writes = SharedWritesOf(call);
  if (writes == nullptr) return;
  call.answer.WrapReply([&](HttpReply reply) -> HttpReply {
    return [writes, hash = std::move(revoked_hash),
            reply = std::move(reply)](HttpResponse response) mutable {
      if (response.status != 200) return reply(std::move(response));
      writes->AwaitCopies(
          std::move(hash),
          [reply = std::move(reply), response = std::move(response)]() mutable {
            reply(std::move(response));
          });
    };
  });
}

bool ForwardSharedWrite(RouteCall& call) {
  const absl::string_view authority =
      call.Get<server::RequestGate>().remote_authority();
  if (authority.empty()) {
    DelayUntilCopied(call);
    return false;
  }
  ForwardTo(authority, std::move(call.answer));
  return true;
}

bool ForwardTokenWrite(RouteCall& call, const std::string& name,
                       TokenWrite write) {
  const server::SharedWrites* const writes = SharedWritesOf(call);
  if (writes == nullptr) return false;
  const fsm::Token* const token = writes->FindToken(name);
  // An unknown name may be that of a local token in the authoritative region.
  if (token == nullptr || !token->label().global()) return false;
  if (write == TokenWrite::kChange && writes->IsCopy(*token))
    return ForwardSharedWrite(call);
  DelayUntilCopied(call, write == TokenWrite::kRevoke ? token->hash() : "");
  return false;
}

}  // namespace jaco::net
