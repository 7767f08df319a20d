#include "jaco/kv/migration/etcd_users.h"

#include <string>

#include "gtest/gtest.h"
#include "jaco/auth/user/bcrypt.h"
#include "jaco/server/crypto/bcrypt_hash.h"
#include "jaco/server/crypto/password.h"

namespace jaco::kv {
namespace {

bool Matches(const std::string& hash, const std::string& password) {
  EtcdAuth auth;
  auth.users["system:a"].set_password(hash);
  fsm::User user = KeyAccessOf(auth).users(0).user();
  user.set_server_key(std::string(32, 'k'));
  EXPECT_TRUE(fsm::ValidateBcryptUser(user).ok());
  return server::DerivePasswordKeys(password, user.salt(),
                                    {user.passes(), user.memory_kib()})
             .value()
             .stored == user.stored_key();
}

TEST(EtcdUsersTest, OnlyThePasswordMatchesAnImportedHash) {
  const std::string hash = server::BcryptHash(
      "secret", server::MakeBcryptSetting(4, std::string(16, 's')));
  EXPECT_TRUE(Matches(hash, "secret"));
  EXPECT_FALSE(Matches(hash, "secreT"));
  EXPECT_FALSE(Matches(hash, std::string("secret\0x", 8)));
  EXPECT_FALSE(Matches(hash, std::string(1000, 'x')));
  EXPECT_FALSE(Matches(hash.substr(0, 59), "secret"));
  EXPECT_FALSE(Matches("", ""));
  EXPECT_FALSE(Matches("*", std::string(1, '\0')));
}

}  // namespace

}  // namespace jaco::kv
