// Starts operations on volumes, and follows them to their end.

#ifndef JACO_JOBS_CLI_VOLUMES_OPERATION_RUNNER_H_
#define JACO_JOBS_CLI_VOLUMES_OPERATION_RUNNER_H_

#include <boost/json.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/base/error.h"
#include "jaco/jobs/client/command_client.h"

namespace jaco::jobs::cli {

// Returns, for example, `move of "data" to node-2`.
std::string OperationLabel(const cmd::Json& operation);
// Returns, for example, "copying, 1.0 GiB of 4.0 GiB (25%)".
std::string OperationProgress(const cmd::Json& operation);
bool IsOperationActive(const cmd::Json& operation);

// Parses the value of --every into nanoseconds. "0" is allowed.
absl::StatusOr<int64_t> ParseCopyInterval(const std::string& text);

// Collects the results of one command, which may make several requests. Prints
// errors as they occur, and progress on standard error.
class OperationRunner {
 public:
  OperationRunner(JobClient* client, bool detach)
      : client_(*client), detach_(detach) {}

  // Sends a request to /v1/volumes/operations, and follows its operations.
  // With `always_waits`, it waits for them even if detached.
  void Run(boost::json::object request, bool always_waits = false);
  // Follows the operations of a response, or of a request that has failed.
  void Follow(const std::optional<cmd::Json>& response,
              bool always_waits = false);
  // Runs a list operation, even if detached. Returns the finished operation.
  std::optional<cmd::Json> List(boost::json::object request);
  void Note(const std::string& sentence);
  // Prints an error. The command goes on, but fails at its end.
  void Fail(ErrorCode code, absl::string_view message) {
    client_.Fail(code, message);
    failed_ = true;
  }

  // Prints the results for -o json. Returns the exit code.
  int Finish();

 private:
  // Returns the finished operation, or nullopt if it cannot be read.
  std::optional<cmd::Json> Await(cmd::Json operation);
  // Returns true if the operation has succeeded. Otherwise the command fails.
  bool CheckDone(const std::optional<cmd::Json>& operation);

  JobClient& client_;
  const bool detach_;
  std::vector<std::string> operations_;  // In JSON.
  std::vector<std::string> notes_;
  bool failed_ = false;
};

}  // namespace jaco::jobs::cli

#endif  // JACO_JOBS_CLI_VOLUMES_OPERATION_RUNNER_H_
