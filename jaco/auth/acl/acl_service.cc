#include "jaco/auth/acl/acl_service.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/base/uuid.h"
#include "jaco/fsm/feature.h"
#include "jaco/server/crypto/token.h"
#include "jaco/server/permissions.h"

namespace jaco::server {
namespace {

constexpr char kBootstrapIdentity[] = "acl-bootstrap";

absl::Status Invalid(absl::string_view why) {
  return MakeError(ErrorCode::kValidationFailed, why);
}

fsm::Command NewCommand(bool with_roles = false) {
  fsm::Command command;
  command.set_needs_level(static_cast<uint32_t>(
      with_roles ? fsm::Feature::kOperations : fsm::Feature::kRights));
  return command;
}

// Derives a unique identity, which the audit log shows, from a Nomad token
// name. Such names may be any text and need not be unique.
std::string IdentityFor(absl::string_view name, env::Entropy& entropy) {
  std::string identity;
  for (const char c : name.substr(0, 48)) {
    if (absl::ascii_isalnum(c)) {
      identity += c;
    } else if (!identity.empty() && identity.back() != '-') {
      identity += '-';
    }
  }
  if (identity.empty()) identity = "token";
  return absl::StrCat(identity, identity.back() == '-' ? "" : "-",
                      NewUuid(entropy).substr(0, 8));
}

// Sets the roles of `command`, which is a TokenIssue or a TokenUpdate.
template <typename Command>
absl::Status FillPermissions(const TokenRequest& request,
                             const fsm::AclState& acl, Command& command) {
  command.mutable_label()->set_name(request.name);
  command.mutable_label()->set_global(request.global);
  if (request.management) {
    command.clear_scope();
    if (request.policies.empty() && request.roles.empty())
      return absl::OkStatus();
    return Invalid(
        "management token cannot be associated with policies or roles");
  }
  fsm::TokenScope& scope = *command.mutable_scope();
  absl::Status status;
  for (const std::string& name : request.policies) {
    status.Update(fsm::CheckPolicyName(name));
    scope.add_policies(name);
  }
  for (const RoleLink& link : request.roles) {
    const fsm::AclRole* const role =
        link.id.empty() ? acl.FindRoleByName(link.name) : acl.FindRole(link.id);
    if (role == nullptr) {
      return Invalid(absl::StrCat(
          "cannot find role ",
          absl::CHexEscape(
              (link.id.empty() ? link.name : link.id).substr(0, 64))));
    }
    if (std::ranges::count(scope.role_ids(), role->id()) == 0) {
      scope.add_role_ids(role->id());
    }
  }
  if (scope.policies().empty() && scope.roles().empty() &&
      request.roles.empty()) {
    return Invalid("client token missing policies or roles");
  }
  return status;
}

// Rewrites a policy for servers that know only the default namespace.
void KeepDefaultNamespace(fsm::Policy& policy) {
  for (const fsm::NamespaceBlock& block : policy.namespaces()) {
    const int distance = GlobDistance(block.glob(), "default");
    if (distance < 0) continue;
    fsm::PolicyRule& rule = *policy.add_rules();
    rule.set_of_namespace(true);
    rule.set_distance(static_cast<uint32_t>(distance));
    rule.set_granted(static_cast<uint32_t>(block.granted()));
    if (block.denies()) rule.set_denied(static_cast<uint32_t>(~kClusterWide));
    *rule.mutable_variables() = block.variables();
  }
  policy.clear_namespaces();
  policy.clear_host_volumes();
}

bool NeedsOperationsLevel(const fsm::PolicyChange& change) {
  return change.has_remove_role() || change.put().has_workload() ||
         std::ranges::any_of(change.put().namespaces(),
                             [](const fsm::NamespaceBlock& block) {
                               return !block.jobs().empty();
                             });
}

// Removes the permissions that some servers cannot store, and returns the level
// that the rest needs.
fsm::Feature FitToCluster(const fsm::ClusterState& state,
                          fsm::PolicyChange& change) {
  if (change.has_expected_index()) return fsm::Feature::kRegions;
  if (state.Has(fsm::Feature::kOperations) || NeedsOperationsLevel(change)) {
    return fsm::Feature::kOperations;
  }
  if (!change.has_put()) return fsm::Feature::kRights;
  for (fsm::NamespaceBlock& block :
       *change.mutable_put()->mutable_namespaces()) {
    block.set_granted(block.granted() & UINT32_MAX);
  }
  if (state.Has(fsm::Feature::kContainers)) return fsm::Feature::kContainers;
  KeepDefaultNamespace(*change.mutable_put());
  return fsm::Feature::kRights;
}

}  // namespace

// A server that has seen no change reports its applied index at the time of the
// first query.
AclService::Watched::Watched(NodeHandle* node, absl::string_view table)
    : waiters(node, table, [this, node](const RowTopic&) {
        const uint64_t applied = node->state().applied().value();
        if (changed == 0 || changed > applied) changed = applied;
        return changed;
      }) {
  node->WatchRows(std::string(table), [this](raft::LogIndex index, auto) {
    changed = index.value();
  });
}

AclService::AclService(NodeHandle* node)
    : node_(node),
      watched_{{{node, fsm::RowTraits<fsm::Token>::kPrefix},
                {node, fsm::RowTraits<fsm::Policy>::kPrefix},
                {node, fsm::RowTraits<fsm::AclRole>::kPrefix}}} {}

void AclService::Await(Topic topic, const Wait& wait, Reply<uint64_t> reply) {
  watched_[static_cast<size_t>(topic)].waiters.Await({.is_prefix = true}, wait,
                                                     std::move(reply));
}

void AclService::EndWaits() {
  for (Watched& watched : watched_) watched.waiters.End();
}

void AclService::Bootstrap(const Caller& caller, std::string secret,
                           Reply<SavedToken> reply) {
  const auto done = [](uint64_t index, absl::string_view next) {
    return Invalid(absl::StrCat(
        "ACL bootstrap already done (reset index: ", index, "); ", next));
  };
  if (!caller.privileged) {
    const auto& cluster = node_->state().cluster();
    return node_->Refuse(
        done(cluster ? cluster->create_index() : 0,
             "the first token must be created over the unix socket"),
        std::move(reply));
  }
  if (secret.empty()) secret = NewUuid(*node_->env().entropy);
  if (!IsUuid(secret)) {
    return node_->Refuse(Invalid("invalid acl token"), std::move(reply));
  }
  Await(
      Topic::kTokens, {},
      [this, caller, done, secret = std::move(secret),
       reply = std::move(reply)](const absl::StatusOr<uint64_t>& read) mutable {
        if (!read.ok()) return reply(read.status());
        auto command = IssueOf(
            caller,
            {.name = "Bootstrap Token", .management = true, .global = true},
            secret);
        fsm::TokenIssue& issue = *command->mutable_token_issue();
        issue.set_identity(kBootstrapIdentity);
        const auto known = tokens().tokens().find(kBootstrapIdentity);
        if (known != tokens().tokens().end()) {
          if (known->second.revoked_at_unix_ms() == 0) {
            return reply(done(
                known->second.create_index(),
                "`jaco token revoke acl-bootstrap` allows another bootstrap"));
          }
          issue.set_replaces(known->second.modify_index());
        }
        Save(caller, std::move(command), std::move(secret), std::move(reply));
      });
}

absl::StatusOr<const fsm::Token*> AclService::TokenToChange(
    const Caller& caller, const std::string& accessor) const {
  const auto known = tokens().by_accessor().find(accessor);
  if (known == tokens().by_accessor().end()) {
    return MakeError(ErrorCode::kNotFound, "ACL token not found");
  }
  if (known->second->allow_privileged() && !caller.privileged) {
    return MakeError(ErrorCode::kPermissionDenied,
                     "changing a privileged token requires a privileged token "
                     "or the unix socket");
  }
  return known->second;
}

absl::StatusOr<fsm::Command> AclService::IssueOf(
    const Caller& caller, const TokenRequest& request,
    const std::string& secret) const {
  fsm::Command command = NewCommand(!request.roles.empty());
  fsm::TokenIssue& issue = *command.mutable_token_issue();
  if (absl::Status status = FillPermissions(request, policies(), issue);
      !status.ok())
    return status;
  issue.set_identity(IdentityFor(request.name, *node_->env().entropy));
  issue.set_token_hash(HashToken(secret));
  issue.set_allow_privileged(request.management && caller.privileged);
  issue.mutable_label()->set_ttl_ns(request.ttl.nanoseconds());
  const absl::Time now = node_->env().clock->WallNow();
  const absl::Time end =
      request.ttl == Duration()
          ? request.expires_at
          : now + absl::Nanoseconds(request.ttl.nanoseconds());
  if (end <= now) return Invalid("the expiry time of the token is in the past");
  if (end != absl::InfiniteFuture()) {
    issue.set_expires_at_unix_ms(absl::ToUnixMillis(end));
  }
  return command;
}

absl::StatusOr<fsm::Command> AclService::UpdateOf(
    const Caller& caller, const TokenRequest& request) const {
  const auto known = TokenToChange(caller, request.accessor);
  if (!known.ok()) return known.status();
  const fsm::Token& token = **known;
  if (token.agent() || (token.read_only() && !token.has_scope())) {
    return Invalid(
        "the permissions of agent tokens and read-only tokens cannot be "
        "changed");
  }
  if (!node_->options().region.name.empty() &&
      request.global != token.label().global()) {
    return Invalid(
        absl::StrCat("cannot toggle global mode of ", request.accessor));
  }
  fsm::Command command = NewCommand(!request.roles.empty());
  fsm::TokenUpdate& update = *command.mutable_token_update();
  update.set_identity(token.identity());
  update.set_modify_index(token.modify_index());
  update.set_allow_privileged(
      request.management &&
      (token.has_scope() ? caller.privileged : token.allow_privileged()));
  *update.mutable_scope()->mutable_roles() = token.scope().roles();
  *update.mutable_label() = token.label();
  if (absl::Status status = FillPermissions(request, policies(), update);
      !status.ok())
    return status;
  return command;
}

void AclService::SaveToken(const Caller& caller, TokenRequest request,
                           Reply<SavedToken> reply) {
  Await(
      Topic::kTokens, {},
      [this, caller, request = std::move(request),
       reply = std::move(reply)](const absl::StatusOr<uint64_t>& read) mutable {
        if (!read.ok()) return reply(read.status());
        if (!request.accessor.empty()) {
          return Save(caller, UpdateOf(caller, request), "", std::move(reply));
        }
        const std::string secret = NewUuid(*node_->env().entropy);
        Save(caller, IssueOf(caller, request, secret), secret,
             std::move(reply));
      });
}

void AclService::Save(const Caller& caller,
                      absl::StatusOr<fsm::Command> command, std::string secret,
                      Reply<SavedToken> reply) {
  if (!command.ok()) return reply(command.status());
  node_->Propose(
      caller, *std::move(command),
      [secret = std::move(secret), reply = std::move(reply)](
          const absl::StatusOr<std::string>& row, raft::LogIndex) mutable {
        if (!row.ok()) return reply(row.status());
        SavedToken saved{.secret = std::move(secret)};
        if (saved.token.ParseFromString(*row)) return reply(std::move(saved));
        reply(absl::InternalError(
            "the state machine's response does not contain a token"));
      });
}

void AclService::DeleteToken(const Caller& caller, std::string accessor,
                             Reply<uint64_t> reply) {
  Await(
      Topic::kTokens, {},
      [this, caller, accessor = std::move(accessor),
       reply = std::move(reply)](const absl::StatusOr<uint64_t>& read) mutable {
        if (!read.ok()) return reply(read.status());
        const auto token = TokenToChange(caller, accessor);
        if (!token.ok() && CodeOf(token.status()) == ErrorCode::kNotFound) {
          return reply(
              Invalid(absl::StrCat("Cannot delete nonexistent tokens: ",
                                   absl::CHexEscape(accessor.substr(0, 64)))));
        }
        if (!token.ok()) return reply(token.status());
        fsm::Command command;
        command.mutable_token_revoke()->set_identity((*token)->identity());
        Propose(caller, std::move(command), std::move(reply));
      });
}

void AclService::SaveRole(const Caller& caller, fsm::AclRole role,
                          std::optional<uint64_t> expected_index,
                          Reply<fsm::AclRole> reply) {
  fsm::PolicyChange change;
  if (expected_index) change.set_expected_index(*expected_index);
  if (role.id().empty()) {
    role.set_id(NewUuid(*node_->env().entropy));
    *change.mutable_create_role() = std::move(role);
  } else {
    *change.mutable_update_role() = std::move(role);
  }
  fsm::Command command = NewCommand(/*with_roles=*/true);
  if (expected_index)
    command.set_needs_level(static_cast<uint32_t>(fsm::Feature::kRegions));
  node_->Propose(
      caller, CommandWith(std::move(command), fsm::AclState::kCommand, change),
      [reply = std::move(reply)](const absl::StatusOr<std::string>& row,
                                 raft::LogIndex) mutable {
        if (!row.ok()) return reply(row.status());
        fsm::AclRole saved;
        if (saved.ParseFromString(*row)) return reply(std::move(saved));
        reply(absl::InternalError(
            "the state machine's response does not contain a role"));
      });
}

void AclService::ChangePolicy(const Caller& caller,
                              const fsm::PolicyChange& change,
                              Reply<uint64_t> reply) {
  const auto propose = [this, caller](fsm::PolicyChange stored,
                                      Reply<uint64_t> done) {
    fsm::Command command;
    command.set_needs_level(
        static_cast<uint32_t>(FitToCluster(node_->state(), stored)));
    Propose(caller,
            CommandWith(std::move(command), fsm::AclState::kCommand, stored),
            std::move(done));
  };
  if (node_->state().Has(fsm::Feature::kOperations)) {
    return propose(change, std::move(reply));
  }
  // This server may not have applied the cluster's feature level yet.
  node_->Read([propose, change,
               reply = std::move(reply)](const absl::Status& read) mutable {
    read.ok() ? propose(change, std::move(reply)) : reply(read);
  });
}

void AclService::Propose(const Caller& caller, fsm::Command command,
                         Reply<uint64_t> reply) {
  node_->Propose(
      caller, std::move(command),
      [reply = std::move(reply)](const absl::StatusOr<std::string>& done,
                                 raft::LogIndex index) mutable {
        done.ok() ? reply(index.value()) : reply(done.status());
      });
}

}  // namespace jaco::server
