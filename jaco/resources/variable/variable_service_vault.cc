#include "jaco/resources/variable/variable_service_vault.h"

#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/server/security/token.h"

namespace jaco::server {
namespace {

std::string KeyPurpose(const std::string& id) { return "variable key " + id; }
std::string ItemsPurpose(const std::string& path) { return "variable " + path; }

}  // namespace

// A simulated world without certificates has no keyring, and no secrets.
absl::StatusOr<Keyring> Vault::ClusterKeyring() const {
  if (node_->env().pki == nullptr)
    return Keyring::FromText(std::string(64, '0'));
  if (const Keyring* keyring = node_->keyring()) return *keyring;
  return MakeError(ErrorCode::kDataLoss,
                   "this server has lost the cluster's keyring (node/secrets): "
                   "ask another one");
}

absl::StatusOr<fsm::VariableKey> Vault::NewKey() const {
  const auto keyring = ClusterKeyring();
  if (!keyring.ok()) return keyring.status();
  env::Entropy& entropy = *node_->env().entropy;
  fsm::VariableKey key;
  key.set_id(NewUuid(entropy));
  const std::string secret = Keyring::Create(entropy).Encode();
  key.set_sealed_key(keyring->Seal(entropy, KeyPurpose(key.id()), secret));
  return key;
}

absl::StatusOr<Keyring> Vault::OpenKey(const fsm::VariableKey& key) const {
  const auto keyring = ClusterKeyring();
  if (!keyring.ok()) return keyring.status();
  const auto secret = keyring->Open(KeyPurpose(key.id()), key.sealed_key());
  if (!secret.ok()) return secret.status();
  return Keyring::Decode(*secret);
}

absl::StatusOr<std::string> Vault::Seal(const fsm::VariableKey& key,
                                        const std::string& path,
                                        const Items& items) const {
  const auto opened = OpenKey(key);
  if (!opened.ok()) return opened.status();
  fsm::VariableItems plain;
  for (const auto& [name, value] : items) {
    fsm::VariableItems::Item& item = *plain.add_items();
    item.set_name(name);
    item.set_value(value);
  }
  return opened->Seal(*node_->env().entropy, ItemsPurpose(path),
                      plain.SerializeAsString());
}

absl::StatusOr<Items> Vault::Open(const fsm::Variable& variable) const {
  Items items;
  if (variable.key_id().empty()) return items;
  for (const auto& [index, key] :
       node_->state().Get<fsm::VariableState>().keys()) {
    if (key.id() != variable.key_id()) continue;
    const auto opened = OpenKey(key);
    if (!opened.ok()) return opened.status();
    const auto bytes =
        opened->Open(ItemsPurpose(variable.path()), variable.sealed_items());
    fsm::VariableItems plain;
    if (!bytes.ok() || !plain.ParseFromString(*bytes)) {
      return MakeError(ErrorCode::kDataLoss,
                       absl::StrCat("the items of ", variable.path(),
                                    " do not open: put it anew"));
    }
    for (const auto& item : plain.items()) items[item.name()] = item.value();
    return items;
  }
  return MakeError(
      ErrorCode::kNotFound,
      absl::StrCat("this server does not have the key of ", variable.path()));
}

}  // namespace jaco::server
