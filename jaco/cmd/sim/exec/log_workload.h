// The workload "log": clients append to logs and poll them. Offsets may have
// gaps, and a poll may lag behind until the faults have stopped.

#ifndef JACO_CMD_SIM_EXEC_LOG_WORKLOAD_H_
#define JACO_CMD_SIM_EXEC_LOG_WORKLOAD_H_

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/base/time.h"
#include "jaco/cmd/sim/exec/exec_workload.h"
#include "jaco/sim/checkers/findings.h"

namespace jaco::sim {

class LogWorkload final : public ExecWorkload {
 public:
  explicit LogWorkload(Findings& findings) : findings_(findings) {}

  Invocation Invoke(const ExecRequest& request) override;
  std::optional<Completion> Complete(const ExecRequest& request,
                                     const ReplyLine& reply,
                                     Instant now) override;
  void Reject(const ExecRequest& request, Instant now) override;
  std::optional<Operation> NextFinalOperation() override;

 private:
  // What a response has shown, such as the message at an offset.
  struct Fact {
    int64_t value = 0;
    Evidence evidence;
  };
  struct Send {
    std::optional<Fact> offset;
    std::optional<Evidence> rejection;
  };
  struct Log {
    std::string key;
    std::map<int64_t, Send> sends;     // By message.
    std::map<int64_t, Fact> messages;  // By offset.
    // Maps an offset to the start of the gap that polls have shown before it.
    std::map<int64_t, Fact> gaps;
    std::map<uint32_t, Fact> last_sent;   // The offset, by client.
    std::map<uint32_t, int64_t> cursors;  // The offset to poll, by client.
    int64_t final_cursor = 0;
  };

  Log& LogOf(const Call& call) { return logs_[call.draw % logs_.size()]; }
  int64_t& CursorOf(const Call& call);
  Completion CompleteSend(const ExecRequest& request, int64_t offset,
                          Instant now);
  Completion CompletePoll(const ExecRequest& request,
                          const ReplyLine::Records& records, Instant now);
  void Observe(Log& log, int64_t offset, int64_t message,
               const Evidence& evidence);
  void ObserveGap(Log& log, int64_t begin, int64_t end, const Evidence& poll);
  void CheckNotRejected(const Send& send);
  void Report(absl::string_view rule, std::vector<Evidence> evidence);

  Findings& findings_;
  std::array<Log, 2> logs_ = {Log{.key = "a"}, Log{.key = "b"}};
};

}  // namespace jaco::sim

#endif  // JACO_CMD_SIM_EXEC_LOG_WORKLOAD_H_
