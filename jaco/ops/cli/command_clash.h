// Finds the keys that exist in both of two clusters.

#ifndef JACO_OPS_CLI_COMMAND_CLASH_H_
#define JACO_OPS_CLI_COMMAND_CLASH_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/kv/cli/kv_client.h"

namespace jaco::cmd {

struct KeyOverlap {
  int64_t keys = 0;
  std::string first;  // The first key that both clusters have.
};

// Compares the keys with `prefix` in both clusters without reading their
// values. If both clusters fail, returns the error of `from`.
absl::StatusOr<KeyOverlap> FindOverlap(KvClient* from, KvClient* to,
                                       const std::string& prefix);

// Returns a conflict error that suggests --force, unless `overlap` is empty.
absl::Status RefuseOverlap(const KeyOverlap& overlap);

}  // namespace jaco::cmd

#endif  // JACO_OPS_CLI_COMMAND_CLASH_H_
