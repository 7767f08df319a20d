#ifndef JACO_SERVER_CRYPTO_CRYPTO_LIBRARY_H_
#define JACO_SERVER_CRYPTO_CRYPTO_LIBRARY_H_

#include "absl/status/status.h"

namespace jaco::server {

// Initializes libsodium, which is thread-safe and uses its fastest code only
// afterwards. Call it from main() before anything is hashed or encrypted.
// Repeated calls are harmless. Returns kInternal on failure.
absl::Status PrepareCryptoLibrary();

}  // namespace jaco::server

#endif  // JACO_SERVER_CRYPTO_CRYPTO_LIBRARY_H_
