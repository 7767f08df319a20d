#include "jaco/auth/user/key_user.h"

#include <cstdint>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "jaco/auth/user/bcrypt.h"
#include "jaco/auth/user/password_join.h"
#include "jaco/fsm/feature.h"
#include "jaco/fsm/validate.h"
#include "jaco/server/crypto/bcrypt_hash.h"
#include "jaco/server/crypto/password.h"
#include "jaco/server/crypto/token.h"

namespace jaco::server {

void MakeKeyUser(const fsm::ClusterState& state, PasswordHasher& hasher,
                 const std::string& name, std::string password,
                 env::Entropy& entropy, Reply<fsm::User> reply) {
  // MakeUser also reports an invalid name.
  if (!state.Has(fsm::Feature::kEtcdPasswords) ||
      password.size() > kBcryptPasswordBytesMax ||
      absl::StrContains(password, '\0') || !fsm::ValidateUserName(name).ok()) {
    if (password.empty()) password = NewToken(entropy);
    return hasher.MakeUser(name, std::move(password), entropy,
                           std::move(reply));
  }
  // 10 is etcd's default. Tests select the lowest cost for both algorithms.
  const uint32_t cost =
      hasher.cost().memory_kib == fsm::kPasswordMemoryKibMin ? 4 : 10;
  std::string setting = MakeBcryptSetting(cost, NewPasswordNonce(entropy));
  auto finish = [name, has_password = !password.empty(),
                 key = NewPasswordNonce(entropy), reply = std::move(reply)](
                    const absl::StatusOr<PasswordKeys>& keys) mutable {
    if (!keys.ok()) return reply(keys.status());
    fsm::User user = fsm::BcryptUser(name, keys->stored);
    if (!has_password) user.clear_stored_key();
    user.set_server_key(key);
    reply(std::move(user));
  };
  hasher.Derive(std::move(password), std::move(setting),
                {.passes = 0, .memory_kib = 0}, std::move(finish));
}

}  // namespace jaco::server
