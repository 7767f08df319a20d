#ifndef JACO_ENV_PROCESSES_H_
#define JACO_ENV_PROCESSES_H_

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "jaco/base/time.h"

namespace jaco::env {

// Identifies one attempt to run a task. Both names must be valid directory
// names.
struct ProcessId {
  std::string allocation;
  std::string task;
  uint32_t attempt = 0;  // Increasing. The previous attempt must have ended.

  friend auto operator<=>(const ProcessId&, const ProcessId&) = default;
};

// The signal that asks a process to stop, and the time until SIGKILL.
struct StopPolicy {
  std::string signal = "SIGINT";
  Duration timeout;
};

// An input file of a task. It is owned by the task's user and replaced
// atomically. Symlinks that a task created in its path are never followed.
struct TaskFile {
  std::string path;  // Relative to the task's directory, without "..".
  std::string bytes;
  uint32_t mode = 0644;
};

// The sandbox of a process: namespaces, resource limits, and a non-root user
// unless root is requested. The process shares the host's network and sees its
// directories as /alloc, /local and /secrets.
struct Isolation {
  uint32_t cpu_mhz = 0;
  uint32_t memory_mb = 0;
  // An OCI image. Its entrypoint, environment, working directory and user are
  // the defaults for the spec. If empty, the task sees the host's programs
  // read-only.
  std::string image = {};
};

struct ProcessSpec {
  // An absolute path, or a name that is looked up in the task's directory, its
  // local/ directory and PATH.
  std::string command;
  std::vector<std::string> args;
  std::vector<std::string> env;  // The whole environment, as NAME=VALUE.
  std::string user;              // If empty, the default task user.
  std::string work_dir;          // If empty, the task's directory.
  uint32_t log_files = 0;        // Per stream. 0 discards the output.
  uint64_t log_file_bytes = 0;
  // The process is stopped with the `stop` policy at this time unless `Renew`
  // extends it. This happens even if no agent is running.
  Instant lease = Instant::Never();
  StopPolicy stop;
  std::vector<TaskFile> files;  // Written before the process starts.
  std::optional<Isolation> isolation;
};

// A health check of a running process.
struct Probe {
  enum class Kind {
    kTcp,   // Passes if a connection is accepted.
    kHttp,  // Passes on a 2xx status.
    // Runs in the process's environment and sandbox. Passes on exit code 0.
    kScript,
  };
  Kind kind = Kind::kTcp;
  Duration timeout;
  std::string address;  // A numeric IP address.
  uint16_t port = 0;
  std::string method;
  std::string path;
  std::vector<std::pair<std::string, std::string>> headers;
  std::string body;
  std::string command;
  std::vector<std::string> args;
};
struct ProbeResult {
  bool passed = false;
  std::string output;  // For display. Up to 512 arbitrary bytes.
};

struct ProcessEnd {
  enum class Kind {
    kExited,     // Exited by itself or was killed by an outside signal.
    kStopped,    // Stopped by `Stop`.
    kLeaseOver,  // Stopped because its lease was not renewed.
    kNoStart,    // Could not be started; `message` says why.
    kNoImage,    // The image was unavailable; a retry may succeed.
    kVanished,   // Lost with its supervisor or host; nothing still runs.
    kUnknown,    // `Attach` found that it was never started.
  };
  Kind kind = Kind::kExited;
  int exit_code = 0;  // 128 plus the signal number if killed by a signal.
  int signal = 0;
  std::string message = {};
  absl::Time time = absl::UnixEpoch();
  bool oom_killed = false;  // Killed for exceeding its memory limit.
};

struct LogRange {
  bool is_stderr = false;
  // An offset into the output of all attempts, including deleted output.
  uint64_t offset = 0;
  bool from_end = false;  // If set, `offset` counts back from the end.
  uint32_t bytes_max = 0;
};
struct LogPiece {
  std::string data;
  // The offset of `data`. Later than requested if older output was deleted.
  uint64_t offset = 0;
  uint64_t end = 0;  // End offset of the stream.
};

// Runs the task processes of one host. Each process has a supervisor that
// stores its output and exit status, and that outlives this object and this
// program. The implementations are PosixProcesses and SimProcesses.
//
// Must be used on the loop thread. Callbacks run on the loop, never before the
// call that received them returns, and never after this object is destroyed.
class Processes {
 public:
  struct Observer {
    // Called once when the process is running. Not called if it has already
    // exited or never starts.
    absl::AnyInvocable<void()> running;
    // Called once, after the process and all its children have exited and all
    // its output is readable.
    absl::AnyInvocable<void(ProcessEnd)> ended;
  };

  virtual ~Processes() = default;

  // Returns an allocation's directory as its tasks see it. It contains alloc/
  // (with data/, logs/ and tmp/) and a directory for each task (with local/,
  // secrets/ and tmp/).
  virtual std::string DirectoryOf(absl::string_view allocation) const = 0;

  // Creates the directories and starts the process. Each `id` is started at
  // most once, even across crashes. If it was already started, this acts like
  // `Attach`.
  virtual void Start(const ProcessId& id, ProcessSpec spec,
                     Observer observer) = 0;
  // Attaches to a process that an earlier run of the program may have started.
  virtual void Attach(const ProcessId& id, Observer observer) = 0;

  // The next three functions require an earlier `Start` or `Attach` for `id`.
  // They have no effect after the process has exited, and a second `Stop` is
  // ignored.
  virtual void Stop(const ProcessId& id, const StopPolicy& policy) = 0;
  virtual void Signal(const ProcessId& id, absl::string_view signal) = 0;
  virtual void Renew(const ProcessId& id, Instant lease) = 0;

  // Replaces input files of a process that was started or attached.
  virtual void Write(const ProcessId& id, std::vector<TaskFile> files,
                     absl::AnyInvocable<void(absl::Status)> done) = 0;
  // Runs a health check and calls `done` within the probe's timeout. No process
  // of a script outlives the timeout.
  virtual void Ask(const ProcessId& id, Probe probe,
                   absl::AnyInvocable<void(ProbeResult)> done) = 0;

  // Reads part of a task's output. A stream without a file reads as empty.
  virtual void ReadLog(
      absl::string_view allocation, absl::string_view task, LogRange range,
      absl::AnyInvocable<void(absl::StatusOr<LogPiece>)> done) = 0;

  // Deletes all files of an allocation and stops its remaining processes.
  virtual void Remove(absl::string_view allocation,
                      absl::AnyInvocable<void()> done) = 0;
};

}  // namespace jaco::env

#endif  // JACO_ENV_PROCESSES_H_
