#include "jaco/resources/token/token_state.h"

#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/fsm/validate.h"

namespace jaco::fsm {
namespace {

// The identity of the token that comes with the cluster.
constexpr char kBootstrapIdentity[] = "bootstrap";

bool IsForgettable(const Token& token, int64_t time_unix_ms) {
  const int64_t over = token.revoked_at_unix_ms() != 0
                           ? token.revoked_at_unix_ms()
                           : token.expires_at_unix_ms();
  return over != 0 && over < time_unix_ms - TokenState::kRevokedMemoryMs;
}

// The token opens nothing any more.
bool IsOver(const Token& token, int64_t time_unix_ms) {
  return token.revoked_at_unix_ms() != 0 ||
         (token.expires_at_unix_ms() != 0 &&
          token.expires_at_unix_ms() <= time_unix_ms);
}

}  // namespace

const Token* TokenTable::FindByHash(absl::string_view hash) const {
  const auto it = by_hash_.find(hash);
  return it == by_hash_.end() ? nullptr : it->second;
}

const Token* TokenTable::FirstRevoked() const {
  return revoked_.empty() ? nullptr : Find(revoked_.begin()->second);
}

const Token* TokenTable::FirstToEnd() const {
  return ends_.empty() ? nullptr : Find(ends_.begin()->second);
}

size_t TokenTable::CountEnded(int64_t time_unix_ms) const {
  size_t count = 0;
  for (const auto& [end, identity] : ends_) {
    if (end > time_unix_ms) break;
    ++count;
  }
  return count;
}

void TokenTable::TakeFrom(AnyTable& other) {
  TokenTable& tokens = static_cast<TokenTable&>(other);
  Table::TakeFrom(other);
  by_hash_ = std::move(tokens.by_hash_);
  revoked_ = std::move(tokens.revoked_);
  ends_ = std::move(tokens.ends_);
}

void TokenTable::OnPut(const Token& token) {
  by_hash_.emplace(token.hash(), &token);
  if (token.revoked_at_unix_ms() != 0) {
    revoked_.emplace(token.modify_index(), token.identity());
  } else if (token.expires_at_unix_ms() != 0) {
    ends_.emplace(token.expires_at_unix_ms(), token.identity());
  }
}

void TokenTable::OnRemove(const Token& token) {
  by_hash_.erase(token.hash());
  revoked_.erase({token.modify_index(), token.identity()});
  ends_.erase({token.expires_at_unix_ms(), token.identity()});
}

absl::Status TokenTable::CheckLoaded(const Token& token) const {
  const Token* other = FindByHash(token.hash());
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
}

absl::Status TokenState::CheckFounding(const CommandContext& context,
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
  token.set_identity(issue.identity());
  token.set_hash(issue.token_hash());
  token.set_allow_privileged(issue.allow_privileged());
  token.set_expires_at_unix_ms(issue.expires_at_unix_ms());
  token.set_read_only(issue.read_only());
  token.set_agent(issue.agent());
  std::string reply = Add(context, std::move(token));
  ForgetRevoked(context.time_unix_ms);
  ForgetEnded(context.time_unix_ms);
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
                           known->modify_index(), " puts another in its place")
            : absl::StrCat("identity \"", identity, "\" has a token"));
  }
  // One secret for two identities: a bug of the issuer, and revoking one of
  // them would leave the secret good.
  if (const Token* other = FindByHash(hash)) {
    return MakeError(ErrorCode::kValidationFailed,
                     absl::StrCat("token hash is that of identity \"",
                                  other->identity(), "\""));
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

  Token revoked = *token;
  // 0 would mean active, whatever the proposer's clock says.
  revoked.set_revoked_at_unix_ms(
      context.time_unix_ms != 0 ? context.time_unix_ms : 1);
  revoked.set_modify_index(context.index.value());
  std::string reply = tokens_.Put(std::move(revoked));
  context.Audit(AUDIT_TYPE_TOKEN_REVOKE, "identity", identity);
  ForgetRevoked(context.time_unix_ms);
  ForgetEnded(context.time_unix_ms);
  return reply;
}

// The oldest go first. A token that is forgotten is as unknown as one that
// never was, and its identity is free.
void TokenState::ForgetRevoked(int64_t time_unix_ms) {
  const Token* first = tokens_.FirstRevoked();
  while (first != nullptr && (IsForgettable(*first, time_unix_ms) ||
                              tokens_.revoked() > limits_.revoked_tokens)) {
    tokens_.Remove(std::string(first->identity()));
    first = tokens_.FirstRevoked();
  }
}

// Programs that get a new one each time would else fill the state. There is
// nothing to do in a cluster whose builds know of no such tokens.
void TokenState::ForgetEnded(int64_t time_unix_ms) {
  for (size_t ended = tokens_.CountEnded(time_unix_ms); ended > 0; --ended) {
    const Token& first = *tokens_.FirstToEnd();
    if (!IsForgettable(first, time_unix_ms) &&
        ended <= limits_.revoked_tokens) {
      return;
    }
    tokens_.Remove(std::string(first.identity()));
  }
}

}  // namespace jaco::fsm
