// The terms between PosixProcesses and the supervisors of tasks. Records and
// messages stay readable from version to version, because a supervisor outlives
// the program that started it.
//
//   ROOT/alloc/ALLOCATION/        the files of its tasks
//   ROOT/tasks/ALLOCATION/TASK/   the control directory, closed to tasks
//     7                           the record of attempt 7
//     7.socket                    the socket of its supervisor
//     stdout, stderr              the offsets of the files of a stream
//     bundle/                     of an isolated task; see task_bundle.h
//   ROOT/image-cache/             see image_cache.h
//
// The control directory is locked before a supervisor is forked and for as long
// as that lives. The record is durable before the task is forked.

#ifndef JACO_ENV_POSIX_TASK_PROTOCOL_H_
#define JACO_ENV_POSIX_TASK_PROTOCOL_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/isolation_options.h"
#include "jaco/env/processes.h"

namespace jaco::env {

// The first argument of a program that is to be a supervisor.
inline constexpr absl::string_view kSupervisorArgument = "--supervise-task";
inline constexpr char kSupervisorName[] = "jaco-task";
// A supervisor starts with these, and with its order as standard input.
inline constexpr int kControlFd = 3;
inline constexpr int kListenerFd = 4;

// Each message on the socket is one of these words, a blank and the rest.
inline constexpr absl::string_view kStopWord = "stop";  // signal, nanoseconds
inline constexpr absl::string_view kSignalWord = "signal";  // its name
inline constexpr absl::string_view kLeaseWord = "lease";    // CLOCK_BOOTTIME
// This one comes with a socket that holds an order: its command and args are a
// script's, and its lease is the end of that. The answer on that socket is one
// of the next two, with the output.
inline constexpr absl::string_view kScriptWord = "script";
inline constexpr absl::string_view kPassedWord = "passed";
inline constexpr absl::string_view kFailedWord = "failed";
// The supervisor says the next three.
inline constexpr absl::string_view kRunningWord = "running";
inline constexpr absl::string_view kNoteWord = "note";  // a line for the log
inline constexpr absl::string_view kEndWord = "end";    // see EncodeEnd
inline constexpr size_t kTaskMessageBytesMax = 512;

// Whether the message was sent, with a copy of `file` unless that is -1; the
// call never waits.
bool SendTaskMessage(int socket, absl::string_view word, absl::string_view rest,
                     int file = -1);
bool SendStop(int socket, const StopPolicy& policy);
struct TaskMessage {
  bool closed = false;  // the other side is gone
  std::string word;
  std::string rest;
  Descriptor file = {};
};
// The result is nullopt while nothing has arrived.
std::optional<TaskMessage> ReceiveTaskMessage(int socket);

// Both leave the reason of a failure in errno; the sockets never wait.
Descriptor ListenForAgent(int control, uint32_t attempt);
Descriptor ConnectToSupervisor(int control, uint32_t attempt);

// Whether `name` can be that of one directory.
bool IsPlainName(absl::string_view name);
std::string AllocationPath(absl::string_view root,
                           absl::string_view allocation);
std::string ControlPath(absl::string_view root, absl::string_view allocation,
                        absl::string_view task);

// All that a supervisor is told at its start.
struct TaskOrder {
  std::string root;
  ProcessId id;
  ProcessSpec spec;
  IsolationOptions host = {};
};
std::string EncodeOrder(const TaskOrder& order);
std::optional<TaskOrder> DecodeOrder(absl::string_view text);

// A long message is cut, so that the text fits into a message and a record.
std::string EncodeEnd(const ProcessEnd& end);
std::optional<ProcessEnd> DecodeEnd(absl::string_view text);

struct TaskRecord {
  uint32_t attempt = 0;
  uint64_t brand = 0;  // see task_remains.h; 0: unknown
  std::optional<ProcessEnd> end;
};
// The record of the last attempt that was begun; nullopt when none was.
absl::StatusOr<std::optional<TaskRecord>> ReadLastRecord(int control);
// Makes the record durable, with room for the end, and deletes the files of
// earlier attempts. An attempt that has a record is refused.
absl::StatusOr<Descriptor> BeginRecord(int control, uint32_t attempt,
                                       uint64_t brand);
bool EndRecord(int record, const ProcessEnd& end);

}  // namespace jaco::env

#endif  // JACO_ENV_POSIX_TASK_PROTOCOL_H_
