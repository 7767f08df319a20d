#include "jaco/agent/runner/secrets/task_secrets.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/agent/runner/secrets/vault_session.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/model/limits.h"
#include "jaco/server/crypto/keyring.h"

namespace jaco::agent {
namespace {

constexpr absl::string_view kStatePurpose = "vault state";

jobs::InputName IdentityInput(absl::string_view name) {
  return {jobs::Input::KIND_IDENTITY, std::string(name)};
}
jobs::InputName StateKeyInput() { return {jobs::Input::KIND_STATE_KEY, ""}; }

absl::StatusOr<std::string> ValueOfInput(const jobs::Input* input,
                                         absl::string_view what) {
  if (input == nullptr) return absl::FailedPreconditionError(what);
  if (input->has_value()) return input->value();
  return absl::UnavailableError(absl::StrCat(what, ": ", input->refusal()));
}

bool IsExposed(const jobs::Identity& identity) {
  return identity.env() || identity.file();
}

TaskSecrets::Token IdentityToken(const jobs::Identity& identity,
                                 std::string jwt) {
  const std::string& name = identity.name();
  const std::string variable =
      name.empty() ? "NOMAD_TOKEN" : "NOMAD_TOKEN_" + name;
  std::string path = name.empty()
                         ? "secrets/nomad_token"
                         : absl::StrCat("secrets/nomad_", name, ".jwt");
  if (!identity.file_path().empty()) path = identity.file_path();
  return {identity.env() ? variable : "", identity.file() ? path : "",
          std::move(jwt), identity.change_mode(), identity.change_signal()};
}

// A rendering that has failed may not have reached all that the task still
// uses.
void KeepEarlierInputs(const jobs::InputNames& earlier,
                       jobs::InputNames& read) {
  // Vault's kinds sort last, and their leases matter most.
  for (auto it = earlier.rbegin();
       it != earlier.rend() && read.size() < 2 * jobs::kInputsMax; ++it)
    read.insert(*it);
}

}  // namespace

TaskSecrets::TaskSecrets(const AgentDeps& outside, const jobs::Inputs& inputs,
                         const jobs::Assignment& assignment, int task,
                         std::string sealed_state,
                         absl::AnyInvocable<void()> changed)
    : outside_(outside),
      inputs_(inputs),
      task_(assignment.job().groups(0).tasks(task)),
      name_space_(jobs::NamespaceOf(assignment.job().id())),
      scope_(absl::StrCat(assignment.id(), "/", task_.name(), "/")),
      needed_(jobs::InputsOf(task_)),
      sealed_state_(std::move(sealed_state)),
      changed_(
          std::make_shared<absl::AnyInvocable<void()>>(std::move(changed))) {
  for (const jobs::Identity& identity : task_.identities()) {
    if (IsExposed(identity)) needed_.insert(IdentityInput(identity.name()));
  }
  if (task_.has_vault())
    needed_.insert({IdentityInput(jobs::kVaultIdentity), StateKeyInput()});
}

TaskSecrets::~TaskSecrets() = default;

jobs::InputName TaskSecrets::NameOnNode(const jobs::InputName& name) const {
  return {name.first,
          jobs::IsPerTask(name.first) ? scope_ + name.second : name.second};
}

const jobs::Input* TaskSecrets::Find(const jobs::InputName& name) const {
  const auto found = inputs_.find(NameOnNode(name));
  return found == inputs_.end() ? nullptr : &found->second;
}

absl::StatusOr<std::string> TaskSecrets::ValueOf(
    const jobs::InputName& name) const {
  return ValueOfInput(Find(name), "workload identity");
}

jobs::InputNames TaskSecrets::AllInputs() const {
  jobs::InputNames all = needed_;
  for (const auto& [position, names] : read_)
    all.insert(names.begin(), names.end());
  return all;
}

jobs::InputNames TaskSecrets::WantedInputs() const {
  jobs::InputNames wanted;
  for (const jobs::InputName& name : AllInputs()) {
    if (!jobs::IsFromVault(name.first)) wanted.insert(NameOnNode(name));
  }
  return wanted;
}

absl::StatusOr<std::vector<TaskSecrets::Token>> TaskSecrets::Tokens() {
  for (const jobs::InputName& name : needed_) {
    if (Find(name) == nullptr)
      return absl::FailedPreconditionError(name.second);
  }
  std::vector<Token> tokens;
  for (const jobs::Identity& identity : task_.identities()) {
    if (!IsExposed(identity)) continue;
    absl::StatusOr<std::string> jwt = ValueOf(IdentityInput(identity.name()));
    if (!jwt.ok()) return jwt.status();
    tokens.push_back(IdentityToken(identity, *std::move(jwt)));
  }
  if (!task_.has_vault()) return tokens;
  absl::StatusOr<std::string> token = VaultToken();
  if (!token.ok()) return token.status();
  const jobs::Vault& vault = task_.vault();
  tokens.push_back({vault.env() ? "VAULT_TOKEN" : "",
                    vault.file() ? "secrets/vault_token" : "",
                    *std::move(token), vault.change_mode(),
                    vault.change_signal()});
  if (vault.env() && !vault.vault_namespace().empty())
    tokens.push_back({"VAULT_NAMESPACE", "", vault.vault_namespace(),
                      jobs::CHANGE_MODE_NOOP, ""});
  return tokens;
}

absl::StatusOr<std::string> TaskSecrets::VaultToken() {
  if (vault_ == nullptr) {
    if (const absl::Status started = StartVault(); !started.ok())
      return started;
  }
  return ValueOfInput(vault_->Login(), "Vault token");
}

// If the stored state cannot be decrypted, the task logs in again.
absl::Status TaskSecrets::StartVault() {
  if (outside_.vault == nullptr)
    return absl::InvalidArgumentError("this node has no vault_address");
  const absl::StatusOr<std::string> key = ValueOf(StateKeyInput());
  if (!key.ok()) return key.status();
  const auto keyring = server::Keyring::FromText(*key);
  if (!keyring.ok()) return keyring.status();
  plain_state_ = keyring->Open(kStatePurpose, sealed_state_).value_or("");
  VaultState restored;
  restored.ParseFromString(plain_state_);
  vault_ = std::make_unique<VaultSession>(
      outside_, task_.vault(), restored,
      [this] {
        return ValueOf(IdentityInput(jobs::kVaultIdentity)).value_or("");
      },
      [this, sealer = *keyring, changed = changed_] {
        const std::string state = vault_->State().SerializeAsString();
        if (std::exchange(plain_state_, state) != state)
          sealed_state_ = sealer.Seal(*outside_.entropy, kStatePurpose, state);
        (*changed)();
      });
  return absl::OkStatus();
}

absl::StatusOr<std::string> TaskSecrets::Render(
    int position, absl::string_view text, const jobs::Variables& variables) {
  jobs::Input no_vault;
  no_vault.set_refusal("the task has no vault block");
  jobs::InputNames read;
  const auto find = [&](const jobs::InputName& name) -> const jobs::Input* {
    read.insert(name);
    if (!jobs::IsFromVault(name.first)) return Find(name);
    return vault_ == nullptr ? &no_vault : vault_->Fetch(name);
  };
  absl::StatusOr<std::string> result = jobs::Render(
      task_.templates(position), text, {find, variables, name_space_});
  if (result.ok()) {
    rendered_.insert(position);
  } else {
    KeepEarlierInputs(read_[position], read);
  }
  read_[position] = std::move(read);
  // A template that has not been rendered yet may need the restored leases.
  if (vault_ != nullptr && std::ssize(rendered_) == task_.templates_size())
    vault_->KeepOnly(AllInputs());
  return result;
}

}  // namespace jaco::agent
