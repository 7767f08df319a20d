#include "jaco/regions/region_key.h"

#include <sodium.h>

#include <array>
#include <cstdint>

#include "absl/strings/escaping.h"
#include "absl/types/span.h"
#include "jaco/fsm/validate.h"

namespace jaco::regions {
namespace {

constexpr absl::string_view kSeedPurpose = "region key";

const uint8_t* BytesOf(absl::string_view text) {
  return reinterpret_cast<const uint8_t*>(text.data());
}

absl::string_view TextOf(absl::Span<const uint8_t> bytes) {
  return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

struct KeyPair {
  explicit KeyPair(const uint8_t* seed) {
    crypto_sign_seed_keypair(public_key.data(), private_key.data(), seed);
  }
  KeyPair(const KeyPair&) = delete;
  KeyPair& operator=(const KeyPair&) = delete;
  ~KeyPair() { sodium_memzero(private_key.data(), private_key.size()); }

  std::array<uint8_t, crypto_sign_PUBLICKEYBYTES> public_key = {};
  std::array<uint8_t, crypto_sign_SECRETKEYBYTES> private_key = {};
};

}  // namespace

RegionIdentity NewIdentity(const server::Keyring& keyring,
                           env::Entropy& entropy) {
  std::array<uint8_t, crypto_sign_SEEDBYTES> seed = {};
  entropy.Fill(absl::MakeSpan(seed));
  RegionIdentity identity;
  identity.set_key(
      absl::BytesToHexString(TextOf(KeyPair(seed.data()).public_key)));
  identity.set_sealed_seed(keyring.Seal(entropy, kSeedPurpose, TextOf(seed)));
  sodium_memzero(seed.data(), seed.size());
  return identity;
}

absl::StatusOr<std::string> Sign(const RegionIdentity& identity,
                                 const server::Keyring& keyring,
                                 absl::string_view message) {
  auto seed = keyring.Open(kSeedPurpose, identity.sealed_seed());
  if (!seed.ok()) return seed.status();
  if (seed->size() != crypto_sign_SEEDBYTES)
    return absl::DataLossError("the region's private key is corrupt");
  const KeyPair pair(BytesOf(*seed));
  sodium_memzero(seed->data(), seed->size());
  std::array<uint8_t, crypto_sign_BYTES> signature = {};
  crypto_sign_detached(signature.data(), nullptr, BytesOf(message),
                       message.size(), pair.private_key.data());
  return std::string(TextOf(signature));
}

// A public key has the same length as the hash of a token.
bool IsRegionKey(absl::string_view text) {
  return fsm::ValidateTokenHash(text).ok();
}

bool IsSignedBy(absl::string_view key, absl::string_view message,
                absl::string_view signature) {
  return IsRegionKey(key) && signature.size() == crypto_sign_BYTES &&
         crypto_sign_verify_detached(BytesOf(signature), BytesOf(message),
                                     message.size(),
                                     BytesOf(absl::HexStringToBytes(key))) == 0;
}

}  // namespace jaco::regions
