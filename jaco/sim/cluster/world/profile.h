// Which parts of the etcd API a seed uses, and how often.

#ifndef JACO_SIM_CLUSTER_WORLD_PROFILE_H_
#define JACO_SIM_CLUSTER_WORLD_PROFILE_H_

#include <cstdint>

#include "absl/strings/string_view.h"
#include "jaco/base/time.h"
#include "jaco/sim/swarm_options.h"
#include "jaco/sim/workload/operations.h"

namespace jaco::sim::key_api {

inline bool IsEnabled(const SwarmOptions& options) {
  return options.keys && (options.key_api || options.key_auth);
}

// The servers' setting in worlds with key_auth.
inline constexpr Duration kTokenTtl = Seconds(8);

// MemoryLimits::request_bytes in worlds with little memory.
inline constexpr int64_t kLittleRequestBytes = int64_t{6} << 20;

struct ClientKinds {
  explicit ClientKinds(const SwarmOptions& options);

  ClientKind keys;
  ClientKind leases;
  ClientKind locks;
  ClientKind watches;
  ClientKind operators;
  ClientKind accounts;
};

struct Profile {
  Profile(uint64_t seed, const SwarmOptions& options);

  // Returns false for the operations that this seed leaves out, because one
  // feature can hide the bugs of another.
  // Some other kinds are rare, so that their effects last.
  bool Includes(const Operation& candidate) const;

  // Only the final checks of such a world have large responses.
  bool has_little_memory() const { return alarms && !large_values; }

  uint64_t salt = 0;
  uint64_t keys = 0;   // The number of key names.
  Duration retention;  // 0 disables automatic compaction.
  bool alarms = false;
  bool disables_auth = false;
  // Otherwise passwords are too long for bcrypt, and get a much cheaper hash.
  bool bcrypt = false;
  // These two add expensive requests to the final checks.
  bool large_values = false;
  bool many_keys = false;
};

}  // namespace jaco::sim::key_api

#endif  // JACO_SIM_CLUSTER_WORLD_PROFILE_H_
