#include "jaco/server/crypto/sha256.h"

#include <sodium.h>

#include <cstdint>
#include <memory>
#include <string>

#include "absl/strings/string_view.h"

namespace jaco::server {

struct Sha256::State {
  crypto_hash_sha256_state hash;
};

Sha256::Sha256() : state_(std::make_unique<State>()) {
  crypto_hash_sha256_init(&state_->hash);
}
Sha256::~Sha256() = default;

void Sha256::Add(absl::string_view bytes) {
  crypto_hash_sha256_update(&state_->hash,
                            reinterpret_cast<const uint8_t*>(bytes.data()),
                            bytes.size());
}

std::string Sha256::Finish() {
  std::string digest(crypto_hash_sha256_BYTES, '\0');
  crypto_hash_sha256_final(&state_->hash,
                           reinterpret_cast<uint8_t*>(digest.data()));
  return digest;
}

}  // namespace jaco::server
