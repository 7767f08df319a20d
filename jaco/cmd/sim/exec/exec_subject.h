// Simulates a server that speaks the protocol of
// docs/manual/reference/node-protocol.md.

#ifndef JACO_CMD_SIM_EXEC_EXEC_SUBJECT_H_
#define JACO_CMD_SIM_EXEC_EXEC_SUBJECT_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "jaco/cmd/sim/exec/node_pool.h"
#include "jaco/cmd/sim/exec/node_program.h"
#include "jaco/cmd/sim/exec/transcript.h"
#include "jaco/sim/process/process_subject.h"
#include "jaco/sim/subject.h"

namespace jaco::sim {

class ExecSubject final : public Subject {
 public:
  // Starts the server once to read its declaration.
  static absl::StatusOr<std::unique_ptr<ExecSubject>> Create(
      const NodeCommand& command);

  std::string name() const override { return processes_.name(); }
  absl::Span<const CustomOption> custom_options() const override {
    return processes_.custom_options();
  }
  std::vector<std::string> supported_options() const override;
  SwarmOptions DrawOptions(uint64_t seed) const override {
    return processes_.DrawOptions(seed);
  }
  Scenario Draw(uint64_t seed, const SwarmOptions& options) const override;
  absl::Status Check(const Scenario& scenario) const override;
  // Repeats some runs, and reports "nondeterministic" if the output differs.
  RunResult Run(const Scenario& scenario, Observer* observer,
                uint64_t last_event = kNoEvent) const override;

 private:
  explicit ExecSubject(NodePool pool);

  // Runs share this state, but the result for a correct server does not depend
  // on it.
  mutable NodePool pool_;
  mutable Transcript transcript_;
  mutable uint64_t runs_ = 0;
  const ProcessSubject processes_;
};

}  // namespace jaco::sim

#endif  // JACO_CMD_SIM_EXEC_EXEC_SUBJECT_H_
