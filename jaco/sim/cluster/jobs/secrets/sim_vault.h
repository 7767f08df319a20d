// A simulated Vault server, with logins by JWT and leased secrets.

#ifndef JACO_JACO_SIM_CLUSTER_JOBS_SECRETS_SIM_VAULT_H_
#define JACO_JACO_SIM_CLUSTER_JOBS_SECRETS_SIM_VAULT_H_

#include <cstdint>
#include <map>
#include <string>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "jaco/agent/env/task_vault.h"
#include "jaco/base/prng.h"
#include "jaco/sim/cluster/jobs/agent_host.h"
#include "jaco/sim/cluster/world/world.h"

namespace jaco::sim {

// A read of this path creates a secret with a lease. Its item `password` is the
// ID of the lease.
inline constexpr char kLeasedSecretPath[] = "database/creds/app";

// The claims of a workload identity that the simulator needs.
struct IdentityClaims {
  // All members are empty if `jwt` is malformed.
  explicit IdentityClaims(absl::string_view jwt);

  std::string owner;  // "ALLOCATION/TASK".
  absl::Time expiry = absl::InfiniteFuture();
};

class SimVault {
 public:
  // A token or a lease.
  struct Grant {
    std::string owner;  // As in IdentityClaims.
    std::string token;  // The token that a lease ends with.
    absl::Time expiry;
    absl::Time expiry_max;
  };

  // `world` must outlive this object. Vault accepts expired identities unless
  // the clocks of the servers that sign them are right.
  SimVault(const World& world, bool clocks_are_right)
      : world_(world), clocks_are_right_(clocks_are_right) {}

  // Starts an outage, or revokes a token with its leases.
  void Disturb(Prng& prng);
  void Heal() { down_until_ = Instant(); }
  bool IsDown() const { return world_.now() < down_until_; }

  agent::VaultResponse Respond(const agent::VaultRequest& request);

  // Returns null if Vault has never issued `id`.
  const Grant* Find(const std::string& id) const;
  absl::Time ExpiryOf(const Grant& grant) const;
  // Describes a token that is still valid, or returns an empty string.
  std::string ValidToken() const;

 private:
  bool IsValid(const std::string& id) const;
  agent::VaultResponse Issue(const std::string& owner,
                             const std::string& token);
  agent::VaultResponse Renew(const std::string& id);

  const World& world_;
  const bool clocks_are_right_;
  std::map<std::string, Grant> grants_;
  Instant down_until_;
};

// Connects the agent of a host to a SimVault. An outage loses requests and
// responses.
class SimVaultLink final : public HostDevices, agent::TaskVault {
 public:
  // `vault` must outlive this object.
  SimVaultLink(SimVault& vault, Prng prng) : vault_(vault), prng_(prng) {}

 private:
  agent::AgentDeps Attach(agent::AgentDeps deps) override;
  void Detach() override {}
  std::string AuthPath() const override { return "jwt"; }
  void Call(agent::VaultRequest request, Done done) override;

  SimVault& vault_;
  Prng prng_;
  env::EventLoop* loop_ = nullptr;
};

}  // namespace jaco::sim

#endif  // JACO_JACO_SIM_CLUSTER_JOBS_SECRETS_SIM_VAULT_H_
