// Simulates the unmodified programs that a system file describes.

#ifndef JACO_JACO_CMD_SIM_SYSTEM_SYSTEM_SUBJECT_H_
#define JACO_JACO_CMD_SIM_SYSTEM_SYSTEM_SUBJECT_H_

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/types/span.h"
#include "jaco/base/time.h"
#include "jaco/cmd/sim/system/system_file.h"
#include "jaco/sim/subject.h"

namespace jaco::sim {

struct SystemSettings {
  // The CPU time that a thread may use between two system calls.
  Duration hang_limit = Seconds(10);
  // Passing runs are repeated at this interval, starting with the first.
  uint64_t repeat_every = 16;
  std::string history_file;
  std::string core_directory;
};

class SystemSubject final : public Subject {
 public:
  SystemSubject(SystemDescription system, SystemSettings settings)
      : system_(std::move(system)), settings_(std::move(settings)) {}

  // Returns an error if this host cannot create the namespaces of every node.
  absl::Status CheckHost() const;

  std::string name() const override { return "a system of programs"; }
  absl::Span<const CustomOption> custom_options() const override;
  std::vector<std::string> supported_options() const override;
  std::vector<std::string> node_names() const override {
    return system_.NodeNames();
  }
  bool HasSlowRuns() const override { return true; }

  SwarmOptions DrawOptions(uint64_t seed) const override;
  Scenario Draw(uint64_t seed, const SwarmOptions& options) const override;
  absl::Status Check(const Scenario& scenario) const override;
  // Repeats every failure and some other runs, and reports "nondeterministic"
  // at the first system call that differs.
  RunResult Run(const Scenario& scenario, Observer* observer,
                uint64_t last_event = kNoEvent) const override;
  RunResult RunVariant(const Scenario& scenario,
                       uint64_t last_event) const override;

 private:
  const SystemDescription system_;
  const SystemSettings settings_;
  mutable uint64_t runs_ = 0;
};

}  // namespace jaco::sim

#endif  // JACO_JACO_CMD_SIM_SYSTEM_SYSTEM_SUBJECT_H_
