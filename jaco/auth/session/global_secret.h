// The secret of a global token, which a server shows to another region to act
// for the token's bearer. A hash would prove nothing, since all regions have
// it. A browser session keeps the secret encrypted with its own, so the stored
// rows alone do not reveal it.

#ifndef JACO_AUTH_SESSION_GLOBAL_SECRET_H_
#define JACO_AUTH_SESSION_GLOBAL_SECRET_H_

#include <string>

#include "absl/strings/string_view.h"
#include "jaco/env/entropy.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/server/api.h"

namespace jaco::server {

// Returns true if `hash` is that of a global token, even a revoked one.
bool IsGlobalToken(const fsm::ClusterState& state, const std::string& hash);

// Returns the secret of the global token that the caller or its session uses,
// or an empty string.
std::string GlobalTokenOf(const fsm::ClusterState& state, const Caller& caller);

// Returns the value of BrowserSession::sealed_token.
std::string SealForSession(env::Entropy& entropy,
                           absl::string_view session_secret,
                           absl::string_view token);
// Returns the token, or an empty string unless `sealed` is for this session.
std::string OpenForSession(absl::string_view session_secret,
                           absl::string_view sealed);

}  // namespace jaco::server

#endif  // JACO_AUTH_SESSION_GLOBAL_SECRET_H_
