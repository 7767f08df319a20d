#include "jaco/auth/token/token_service.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "jaco/auth/session/global_secret.h"
#include "jaco/auth/session/session_service.h"
#include "jaco/auth/token/token_permissions.h"
#include "jaco/auth/token/token_state.h"
#include "jaco/auth/user/user_state.h"
#include "jaco/base/error.h"
#include "jaco/base/rare.h"
#include "jaco/fsm/feature.h"
#include "jaco/fsm/validate.h"
#include "jaco/server/crypto/token.h"

namespace jaco::server {
namespace {

// No hash has a colon.
constexpr absl::string_view kWorkloadPrefix = "workload:";

// `info` must have its default values.
void FillTokenInfo(const std::string& identity, const fsm::Token& token,
                   const fsm::AclState& acl, TokenInfo* info) {
  info->identity = identity;
  info->issued_at = absl::FromUnixMillis(token.issued_at_unix_ms());
  if (token.revoked_at_unix_ms() != 0) {
    info->revoked_at = absl::FromUnixMillis(token.revoked_at_unix_ms());
  }
  if (token.expires_at_unix_ms() != 0) {
    info->expires_at = absl::FromUnixMillis(token.expires_at_unix_ms());
  }
  info->create_index = token.create_index();
  info->modify_index = token.modify_index();
  info->allow_privileged = token.allow_privileged();
  info->read_only = token.read_only();
  info->agent = token.agent();
  info->node_pool = token.node_pool();
  if (!token.has_scope()) return;
  const fsm::TokenScope& scope = token.scope();
  info->roles.assign(scope.roles().begin(), scope.roles().end());
  info->policies.assign(scope.policies().begin(), scope.policies().end());
  for (const std::string& id : scope.role_ids()) {
    const fsm::AclRole* const role = acl.FindRole(id);
    info->roles.push_back(absl::StrCat(
        kAclRolePrefix, role == nullptr ? "(deleted)" : role->name()));
  }
}

bool NamesAclRole(const std::string& role) {
  return absl::StartsWith(role, kAclRolePrefix);
}

// Replaces the names of ACL roles in `scope` with their IDs.
absl::Status LinkAclRoles(const fsm::AclState& acl, fsm::TokenScope& scope) {
  for (const std::string& name : std::exchange(*scope.mutable_roles(), {})) {
    if (!NamesAclRole(name)) {
      scope.add_roles(name);
    } else if (const fsm::AclRole* role =
                   acl.FindRoleByName(name.substr(kAclRolePrefix.size()))) {
      scope.add_role_ids(role->id());
    } else {
      return MakeError(ErrorCode::kValidationFailed,
                       absl::StrCat("unknown role \"", absl::CHexEscape(name),
                                    "\"; see `jaco acl role list`"));
    }
  }
  return absl::OkStatus();
}

absl::Status CheckNodePool(const IssueTokenRequest& request) {
  if (request.node_pool.empty()) return absl::OkStatus();
  if (request.agent && request.node_pool != "all")
    return fsm::ValidateName("node pool", request.node_pool);
  return MakeError(ErrorCode::kValidationFailed,
                   "only an agent token can have a node pool, and not \"all\"");
}

absl::Status CheckGlobalIdentity(const IssueTokenRequest& request) {
  if (!request.global || request.identity != "bootstrap")
    return absl::OkStatus();
  return MakeError(ErrorCode::kValidationFailed,
                   "every region has its own token \"bootstrap\"; give the "
                   "global token another name");
}

void MakeGlobal(fsm::Command& command) {
  fsm::TokenIssue& issue = *command.mutable_token_issue();
  issue.mutable_label()->set_name(issue.identity());
  issue.mutable_label()->set_global(true);
  command.set_needs_level(std::max(
      command.needs_level(), static_cast<uint32_t>(fsm::Feature::kRights)));
}

}  // namespace

void TokenService::Issue(const Caller& caller, IssueTokenRequest request,
                         Reply<IssueTokenResponse> reply) {
  absl::Status status = fsm::ValidateIdentity(request.identity);
  status.Update(NormalizeRoles(&request));
  status.Update(CheckNodePool(request));
  status.Update(CheckGlobalIdentity(request));
  if (!status.ok()) return node_->Refuse(std::move(status), std::move(reply));
  const bool has_scope = !request.roles.empty() || !request.policies.empty();
  // It could do what its issuer may not.
  if (request.allow_privileged && !caller.privileged) {
    return node_->Refuse(MakeError(ErrorCode::kPermissionDenied,
                                   "issuing a privileged token requires a "
                                   "privileged token or the unix socket"),
                         std::move(reply));
  }
  if (request.agent &&
      (request.allow_privileged || request.read_only || has_scope)) {
    return node_->Refuse(
        MakeError(ErrorCode::kValidationFailed,
                  "an agent token cannot have other permissions"),
        std::move(reply));
  }
  if (request.expires_at <= node_->env().clock->WallNow()) {
    return node_->Refuse(
        MakeError(ErrorCode::kValidationFailed,
                  "the expiry time of the token is in the past"),
        std::move(reply));
  }
  std::string secret = NewToken(*node_->env().entropy);
  fsm::Command command;
  fsm::TokenIssue& issue = *command.mutable_token_issue();
  issue.set_identity(std::move(request.identity));
  issue.set_token_hash(HashToken(secret));
  issue.set_allow_privileged(request.allow_privileged);
  issue.set_read_only(request.read_only);
  issue.set_replaces(request.replaces);
  if (request.expires_at != absl::InfiniteFuture()) {
    issue.set_expires_at_unix_ms(absl::ToUnixMillis(request.expires_at));
  }
  if (request.read_only || request.replaces != 0 ||
      issue.expires_at_unix_ms() != 0) {
    command.set_needs_level(static_cast<uint32_t>(fsm::Feature::kTokenLimits));
  }
  if (request.agent) {
    issue.set_agent(true);
    command.set_needs_level(static_cast<uint32_t>(fsm::Feature::kJobs));
  }
  if (!request.node_pool.empty()) {
    issue.set_node_pool(request.node_pool);
    command.set_needs_level(static_cast<uint32_t>(fsm::Feature::kDataSafety));
  }
  if (has_scope) {
    fsm::TokenScope& scope = *issue.mutable_scope();
    scope.mutable_roles()->Add(request.roles.begin(), request.roles.end());
    scope.mutable_policies()->Add(request.policies.begin(),
                                  request.policies.end());
    command.set_needs_level(static_cast<uint32_t>(fsm::Feature::kRights));
  }
  if (request.global) MakeGlobal(command);
  if (std::ranges::any_of(request.roles, NamesAclRole)) {
    return ProposeWithAclRoles(caller, std::move(command), std::move(secret),
                               std::move(reply));
  }
  Propose(caller, std::move(command), std::move(secret), std::move(reply));
}

void TokenService::ProposeWithAclRoles(const Caller& caller,
                                       fsm::Command command, std::string secret,
                                       Reply<IssueTokenResponse> reply) {
  command.set_needs_level(static_cast<uint32_t>(fsm::Feature::kOperations));
  node_->Read([this, caller, command = std::move(command),
               secret = std::move(secret),
               reply = std::move(reply)](absl::Status status) mutable {
    status.Update(
        LinkAclRoles(node_->state().Get<fsm::AclState>(),
                     *command.mutable_token_issue()->mutable_scope()));
    if (!status.ok()) return reply(std::move(status));
    Propose(caller, std::move(command), std::move(secret), std::move(reply));
  });
}

void TokenService::Rotate(const Caller& caller, RotateTokenRequest request,
                          Reply<IssueTokenResponse> reply) {
  node_->Read([this, caller, request = std::move(request),
               reply = std::move(reply)](const absl::Status& read) mutable {
    if (!read.ok()) return reply(read);
    auto rotate = RotationOf(caller, request);
    if (!rotate.ok()) return reply(rotate.status());
    std::string secret = NewToken(*node_->env().entropy);
    rotate->set_token_hash(HashToken(secret));
    fsm::Command command;
    command.set_needs_level(static_cast<uint32_t>(fsm::Feature::kRights));
    *command.mutable_token_rotate() = *std::move(rotate);
    Propose(caller, std::move(command), std::move(secret), std::move(reply));
  });
}

absl::StatusOr<fsm::TokenRotate> TokenService::RotationOf(
    const Caller& caller, const RotateTokenRequest& request) const {
  if (absl::Status status = fsm::ValidateName("identity", request.identity);
      !status.ok()) {
    return status;
  }
  fsm::TokenRotate rotate;
  rotate.set_identity(request.identity);
  rotate.set_grace_ms(absl::ToInt64Milliseconds(request.grace));
  const auto& tokens = node_->state().Get<fsm::TokenState>().tokens();
  const auto known = tokens.find(request.identity);
  if (known == tokens.end()) return rotate;  // The machine says so.
  const fsm::Token& token = known->second;
  if (token.allow_privileged() && !caller.privileged) {
    return MakeError(ErrorCode::kPermissionDenied,
                     "rotating a privileged token requires a privileged token "
                     "or the unix socket");
  }
  const absl::Time now = node_->env().clock->WallNow();
  const absl::Time end = request.expires_at.value_or(
      token.expires_at_unix_ms() == 0
          ? absl::InfiniteFuture()
          : now + absl::Milliseconds(token.expires_at_unix_ms() -
                                     token.issued_at_unix_ms()));
  if (end <= now) {
    return MakeError(ErrorCode::kValidationFailed,
                     "the expiry time of the token is in the past");
  }
  if (end != absl::InfiniteFuture()) {
    rotate.set_expires_at_unix_ms(absl::ToUnixMillis(end));
  }
  rotate.set_modify_index(token.modify_index());
  return rotate;
}

void TokenService::Propose(const Caller& caller, fsm::Command command,
                           std::string secret,
                           Reply<IssueTokenResponse> reply) {
  node_->Propose(
      caller, std::move(command),
      [secret = std::move(secret), reply = std::move(reply)](
          absl::StatusOr<std::string> result, raft::LogIndex index) mutable {
        if (!result.ok()) {
          reply(result.status());
          return;
        }
        fsm::Token token;
        if (!token.ParseFromString(*result)) {
          reply(absl::InternalError(
              "the state machine's response does not contain a token"));
          return;
        }
        reply(IssueTokenResponse{
            .identity = token.identity(),
            .token = std::move(secret),
            .issued_at = absl::FromUnixMillis(token.issued_at_unix_ms()),
            .index = index.value()});
      });
}

void TokenService::Revoke(const Caller& caller, RevokeTokenRequest request,
                          Reply<RevokeTokenResponse> reply) {
  if (absl::Status status = fsm::ValidateName("identity", request.identity);
      !status.ok()) {
    return node_->Refuse(std::move(status), std::move(reply));
  }
  // The caller was identified from a state that has all acknowledged tokens.
  const auto& tokens = node_->state().Get<fsm::TokenState>().tokens();
  const auto known = tokens.find(request.identity);
  if (!caller.privileged && known != tokens.end() &&
      known->second.allow_privileged()) {
    return node_->Refuse(MakeError(ErrorCode::kPermissionDenied,
                                   "revoking a privileged token requires a "
                                   "privileged token or the unix socket"),
                         std::move(reply));
  }
  fsm::Command command;
  command.mutable_token_revoke()->set_identity(std::move(request.identity));
  node_->Propose(caller, std::move(command),
                 [reply = std::move(reply)](absl::StatusOr<std::string> result,
                                            raft::LogIndex index) mutable {
                   if (!result.ok()) {
                     reply(result.status());
                     return;
                   }
                   reply(RevokeTokenResponse{.index = index.value()});
                 });
}

void TokenService::List(const Caller& /*caller*/,
                        Reply<ListTokensResponse> reply) {
  node_->Read([this, reply = std::move(reply)](absl::Status status) mutable {
    if (!status.ok()) {
      reply(std::move(status));
      return;
    }
    reply(All());
  });
}

ListTokensResponse TokenService::All() const {
  ListTokensResponse response;
  response.index = node_->state().applied().value();
  const auto& tokens = node_->state().Get<fsm::TokenState>();
  const auto& acl = node_->state().Get<fsm::AclState>();
  const bool is_region = !node_->options().region.name.empty();
  response.tokens.reserve(tokens.tokens().size());
  for (const auto& [identity, token] : tokens.tokens()) {
    TokenInfo& info = response.tokens.emplace_back();
    FillTokenInfo(identity, token, acl, &info);
    info.global = is_region && token.label().global();
    info.suspended = tokens.IsSuspended(token);
  }
  return response;
}

// A member may not have applied yet that a token was revoked, and whoever
// revoked it was told that it is good for nothing any more.
void TokenService::Authenticate(absl::string_view token, bool stale,
                                Reply<Caller> reply) {
  if (token.empty()) return reply(NoToken());
  auto judge = [this, token = std::string(token), stale,
                reply = std::move(reply)](absl::Status read) mutable {
    const std::string hash = HashOrWorkloadOf(token);
    if (read.ok()) return reply(BearerOfSecret(token, hash, node_->state()));
    if (!stale || !node_->MayDoWithout(read)) return reply(std::move(read));
    if (auto bearer = BearerOfSecret(token, hash, node_->KnownState());
        bearer.ok()) {
      JACO_RARE("token: is accepted without a leader");
      bearer->unconfirmed = true;
      return reply(std::move(bearer));
    }
    // The end of the log may yet be taken back, and a token that this server
    // has not heard of may be new. So only what was committed is said.
    absl::Status committed = BearerOf(hash, node_->state()).status();
    const bool revoked =
        !committed.ok() && CodeOf(committed) == ErrorCode::kTokenRevoked;
    reply(revoked ? std::move(committed) : std::move(read));
  };
  stale ? node_->ReadSoon(std::move(judge)) : node_->Read(std::move(judge));
}

std::string TokenService::HashOrWorkloadOf(absl::string_view token) const {
  const std::optional<std::string> workload = workloads_.verify(node_, token);
  return workload ? absl::StrCat(kWorkloadPrefix, *workload) : HashToken(token);
}

bool TokenService::Recognizes(absl::string_view token) const {
  const auto bearer = BearerOf(HashOrWorkloadOf(token), node_->KnownState());
  return bearer.ok() && bearer->join_token_hash.empty();
}

absl::StatusOr<Caller> TokenService::Reauthorize(const Caller& caller) const {
  const fsm::ClusterState& state = node_->KnownState();
  if (!caller.token_hash.empty()) return BearerOf(caller.token_hash, state);
  const auto& users = state.Get<fsm::UserState>().users();
  const bool is_gone =
      caller.identity.starts_with(fsm::UserIdentity("")) &&
      std::none_of(users.begin(), users.end(), [&caller](const auto& user) {
        return fsm::UserIdentity(user.first) == caller.identity;
      });
  if (!is_gone) return caller;
  return MakeError(ErrorCode::kTokenInvalid, "the user was removed");
}

// Everybody may know that there is no cluster, and so no token to come with.
absl::Status TokenService::NoToken() const {
  absl::Status member = node_->CheckServing();
  if (!member.ok() && CodeOf(member) == ErrorCode::kClusterUninitialized) {
    return member;
  }
  return MakeError(ErrorCode::kTokenInvalid,
                   "an `Authorization: Bearer` header is required");
}

absl::StatusOr<Caller> TokenService::BearerOf(
    const std::string& hash, const fsm::ClusterState& state) const {
  if (absl::string_view workload = hash;
      absl::ConsumePrefix(&workload, kWorkloadPrefix)) {
    auto caller =
        workloads_.find(state, workload, node_->env().clock->WallNow());
    if (caller.ok()) caller->token_hash = hash;
    return caller;
  }
  const fsm::BrowserSession* const session =
      state.Get<fsm::SessionState>().Find(hash);
  if (session == nullptr || session->one_time()) {
    return BearerOfToken(hash, state);
  }
  if (node_->env().clock->WallNow() >=
      absl::FromUnixMillis(session->expires_at_unix_ms())) {
    return MakeError(ErrorCode::kTokenInvalid,
                     "the session has expired; run `jaco ui` for a new link");
  }
  auto caller = session->token_hash().empty()
                    ? CreatorWithoutToken(*session, state)
                    : BearerOfToken(session->token_hash(), state);
  if (caller.ok()) caller->token_hash = hash;
  return caller;
}

absl::StatusOr<Caller> TokenService::BearerOfSecret(
    const std::string& secret, const std::string& hash,
    const fsm::ClusterState& state) const {
  auto caller = BearerOf(hash, state);
  if (!caller.ok() || node_->options().region.name.empty()) return caller;
  const fsm::BrowserSession* const session =
      state.Get<fsm::SessionState>().Find(hash);
  if (IsGlobalToken(state, session == nullptr ? hash : session->token_hash()))
    caller->global_secret = secret;
  return caller;
}

absl::StatusOr<Caller> TokenService::BearerOfToken(
    const std::string& hash, const fsm::ClusterState& state) const {
  // A server that was just admitted knows none: that is no fault of the token.
  if (!state.cluster().has_value()) {
    return MakeError(ErrorCode::kNoLeader,
                     "this server does not know the cluster's tokens yet");
  }
  // The lookup's time depends on the hash only, which nobody can steer.
  const fsm::Token* known = state.Get<fsm::TokenState>().FindByHash(hash);
  if (known == nullptr && state.join_tokens().contains(hash)) {
    return Caller{absl::StrCat("join_token:", hash.substr(0, 8)), hash};
  }
  if (known == nullptr) {
    if (std::optional<Caller> agent = find_agent_(state, hash)) return *agent;
  }
  if (known == nullptr) {
    return MakeError(ErrorCode::kTokenInvalid, "the token is not known");
  }
  if (!EqualInConstantTime(known->hash(), hash) &&
      node_->env().clock->WallNow() >=
          absl::FromUnixMillis(known->former_until_unix_ms())) {
    return MakeError(ErrorCode::kTokenInvalid,
                     absl::StrCat("the token of ", known->identity(),
                                  " was rotated; use its new secret"));
  }
  if (known->revoked_at_unix_ms() != 0 ||
      (is_withdrawn_ && is_withdrawn_(*known, hash))) {
    return MakeError(
        ErrorCode::kTokenRevoked,
        absl::StrCat("the token of ", known->identity(), " was revoked"));
  }
  if (known->expires_at_unix_ms() != 0 &&
      node_->env().clock->WallNow() >=
          absl::FromUnixMillis(known->expires_at_unix_ms())) {
    return MakeError(
        ErrorCode::kTokenInvalid,
        absl::StrCat("the token of ", known->identity(), " has expired"));
  }
  if (state.Get<fsm::TokenState>().IsSuspended(*known)) {
    return MakeError(
        ErrorCode::kTokenInvalid,
        absl::StrCat("the token of ", known->identity(),
                     " is suspended, because it may have been revoked in "
                     "another region; use a local token, or run `jaco region "
                     "sync` on a server"));
  }
  return Caller{
      .identity = known->identity(),
      .privileged = known->allow_privileged(),
      .read_only = known->read_only(),
      .agent = known->agent() ? Caller::Agent::kToken : Caller::Agent::kNo,
      .rights = PermissionsOf(*known, state),
      .token_hash = hash};
}

}  // namespace jaco::server
