// The words of `jaco-sim replay`.

#ifndef JACO_CMD_SIM_REPLAY_STORY_H_
#define JACO_CMD_SIM_REPLAY_STORY_H_

#include <cstdint>
#include <cstdio>
#include <string>

#include "jaco/base/logger.h"
#include "jaco/record/tape.h"
#include "jaco/server/server.h"

namespace jaco::sim {

struct ReplayEnd {
  std::string why;         // it ends
  std::string divergence;  // empty: the server has done what it did
};

// This prints the server's log, each line with its event, and all events for a
// trace.
class ReplayStory final : public record::Observer, public Logger {
 public:
  struct Options {
    bool trace = false;
    uint64_t from = 0;
    std::FILE* out = stdout;
  };

  explicit ReplayStory(const Options& options) : options_(options) {}

  // `server` is borrowed; null: there is none, and nothing is printed any more.
  void Follow(server::Server* server) { server_ = server; }

  void OnEvent(uint64_t number, absl::Time time, record::Input input) override;
  void OnNote(absl::string_view text) override;
  void OnFrame(bool sent, uint64_t peer, absl::string_view frame) override;
  bool Enabled(LogLevel level) const override {
    return options_.trace || level > LogLevel::kDebug;
  }
  void Write(LogLevel level, absl::string_view subsystem,
             absl::string_view message) override;

  // Both tell of the server as it is now.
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

#endif  // JACO_CMD_SIM_REPLAY_STORY_H_
