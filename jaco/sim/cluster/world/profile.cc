#include "jaco/sim/cluster/world/profile.h"

#include <algorithm>
#include <cstdint>

#include "absl/strings/string_view.h"
#include "jaco/base/prng.h"
#include "jaco/base/time.h"
#include "jaco/sim/env/stream.h"
#include "jaco/sim/swarm_options.h"

namespace jaco::sim::key_api {

ClientKinds::ClientKinds(const SwarmOptions& options) {
  const int on = IsEnabled(options) ? 1 : 0;
  const auto at_least = [&](int64_t milliseconds) {
    return std::max(options.client_pause, Milliseconds(milliseconds));
  };
  keys = {"etcd-keys",
          3 * on,
          at_least(60),
          {{"etcd-put", 30},
           {"etcd-range", 26},
           {"etcd-range-stream", 3},
           {"etcd-delete", 9},
           {"etcd-txn", 18},
           {"etcd-read-txn", 7},
           {"etcd-invalid", 3},
           {"etcd-compact", 4}}};
  leases = {"etcd-leases",
            2 * on,
            at_least(200),
            {{"etcd-grant", 6},
             {"etcd-revoke", 2},
             {"etcd-renew", 4},
             {"etcd-ttl", 6},
             {"etcd-leases", 1}}};
  locks = {"etcd-locks",
           4 * on,
           at_least(500),
           {{"etcd-lock", 5},
            {"etcd-campaign", 4},
            {"etcd-leader", 1},
            {"etcd-observe", 1}}};
  watches = {"etcd-watches",
             3 * on,
             at_least(200),
             {{"etcd-watch", 14},
              {"etcd-watch-cancel", 4},
              {"etcd-watch-progress", 8},
              {"etcd-watch-pause", 2},
              {"etcd-watch-stall", 3},
              {"etcd-watch-half-close", 1},
              {"etcd-watch-move", 1}}};
  operators = {"etcd-operators",
               on,
               at_least(300),
               {{"etcd-status", 8},
                {"etcd-hash", 12},
                {"etcd-defragment", 2},
                {"etcd-alarm", 2},
                {"etcd-quota", 1},
                {"etcd-evict", 4},
                {"etcd-transfer", 3}}};
  accounts = {"etcd-accounts",
              options.key_auth ? 2 * on : 0,
              at_least(300),
              {{"etcd-auth-change", 16},
               {"etcd-auth-read", 6},
               {"etcd-login", 3},
               {"etcd-auth-disable", 1}}};
}

Profile::Profile(uint64_t seed, const SwarmOptions& options) {
  Prng prng = MakeStream(seed, Stream::kKeyAuth);
  salt = prng.Next();
  keys = prng.Between(2, 8);
  const Duration history = prng.Between(Seconds(1), Seconds(4));
  if (prng.Chance(1, 4) && options.idle_days == 0) retention = history;
  // An alarm would also reject the writes of other workloads.
  alarms = prng.Chance(1, 3) && options.hosts == 0 && options.bulk_keys == 0;
  disables_auth = prng.Chance(1, 2);
  bcrypt = prng.Chance(1, 6);
  // Byte streams may split megabytes into too many events.
  large_values =
      prng.Chance(1, 6) && !options.client_streams && !options.peer_streams;
  many_keys = prng.Chance(1, 16);
}

bool Profile::Includes(const Operation& candidate) const {
  const absl::string_view operation = candidate.what;
  if (operation == "etcd-alarm" || operation == "etcd-quota") return alarms;
  if (operation == "etcd-auth-disable") return disables_auth;
  if (operation == "etcd-put" || operation == "etcd-watch") return true;
  uint64_t hash = salt;
  for (const char c : operation) hash = Mix64(hash + static_cast<uint8_t>(c));
  // Frequent compactions would cancel every watch that lags.
  const uint64_t rare_one_in = operation == "etcd-compact" ? 2 : 8;
  return hash % 5 != 0 &&
         (hash / 5 % rare_one_in != 0 || candidate.draw % 16 == 0);
}

}  // namespace jaco::sim::key_api
