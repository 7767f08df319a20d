// Says what happens to each system call: the kernel executes it without a stop,
// it has a fixed result, a handler runs, or the run fails.

#ifndef JACO_JACO_CMD_SIM_SYSTEM_TRACER_CALLS_CALL_TABLE_H_
#define JACO_JACO_CMD_SIM_SYSTEM_TRACER_CALLS_CALL_TABLE_H_

#include <string>

#include "absl/types/span.h"

namespace jaco::sim {

class SystemCall;
struct CallOutcome;

struct CallHandler {
  long number;
  CallOutcome (*handle)(SystemCall& call);
};

// Each is defined in the file of that name.
absl::Span<const CallHandler> FileCalls();
absl::Span<const CallHandler> NameCalls();
absl::Span<const CallHandler> PollCalls();
absl::Span<const CallHandler> ProcessCalls();
absl::Span<const CallHandler> SignalCalls();
absl::Span<const CallHandler> SocketCalls();
absl::Span<const CallHandler> TimeCalls();
absl::Span<const CallHandler> TransferCalls();

CallOutcome HandleSystemCall(SystemCall& call);
// Returns the seccomp program that stops the calls for HandleSystemCall.
const std::string& CallFilter();
std::string SystemCallName(long number);

}  // namespace jaco::sim

#endif  // JACO_JACO_CMD_SIM_SYSTEM_TRACER_CALLS_CALL_TABLE_H_
