// The log encoding of key store commands: a `Command` whose only field has
// number 1000. The cluster's state machine passes these commands on without
// spending time on parsing them. Builds that do not know the field stop at such
// an entry.

#ifndef JACO_FSM_KEYS_COMMAND_H_
#define JACO_FSM_KEYS_COMMAND_H_

#include <cstddef>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"

namespace jaco::fsm {

// Returns the prefix of a `Command`. The caller appends a payload of
// `payload_bytes`.
std::string BeginKeysCommand(size_t payload_bytes);

// Returns a view of the payload inside `command`, or nullopt if it is not a key
// store command.
std::optional<absl::string_view> KeysPayload(absl::string_view command);

}  // namespace jaco::fsm

#endif  // JACO_FSM_KEYS_COMMAND_H_
