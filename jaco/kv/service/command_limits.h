// The limits on commands that no setting can raise.

#ifndef JACO_KV_SERVICE_COMMAND_LIMITS_H_
#define JACO_KV_SERVICE_COMMAND_LIMITS_H_

#include <cstddef>

#include "absl/status/status.h"
#include "jaco/kv/proto/command.pb.h"
#include "jaco/kv/proto/limits.h"

namespace jaco::server {

// Protobuf parses 100 levels of messages, and each nested transaction takes
// two. A member stops at a command that it cannot parse.
inline constexpr int kTxnNestingMax = 48;
// A chunk of a snapshot holds up to three keys and must fit in one frame.
inline constexpr size_t kStoredKeyBytesMax = kv::kDefaultRequestBytes;
// Only key store commands may be larger, and only from feature level 8.
inline constexpr size_t kOrdinaryCommandBytesMax = size_t{4} << 20;

// Returns an etcd error if `command` is nested too deeply or stores a key that
// is too long.
absl::Status CheckFixedLimits(const kv::Command& command);

}  // namespace jaco::server

#endif  // JACO_KV_SERVICE_COMMAND_LIMITS_H_
