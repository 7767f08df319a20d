#include "jaco/variables/variable_cipher.h"

#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/server/crypto/keyring.h"
#include "jaco/server/crypto/token.h"

namespace jaco::server {
namespace {

std::string KeyPurpose(const std::string& id) { return "variable key " + id; }
std::string ItemsPurpose(const std::string& path) { return "variable " + path; }

}  // namespace

// A simulation without certificates has no keyring and nothing to protect, so
// it uses a fixed key.
absl::StatusOr<Keyring> VariableCipher::ClusterKeyring() const {
  if (node_->env().pki == nullptr)
    return Keyring::FromText(std::string(64, '0'));
  if (const Keyring* keyring = node_->keyring()) return *keyring;
  return MakeError(ErrorCode::kDataLoss,
                   "this server has lost the cluster's keyring (node/secrets): "
                   "try another server");
}

absl::StatusOr<fsm::VariableKey> VariableCipher::NewKey() const {
  const auto keyring = ClusterKeyring();
  if (!keyring.ok()) return keyring.status();
  env::Entropy& entropy = *node_->env().entropy;
  fsm::VariableKey key;
  key.set_id(NewUuid(entropy));
  const std::string secret = Keyring::Create(entropy).Encode();
  key.set_sealed_key(keyring->Seal(entropy, KeyPurpose(key.id()), secret));
  return key;
}

absl::StatusOr<IdentityKeys> VariableCipher::OpenIdentityKeys() const {
  const auto keyring = ClusterKeyring();
  if (!keyring.ok()) return keyring.status();
  return IdentityKeys(keyring->Encode(),
                      node_->state().Get<fsm::VariableState>().mark());
}

absl::StatusOr<Keyring> VariableCipher::OpenKey(
    const fsm::VariableKey& key) const {
  const auto keyring = ClusterKeyring();
  if (!keyring.ok()) return keyring.status();
  const auto secret = keyring->Open(KeyPurpose(key.id()), key.sealed_key());
  if (!secret.ok()) return secret.status();
  return Keyring::Decode(*secret);
}

absl::StatusOr<std::string> VariableCipher::Seal(const fsm::VariableKey& key,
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

absl::StatusOr<Items> VariableCipher::Open(
    const fsm::Variable& variable) const {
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
      return MakeError(
          ErrorCode::kDataLoss,
          absl::StrCat("cannot decrypt the items of ", variable.path(),
                       ": put the variable again"));
    }
    for (const auto& item : plain.items()) items[item.name()] = item.value();
    return items;
  }
  return MakeError(
      ErrorCode::kNotFound,
      absl::StrCat("this server does not have the encryption key of ",
                   variable.path()));
}

}  // namespace jaco::server
