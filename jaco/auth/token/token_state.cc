#include "jaco/auth/token/token_state.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/base/hash.h"
#include "jaco/base/rare.h"
#include "jaco/base/uuid.h"
#include "jaco/fsm/validate.h"

namespace jaco::fsm {
namespace {

// The identity of the token that is created with the cluster.
constexpr char kBootstrapIdentity[] = "bootstrap";

bool IsForgettable(const Token& token, int64_t time_unix_ms) {
  const int64_t over = token.revoked_at_unix_ms() != 0
                           ? token.revoked_at_unix_ms()
                           : token.expires_at_unix_ms();
  return over != 0 && over < time_unix_ms - TokenState::kRevokedMemoryMs;
}

// Returns true if `token` is revoked or has expired.
bool IsOver(const Token& token, int64_t time_unix_ms) {
  return token.revoked_at_unix_ms() != 0 ||
         (token.expires_at_unix_ms() != 0 &&
          token.expires_at_unix_ms() <= time_unix_ms);
}

// Copies the permissions from `request`, a TokenIssue or a TokenUpdate, to
// `token`.
template <typename Request>
absl::Status CopyPermissions(const Request& request, Token* token) {
  const TokenScope& scope = request.scope();
  if (std::max(scope.roles_size() + scope.role_ids_size(),
               scope.policies_size()) > TokenState::kScopeNamesMax ||
      request.label().name().size() > TokenState::kLabelBytesMax) {
    return MakeError(
        ErrorCode::kValidationFailed,
        absl::StrCat("a token has at most ", TokenState::kScopeNamesMax,
                     " roles, as many policies, and a name of ",
                     TokenState::kLabelBytesMax, " bytes"));
  }
  if (request.has_scope() && request.allow_privileged()) {
    return MakeError(ErrorCode::kValidationFailed,
                     "a privileged token cannot have roles or policies");
  }
  token->set_allow_privileged(request.allow_privileged());
  token->clear_scope();
  if (request.has_scope()) *token->mutable_scope() = scope;
  if (request.has_label()) *token->mutable_label() = request.label();
  return absl::OkStatus();
}

}  // namespace

std::string AccessorOf(const Token& token) {
  const Hash128 bits = Murmur3(token.identity(), {token.create_index(), 0});
  return UuidOf(bits.high, bits.low);
}

const Token* TokenTable::FindByHash(absl::string_view hash) const {
  const auto it = by_hash_.find(hash);
  return it == by_hash_.end() ? nullptr : it->second;
}

const std::map<std::string, const Token*>& TokenTable::by_accessor() const {
  if (by_accessor_.has_value()) return *by_accessor_;
  by_accessor_.emplace();
  for (const auto& [identity, token] : rows()) {
    if (token.revoked_at_unix_ms() != 0) continue;
    by_accessor_->emplace(AccessorOf(token), &token);
  }
  return *by_accessor_;
}

const Token* TokenTable::FirstRevoked() const {
  return revoked_.empty() ? nullptr : revoked_.begin()->second;
}

const Token* TokenTable::FirstToExpire() const {
  return ends_.empty() ? nullptr : Find(ends_.begin()->second);
}

size_t TokenTable::CountExpired(int64_t time_unix_ms) const {
  size_t count = 0;
  for (const auto& [end, identity] : ends_) {
    if (end > time_unix_ms) break;
    ++count;
  }
  return count;
}

const std::string& TokenTable::Revoke(const Token& token, uint64_t index,
                                      int64_t time_unix_ms) {
  return Amend(token, [&](Token& row) {
    UnindexStatus(row);
    row.set_revoked_at_unix_ms(time_unix_ms);
    row.set_modify_index(index);
    IndexStatus(row);
  });
}

void TokenTable::TakeFrom(AnyTable& other) {
  TokenTable& tokens = static_cast<TokenTable&>(other);
  Table::TakeFrom(other);
  by_hash_ = std::move(tokens.by_hash_);
  by_accessor_ = std::move(tokens.by_accessor_);
  revoked_ = std::move(tokens.revoked_);
  ends_ = std::move(tokens.ends_);
}

void TokenTable::OnPut(const Token& token) {
  by_hash_.emplace(token.hash(), &token);
  if (!token.former_hash().empty())
    by_hash_.emplace(token.former_hash(), &token);
  IndexStatus(token);
}

void TokenTable::OnRemove(const Token& token) {
  by_hash_.erase(token.hash());
  if (!token.former_hash().empty()) by_hash_.erase(token.former_hash());
  UnindexStatus(token);
}

void TokenTable::IndexStatus(const Token& token) {
  if (token.revoked_at_unix_ms() != 0) {
    revoked_.try_emplace(revoked_.end(),
                         {token.modify_index(), token.identity()}, &token);
    return;
  }
  if (by_accessor_.has_value()) {
    by_accessor_->emplace(AccessorOf(token), &token);
  }
  if (token.expires_at_unix_ms() != 0) {
    ends_.emplace(token.expires_at_unix_ms(), token.identity());
  }
}

void TokenTable::UnindexStatus(const Token& token) {
  if (token.revoked_at_unix_ms() != 0) {
    revoked_.erase({token.modify_index(), token.identity()});
    return;
  }
  if (by_accessor_.has_value()) by_accessor_->erase(AccessorOf(token));
  if (token.expires_at_unix_ms() != 0) {
    ends_.erase({token.expires_at_unix_ms(), token.identity()});
  }
}

absl::Status TokenTable::CheckLoaded(const Token& token) const {
  const Token* other = FindByHash(token.hash());
  if (other == nullptr) other = FindByHash(token.former_hash());
  if (other == nullptr) return absl::OkStatus();
  return BadRow(RowKey(token), absl::StrCat("token of \"", other->identity(),
                                            "\" has the same hash"));
}

void TokenState::AddCommands(Commands* commands) {
  commands->Handle<TokenIssue>(
      Command::kTokenIssue,
      [this](const CommandContext& context, const TokenIssue& issue) {
        return Issue(context, issue);
      });
  commands->Handle<TokenRevoke>(
      Command::kTokenRevoke,
      [this](const CommandContext& context, const TokenRevoke& revoke) {
        return Revoke(context, revoke);
      });
  commands->Handle<TokenRotate>(
      Command::kTokenRotate,
      [this](const CommandContext& context, const TokenRotate& rotate) {
        return Rotate(context, rotate);
      });
  commands->Handle<TokenUpdate>(
      Command::kTokenUpdate,
      [this](const CommandContext& context, const TokenUpdate& update) {
        return Update(context, update);
      });
}

absl::Status TokenState::CheckClusterInit(const CommandContext& context,
                                          const ClusterInit& init) const {
  return CheckNew(kBootstrapIdentity, init.token_hash(), context.time_unix_ms,
                  /*replaces=*/0);
}

void TokenState::Found(const CommandContext& context, const ClusterInit& init) {
  Token token;
  token.set_identity(kBootstrapIdentity);
  token.set_hash(init.token_hash());
  Add(context, std::move(token));
}

absl::StatusOr<std::string> TokenState::Issue(const CommandContext& context,
                                              const TokenIssue& issue) {
  if (absl::Status status = CheckNew(issue.identity(), issue.token_hash(),
                                     context.time_unix_ms, issue.replaces());
      !status.ok()) {
    return status;
  }
  Token token;
  if (absl::Status status = CopyPermissions(issue, &token); !status.ok()) {
    return status;
  }
  token.set_identity(issue.identity());
  token.set_hash(issue.token_hash());
  token.set_expires_at_unix_ms(issue.expires_at_unix_ms());
  token.set_read_only(issue.read_only());
  token.set_agent(issue.agent());
  token.set_node_pool(issue.node_pool());
  std::string reply = Add(context, std::move(token));
  PurgeRevoked(context.time_unix_ms);
  PurgeExpired(context.time_unix_ms);
  context.Audit(AUDIT_TYPE_TOKEN_ISSUE, "identity", issue.identity());
  return reply;
}

absl::Status TokenState::CheckNew(const std::string& identity,
                                  absl::string_view hash, int64_t time_unix_ms,
                                  uint64_t replaces) const {
  if (absl::Status status = ValidateIdentity(identity); !status.ok()) {
    return status;
  }
  if (absl::Status status = ValidateTokenHash(hash); !status.ok()) {
    return status;
  }
  const Token* known = tokens_.Find(identity);
  const bool replaced = known != nullptr && replaces != 0 &&
                        replaces == known->modify_index() &&
                        IsOver(*known, time_unix_ms);
  if (known != nullptr && !replaced && !IsForgettable(*known, time_unix_ms)) {
    return MakeError(
        ErrorCode::kTokenExists,
        IsOver(*known, time_unix_ms)
            ? absl::StrCat("identity \"", identity,
                           "\" had a token, which was revoked or has expired; "
                           "`replaces`: ",
                           known->modify_index(),
                           " issues a new token in its place")
            : absl::StrCat("identity \"", identity, "\" has a token"));
  }
  if (replaced) {
    JACO_RARE("token: an identity is issued again");
  }
  return CheckHash(hash);
}

// Refuses a hash that is already in use. That would be a bug in the issuer, and
// revoking one of the two tokens would leave the secret valid.
absl::Status TokenState::CheckHash(absl::string_view hash) const {
  if (const Token* other = FindByHash(hash)) {
    return MakeError(
        ErrorCode::kValidationFailed,
        absl::StrCat("the token hash is already used by identity \"",
                     other->identity(), "\""));
  }
  if (tokens_.rules() != nullptr && tokens_.rules()->WasWithdrawn(hash)) {
    return MakeError(ErrorCode::kValidationFailed,
                     "a global token with this secret was revoked or rotated; "
                     "use another secret");
  }
  return absl::OkStatus();
}

std::string TokenState::Add(const CommandContext& context, Token token) {
  token.set_issued_at_unix_ms(context.time_unix_ms);
  token.set_create_index(context.index.value());
  token.set_modify_index(context.index.value());
  return tokens_.Put(std::move(token));
}

absl::StatusOr<std::string> TokenState::Revoke(const CommandContext& context,
                                               const TokenRevoke& revoke) {
  const std::string& identity = revoke.identity();
  if (absl::Status status = ValidateName("identity", identity); !status.ok()) {
    return status;
  }
  const Token* token = tokens_.Find(identity);
  if (token == nullptr) {
    return MakeError(ErrorCode::kTokenNotFound,
                     absl::StrCat("no token of identity \"", identity, "\""));
  }
  if (token->revoked_at_unix_ms() != 0) return token->SerializeAsString();

  // Never store 0, which means "not revoked", even if the proposer's clock says
  // 0.
  std::string reply =
      tokens_.Revoke(*token, context.index.value(),
                     context.time_unix_ms != 0 ? context.time_unix_ms : 1);
  context.Audit(AUDIT_TYPE_TOKEN_REVOKE, "identity", identity);
  if (tokens_.rules() != nullptr) tokens_.rules()->OnRevoked(context, *token);
  PurgeRevoked(context.time_unix_ms);
  PurgeExpired(context.time_unix_ms);
  return reply;
}

absl::StatusOr<Token> TokenState::Unchanged(const std::string& identity,
                                            uint64_t modify_index) const {
  const Token* token = tokens_.Find(identity);
  if (token == nullptr) {
    return MakeError(ErrorCode::kTokenNotFound,
                     absl::StrCat("no token of identity \"", identity, "\""));
  }
  if (token->revoked_at_unix_ms() != 0) {
    return MakeError(ErrorCode::kTokenRevoked,
                     absl::StrCat("the token of ", identity, " was revoked"));
  }
  if (tokens_.rules() != nullptr && tokens_.rules()->IsCopy(*token)) {
    return MakeError(ErrorCode::kConflict,
                     absl::StrCat("the token of ", identity,
                                  " is a copy; change it in the authoritative "
                                  "region, or see `jaco region sync`"));
  }
  if (token->modify_index() == modify_index) return *token;
  JACO_RARE("token: two changes race");
  return MakeError(ErrorCode::kConflict,
                   absl::StrCat("the token of ", identity,
                                " was changed concurrently; try again"));
}

// The grace period never extends the old secret beyond its original expiry.
absl::StatusOr<std::string> TokenState::Rotate(const CommandContext& context,
                                               const TokenRotate& rotate) {
  auto token = Unchanged(rotate.identity(), rotate.modify_index());
  absl::Status status = token.status();
  status.Update(ValidateTokenHash(rotate.token_hash()));
  status.Update(CheckHash(rotate.token_hash()));
  if (rotate.grace_ms() < 0 || rotate.grace_ms() > kGraceMaxMs) {
    status.Update(
        MakeError(ErrorCode::kValidationFailed,
                  "the grace period of the old secret is 30 days at most"));
  }
  if (!status.ok()) return status;
  int64_t until = context.time_unix_ms + rotate.grace_ms();
  if (token->expires_at_unix_ms() != 0) {
    until = std::min(until, token->expires_at_unix_ms());
  }
  const bool stays = until > context.time_unix_ms;
  if (token->former_until_unix_ms() > context.time_unix_ms) {
    JACO_RARE("token: is rotated during a grace period");
  }
  const Token before = *token;
  token->set_former_hash(stays ? token->hash() : "");
  token->set_former_until_unix_ms(stays ? until : 0);
  token->set_hash(rotate.token_hash());
  token->set_expires_at_unix_ms(rotate.expires_at_unix_ms());
  token->set_issued_at_unix_ms(context.time_unix_ms);
  token->set_modify_index(context.index.value());
  context.Audit(AUDIT_TYPE_TOKEN_ROTATE, "identity", rotate.identity());
  std::string reply = tokens_.Put(*std::move(token));
  if (tokens_.rules() != nullptr)
    tokens_.rules()->OnRotated(context, before, rotate.token_hash());
  return reply;
}

absl::StatusOr<std::string> TokenState::Update(const CommandContext& context,
                                               const TokenUpdate& update) {
  auto token = Unchanged(update.identity(), update.modify_index());
  if (!token.ok()) return token.status();
  if (absl::Status status = CopyPermissions(update, &*token); !status.ok()) {
    return status;
  }
  token->set_modify_index(context.index.value());
  context.Audit(AUDIT_TYPE_TOKEN_UPDATE, "identity", update.identity());
  return tokens_.Put(*std::move(token));
}

// Purges revoked tokens, oldest first. A purged token is treated as unknown,
// and its identity can be reused.
void TokenState::PurgeRevoked(int64_t time_unix_ms) {
  const Token* first = tokens_.FirstRevoked();
  while (first != nullptr && (IsForgettable(*first, time_unix_ms) ||
                              tokens_.revoked() > limits_.revoked_tokens)) {
    tokens_.Remove(std::string(first->identity()));
    first = tokens_.FirstRevoked();
  }
}

// Purges expired tokens. Otherwise programs that request a new token for each
// run would fill the state. Does nothing in a cluster whose builds do not
// support expiring tokens.
void TokenState::PurgeExpired(int64_t time_unix_ms) {
  for (size_t ended = tokens_.CountExpired(time_unix_ms); ended > 0; --ended) {
    const Token& first = *tokens_.FirstToExpire();
    if (!IsForgettable(first, time_unix_ms) &&
        ended <= limits_.revoked_tokens) {
      return;
    }
    tokens_.Remove(std::string(first.identity()));
  }
}

}  // namespace jaco::fsm
