#include "jaco/auth/session/session_service.h"

#include <utility>

#include "jaco/auth/session/global_secret.h"
#include "jaco/auth/token/token_state.h"
#include "jaco/auth/user/user_state.h"
#include "jaco/base/error.h"
#include "jaco/fsm/feature.h"
#include "jaco/fsm/validate.h"
#include "jaco/server/crypto/token.h"

namespace jaco::server {
namespace {

// Differs from "local", so that routes for the unix socket refuse the session.
constexpr char kLocalSessionIdentity[] = "local:ui";

// Records in `session` which credential it depends on.
absl::Status SetSessionCreator(const Caller& caller,
                               const fsm::ClusterState& state,
                               fsm::BrowserSession& session) {
  const bool local = caller.identity == Caller::Local().identity;
  session.set_identity(local ? kLocalSessionIdentity : caller.identity);
  session.set_token_hash(caller.token_hash);
  if (local ||
      state.Get<fsm::TokenState>().FindByHash(caller.token_hash) != nullptr) {
    return absl::OkStatus();
  }
  for (const auto& [name, user] : state.Get<fsm::UserState>().users()) {
    if (caller.token_hash.empty() &&
        fsm::UserIdentity(name) == caller.identity) {
      session.set_user(name);
      session.set_password_digest(HashToken(user.stored_key()));
      return absl::OkStatus();
    }
  }
  return MakeError(ErrorCode::kPermissionDenied,
                   "creating a one-time token requires a token, a password or "
                   "the unix socket");
}

}  // namespace

absl::StatusOr<Caller> CreatorWithoutToken(const fsm::BrowserSession& session,
                                           const fsm::ClusterState& state) {
  if (session.identity() == kLocalSessionIdentity) {
    return Caller{.identity = session.identity(), .privileged = true};
  }
  const auto& users = state.Get<fsm::UserState>().users();
  const auto user = users.find(session.user());
  if (user == users.end() ||
      HashToken(user->second.stored_key()) != session.password_digest()) {
    return MakeError(ErrorCode::kTokenInvalid,
                     "the user was removed or has a new password");
  }
  return Caller{.identity = session.identity()};
}

const fsm::BrowserSession* SessionService::Find(const std::string& hash) const {
  return node_->state().Get<fsm::SessionState>().Find(hash);
}

void SessionService::CreateOneTime(const Caller& caller,
                                   Reply<NewSessionSecret> reply) {
  fsm::SessionChange change;
  absl::Status status =
      SetSessionCreator(caller, node_->state(), *change.mutable_create());
  if (!status.ok()) return node_->Refuse(std::move(status), std::move(reply));
  std::string secret = NewUuid(*node_->env().entropy);
  change.mutable_create()->set_hash(HashToken(secret));
  if (!caller.global_secret.empty() &&
      node_->state().Has(fsm::Feature::kRegions)) {
    change.mutable_create()->set_sealed_token(
        SealForSession(*node_->env().entropy, secret, caller.global_secret));
  }
  Propose(caller, change, std::move(secret), std::move(reply));
}

// Reads first, so that clients without a secret cannot write to the log.
void SessionService::Exchange(absl::string_view one_time_secret,
                              Reply<NewSessionSecret> reply) {
  node_->Read([this, shown = std::string(one_time_secret),
               reply = std::move(reply)](const absl::Status& read) mutable {
    if (!read.ok()) return reply(read);
    const std::string hash = HashToken(shown);
    const fsm::BrowserSession* const known = Find(hash);
    if (known == nullptr || !known->one_time() ||
        node_->env().clock->WallNow() >=
            absl::FromUnixMillis(known->expires_at_unix_ms())) {
      return reply(fsm::InvalidOneTimeToken());
    }
    std::string secret = NewUuid(*node_->env().entropy);
    fsm::SessionChange change;
    change.mutable_exchange()->set_one_time_hash(hash);
    change.mutable_exchange()->set_hash(HashToken(secret));
    if (!known->sealed_token().empty()) {
      change.mutable_exchange()->set_sealed_token(
          SealForSession(*node_->env().entropy, secret,
                         OpenForSession(shown, known->sealed_token())));
    }
    Propose({.identity = known->identity()}, change, std::move(secret),
            std::move(reply));
  });
}

void SessionService::SignOut(const Caller& caller, Reply<uint64_t> reply) {
  const fsm::BrowserSession* const session = Find(caller.token_hash);
  if (session == nullptr) {
    node_->env().loop->Post(
        [reply = std::move(reply)]() mutable { reply(uint64_t{0}); });
    return;
  }
  if (on_sign_out_ != nullptr) on_sign_out_(*session);
  fsm::SessionChange change;
  change.set_remove(caller.token_hash);
  node_->Propose(
      caller, fsm::SessionState::CommandOf(change),
      [reply = std::move(reply)](const absl::StatusOr<std::string>& done,
                                 raft::LogIndex index) mutable {
        done.ok() ? reply(index.value()) : reply(done.status());
      });
}

fsm::Token SessionService::TokenOf(const Caller& caller) const {
  const fsm::BrowserSession* const session = Find(caller.token_hash);
  return session == nullptr ? TokenWith(caller.token_hash, caller.identity)
                            : TokenOfSession(*session);
}

fsm::Token SessionService::TokenWith(const std::string& hash,
                                     const std::string& identity) const {
  const fsm::Token* const known =
      node_->state().Get<fsm::TokenState>().FindByHash(hash);
  if (known != nullptr) return *known;
  fsm::Token token;
  token.set_identity(identity);
  return token;
}

fsm::Token SessionService::TokenOfSession(
    const fsm::BrowserSession& session) const {
  fsm::Token token = TokenWith(session.token_hash(), session.identity());
  if (token.expires_at_unix_ms() == 0 ||
      token.expires_at_unix_ms() > session.expires_at_unix_ms()) {
    token.set_expires_at_unix_ms(session.expires_at_unix_ms());
  }
  return token;
}

void SessionService::Propose(const Caller& caller,
                             const fsm::SessionChange& change,
                             std::string secret,
                             Reply<NewSessionSecret> reply) {
  node_->Propose(
      caller, fsm::SessionState::CommandOf(change),
      [this, secret = std::move(secret), reply = std::move(reply)](
          const absl::StatusOr<std::string>& row,
          raft::LogIndex index) mutable {
        if (!row.ok()) return reply(row.status());
        fsm::BrowserSession session;
        if (!session.ParseFromString(*row)) {
          return reply(absl::InternalError(
              "the state machine's response does not contain a session"));
        }
        reply(NewSessionSecret{std::move(secret), index.value(),
                               TokenOfSession(session)});
      });
}

}  // namespace jaco::server
