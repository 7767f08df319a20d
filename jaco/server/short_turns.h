#ifndef JACO_SERVER_SHORT_TURNS_H_
#define JACO_SERVER_SHORT_TURNS_H_

#include <cstddef>

#include "absl/strings/string_view.h"
#include "jaco/fsm/keys_command.h"
#include "jaco/raft/options.h"

namespace jaco::server {

// Limits what a server applies in one turn of its loop to a few milliseconds,
// however far it is behind.
inline void KeepTurnsShort(raft::Options* options) {
  options->committed_bytes_max = size_t{256} << 10;
  // The loop only passes commands of keys on, and carries all others out.
  options->committed_weight = [](absl::string_view command) -> size_t {
    return fsm::KeysPayload(command).has_value() ? 1 : 32;
  };
}

}  // namespace jaco::server

#endif  // JACO_SERVER_SHORT_TURNS_H_
