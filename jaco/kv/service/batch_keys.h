#ifndef JACO_KV_SERVICE_BATCH_KEYS_H_
#define JACO_KV_SERVICE_BATCH_KEYS_H_

#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/kv/proto/command.pb.h"
#include "jaco/kv/service/kv_applier.h"
#include "jaco/raft/types.h"

namespace jaco::server {

// Parses `entry`, which must be a key store command, into `command`. Returns
// false if this build cannot parse it.
bool ParseKeysEntry(const raft::Entry& entry, kv::Command* command);

// The keys whose latest rows an ApplyBatch may read. The string views point
// into the batch.
struct BatchKeys {
  std::vector<absl::string_view> keys;
  bool is_all = true;  // True if the batch reads nothing else.
};

// Returns the keys that `batch` may read. Stores the parsed commands in `batch`
// so that they are not parsed again.
BatchKeys KeysOf(ApplyBatch& batch);

}  // namespace jaco::server

#endif  // JACO_KV_SERVICE_BATCH_KEYS_H_
