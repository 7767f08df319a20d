// Shows the progress of a transfer on standard error.

#ifndef JACO_JOBS_CLI_TRANSFER_PROGRESS_BAR_H_
#define JACO_JOBS_CLI_TRANSFER_PROGRESS_BAR_H_

#include <cstdint>
#include <string>
#include <utility>

#include "absl/time/clock.h"
#include "jaco/cli/cli_session.h"

namespace jaco::jobs::cli {

// Redraws one line of a terminal, and otherwise prints a line now and then. A
// short transfer prints nothing.
class TransferBar {
 public:
  // `total_bytes` is an estimate, or 0 if it is unknown.
  TransferBar(cmd::CliSession& session, std::string label, uint64_t total_bytes)
      : session_(session),
        label_(std::move(label)),
        total_bytes_(total_bytes) {}
  ~TransferBar();

  TransferBar(const TransferBar&) = delete;
  TransferBar& operator=(const TransferBar&) = delete;

  void Add(uint64_t bytes);

 private:
  void Draw();

  cmd::CliSession& session_;
  const std::string label_;
  const uint64_t total_bytes_;
  uint64_t bytes_ = 0;
  absl::Time next_ = absl::Now() + absl::Seconds(1);
  uint64_t shown_bytes_ = 0;
};

}  // namespace jaco::jobs::cli

#endif  // JACO_JOBS_CLI_TRANSFER_PROGRESS_BAR_H_
