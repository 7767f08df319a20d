#ifndef JACO_SERVER_CRYPTO_SHA256_H_
#define JACO_SERVER_CRYPTO_SHA256_H_

#include <memory>
#include <string>

#include "absl/strings/string_view.h"

namespace jaco::server {

// Computes a SHA-256 digest incrementally.
class Sha256 {
 public:
  Sha256();
  ~Sha256();

  void Add(absl::string_view bytes);
  // Returns the 32-byte digest. The object must not be used afterwards.
  std::string Finish();

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace jaco::server

#endif  // JACO_SERVER_CRYPTO_SHA256_H_
