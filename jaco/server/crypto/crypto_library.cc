#include "jaco/server/crypto/crypto_library.h"

#include <sodium.h>

namespace jaco::server {

absl::Status PrepareCryptoLibrary() {
  if (sodium_init() >= 0) return absl::OkStatus();
  return absl::InternalError("libsodium cannot be initialized");
}

}  // namespace jaco::server
