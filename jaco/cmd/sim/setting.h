// Parsing of simulation options given as text.

#ifndef JACO_CMD_SIM_SETTING_H_
#define JACO_CMD_SIM_SETTING_H_

#include <string>

#include "absl/status/status.h"
#include "absl/types/span.h"
#include "jaco/sim/custom_options.h"
#include "jaco/sim/swarm_options.h"

namespace jaco::sim {

// Applies one setting to `options`. "servers=5" sets an option named in
// option_fields.h. "crash=500ms/2s" injects that kind of fault every 500 ms for
// 2 s, both on average, and "crash=off" disables it. Returns kInvalidArgument
// for an invalid setting. `custom` lists the subject's own options, and
// `supported` the simulator's options that it supports, or nothing for all.
absl::Status ApplySetting(const std::string& text, SwarmOptions& options,
                          absl::Span<const CustomOption> custom = {},
                          absl::Span<const std::string> supported = {});

}  // namespace jaco::sim

#endif  // JACO_CMD_SIM_SETTING_H_
