// The command-line options that select what to simulate.

#ifndef JACO_CMD_SIM_WORLD_ARGUMENTS_H_
#define JACO_CMD_SIM_WORLD_ARGUMENTS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/cmd/sim/command.h"
#include "jaco/sim/scenario.h"

namespace jaco::sim {

// Overrides for the options generated from a seed.
class WorldArguments {
 public:
  explicit WorldArguments(const Program& program) : program_(program) {}

  void AddTo(cmd::CommandParser& parser);

  // Validates the parsed options against those generated from `seed`. Errors
  // name the invalid option.
  absl::Status Check(uint64_t seed) const;
  // Prints a warning if, with these options, even correct servers could fail
  // the run for `seed`.
  void WarnIfUnfair(uint64_t seed) const;
  // Returns the scenario for `seed`. `Check` must have succeeded.
  Scenario ScenarioOf(uint64_t seed) const;
  // Returns the options as command-line text, each preceded by a space.
  std::string Text() const;
  // Returns the command that reproduces the run for `seed`.
  std::string Reproduction(uint64_t seed) const;

 private:
  SwarmOptions OptionsOf(uint64_t seed) const;

  const Program& program_;
  std::optional<int> servers_;
  std::optional<bool> rocksdb_;
  std::optional<bool> keys_;
  bool with_jobs_ = false;
  std::optional<int64_t> seconds_;
  std::optional<int> clients_;
  std::optional<uint64_t> lying_disk_;
  std::vector<std::string> set_;  // Each is "name=value".
  std::vector<std::string> ignore_;
  bool walk_ = false;
  bool regions_ = false;
};

// The options that select one run, by seed or from a scenario file.
class ScenarioArguments {
 public:
  explicit ScenarioArguments(const Program& program)
      : program_(program), world_(program) {}

  void AddTo(cmd::CommandParser& parser);

  // Returns the scenario. Errors name the option, or the file and line.
  // kUnimplemented means that the file is a scenario that this version cannot
  // run.
  absl::StatusOr<Scenario> Load() const;
  // Returns the command that reproduces the run.
  std::string Reproduction() const;
  // Returns a name such as "seed 7", or the file name.
  std::string Name() const;
  // Returns the scenario file, or an empty string if a seed was given.
  const std::string& file() const { return file_; }

 private:
  const Program& program_;
  WorldArguments world_;
  std::string seed_;
  std::string file_;
};

}  // namespace jaco::sim

#endif  // JACO_CMD_SIM_WORLD_ARGUMENTS_H_
