// Prints the logs of a job's allocations as one stream in the order of time,
// while the allocations start and stop.

#ifndef JACO_JOBS_CLI_OUTPUT_LOG_FOLLOWER_H_
#define JACO_JOBS_CLI_OUTPUT_LOG_FOLLOWER_H_

#include <cstddef>
#include <functional>
#include <list>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "jaco/jobs/cli/output/command_log.h"
#include "jaco/jobs/cli/output/ordered_log.h"
#include "jaco/jobs/client/command_client.h"

namespace jaco::jobs::cli {

struct LogView {
  LogFilter filter = {};
  bool follow = false;
  bool timestamps = false;
  bool prefix = true;
  bool color = true;  // Takes effect only at a terminal.
  // If true, each round prints one log after the other, regardless of time.
  bool by_allocation = false;
};

class LogFollower {
 public:
  // Limits the logs that are open at once. Each needs one request per round.
  static constexpr size_t kOpenLogsMax = 1024;

  // Returns the prefix for the lines of a task, or nullopt to omit the task.
  using Labeler = std::function<std::optional<std::string>(
      const cmd::Json& allocation, const std::string& task)>;

  // `client` must outlive this object.
  LogFollower(JobClient* client, LogView view, Labeler labeler)
      : client_(*client),
        view_(std::move(view)),
        labeler_(std::move(labeler)) {}

  // Prints the new output of the job's `allocations`. Of those that have
  // finished before the first round, only the ones in `current` count. Returns
  // true if the caller should pause and then start another round.
  bool Round(const std::vector<cmd::Json>& current,
             const cmd::Json& allocations, bool is_last = false);

  // Makes the first round include a finished allocation. It is no failure if
  // its log cannot be read.
  void AddOptional(const std::string& id) { optional_.insert(id); }

  bool found() const { return found_; }
  bool failed() const { return failed_; }

 private:
  struct Source {
    cmd::Json allocation;
    std::string task;
    std::string label;
    LogFilter filter;
    OrderedLog log;
    // The two streams, if the node or the server cannot merge them.
    std::vector<TaskLog> unordered = {};
    bool is_final = false;  // True if nothing is read after this round.
    bool is_fresh = false;  // True if the log was read in this round.
  };
  struct Silence {
    absl::Time until = absl::InfinitePast();
    net::ApiError error;
  };

  // Returns false if the limit has left out a log.
  bool Open(const cmd::Json& allocation);
  std::string Decorated(const std::string& label);
  void UpdateSources(const cmd::Json& allocations, bool is_last);
  void Concatenate();
  void Merge(bool is_last);
  // Reads until the source has a line. Returns false if it has none for now.
  bool Fill(Source& source);
  cmd::CliSession::Outcome Read(Source& source);
  cmd::CliSession::Outcome PrintUnordered(Source& source);
  void PrintLine(const Source& source, const LogLine& line);
  void WarnOfMissingTimes(const Source& source, absl::string_view why);
  void Warn(const std::string& topic, const std::string& message);
  void Flush();

  JobClient& client_;
  const LogView view_;
  const Labeler labeler_;
  std::list<Source> sources_;
  // The allocations that are left out, and the tasks whose logs were opened.
  std::set<std::string> omitted_;
  std::set<std::pair<std::string, std::string>> opened_;
  std::set<std::string> optional_;
  std::set<std::string> warned_;
  std::map<std::string, Silence> silences_;  // By the ID of the node.
  // The time of the first read in this round. All older lines are known.
  std::optional<absl::Time> complete_until_;
  std::string unprinted_;
  size_t colors_used_ = 0;
  bool begun_ = false;
  bool found_ = false;
  bool failed_ = false;
};

}  // namespace jaco::jobs::cli

#endif  // JACO_JOBS_CLI_OUTPUT_LOG_FOLLOWER_H_
