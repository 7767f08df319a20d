// Input: a password hash from an etcd snapshot, followed by a password.

#include <cstddef>
#include <cstdint>

#include "absl/strings/match.h"
#include "absl/strings/string_view.h"
#include "jaco/base/check.h"
#include "jaco/server/crypto/bcrypt_hash.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  namespace server = jaco::server;
  constexpr size_t kHashBytes = 60;
  const absl::string_view bytes(reinterpret_cast<const char*>(data), size);
  if (!server::IsBcryptHash(bytes.substr(0, kHashBytes))) return 0;
  if (bytes.substr(4, 2) != "04") return 0;  // Higher costs are too slow.
  const auto setting = bytes.substr(0, server::kBcryptSettingBytes);
  const auto password = bytes.substr(kHashBytes);
  // libcrypt must accept every setting that jaco accepts.
  JACO_CHECK(server::IsBcryptHash(server::BcryptHash(password, setting)) !=
             absl::StrContains(password, '\0'));
  return 0;
}
