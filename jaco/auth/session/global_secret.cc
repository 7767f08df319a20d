#include "jaco/auth/session/global_secret.h"

#include "absl/strings/str_cat.h"
#include "jaco/auth/session/session_state.h"
#include "jaco/auth/token/token_state.h"
#include "jaco/server/crypto/keyring.h"
#include "jaco/server/crypto/token.h"

namespace jaco::server {
namespace {

constexpr absl::string_view kSessionTokenPurpose = "token of a session";

// The prefix makes the key differ from the session's stored hash.
Keyring KeyOfSession(absl::string_view secret) {
  return *Keyring::FromText(
      HashToken(absl::StrCat(kSessionTokenPurpose, " ", secret)));
}

}  // namespace

bool IsGlobalToken(const fsm::ClusterState& state, const std::string& hash) {
  const fsm::Token* const token = state.Get<fsm::TokenState>().FindByHash(hash);
  return token != nullptr && token->label().global();
}

std::string GlobalTokenOf(const fsm::ClusterState& state,
                          const Caller& caller) {
  if (IsGlobalToken(state, caller.token_hash)) return caller.global_secret;
  const fsm::BrowserSession* const session =
      state.Get<fsm::SessionState>().Find(caller.token_hash);
  return session == nullptr
             ? ""
             : OpenForSession(caller.global_secret, session->sealed_token());
}

std::string SealForSession(env::Entropy& entropy,
                           absl::string_view session_secret,
                           absl::string_view token) {
  return KeyOfSession(session_secret)
      .Seal(entropy, kSessionTokenPurpose, token);
}

std::string OpenForSession(absl::string_view session_secret,
                           absl::string_view sealed) {
  return KeyOfSession(session_secret)
      .Open(kSessionTokenPurpose, sealed)
      .value_or("");
}

}  // namespace jaco::server
