// The options shared by commands that search by running many trials.

#ifndef JACO_CMD_SIM_SEARCH_ARGUMENTS_H_
#define JACO_CMD_SIM_SEARCH_ARGUMENTS_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/base/time.h"
#include "jaco/cmd/sim/command.h"
#include "jaco/cmd/sim/runner/forked_trials.h"
#include "jaco/cmd/sim/world_arguments.h"
#include "jaco/sim/shrink/search.h"

namespace jaco::sim {

class SearchArguments {
 public:
  explicit SearchArguments(const Program& program) : scenario_(program) {}

  void AddTo(cmd::CommandParser& parser);

  // Returns the scenario to investigate, with `violates` overridden by
  // --violates. Returns the errors of ScenarioArguments, or one that names an
  // invalid option.
  absl::StatusOr<Scenario> Load() const;
  // Returns trials that stop at the time limit or on an interrupt, and starts
  // recording interrupts. `Load` must have succeeded.
  ForkedTrials MakeTrials(const Subject& subject) const;
  // Starts `search`. Returns an error if there is no failure to search for.
  absl::Status Begin(Search& search, const Scenario& scenario) const;

  // Returns the command that reproduces the scenario.
  std::string Reproduction() const { return scenario_.Reproduction(); }
  bool has_limit() const { return !limit_.empty(); }

 private:
  ScenarioArguments scenario_;
  int jobs_ = 2;
  std::string limit_;
  std::string violates_;
};

// Parses the value of --for, such as "60", "60s" or "5m".
absl::StatusOr<Duration> ParseLimit(const std::string& text);

}  // namespace jaco::sim

#endif  // JACO_CMD_SIM_SEARCH_ARGUMENTS_H_
