// The command-line options that filter the lines of a trace.

#ifndef JACO_CMD_SIM_TRACE_ARGUMENTS_H_
#define JACO_CMD_SIM_TRACE_ARGUMENTS_H_

#include <string>

#include "absl/status/statusor.h"
#include "jaco/cli/command_parser.h"
#include "jaco/sim/text_trace.h"

namespace jaco::sim {

class TraceArguments {
 public:
  void AddTo(cmd::CommandParser& parser);
  // Returns the filter, or an error that names an option that is invalid for a
  // simulation with `nodes` nodes.
  absl::StatusOr<TraceFilter> Filter(int nodes) const;
  bool given() const {
    return !(nodes_ + kinds_ + tracks_ + from_ + until_).empty();
  }

 private:
  std::string nodes_;
  std::string kinds_;
  std::string tracks_;
  std::string from_;
  std::string until_;
};

// Parses a duration such as "3.25", "3.25s" or "1m".
absl::StatusOr<Duration> ParseSeconds(const std::string& text);
// Parses `text` like ParseSeconds and stores it in `moment` as a time in the
// run. Does nothing if `text` is empty. Errors name `option`.
absl::Status ParseMoment(absl::string_view option, const std::string& text,
                         Instant* moment);

}  // namespace jaco::sim

#endif  // JACO_CMD_SIM_TRACE_ARGUMENTS_H_
