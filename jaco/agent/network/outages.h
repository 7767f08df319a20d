#ifndef JACO_AGENT_NETWORK_OUTAGES_H_
#define JACO_AGENT_NETWORK_OUTAGES_H_

#include <map>
#include <string>
#include <utility>

#include "jaco/base/time.h"

namespace jaco::agent {

// Remembers since when each of several repeated checks has been failing.
class Outages {
 public:
  // Longer than a rolling update disturbs anything, and than the two handshakes
  // that a new tunnel may need.
  static constexpr Duration kLasting = Seconds(15);

  struct State {
    bool lasts() const { return failing_for >= kLasting; }

    Duration failing_for;
    bool has_worked = false;
  };

  Outages() = default;
  // Keeps the checks that have worked in the file `path`, for the next agent.
  explicit Outages(std::string path) : path_(std::move(path)) {}

  State Note(const std::string& key, bool works, Instant now) {
    Check& check = checks_.try_emplace(key, Check{now, now}).first->second;
    // A check that has paused starts again.
    if (now - std::exchange(check.noted, now) >= kPauseMax) check.since = now;
    is_saved_ &= check.has_worked || !works;
    check.has_worked |= works;
    if (works) check.since = now;
    return {now - check.since, check.has_worked};
  }

  // Forgets the checks that were last noted before `time`.
  void ForgetBefore(Instant time) {
    is_saved_ &= std::erase_if(checks_, [time](const auto& entry) {
                   return entry.second.noted < time;
                 }) == 0;
  }

  // Brings the file up to date, after reading it in the first call. Must
  // precede each round of calls of `Note` if there is a file, and blocks.
  void SyncFile(Instant now);

 private:
  static constexpr Duration kPauseMax = Seconds(10);

  struct Check {
    Instant since;
    Instant noted;
    bool has_worked = false;
  };

  std::string path_;
  std::map<std::string, Check> checks_;
  bool is_loaded_ = false;
  bool is_saved_ = true;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_NETWORK_OUTAGES_H_
