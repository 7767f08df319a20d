// A coverage-guided hunt. It mutates scenarios that reached rare situations or
// new states, instead of generating every run from scratch.

#ifndef JACO_CMD_SIM_RUNNER_GUIDED_HUNT_H_
#define JACO_CMD_SIM_RUNNER_GUIDED_HUNT_H_

#include <cstdint>
#include <functional>

#include "jaco/cmd/sim/runner/hunt.h"
#include "jaco/sim/scenario.h"
#include "jaco/sim/subject.h"

namespace jaco::sim {

// Like `Hunt`, with one run for each seed in `options`. Each run uses either
// the next seed or a mutated scenario, and a report's `seed` is the run number.
// No seed reproduces a mutated scenario, so `failed` receives the scenario of
// each failure. The hunt stops if `failed` returns false.
HuntResult GuidedHunt(
    const Subject& subject, const HuntOptions& options,
    const std::function<bool(const HuntResult&)>& progress,
    const std::function<bool(const SeedReport&, const Scenario&)>& failed);

}  // namespace jaco::sim

#endif  // JACO_CMD_SIM_RUNNER_GUIDED_HUNT_H_
