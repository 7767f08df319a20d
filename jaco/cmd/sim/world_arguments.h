// The options of a command line that say which worlds are run.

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

// Changes to the worlds that seeds stand for.
class WorldArguments {
 public:
  explicit WorldArguments(const Program& program) : program_(program) {}

  void AddTo(cmd::CommandParser& parser);

  // After parsing. An error names the option that cannot be, by the world of
  // `seed`.
  absl::Status Check(uint64_t seed) const;
  // Says so if the options ask more of the servers than they can do in the
  // world of `seed`.
  void WarnIfUnfair(uint64_t seed) const;
  // The run of a seed. Check has passed.
  Scenario ScenarioOf(uint64_t seed) const;
  // As they have to be given again, with a space in front of each.
  std::string Text() const;
  // The command that runs the seed again.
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
  std::vector<std::string> set_;  // "name=value"
  bool walk_ = false;
};

// One run: of a seed, or from a file.
class ScenarioArguments {
 public:
  explicit ScenarioArguments(const Program& program)
      : program_(program), world_(program) {}

  void AddTo(cmd::CommandParser& parser);

  // An error names the file and the line, or the option. kUnimplemented: the
  // file has a scenario, which this version cannot run.
  absl::StatusOr<Scenario> Load() const;
  // The command that runs it again.
  std::string Reproduction() const;
  // "seed 7" or the file.
  std::string Name() const;
  // Empty for a seed.
  const std::string& file() const { return file_; }

 private:
  const Program& program_;
  WorldArguments world_;
  std::string seed_;
  std::string file_;
};

}  // namespace jaco::sim

#endif  // JACO_CMD_SIM_WORLD_ARGUMENTS_H_
