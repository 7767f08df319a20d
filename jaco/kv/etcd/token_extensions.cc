#include "jaco/kv/etcd/token_extensions.h"

#include <algorithm>
#include <string>

#include "absl/time/time.h"
#include "jaco/kv/etcd/account.h"

namespace jaco::server {

bool TokenExtensions::Use(const std::string& token, absl::Time now) {
  const absl::Duration step = lifetime_ / 10;
  if (now >= next_sweep_) {
    next_sweep_ = now + step;
    std::erase_if(expiries_,
                  [now](const auto& entry) { return entry.second <= now; });
  }
  if (const auto known = expiries_.find(token); known != expiries_.end()) {
    if (known->second <= now) return false;
    known->second = std::max(known->second, now + lifetime_);
    return true;
  }
  const absl::Time expiry = ExpiryOfAuthToken(token);
  if (expiry <= now) return false;
  // Most tokens are used only right after the login, and need no entry.
  if (now + lifetime_ > expiry + step && expiries_.size() < kTokensMax)
    expiries_.emplace(token, now + lifetime_);
  return true;
}

}  // namespace jaco::server
