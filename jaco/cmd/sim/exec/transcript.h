// Records what the nodes print in one run, and compares a second run with it.

#ifndef JACO_CMD_SIM_EXEC_TRANSCRIPT_H_
#define JACO_CMD_SIM_EXEC_TRANSCRIPT_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace jaco::sim {

class Transcript {
 public:
  // Records a line. After `Rewind`, instead returns kFailedPrecondition if the
  // line differs from the recorded one.
  absl::Status Add(absl::string_view line);
  void Rewind() { position_ = 0; }

 private:
  struct Entry {
    uint64_t digest = 0;
    std::string text;  // Empty once the transcript has become too large.
  };

  std::vector<Entry> entries_;
  size_t bytes_ = 0;
  std::optional<size_t> position_;
};

}  // namespace jaco::sim

#endif  // JACO_CMD_SIM_EXEC_TRANSCRIPT_H_
