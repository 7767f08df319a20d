// Simulates your own servers with the same tools that jaco's clusters use.
//
//   std::unique_ptr<jaco::sim::Subject> jaco::sim::MakeSubject() {
//     return std::make_unique<ProcessSubject>(MyPlan());
//   }

#ifndef JACO_SIM_PROCESS_PROCESS_SUBJECT_H_
#define JACO_SIM_PROCESS_PROCESS_SUBJECT_H_

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "jaco/sim/process/trial.h"
#include "jaco/sim/subject.h"

namespace jaco::sim {

// A run injects faults for `options.fault_time` and then heals them all. Within
// `options.liveness_time`, all pending operations and one new operation must
// finish, and Trial::IsSettled must return true.
class ProcessSubject final : public Subject {
 public:
  explicit ProcessSubject(Plan plan) : plan_(std::move(plan)) {}

  std::string name() const override { return plan_.name; }
  absl::Span<const CustomOption> custom_options() const override {
    return plan_.options;
  }
  SwarmOptions DrawOptions(uint64_t seed) const override;
  Scenario Draw(uint64_t seed, const SwarmOptions& options) const override;
  absl::Status Check(const Scenario& scenario) const override;
  RunResult Run(const Scenario& scenario, Observer* observer,
                uint64_t last_event = kNoEvent) const override;

  // Returns the names of the faults that `Check` accepts.
  std::vector<std::string> SupportedFaults() const;

 private:
  const Plan plan_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_PROCESS_PROCESS_SUBJECT_H_
