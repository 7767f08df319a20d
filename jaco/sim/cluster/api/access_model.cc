#include "jaco/sim/cluster/api/access_model.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "jaco/auth/acl/acl_state.h"
#include "jaco/auth/session/session_state.h"
#include "jaco/auth/token/token_state.h"
#include "jaco/auth/user/user_state.h"
#include "jaco/server/crypto/token.h"
#include "jaco/sim/cluster/api/state_history.h"

namespace jaco::sim::api {
namespace {

// Each capability or namespace policy, and the capabilities that it includes.
constexpr std::pair<absl::string_view, absl::string_view> kImplied[] = {
    {"write", "read submit-job read-logs alloc-lifecycle host-volume-create"},
    {"read", "list-jobs parse-job read-job host-volume-read"},
    {"host-volume-write", "host-volume-create host-volume-delete"},
    {"host-volume-create", "host-volume-read"},
    {"host-volume-delete", "host-volume-read"},
    {"scale", "scale-job read-job-scaling"},
    {"submit-job",
     "parse-job register-job plan-job evaluate-job purge-job revert-job "
     "stable-job scale-job dispatch-job force-periodic-job fail-deployment "
     "pause-deployment promote-deployment set-alloc-health-deployment"},
    {"submit-job",
     "tag-job-version gc-allocation delete-service-registration "
     "unblock-deployment"},
    {"alloc-exec", "run-action"},
    {"read-job", "read-usage"},
    {"purge-job", "deregister-job"},
    {"read-job", "read-job-scaling"},
    {"read-fs", "read-logs"}};

void Grant(absl::string_view word, std::set<std::string>& capabilities) {
  if (!capabilities.emplace(word).second) return;
  for (const auto& [whole, parts] : kImplied) {
    if (whole != word) continue;
    for (const absl::string_view part : absl::StrSplit(parts, ' ')) {
      Grant(part, capabilities);
    }
  }
}

// Ranks a pattern that matches `text`. The more characters its stars stand for,
// the less specific it is. An exact name beats a star that stands for nothing.
size_t Distance(absl::string_view pattern, absl::string_view text) {
  if (pattern == text) return 0;
  const size_t literal = absl::StrReplaceAll(pattern, {{"*", ""}}).size();
  return 2 * (text.size() - literal) + 1;
}

void GrantBlock(const PolicySpec::Namespace& block,
                std::set<std::string>& capabilities) {
  Grant(block.policy, capabilities);
  for (const std::string& word : block.capabilities) Grant(word, capabilities);
}

void GrantNamespace(Principal& principal) {
  size_t closest = SIZE_MAX;
  for (const auto& [distance, block] : principal.namespaces) {
    closest = std::min(closest, distance);
  }
  if (principal.roles.contains("jobs")) Grant("write", principal.capabilities);
  for (const auto& [role, word] :
       {std::pair("exec", "alloc-exec"), std::pair("files", "read-fs")}) {
    if (!principal.roles.contains(role)) continue;
    for (const char* one : {"list-jobs", "read-job", word}) {
      Grant(one, principal.capabilities);
    }
  }
  if (principal.roles.contains("raw-exec")) {
    Grant("alloc-node-exec", principal.capabilities);
  }
  principal.anywhere.insert(principal.capabilities.begin(),
                            principal.capabilities.end());
  for (const auto& [distance, block] : principal.namespaces) {
    if (distance == closest) GrantBlock(*block, principal.capabilities);
  }
  principal.namespace_denied = principal.capabilities.contains("deny");
  if (principal.namespace_denied) principal.capabilities.clear();
}

Principal::Status StatusOfSecret(const fsm::Token* token,
                                 const std::string& hash, int64_t unix_ms) {
  using Status = Principal::Status;
  if (token == nullptr) return Status::kUnknown;
  if (token->hash() != hash) {
    if (token->former_hash() != hash) return Status::kUnknown;
    if (unix_ms >= token->former_until_unix_ms()) return Status::kExpired;
  }
  if (token->revoked_at_unix_ms() != 0) return Status::kRevoked;
  const int64_t expiry = token->expires_at_unix_ms();
  return expiry != 0 && unix_ms >= expiry ? Status::kExpired : Status::kValid;
}

}  // namespace

bool GlobMatches(absl::string_view pattern, absl::string_view text) {
  if (pattern.empty()) return text.empty();
  if (pattern[0] == '*') {
    return GlobMatches(pattern.substr(1), text) ||
           (!text.empty() && GlobMatches(pattern, text.substr(1)));
  }
  return !text.empty() && pattern[0] == text[0] &&
         GlobMatches(pattern.substr(1), text.substr(1));
}

Principal Principal::Local() {
  Principal principal;
  principal.identity = "local";
  principal.local = principal.is_operator = principal.privileged = true;
  principal.index = UINT64_MAX;
  return principal;
}

bool Principal::HasForJob(const std::string& capability,
                          absl::string_view job) const {
  if (namespace_denied || job.empty()) return Has(capability);
  size_t closest = SIZE_MAX;
  for (const auto& [distance, block] : namespaces) {
    closest = std::min(closest, distance);
  }
  std::set<std::string> granted;
  for (const auto& [distance, block] : namespaces) {
    for (const auto& [pattern, word] : block->jobs) {
      if (distance == closest && (GlobMatches(pattern, job) ||
                                  GlobMatches(pattern + "/periodic-*", job))) {
        Grant(word, granted);
      }
    }
  }
  return Has(capability) || granted.contains(capability);
}

bool Principal::MayUse(const std::string& use, const std::string& path) const {
  if (is_operator) return true;
  if (namespace_denied) return false;
  std::map<std::pair<size_t, std::string>, std::set<std::string>> ranked;
  for (const auto& [distance, block] : namespaces) {
    for (const auto& [pattern, uses] : block->paths) {
      if (!GlobMatches(pattern, path)) continue;
      ranked[{distance + Distance(pattern, path), pattern}].insert(uses.begin(),
                                                                   uses.end());
    }
  }
  if (ranked.empty()) return roles.contains("variables");
  const std::set<std::string>& uses = ranked.begin()->second;
  return !uses.contains("deny") &&
         (roles.contains("variables") || uses.contains(use) ||
          (use == "list" && uses.contains("read")));
}

void AccessModel::AddPolicy(const std::string& text, PolicySpec spec) {
  PolicySpec older = spec;
  for (auto& [pattern, block] : older.namespaces) {
    block.capabilities.erase("alloc-exec");
    if (block.capabilities.erase("read-fs") > 0) {
      block.capabilities.insert("read-logs");
    }
  }
  for (auto& [pattern, block] : spec.namespaces) {
    if (block.policy != "write") continue;
    block.capabilities.insert("alloc-exec");
    block.capabilities.insert("read-fs");
  }
  older_policies_.emplace(text, std::move(older));
  policies_.emplace(text, std::move(spec));
}

Principal AccessModel::IdentifySession(const std::string& secret,
                                       const StateAt& state, int64_t unix_ms,
                                       absl::string_view name_space) const {
  const auto* const row =
      state.Find<fsm::BrowserSession>(server::HashToken(secret));
  const std::string& creator = creators_.at(secret);
  Principal principal;
  principal.index = state.index();
  if (row == nullptr) {
    principal.status = Principal::Status::kUnknown;
  } else if (unix_ms >= row->expires_at_unix_ms()) {
    principal.status = Principal::Status::kExpired;
  } else if (creator.empty()) {
    principal.identity = "local:ui";
    principal.is_operator = principal.privileged = true;
  } else {
    return Identify(creator, state, unix_ms, name_space);
  }
  return principal;
}

void AccessModel::AddSecret(const std::string& secret,
                            const fsm::Token& token) {
  owners_[secret] = {
      token.identity(), server::HashToken(secret),
      token.allow_privileged() || MayBecomePrivileged(token.identity())};
  secrets_.push_back(secret);
}

void AccessModel::AddLogin(const std::string& header, const std::string& user,
                           uint64_t index) {
  logins_[header] = {user, index};
}

bool AccessModel::IsNeverPrivileged(const std::string& secret) const {
  const auto owner = owners_.find(secret);
  return owner == owners_.end() || !owner->second.may_be_privileged;
}

Principal AccessModel::Identify(const std::string& secret, const StateAt& state,
                                int64_t unix_ms,
                                absl::string_view name_space) const {
  if (creators_.contains(secret)) {
    return IdentifySession(secret, state, unix_ms, name_space);
  }
  Principal principal;
  principal.index = state.index();
  if (const auto login = logins_.find(secret); login != logins_.end()) {
    const auto& [name, index] = login->second;
    const auto* const user = state.Find<fsm::User>(name);
    principal.identity = "user:" + name;
    principal.is_operator = user != nullptr && user->modify_index() == index;
    if (principal.is_operator) return principal;
  }
  const auto owner = owners_.find(secret);
  if (owner == owners_.end()) {
    principal.status = secret.empty() ? Principal::Status::kNoToken
                                      : Principal::Status::kUnknown;
    return principal;
  }
  const auto* const token = state.Find<fsm::Token>(owner->second.identity);
  principal.status = StatusOfSecret(token, owner->second.hash, unix_ms);
  if (!principal.valid()) return principal;
  principal.identity = token->identity();
  principal.agent = token->agent();
  principal.is_operator = !token->has_scope() && !token->agent();
  principal.privileged = token->allow_privileged();
  principal.read_only = token->read_only();
  const fsm::TokenScope& scope = token->scope();
  principal.roles.insert(scope.roles().begin(), scope.roles().end());
  principal.policies.insert(scope.policies().begin(), scope.policies().end());
  for (const std::string& id : scope.role_ids()) {
    if (const auto* const role = state.Find<fsm::AclRole>(id)) {
      principal.role_ids.insert(id);
      principal.policies.insert(role->policies().begin(),
                                role->policies().end());
    }
  }
  AddPermissions(state, name_space, principal);
  return principal;
}

void AccessModel::AddPermissions(const StateAt& state,
                                 absl::string_view name_space,
                                 Principal& principal) const {
  std::map<std::string, std::set<std::string>> blocks;
  if (principal.roles.contains("jobs")) blocks["node"].insert("read");
  for (const std::string& name : principal.policies) {
    const auto* const row = state.Find<fsm::Policy>(name);
    if (row == nullptr) continue;
    // Only a policy that was applied at level 9 has more than 32 bits.
    const bool is_recent = std::ranges::any_of(
        row->namespaces(), [](const fsm::NamespaceBlock& block) {
          return block.granted() > UINT32_MAX;
        });
    const auto& specs = is_recent ? policies_ : older_policies_;
    const auto policy = specs.find(row->source());
    if (policy == specs.end()) continue;
    for (const auto& [pattern, block] : policy->second.namespaces) {
      // A policy that was applied before all servers had namespaces covers only
      // the default namespace.
      if (row->namespaces().empty() &&
          (name_space != "default" || !GlobMatches(pattern, "default"))) {
        continue;
      }
      if (block.policy != "deny" && !block.capabilities.contains("deny")) {
        GrantBlock(block, principal.anywhere);
      }
      for (const auto& [job, word] : block.jobs) {
        Grant(word, principal.anywhere);
      }
      if (!GlobMatches(pattern, name_space)) continue;
      principal.namespaces.emplace_back(Distance(pattern, name_space), &block);
    }
    for (const auto& [block, word] : policy->second.blocks) {
      blocks[block].insert(word);
    }
  }
  GrantNamespace(principal);
  for (const auto& [block, words] : blocks) {
    if (words.contains("deny")) continue;
    principal.capabilities.insert(block + ":read");
    if (words.contains("write"))
      principal.capabilities.insert(block + ":write");
  }
}

}  // namespace jaco::sim::api
