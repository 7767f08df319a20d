// Human-readable descriptions of the frames that servers exchange.

#ifndef JACO_SIM_REPLICA_FRAME_TEXT_H_
#define JACO_SIM_REPLICA_FRAME_TEXT_H_

#include <string>

#include "absl/strings/string_view.h"

namespace jaco::sim {

// Returns one short line, such as "Append term=2 prev=1:4 commit=3
// entries=5..6".
std::string DescribeFrame(absl::string_view frame);

}  // namespace jaco::sim

#endif  // JACO_SIM_REPLICA_FRAME_TEXT_H_
