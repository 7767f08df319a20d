// The key pair by which regions recognize each other.

#ifndef JACO_JACO_REGIONS_REGION_KEY_H_
#define JACO_JACO_REGIONS_REGION_KEY_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/env/entropy.h"
#include "jaco/regions/federation.pb.h"
#include "jaco/server/crypto/keyring.h"

namespace jaco::regions {

// Generates a key pair, and encrypts its private key with `keyring`.
RegionIdentity NewIdentity(const server::Keyring& keyring,
                           env::Entropy& entropy);

// Returns the signature of `message`, or data_loss if `keyring` cannot decrypt
// the private key.
absl::StatusOr<std::string> Sign(const RegionIdentity& identity,
                                 const server::Keyring& keyring,
                                 absl::string_view message);

// Returns true if `text` is a public key in lower-case hex.
bool IsRegionKey(absl::string_view text);

// Returns true if the owner of `key` has signed `message`.
bool IsSignedBy(absl::string_view key, absl::string_view message,
                absl::string_view signature);

}  // namespace jaco::regions

#endif  // JACO_JACO_REGIONS_REGION_KEY_H_
