#ifndef JACO_SIM_CLUSTER_WORLD_SIM_VERSION_H_
#define JACO_SIM_CLUSTER_WORLD_SIM_VERSION_H_

namespace jaco::sim {

// The version that simulated servers report. It is part of log entries and
// responses, whose sizes must not change with a release.
inline constexpr char kSimulatedVersion[] = "0.0.0-sim";

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_WORLD_SIM_VERSION_H_
