// The password hashes of etcd.

#ifndef JACO_SERVER_CRYPTO_BCRYPT_HASH_H_
#define JACO_SERVER_CRYPTO_BCRYPT_HASH_H_

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"

namespace jaco::server {

// A hash starts with its setting, which consists of a version, the cost and the
// salt.
inline constexpr size_t kBcryptSettingBytes = 29;
// bcrypt ignores the rest of a password.
inline constexpr size_t kBcryptPasswordBytesMax = 72;

bool IsBcryptSetting(absl::string_view setting);
bool IsBcryptHash(absl::string_view hash);

// Returns a setting for 2^`cost` rounds.
// REQUIRES: 4 <= cost <= 31, and `salt` has at least 16 bytes.
std::string MakeBcryptSetting(uint32_t cost, absl::string_view salt);

// Returns the hash of `password`, which is too slow for the event loop.
// libcrypt cannot hash a zero byte, so for such a password this returns "*",
// which equals no hash.
// REQUIRES: IsBcryptSetting(setting)
std::string BcryptHash(absl::string_view password, absl::string_view setting);

}  // namespace jaco::server

#endif  // JACO_SERVER_CRYPTO_BCRYPT_HASH_H_
