#include "jaco/auth/token/token_routes.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "jaco/auth/shared_writes.h"
#include "jaco/auth/token/token_json.h"
#include "jaco/auth/token/tokens.h"

namespace jaco::net {
namespace {

// Keeps `per_page` tokens (all if 0), starting at the identity `from`. Returns
// the first identity of the next page, or an empty string.
std::string CutPage(absl::string_view from, uint64_t per_page,
                    std::vector<server::TokenInfo>* tokens) {
  const auto first = std::find_if(
      tokens->begin(), tokens->end(),
      [&](const server::TokenInfo& token) { return token.identity >= from; });
  tokens->erase(tokens->begin(), first);
  if (per_page == 0 || tokens->size() <= per_page) return "";
  std::string next = (*tokens)[per_page].identity;
  tokens->resize(per_page);
  return next;
}

void List(RouteCall call) {
  const auto per_page = call.query.Number("per_page");
  if (!per_page.ok()) return call.answer.Fail(per_page.status());
  call.Get<server::Tokens>().List(
      call.caller,
      std::move(call.answer)
          .Then<server::ListTokensResponse>(
              [per_page = per_page->value_or(0),
               from = call.query.First("next_token").value_or("")](
                  server::ListTokensResponse tokens) {
                const std::string next =
                    CutPage(from, per_page, &tokens.tokens);
                return HttpResponse{.body =
                                        EncodeListTokensResponse(tokens, next)};
              }));
}

void Issue(RouteCall call) {
  auto request = DecodeIssueTokenRequest(call.body);
  if (!request.ok()) return call.answer.Fail(request.status());
  if (request->global && ForwardSharedWrite(call)) return;
  call.Get<server::Tokens>().Issue(
      call.caller, *std::move(request),
      std::move(call.answer).Json(EncodeIssueTokenResponse));
}

void Rotate(RouteCall call) {
  auto request = DecodeRotateTokenRequest(call.body);
  if (!request.ok()) return call.answer.Fail(request.status());
  if (ForwardTokenWrite(call, call.argument, TokenWrite::kChange)) return;
  request->identity = std::move(call.argument);
  call.Get<server::Tokens>().Rotate(
      call.caller, *std::move(request),
      std::move(call.answer).Json(EncodeIssueTokenResponse));
}

void Revoke(RouteCall call) {
  if (ForwardTokenWrite(call, call.argument, TokenWrite::kRevoke)) return;
  call.Get<server::Tokens>().Revoke(
      call.caller, {.identity = std::move(call.argument)},
      std::move(call.answer).Json(EncodeRevokeTokenResponse));
}

constexpr Route kTokenRoutes[] = {
    {"GET", "/v1/tokens", Access::kOperator, ReadFrom::kLeader, List},
    {"POST",
     "/v1/token",
     Access::kOperator,
     ReadFrom::kNothing,
     Issue,
     {.issues_tokens = true}},
    {"DELETE", "/v1/token/{identity}", Access::kOperator, ReadFrom::kNothing,
     Revoke},
    {"POST", "/v1/token/{identity}/rotate", Access::kOperator,
     ReadFrom::kNothing, Rotate},
};

}  // namespace

RouteList TokenRoutes() { return {&kJacoPaths, kTokenRoutes}; }

}  // namespace jaco::net
