// Shows the progress of a long command: a bar on a terminal, or periodic lines
// in a file.

#ifndef JACO_CMD_SIM_RUNNER_PROGRESS_H_
#define JACO_CMD_SIM_RUNNER_PROGRESS_H_

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"

namespace jaco::sim {

class Progress {
 public:
  // Progress is written to standard error. If that is a file or a terminal that
  // cannot erase a line, one line is written every `every_in_file_ns`.
  static constexpr int64_t kMinute = 60'000'000'000;
  explicit Progress(int64_t every_in_file_ns = kMinute);
  ~Progress() { Clear(); }
  Progress(const Progress&) = delete;
  Progress& operator=(const Progress&) = delete;

  // Returns true if an update is due. Lets callers skip building costly text.
  bool IsTime(int64_t wall_ns) const { return wall_ns >= next_ns_; }
  // Shows that `permille` of the work is done after `wall_ns`, if an update is
  // due.
  void Show(int permille, int64_t wall_ns, absl::string_view text);
  // Erases the bar so that other output can be printed.
  void Clear();

 private:
  const bool terminal_;
  const int64_t every_ns_;
  int64_t next_ns_ = 0;
  bool shown_ = false;
};

// Returns "[#######...........] text" in at most `columns` columns. The bar is
// dropped before the text is cut.
std::string ProgressLine(int permille, absl::string_view text, size_t columns);

// Returns text such as " 37% 2m10s left", assuming a constant rate.
std::string TimeLeft(int permille, int64_t wall_ns);

}  // namespace jaco::sim

#endif  // JACO_CMD_SIM_RUNNER_PROGRESS_H_
