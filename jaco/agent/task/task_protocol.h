// The protocol between PosixProcesses and task supervisors. Records and
// messages must stay compatible across versions, because a supervisor outlives
// the program that started it.
//
//   ROOT/alloc/ALLOCATION/        the files of the allocation's tasks
//   ROOT/tasks/ALLOCATION/TASK/   the control directory, hidden from tasks
//     7                           the record of attempt 7
//     7.socket                    the socket of that attempt's supervisor
//     stdout, stderr              the offsets of each stream's log files
//     times, times.old            the times of the output; see log_times.h
//     bundle/                     for an isolated task; see task_bundle.h
//   ROOT/image-cache/             see image_cache.h
//   ROOT/image-store/             see image_store.h
//
// The control directory is locked from before a supervisor is forked until the
// supervisor exits. The record is durable before the task is forked.

#ifndef JACO_AGENT_TASK_TASK_PROTOCOL_H_
#define JACO_AGENT_TASK_TASK_PROTOCOL_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/agent/env/processes.h"
#include "jaco/agent/host/isolation_options.h"
#include "jaco/env/posix/descriptor.h"

namespace jaco::agent {

// The first argument that makes the program run as a supervisor.
inline constexpr absl::string_view kSupervisorArgument = "--supervise-task";
inline constexpr char kSupervisorName[] = "jaco-task";
// A supervisor inherits these descriptors, and reads its LaunchSpec from
// standard input.
inline constexpr int kControlFd = 3;
inline constexpr int kListenerFd = 4;
// The secrets/ of the previous attempt, or /dev/null.
inline constexpr int kPreviousSecretsFd = 5;

// Each message on the socket is one of these words, a space and a payload.

// Payload: a signal name and a timeout in nanoseconds.
inline constexpr absl::string_view kStopWord = "stop";
// Payload: a timeout in nanoseconds and a task; see ProcessSpec::stops_after.
inline constexpr absl::string_view kAfterWord = "after";
// Payload: a signal name.
inline constexpr absl::string_view kSignalWord = "signal";
// Payload: the expiry time on CLOCK_BOOTTIME.
inline constexpr absl::string_view kLeaseWord = "lease";
// kScriptWord carries a socket that holds an encoded LaunchSpec. Its command
// and arguments are the script's, and its lease is the script's deadline. The
// reply on that socket is kPassedWord or kFailedWord, with the script's output.
inline constexpr absl::string_view kScriptWord = "script";
inline constexpr absl::string_view kPassedWord = "passed";
inline constexpr absl::string_view kFailedWord = "failed";
// kExecWord carries a stream socket for the frames of exec_frames.h. An older
// supervisor closes that socket.
inline constexpr absl::string_view kExecWord = "exec";
// The supervisor sends the next three messages. kRunningWord carries the
// task's secrets/ directory if that is a tmpfs.
inline constexpr absl::string_view kRunningWord = "running";
// Follows it, with the listening socket of secrets/api.sock.
inline constexpr absl::string_view kApiWord = "api";
inline constexpr absl::string_view kNoteWord = "note";  // Payload: a log line.
inline constexpr absl::string_view kEndWord = "end";    // See EncodeEnd.
inline constexpr size_t kTaskMessageBytesMax = 512;

// Sends a message without blocking, attaching a copy of `file` unless it is -1.
// Returns true if the message was sent.
bool SendTaskMessage(int socket, absl::string_view word, absl::string_view rest,
                     int file = -1);
bool SendStop(int socket, const StopPolicy& policy);
struct TaskMessage {
  bool closed = false;  // The peer has closed the connection.
  std::string word;
  std::string rest;
  env::Descriptor file = {};
};
// Returns the next message, or nullopt if none has arrived.
std::optional<TaskMessage> ReceiveTaskMessage(int socket);

// Both functions return non-blocking sockets and set errno on failure.
env::Descriptor ListenForAgent(int control, uint32_t attempt);
env::Descriptor ConnectToSupervisor(int control, uint32_t attempt);

std::string AllocationPath(absl::string_view root,
                           absl::string_view allocation);
std::string ControlPath(absl::string_view root, absl::string_view allocation,
                        absl::string_view task);

// Everything that a supervisor needs to launch its task.
struct LaunchSpec {
  std::string root;
  ProcessId id;
  ProcessSpec spec;
  IsolationOptions host = {};
};
// Returns the task's directory on the host.
std::string HomeOf(const LaunchSpec& launch_spec);
std::string EncodeLaunchSpec(LaunchSpec launch_spec);
std::optional<LaunchSpec> DecodeLaunchSpec(absl::string_view text);

// Gives `end` the exit code of a killed process, which stays if the task's
// program never starts. With code 0, a test that has not run would pass.
ProcessEnd WithoutRun(ProcessEnd end);

// Encodes `end`, truncating a long message so that the result fits in a socket
// message and in a record.
std::string EncodeEnd(const ProcessEnd& end);
std::optional<ProcessEnd> DecodeEnd(absl::string_view text);

struct SupervisorRecord {
  uint32_t attempt = 0;
  uint64_t brand = 0;  // See task_remains.h. 0 if unknown.
  std::optional<ProcessEnd> end;
};
// Returns the record of the last attempt started, or nullopt if there is none.
absl::StatusOr<std::optional<SupervisorRecord>> ReadLastRecord(int control);
// Durably creates an attempt's record, with space reserved for its result, and
// deletes the files of earlier attempts. Fails if the attempt already has a
// record.
absl::StatusOr<env::Descriptor> BeginRecord(int control, uint32_t attempt,
                                            uint64_t brand);
bool EndRecord(int record, const ProcessEnd& end);

}  // namespace jaco::agent

#endif  // JACO_AGENT_TASK_TASK_PROTOCOL_H_
