// One log of one task, read piece by piece. Each read goes on at the offset
// where the last one ended, so nothing is lost or doubled when a server dies.

#ifndef JACO_RESOURCES_JOB_COMMAND_LOG_H_
#define JACO_RESOURCES_JOB_COMMAND_LOG_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "jaco/resources/job/command_client.h"

namespace jaco::cmd {

class TaskLog {
 public:
  struct Options {
    bool is_stderr = false;
    std::optional<uint64_t> tail;  // the first read gives so many lines
  };

  // With a `label`, each line has it in front, and is printed when it is whole.
  TaskLog(const std::string& allocation_id, const std::string& task,
          const Options& options, std::string label = "");

  // Prints the bytes that have come since the last time. An error is not
  // printed; the log may be read again after it.
  CliSession::Outcome Print(JobClient& client);
  // Prints the last line, which has no line feed.
  void Finish(JobClient& client);

 private:
  // Hands over the data from `offset_` on, or the last `window` bytes.
  CliSession::Outcome Read(JobClient& client, std::optional<uint64_t> window,
                           absl::FunctionRef<bool(absl::string_view)> take);
  CliSession::Outcome PrintTail(JobClient& client);
  bool Write(JobClient& client, absl::string_view data);

  const std::string target_;
  const std::string label_;
  std::optional<uint64_t> tail_;
  uint64_t offset_ = 0;
  std::string line_;  // that has begun
};

}  // namespace jaco::cmd

#endif  // JACO_RESOURCES_JOB_COMMAND_LOG_H_
