// The output of `jaco-sim replay`.

#ifndef JACO_CMD_SIM_RUNNER_REPLAY_PRINTER_H_
#define JACO_CMD_SIM_RUNNER_REPLAY_PRINTER_H_

#include <cstdint>
#include <cstdio>
#include <string>

#include "jaco/app/record/input_log.h"
#include "jaco/app/server.h"
#include "jaco/base/logger.h"

namespace jaco::sim {

struct ReplayEnd {
  std::string why;         // Why the replay ended.
  std::string divergence;  // Empty if the server behaved as recorded.
};

// Prints the server's log with the event number of each line. With `trace`,
// also prints every event.
class ReplayPrinter final : public record::Observer, public Logger {
 public:
  struct Options {
    bool trace = false;
    uint64_t from = 0;
    std::FILE* out = stdout;
  };

  explicit ReplayPrinter(const Options& options) : options_(options) {}

  // Sets the server, which is not owned. Passing null stops all printing.
  void Follow(server::Server* server) { server_ = server; }

  void OnEvent(uint64_t number, absl::Time time, record::Input input) override;
  void OnNote(absl::string_view text) override;
  void OnFrame(bool sent, uint64_t peer, absl::string_view frame) override;
  bool Enabled(LogLevel level) const override {
    return options_.trace || level > LogLevel::kDebug;
  }
  void Write(LogLevel level, absl::string_view subsystem,
             absl::string_view message) override;

  // `Text` and `Json` return the final report with the server's current state.
  std::string Text(const ReplayEnd& end) const;
  std::string Json(const ReplayEnd& end) const;

 private:
  bool Traces() const { return options_.trace && event_ >= options_.from; }
  void Print(absl::string_view kind, absl::string_view text) const;

  const Options options_;
  server::Server* server_ = nullptr;
  uint64_t event_ = 0;
  absl::Time begun_;
  absl::Time time_;
};

}  // namespace jaco::sim

#endif  // JACO_CMD_SIM_RUNNER_REPLAY_PRINTER_H_
