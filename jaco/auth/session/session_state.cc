#include "jaco/auth/session/session_state.h"

#include <algorithm>
#include <functional>
#include <set>
#include <utility>

#include "jaco/base/error.h"
#include "jaco/fsm/feature.h"
#include "jaco/fsm/validate.h"

namespace jaco::fsm {

absl::Status InvalidOneTimeToken() {
  return MakeError(ErrorCode::kTokenInvalid,
                   "the one-time token was already used or has expired; run "
                   "`jaco ui` for a new link");
}

Command SessionState::CommandOf(const SessionChange& change) {
  const bool is_for_regions = change.has_copy() ||
                              !change.create().sealed_token().empty() ||
                              !change.exchange().sealed_token().empty();
  Command command;
  command.set_needs_level(static_cast<uint32_t>(
      is_for_regions ? Feature::kRegions : Feature::kOperations));
  return CommandWith(std::move(command), kCommand, change);
}

void SessionState::AddCommands(Commands* commands) {
  commands->Handle<SessionChange>(kCommand,
                                  std::bind_front(&SessionState::Apply, this));
}

absl::StatusOr<std::string> SessionState::Apply(const CommandContext& context,
                                                const SessionChange& change) {
  if (!context.has_cluster) {
    return MakeError(ErrorCode::kClusterUninitialized,
                     "cannot change sessions: the cluster is not initialized");
  }
  if (change.has_create()) return Create(context, change.create());
  if (change.has_exchange()) return Exchange(context, change.exchange());
  if (change.has_copy()) return Copy(context, change.copy());
  if (const BrowserSession* session = Find(change.remove())) {
    context.Audit(AUDIT_TYPE_SESSION_CHANGE, "signed_out", session->identity());
    sessions_.Remove(change.remove());
  }
  for (const AuditDetail& detail : change.access().details()) {
    context.Audit(
        change.access().exec() ? AUDIT_TYPE_TASK_EXEC : AUDIT_TYPE_TASK_READ,
        detail.key(), detail.value());
  }
  return "";
}

absl::Status SessionState::CheckNewHash(const std::string& hash) const {
  if (Find(hash) == nullptr) return ValidateTokenHash(hash);
  return MakeError(ErrorCode::kConflict, "the session already exists");
}

void SessionState::PurgeFor(const std::string& identity, int64_t time_unix_ms) {
  std::set<std::pair<int64_t, std::string>> own;
  for (auto it = sessions().begin(); it != sessions().end();) {
    const BrowserSession& session = (it++)->second;
    if (session.expires_at_unix_ms() <= time_unix_ms) {
      sessions_.Remove(std::string(session.hash()));
    } else if (session.identity() == identity) {
      own.emplace(session.expires_at_unix_ms(), session.hash());
    }
  }
  if (own.size() >= kRowsPerIdentityMax) sessions_.Remove(own.begin()->second);
}

absl::Status SessionState::Reserve(const CommandContext& context,
                                   const std::string& hash,
                                   const std::string& identity) {
  if (absl::Status status = CheckNewHash(hash); !status.ok()) return status;
  // The table stays full only if this removes nothing.
  PurgeFor(identity, context.time_unix_ms);
  if (sessions().size() < kRowsMax) return absl::OkStatus();
  return MakeError(ErrorCode::kConflict,
                   "there are too many browser sessions; sign in with a token");
}

absl::StatusOr<std::string> SessionState::Copy(const CommandContext& context,
                                               const SessionCopy& copy) {
  // A row without a token would stand for a user or for the unix socket.
  absl::Status status = ValidateTokenHash(copy.token_hash());
  status.Update(ValidateName("region", copy.home()));
  if (!status.ok()) return status;
  const BrowserSession* const known = Find(copy.hash());
  if (known == nullptr || known->home() != copy.home() ||
      known->token_hash() != copy.token_hash()) {
    status = Reserve(context, copy.hash(), copy.identity());
    if (!status.ok()) return status;
    context.Audit(AUDIT_TYPE_SESSION_CHANGE, "signed_in_from", copy.home());
  }
  BrowserSession session;
  session.set_hash(copy.hash());
  session.set_identity(copy.identity());
  session.set_token_hash(copy.token_hash());
  session.set_home(copy.home());
  session.set_sealed_token(copy.sealed_token());
  session.set_expires_at_unix_ms(
      context.time_unix_ms + std::clamp<int64_t>(copy.life_ms(), 0, kCopyMs));
  session.set_create_index(context.index.value());
  return sessions_.Put(std::move(session));
}

absl::StatusOr<std::string> SessionState::Create(const CommandContext& context,
                                                 BrowserSession session) {
  const absl::Status status =
      Reserve(context, session.hash(), session.identity());
  if (!status.ok()) return status;
  session.set_one_time(true);
  session.set_expires_at_unix_ms(context.time_unix_ms + kOneTimeMs);
  session.set_create_index(context.index.value());
  return sessions_.Put(std::move(session));
}

absl::StatusOr<std::string> SessionState::Exchange(
    const CommandContext& context, const SessionExchange& exchange) {
  const BrowserSession* const known = Find(exchange.one_time_hash());
  if (known == nullptr || !known->one_time() ||
      known->expires_at_unix_ms() <= context.time_unix_ms) {
    return InvalidOneTimeToken();
  }
  if (absl::Status status = CheckNewHash(exchange.hash()); !status.ok()) {
    return status;
  }
  BrowserSession session = *known;
  sessions_.Remove(exchange.one_time_hash());
  session.set_hash(exchange.hash());
  session.set_one_time(false);
  session.set_sealed_token(exchange.sealed_token());
  session.set_expires_at_unix_ms(context.time_unix_ms + kSessionMs);
  session.set_create_index(context.index.value());
  context.Audit(AUDIT_TYPE_SESSION_CHANGE, "signed_in", session.identity());
  return sessions_.Put(std::move(session));
}

}  // namespace jaco::fsm
