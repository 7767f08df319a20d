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

// One start of one task. Both names are fit to be names of directories.
struct ProcessId {
  std::string allocation;
  std::string task;
  uint32_t attempt = 0;  // ascending; the one before has ended

  friend auto operator<=>(const ProcessId&, const ProcessId&) = default;
};

// The signal that asks a process to end, and the time until SIGKILL.
struct StopPolicy {
  std::string signal = "SIGINT";
  Duration timeout;
};

// A file that a task is given. It belongs to the task's user, and is replaced
// as a whole. No link that a task has made is followed on the way to it.
struct TaskFile {
  std::string path;  // within the task's directory, without ".."
  std::string bytes;
  uint32_t mode = 0644;
};

// The walls around a process: name spaces, limits, and a user that is not root
// unless it is named. It shares the host's network, and sees its directories as
// /alloc, /local and /secrets.
struct Isolation {
  uint32_t cpu_mhz = 0;
  uint32_t memory_mb = 0;
  // An OCI image, whose entrypoint, environment, directory and user hold where
  // the spec names none; empty: the host's programs, read-only.
  std::string image = {};
};

struct ProcessSpec {
  // Absolute, or looked for in the task's directory, its local/, and PATH.
  std::string command;
  std::vector<std::string> args;
  std::vector<std::string> env;  // NAME=VALUE, all of it
  std::string user;              // empty: the one for tasks
  std::string work_dir;          // empty: the task's directory
  uint32_t log_files = 0;        // of each stream; 0: output is thrown away
  uint64_t log_file_bytes = 0;
  // The process is stopped at that time by `stop`, unless Renew says otherwise,
  // also when nobody is there who could.
  Instant lease = Instant::Never();
  StopPolicy stop;
  std::vector<TaskFile> files;  // are there before it starts
  std::optional<Isolation> isolation;
};

// A question to a process that runs.
struct Probe {
  enum class Kind {
    kTcp,     // passes when a connection is accepted
    kHttp,    // passes with a status of 2xx
    kScript,  // runs as the process does, in its walls; passes with an exit of
              // 0
  };
  Kind kind = Kind::kTcp;
  Duration timeout;
  std::string address;  // numeric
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
  std::string output;  // for people; any bytes, 512 at most
};

struct ProcessEnd {
  enum class Kind {
    kExited,     // by itself, or by a signal of somebody else
    kStopped,    // after Stop
    kLeaseOver,  // stopped, because its lease was not renewed
    kNoStart,    // it could not be started; `message` says why
    kNoImage,    // the same, but another attempt may get the image
    kVanished,   // with its supervisor, or its host; nothing of it runs
    kUnknown,    // of Attach: it was never started
  };
  Kind kind = Kind::kExited;
  int exit_code = 0;  // 128 and the signal, for one that a signal ended
  int signal = 0;
  std::string message = {};
  absl::Time time = absl::UnixEpoch();
  bool oom_killed = false;  // for more memory than its isolation allows
};

struct LogRange {
  bool is_stderr = false;
  // Counts all bytes that all attempts wrote, also those that are deleted.
  uint64_t offset = 0;
  bool from_end = false;  // the offset counts back from the end
  uint32_t bytes_max = 0;
};
struct LogPiece {
  std::string data;
  uint64_t offset = 0;  // later than asked for, if that is deleted
  uint64_t end = 0;     // of the stream
};

// The processes of tasks on one host. Each has a supervisor, which keeps its
// output and its end and outlives this object and its program. Twins:
// PosixProcesses, SimProcesses. Loop thread; callbacks run on the loop, never
// before the call that took them has returned, and not after the destructor.
class Processes {
 public:
  struct Observer {
    // Runs once, unless the process has ended or never begins.
    absl::AnyInvocable<void()> running;
    // Runs once, when nothing of the process is left, nor of its children, and
    // all its output can be read.
    absl::AnyInvocable<void(ProcessEnd)> ended;
  };

  virtual ~Processes() = default;

  // The directory of an allocation as its tasks see it. It has alloc/, with
  // data/, logs/ and tmp/, and one for each task, with local/, secrets/, tmp/.
  virtual std::string DirectoryOf(absl::string_view allocation) const = 0;

  // Makes the directories and starts the process. One id is started once at
  // most, whatever crashes in between: for one that was, this is Attach.
  virtual void Start(const ProcessId& id, ProcessSpec spec,
                     Observer observer) = 0;
  // Follows a process that an earlier program may have started.
  virtual void Attach(const ProcessId& id, Observer observer) = 0;

  // The next three are for a process that is followed, from the call of Start
  // or Attach on. They have no effect on one that has ended, and a second Stop
  // has none.
  virtual void Stop(const ProcessId& id, const StopPolicy& policy) = 0;
  virtual void Signal(const ProcessId& id, absl::string_view signal) = 0;
  virtual void Renew(const ProcessId& id, Instant lease) = 0;

  // Replaces files of a process that is followed.
  virtual void Write(const ProcessId& id, std::vector<TaskFile> files,
                     absl::AnyInvocable<void(absl::Status)> done) = 0;
  // `done` runs within the probe's timeout. Nothing of a script outlives that.
  virtual void Ask(const ProcessId& id, Probe probe,
                   absl::AnyInvocable<void(ProbeResult)> done) = 0;

  // A stream that has no file is empty.
  virtual void ReadLog(
      absl::string_view allocation, absl::string_view task, LogRange range,
      absl::AnyInvocable<void(absl::StatusOr<LogPiece>)> done) = 0;

  // Deletes all files of an allocation. Processes that are left end with them.
  virtual void Remove(absl::string_view allocation,
                      absl::AnyInvocable<void()> done) = 0;
};

}  // namespace jaco::env

#endif  // JACO_ENV_PROCESSES_H_
