// Random generation of jobs, hosts and program behavior.

#ifndef JACO_SIM_CLUSTER_JOBS_RANDOM_JOBS_H_
#define JACO_SIM_CLUSTER_JOBS_RANDOM_JOBS_H_

#include <cstdint>
#include <string>

#include "jaco/base/prng.h"
#include "jaco/jobs/model/job.pb.h"
#include "jaco/jobs/model/rows.pb.h"
#include "jaco/sim/cluster/jobs/sim_processes.h"

namespace jaco::sim {

// Generated templates render either the value of this key or the allocations of
// this service, into a file of the same name.
inline constexpr char kConfigKey[] = "conf";
inline constexpr char kWatchedService[] = "web0";

// Returns a random host with capacity for only a few allocations.
jobs::HostFacts DrawHost(uint32_t number, Prng& prng);

// Returns one of a few job IDs. A given ID always has the same job type.
std::string DrawJobId(Prng& prng);
// Returns a random job. Its templates read kConfigKey only if `with_keys` is
// set.
jobs::Job DrawJob(const std::string& id, bool with_keys, Prng& prng);
// Changes one property of `job`: a count, program, resource, constraint or
// policy.
void Vary(jobs::Job& job, Prng& prng);

// Returns random behavior for the program of a generated job. No program fails
// if `healed` is true.
ProgramBehavior DrawProgramBehavior(const agent::ProcessSpec& spec, bool healed,
                                    Prng& prng);
// Returns true if a health check passes for a program that has run for `age`.
bool DrawAnswer(const std::string& program, Duration age, bool healed,
                Prng& prng);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_RANDOM_JOBS_H_
