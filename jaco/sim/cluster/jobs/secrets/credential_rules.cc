#include "jaco/sim/cluster/jobs/secrets/credential_rules.h"

#include "absl/strings/str_cat.h"
#include "jaco/base/rare.h"
#include "jaco/jobs/template/template.h"

namespace jaco::sim {
namespace {

constexpr char kTaskIdentityFile[] = "secrets/nomad_token";
constexpr char kVaultTokenFile[] = "secrets/vault_token";
constexpr char kLeasedSecretFile[] = "secrets/password";
constexpr Duration kTaskIdentityTtl = Seconds(12);

jobs::Identity& AddTaskIdentity(jobs::Task& task) {
  jobs::Identity& identity = *task.add_identities();
  identity.set_change_mode(jobs::CHANGE_MODE_NOOP);
  identity.set_ttl_ns(kTaskIdentityTtl.nanoseconds());
  return identity;
}

}  // namespace

void AddCredentials(jobs::Task& task, Prng& prng) {
  if (prng.Chance(1, 3)) {
    jobs::Identity& identity = AddTaskIdentity(task);
    identity.set_file(true);
    if (prng.Chance(1, 2)) identity.clear_ttl_ns();
  }
  if (prng.Chance(1, 2)) return;
  jobs::Identity& identity = AddTaskIdentity(task);
  identity.set_name(std::string(jobs::kVaultIdentity));
  identity.add_audiences("vault.io");
  task.mutable_vault()->set_role("app");
  task.mutable_vault()->set_file(true);
  task.mutable_vault()->set_change_mode(jobs::CHANGE_MODE_NOOP);
  jobs::Template& one = *task.add_templates();
  one.set_destination(kLeasedSecretFile);
  one.set_text(absl::StrCat("{{ with secret `", kLeasedSecretPath,
                            "` }}{{ .Data.password }}{{ end }}"));
  one.set_change_mode(jobs::CHANGE_MODE_NOOP);
}

void CredentialRules::OnWrite(const agent::ProcessId& id,
                              const agent::TaskFile& file) {
  std::string owner;
  if (file.path == kTaskIdentityFile) {
    JACO_RARE("tasks: a task gets a workload identity");
    owner = IdentityClaims(file.bytes).owner;
  } else if (file.path == kVaultTokenFile || file.path == kLeasedSecretFile) {
    JACO_RARE("tasks: a task gets a secret from Vault");
    if (const SimVault::Grant* grant = vault_.Find(file.bytes))
      owner = grant->owner;
  } else {
    return;
  }
  if (owner == absl::StrCat(id.allocation, "/", id.task)) {
    files_[id][file.path] = file.bytes;
    return;
  }
  findings_.Report(
      "task_secret",
      absl::StrCat("task ", id.task, " of allocation ", id.allocation,
                   " has the ", file.path, " of \"", owner, "\""));
}

void CredentialRules::AddInUse(Credentials& credentials) const {
  for (const auto& [id, files] : files_) {
    for (const auto& [path, text] : files) {
      const absl::Time expiry = path == kTaskIdentityFile
                                    ? IdentityClaims(text).expiry
                                    : vault_.ExpiryOf(*vault_.Find(text));
      if (expiry == absl::InfiniteFuture()) continue;
      credentials.push_back(
          {absl::StrCat(path, " of task ", id.task, " of ", id.allocation),
           expiry});
    }
  }
}

}  // namespace jaco::sim
