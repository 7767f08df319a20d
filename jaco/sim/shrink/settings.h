// The options that make a simulation harsher than a calm, fault-free one.

#ifndef JACO_SIM_SHRINK_SETTINGS_H_
#define JACO_SIM_SHRINK_SETTINGS_H_

#include <string>
#include <vector>

#include "jaco/sim/option_fields.h"
#include "jaco/sim/scenario.h"
#include "jaco/sim/swarm_options.h"

namespace jaco::sim {

// Either a group of options that must change together, or the rate of one kind
// of fault. Rates matter because they also affect how servers are configured.
struct Setting {
  std::string name;  // For example "loss_ppm" or "rate readdress".
  std::vector<const OptionField*> fields;
  FaultKind rate = FaultKind::kCrash;  // Used if `fields` is empty.
  bool custom = false;  // `name` is a key of SwarmOptions::custom instead.

  void Calm(SwarmOptions& options) const;
};

// Returns the settings that differ from their calm values. The number of
// servers and the fault time are excluded because they are reduced separately.
// The liveness time is excluded because it must not change.
std::vector<Setting> SettingsOf(const SwarmOptions& options);

// Returns true if the options and faults allow a correct cluster to recover.
// Seeds generate only fair scenarios. Shrinking must keep a scenario fair, or
// it would blame the servers for an impossible situation.
bool IsFair(const Scenario& scenario);

}  // namespace jaco::sim

#endif  // JACO_SIM_SHRINK_SETTINGS_H_
