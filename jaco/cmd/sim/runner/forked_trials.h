// Runs trials in forked processes.

#ifndef JACO_CMD_SIM_RUNNER_FORKED_TRIALS_H_
#define JACO_CMD_SIM_RUNNER_FORKED_TRIALS_H_

#include <functional>
#include <vector>

#include "jaco/sim/shrink/trials.h"
#include "jaco/sim/subject.h"

namespace jaco::sim {

class ForkedTrials final : public Trials {
 public:
  // `stop` is polled and returns true to end the trials early. `subject` must
  // outlive this object.
  ForkedTrials(const Subject& subject, int jobs, std::function<bool()> stop)
      : subject_(subject), jobs_(jobs), stop_(std::move(stop)) {}

  std::vector<Verdict> Run(size_t count, Maker make,
                           absl::string_view wanted) override;

 private:
  const Subject& subject_;
  const int jobs_;
  const std::function<bool()> stop_;
};

}  // namespace jaco::sim

#endif  // JACO_CMD_SIM_RUNNER_FORKED_TRIALS_H_
