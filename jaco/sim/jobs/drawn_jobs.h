// Jobs, hosts and programs, as seeds draw them.

#ifndef JACO_SIM_JOBS_DRAWN_JOBS_H_
#define JACO_SIM_JOBS_DRAWN_JOBS_H_

#include <cstdint>
#include <string>

#include "jaco/base/prng.h"
#include "jaco/jobs/job.pb.h"
#include "jaco/jobs/rows.pb.h"
#include "jaco/sim/jobs/sim_processes.h"

namespace jaco::sim {

// A template gives a task the value of this key, or the allocations of this
// service, in a file of the same name.
inline constexpr char kConfigKey[] = "conf";
inline constexpr char kWatchedService[] = "web0";

// A few allocations fill such a host.
jobs::HostFacts DrawHost(uint32_t number, Prng& prng);

// The id of one of a few jobs. An id always has the same type.
std::string DrawJobId(Prng& prng);
// Templates read kConfigKey only `with_keys`.
jobs::Job DrawJob(const std::string& id, bool with_keys, Prng& prng);
// Changes one thing: a count, a program, resources, a constraint, a policy.
void Vary(jobs::Job& job, Prng& prng);

// The conduct of the program that a drawn job names. Once the world is `healed`
// no program fails.
Conduct DrawConduct(const env::ProcessSpec& spec, bool healed, Prng& prng);
// Whether a check of that program passes, when it has run for `age`.
bool DrawAnswer(const std::string& program, Duration age, bool healed,
                Prng& prng);

}  // namespace jaco::sim

#endif  // JACO_SIM_JOBS_DRAWN_JOBS_H_
