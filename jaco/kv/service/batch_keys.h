#ifndef JACO_KV_SERVICE_BATCH_KEYS_H_
#define JACO_KV_SERVICE_BATCH_KEYS_H_

#include <cstddef>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "jaco/kv/proto/command.pb.h"
#include "jaco/kv/service/kv_applier.h"
#include "jaco/raft/types.h"

namespace jaco::server {

// Parses `entry`, which must be a key store command, into `command`. Returns
// false if this build cannot parse it.
bool ParseKeysEntry(const raft::Entry& entry, kv::Command* command);
// Returns true if the payload of a key store command is LeaseTimes. Reads only
// its first bytes.
bool IsLeaseTimes(absl::string_view payload);

// Takes a key and the size of the value that is written to it, if any.
using VisitKey = absl::FunctionRef<void(absl::string_view, size_t)>;
// Visits the keys whose latest rows `command` may read. Returns true if it
// reads nothing else.
bool VisitKeys(const kv::Command& command, VisitKey visit);

// The keys whose latest rows some entries and reads may need. The string views
// point into those.
struct BatchKeys {
  // Stores the parsed command in `entry`, so that it is not parsed again.
  void Add(KeyEntry& entry);
  void AddReads(const ApplyBatch& batch);

  std::vector<absl::string_view> keys;
  bool is_all = true;  // True if nothing else is read.
  size_t writes = 0;   // The number of commands, counting those in groups.
  size_t row_bytes_max = 0;  // The largest key and value in a command.
};

}  // namespace jaco::server

#endif  // JACO_KV_SERVICE_BATCH_KEYS_H_
