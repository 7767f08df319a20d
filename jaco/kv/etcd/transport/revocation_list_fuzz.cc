// Input: a file with certificate revocation lists.

#include <openssl/err.h>

#include <cstddef>
#include <cstdint>

#include "jaco/base/check.h"
#include "jaco/kv/etcd/transport/client_verifier.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  jaco::net::CheckRevocationLists({reinterpret_cast<const char*>(data), size})
      .IgnoreError();
  // A leftover error would be attributed to the next TLS connection.
  JACO_CHECK(ERR_peek_error() == 0);
  return 0;
}
