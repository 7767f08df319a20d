#include "jaco/sim/cluster/jobs/secrets/sim_vault.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "jaco/base/rare.h"
#include "jaco/sim/cluster/jobs/expiry.h"

namespace jaco::sim {
namespace {

constexpr absl::Duration kVaultTokenTtl = absl::Seconds(16);
constexpr absl::Duration kVaultLeaseTtl = absl::Seconds(14);
// Renewals extend a grant to at most this age.
constexpr absl::Duration kVaultTtlMax = absl::Seconds(30);

// Returns the text of a string or number in flat JSON without spaces.
std::string JsonMemberIn(absl::string_view json, absl::string_view name) {
  const std::pair<absl::string_view, absl::string_view> halves =
      absl::StrSplit(json, absl::StrCat("\"", name, "\":"));
  const std::vector<std::string> words =
      absl::StrSplit(halves.second, absl::ByAnyChar("\",}"), absl::SkipEmpty());
  return words.empty() ? "" : words[0];
}

agent::VaultResponse VaultError(int status, absl::string_view text) {
  return {status, absl::StrCat(R"({"errors":[")", text, R"("]})")};
}

}  // namespace

IdentityClaims::IdentityClaims(absl::string_view jwt) {
  const std::vector<absl::string_view> parts = absl::StrSplit(jwt, '.');
  std::string json;
  if (parts.size() != 3 || !absl::WebSafeBase64Unescape(parts[1], &json))
    return;
  owner = absl::StrCat(JsonMemberIn(json, "nomad_allocation_id"), "/",
                       JsonMemberIn(json, "nomad_task"));
  if (int64_t seconds = 0;
      absl::SimpleAtoi(JsonMemberIn(json, "exp"), &seconds))
    expiry = absl::FromUnixSeconds(seconds);
}

void SimVault::Disturb(Prng& prng) {
  if (grants_.empty() || prng.Chance(2, 3)) {
    down_until_ = world_.now() + prng.Between(Milliseconds(100), Seconds(6));
    return;
  }
  Grant& grant =
      std::next(grants_.begin(), static_cast<int>(prng.Below(grants_.size())))
          ->second;
  grant.expiry = std::min(grant.expiry, TrueWallTime(world_));
}

const SimVault::Grant* SimVault::Find(const std::string& id) const {
  const auto grant = grants_.find(id);
  return grant == grants_.end() ? nullptr : &grant->second;
}

absl::Time SimVault::ExpiryOf(const Grant& grant) const {
  return grant.token.empty()
             ? grant.expiry
             : std::min(grant.expiry, Find(grant.token)->expiry);
}

bool SimVault::IsValid(const std::string& id) const {
  return Find(id) != nullptr && ExpiryOf(*Find(id)) > TrueWallTime(world_);
}

std::string SimVault::ValidToken() const {
  for (const auto& [id, grant] : grants_) {
    if (IsValid(id))
      return absl::StrCat("Vault keeps ", id, " of ", grant.owner);
  }
  return "";
}

agent::VaultResponse SimVault::Respond(const agent::VaultRequest& request) {
  if (request.path == "auth/jwt/login") {
    const IdentityClaims claims(JsonMemberIn(request.body, "jwt"));
    if (claims.owner.empty() ||
        (clocks_are_right_ && claims.expiry <= TrueWallTime(world_)))
      return VaultError(400, "the identity has expired");
    return Issue(claims.owner, "");
  }
  if (!IsValid(request.token)) return VaultError(403, "permission denied");
  if (request.path == "auth/token/renew-self") return Renew(request.token);
  if (request.path == "sys/leases/renew") {
    const std::string id = JsonMemberIn(request.body, "lease_id");
    return IsValid(id) ? Renew(id) : VaultError(400, "lease not found");
  }
  if (request.path == kLeasedSecretPath)
    return Issue(Find(request.token)->owner, request.token);
  if (request.path.starts_with("sys/internal/ui/mounts/"))
    return {200, R"({"data":{"path":"database/"}})"};
  return VaultError(404, "no such path");
}

agent::VaultResponse SimVault::Issue(const std::string& owner,
                                     const std::string& token) {
  const std::string id =
      absl::StrCat(token.empty() ? "token-" : "lease-", grants_.size());
  const absl::Time now = TrueWallTime(world_);
  grants_[id] = {owner, token, now, now + kVaultTtlMax};
  return Renew(id);
}

agent::VaultResponse SimVault::Renew(const std::string& id) {
  Grant& grant = grants_.at(id);
  const absl::Time now = TrueWallTime(world_);
  const bool is_token = grant.token.empty();
  grant.expiry = std::min(now + (is_token ? kVaultTokenTtl : kVaultLeaseTtl),
                          grant.expiry_max);
  if (grant.expiry == grant.expiry_max)
    JACO_RARE("vault: a grant reaches its maximum lifetime");
  const std::string lease =
      absl::StrCat(R"("renewable":true,"lease_duration":)",
                   absl::ToInt64Seconds(grant.expiry - now));
  return {200, is_token ? absl::StrCat(R"({"auth":{"client_token":")", id,
                                       "\",", lease, "}}")
                        : absl::StrCat(R"({"lease_id":")", id, "\",", lease,
                                       R"(,"data":{"password":")", id, "\"}}")};
}

agent::AgentDeps SimVaultLink::Attach(agent::AgentDeps deps) {
  loop_ = deps.loop;
  deps.vault = this;
  return deps;
}

void SimVaultLink::Call(agent::VaultRequest request, Done done) {
  loop_->After(prng_.Tail(Milliseconds(5)), [this, request = std::move(request),
                                             done = std::move(done)]() mutable {
    if (!vault_.IsDown()) return done(vault_.Respond(request));
    if (prng_.Chance(1, 2)) return done(VaultError(503, "Vault is sealed"));
    if (prng_.Chance(1, 2)) vault_.Respond(request);
    done(absl::UnavailableError("the connection was reset"));
  });
}

}  // namespace jaco::sim
