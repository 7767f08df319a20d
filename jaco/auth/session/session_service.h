// Signs browsers in with one-time tokens.

#ifndef JACO_AUTH_SESSION_SESSION_SERVICE_H_
#define JACO_AUTH_SESSION_SESSION_SERVICE_H_

#include <cstdint>
#include <string>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "jaco/auth/session/session_state.h"
#include "jaco/server/node_handle.h"
#include "jaco/server/service.h"

namespace jaco::server {

struct NewSessionSecret {
  std::string secret;  // never shown again
  uint64_t index = 0;
  fsm::Token token;  // see SessionService::TokenOf
};

// Every change may fail like any proposal, or with config_mismatch below
// Feature::kOperations. Must be used on the event loop thread.
class SessionService final : public Service {
 public:
  static constexpr absl::string_view kName = "session";

  explicit SessionService(NodeHandle* node) : node_(node) {}

  // Creates a one-time token. Fails with permission_denied if the caller uses a
  // session, which could otherwise extend itself.
  void CreateOneTime(const Caller& caller, Reply<NewSessionSecret> reply);
  // Replaces a one-time token with a session. Fails with token_invalid.
  void Exchange(absl::string_view one_time_secret,
                Reply<NewSessionSecret> reply);
  // Ends the caller's session. Replies with the log index, or with 0 if the
  // caller does not use a session.
  void SignOut(const Caller& caller, Reply<uint64_t> reply);
  // Sets the function that SignOut calls before it ends a session.
  using SignOutWatcher = absl::AnyInvocable<void(const fsm::BrowserSession&)>;
  void OnSignOut(SignOutWatcher watcher) { on_sign_out_ = std::move(watcher); }

  // Returns the caller's token, with the expiry of its session if that is
  // earlier. Users and the unix socket are shown a management token.
  fsm::Token TokenOf(const Caller& caller) const;

 private:
  const fsm::BrowserSession* Find(const std::string& hash) const;
  fsm::Token TokenWith(const std::string& hash,
                       const std::string& identity) const;
  fsm::Token TokenOfSession(const fsm::BrowserSession& session) const;
  void Propose(const Caller& caller, const fsm::SessionChange& change,
               std::string secret, Reply<NewSessionSecret> reply);

  NodeHandle* const node_;
  SignOutWatcher on_sign_out_;
};

// Returns the user or local operator who created `session`. Fails with
// token_invalid if the user was removed or has a new password.
absl::StatusOr<Caller> CreatorWithoutToken(const fsm::BrowserSession& session,
                                           const fsm::ClusterState& state);

}  // namespace jaco::server

#endif  // JACO_AUTH_SESSION_SESSION_SERVICE_H_
