#ifndef JACO_SERVER_APPLY_BATCH_LIMIT_H_
#define JACO_SERVER_APPLY_BATCH_LIMIT_H_

#include <cstddef>

#include "absl/strings/string_view.h"
#include "jaco/fsm/keys_command.h"
#include "jaco/raft/options.h"

namespace jaco::server {

// Limits the entries that a server applies in one event loop iteration to a few
// milliseconds of work, however far behind the server is.
inline void LimitApplyBatch(raft::Options* options) {
  options->committed_bytes_max = size_t{256} << 10;
  // Key store commands are cheap because the loop only hands them off. It
  // applies all other commands itself.
  options->committed_weight = [](absl::string_view command) -> size_t {
    return fsm::KeysPayload(command).has_value() ? 1 : 32;
  };
}

}  // namespace jaco::server

#endif  // JACO_SERVER_APPLY_BATCH_LIMIT_H_
