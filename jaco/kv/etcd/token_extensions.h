// Extends the auth tokens that are in use, as etcd does. Some clients never log
// in again, and would lose their leases. Like etcd's, each member knows only
// the uses that it has seen since it started.

#ifndef JACO_KV_ETCD_TOKEN_EXTENSIONS_H_
#define JACO_KV_ETCD_TOKEN_EXTENSIONS_H_

#include <cstddef>
#include <map>
#include <string>

#include "absl/time/time.h"

namespace jaco::server {

class TokenExtensions {
 public:
  explicit TokenExtensions(absl::Duration lifetime) : lifetime_(lifetime) {}

  // The caller must have verified the token's signature. Returns false if the
  // token has expired, and otherwise extends it.
  bool Use(const std::string& token, absl::Time now);

 private:
  static constexpr size_t kTokensMax = 100'000;

  absl::Duration lifetime_;
  std::map<std::string, absl::Time> expiries_;  // Of the extended tokens.
  absl::Time next_sweep_ = absl::InfinitePast();
};

}  // namespace jaco::server

#endif  // JACO_KV_ETCD_TOKEN_EXTENSIONS_H_
