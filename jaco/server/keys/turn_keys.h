#ifndef JACO_SERVER_KEYS_TURN_KEYS_H_
#define JACO_SERVER_KEYS_TURN_KEYS_H_

#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/kv/command.pb.h"
#include "jaco/raft/types.h"
#include "jaco/server/keys/key_lane.h"

namespace jaco::server {

// `entry` is a command of the key store. False: this build cannot read it.
bool ParseKeysEntry(const raft::Entry& entry, kv::Command* command);

// A turn may ask for the present rows of these keys, which point into it.
struct TurnKeys {
  std::vector<absl::string_view> keys;
  bool is_all = true;  // it reads nothing else
};

// Leaves the commands that it has parsed in the turn.
TurnKeys KeysOf(KeyTurn& turn);

}  // namespace jaco::server

#endif  // JACO_SERVER_KEYS_TURN_KEYS_H_
