// Simulates the bank: defines the client operations and the invariants.

#ifndef EXAMPLES_BANK_TRIAL_H_
#define EXAMPLES_BANK_TRIAL_H_

#include <memory>

#include "jaco/sim/subject.h"

namespace bank {

std::unique_ptr<jaco::sim::Subject> Simulate(bool knows_clients);

}  // namespace bank

#endif  // EXAMPLES_BANK_TRIAL_H_
