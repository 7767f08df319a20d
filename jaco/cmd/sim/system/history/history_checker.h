// Checks the operations of clients against a model, such as a set.

#ifndef JACO_JACO_CMD_SIM_SYSTEM_HISTORY_HISTORY_CHECKER_H_
#define JACO_JACO_CMD_SIM_SYSTEM_HISTORY_HISTORY_CHECKER_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/base/time.h"
#include "jaco/cmd/sim/system/history/client_line.h"
#include "jaco/sim/checkers/findings.h"

namespace jaco::sim {

struct ClientOperation {
  // Returns the request and, once it has one, the response.
  std::string RequestText() const;
  std::string ResponseText() const;
  Evidence AsEvidence() const;
  // Returns a text that is equal for operations on the same key.
  std::string Partition() const;
  bool Succeeded() const { return response.type == ClientLine::Type::kOk; }
  bool Failed() const { return response.type == ClientLine::Type::kFail; }

  std::string track;
  ClientLine request;
  ClientLine response;
  Instant invoked_at;
  std::optional<Instant> completed_at;
  // Positions in the order of all lines of the history.
  uint64_t invoked = 0;
  uint64_t completed = 0;
};

// Operations outlive the checker, and keep their address. The methods return
// kInvalidArgument for an operation that the model does not have, and report
// violations to `Findings`.
class HistoryChecker {
 public:
  virtual ~HistoryChecker() = default;

  virtual absl::Status OnInvoke(const ClientOperation& operation) = 0;
  virtual absl::Status OnComplete(const ClientOperation& operation) = 0;
  virtual void CheckFinal() {}
};

std::vector<std::string> HistoryCheckerNames();
// Returns nullptr for "none". `findings` must outlive the checker.
std::unique_ptr<HistoryChecker> MakeHistoryChecker(absl::string_view name,
                                                   Findings& findings);

// Each is defined in the file of that name.
std::unique_ptr<HistoryChecker> MakeCounterChecker(Findings& findings);
std::unique_ptr<HistoryChecker> MakeLockChecker(Findings& findings);
std::unique_ptr<HistoryChecker> MakeRegisterChecker(Findings& findings);
std::unique_ptr<HistoryChecker> MakeSetChecker(Findings& findings);

}  // namespace jaco::sim

#endif  // JACO_JACO_CMD_SIM_SYSTEM_HISTORY_HISTORY_CHECKER_H_
