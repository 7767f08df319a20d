#ifndef JACO_AGENT_ENV_PROCESSES_H_
#define JACO_AGENT_ENV_PROCESSES_H_

#include <compare>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "jaco/base/time.h"
#include "jaco/env/byte_stream.h"
#include "jaco/jobs/model/job.pb.h"

namespace jaco::agent {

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
  // Empty means the stop signal of the image, or else SIGTERM.
  std::string signal = "SIGINT";
  Duration timeout;
};

// An input file of a task. It is replaced atomically, unless the file itself is
// the source of a mount. Symlinks that a task created in its path are never
// followed.
struct TaskFile {
  // Relative to the task's directory. The only ".." allowed is in the prefix
  // "../alloc/".
  std::string path;
  std::string bytes;
  uint32_t mode = 0644;
  // The default owner is the task's user.
  std::optional<uint32_t> uid = {};
  std::optional<uint32_t> gid = {};
};

// A file or directory that is mounted into a sandbox.
struct TaskMount {
  enum class Kind {
    // `source` is relative to the task's directory. It must stay within the
    // allocation's directory and must not contain symlinks.
    kOwnFile,
    kHostPath,  // `source` is an absolute path. The node must allow this.
    kVolume,    // `source` is the absolute path of one of the node's volumes.
    kTmpfs,
    kFileSystem,  // `source` is a network share. The node must allow this.
  };
  Kind kind = Kind::kOwnFile;
  std::string source = {};
  std::string target = {};  // Relative to the sandbox's root.
  bool read_only = false;
  std::string propagation = {};  // For example, "rslave". Empty means rprivate.
  bool creates_source = false;   // A missing source becomes a directory.
  // An empty volume gets the files and owner that the image has at `target`.
  bool fills_from_image = false;
  uint64_t tmpfs_bytes = 0;  // 0 means no limit but the task's memory.
  uint32_t tmpfs_mode = 0;   // 0 means 01777.
  // The type and the options of a kFileSystem. An option may be a password.
  // A kTmpfs may have the options exec, uid=N and gid=N.
  std::string file_system = {};
  std::vector<std::string> options = {};
  // The rest but `time_zone` is for a kVolume. See `Mount` in job.proto.
  std::string subpath = {};
  std::string seed = {};
  bool owned_by_user = false;
  std::string project = {};
  std::string former_seed = {};
  bool fills_read_only = false;
  bool time_zone = false;
  std::string seed_digest = {};  // Of the upload in `seed`, with a `project`.
};

// The settings of a sandbox that behaves like a Docker container, with their
// variables replaced. The fields that the agent turns into a network or into
// other members of `Isolation` are empty. The spec's command and arguments
// replace the image's arguments, and not its entrypoint.
//
// The process counts as running once the `post_start` hooks have succeeded, and
// is killed if one fails. The `pre_stop` hooks delay the stop signal by at most
// half of the stop policy's timeout.
//
// `image_digest` is an images::PinnedName, which NodeImages must hold.
using DockerOptions = jobs::Container;
using TaskHook = jobs::ContainerHook;
using TaskHooks = google::protobuf::RepeatedPtrField<TaskHook>;

// A finished allocation in which the same task may have left files.
struct EarlierTask {
  std::string allocation = {};
  bool is_same = false;  // If true, its container is taken over.
  // The targets and sources of its writable kOwnFile mounts.
  std::vector<std::pair<std::string, std::string>> copies = {};
};

// The sandbox of a process: namespaces and resource limits. Without `docker`,
// the user is not root unless root is requested. The process sees its
// directories as /alloc, /local and /secrets.
struct Isolation {
  uint32_t cpu_mhz = 0;
  uint32_t memory_mb = 0;
  // An OCI image. Its entrypoint, environment, working directory and user are
  // the defaults for the spec. If empty, the task sees the host's programs
  // read-only.
  std::string image = {};
  // If greater than `memory_mb`, this is the limit and that is a reservation.
  uint32_t memory_max_mb = 0;
  std::vector<uint32_t> cores = {};  // The CPUs to run on. Empty means all.
  std::vector<TaskMount> mounts = {};
  // If one of these three is empty, the sandbox gets the host's.
  std::string hostname = {};
  std::string hosts = {};        // The contents of /etc/hosts.
  std::string resolv_conf = {};  // The contents of /etc/resolv.conf.
  std::vector<std::string> extra_hosts = {};  // NAME:ADDRESS, added to `hosts`.
  std::vector<std::string> cap_add = {};  // In upper case without CAP_, or ALL.
  std::vector<std::string> cap_drop = {};
  bool host_pid = false;
  bool host_ipc = false;
  std::optional<DockerOptions> docker = {};
  // Tasks with the same key get the same generated user, and can therefore use
  // each other's files. Empty means the allocation's name.
  std::string user_key = {};
  // If true, a container's changes to its image survive restarts and reboots,
  // and /local and /secrets are the image's.
  bool durable = false;
  std::vector<EarlierTask> predecessors = {};  // Newest first.
  // The supervisor sets these to the paths of the namespaces of `pid_task` and
  // `ipc_task`.
  std::string pid_namespace = {};
  std::string ipc_namespace = {};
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
  // The path of the network namespace to join. Empty means the host's network.
  std::string network_namespace = {};
  uint32_t secrets_mb = 0;  // The size of secrets/. 0 means the default.
  // Paths like those of `files`. Root's files at and below them are given to
  // the task's user before the process starts.
  std::vector<std::string> chown_paths = {};
  // The tasks of the allocation that stop first when the host shuts down, with
  // their stop timeouts.
  std::vector<std::pair<std::string, Duration>> stops_after = {};
};

// As the command of a script in a sandbox, this stands for the HEALTHCHECK of
// the image. The script passes if the image has none.
inline constexpr char kImageCheckCommand[] = "<HEALTHCHECK>";

// A health check of a running process.
struct Probe {
  enum class Kind {
    kTcp,   // Passes if a connection is accepted.
    kHttp,  // Passes on a 2xx status.
    // Runs in the process's environment and sandbox. Passes on exit code 0.
    kScript,
    kGrpc,  // Passes if the gRPC health service reports SERVING.
  };
  Kind kind = Kind::kTcp;
  Duration timeout;
  std::string address;  // An IP address, or a name that the node resolves.
  uint16_t port = 0;
  std::string method;
  std::string path;
  std::vector<std::pair<std::string, std::string>> headers;
  std::string body;
  std::string command;
  std::vector<std::string> args;
  bool tls = false;  // For HTTP and gRPC.
  bool tls_skip_verify = false;
  std::string tls_server_name = {};
  std::string grpc_service = {};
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

  // Connects to a helper that runs one command inside the process's sandbox and
  // speaks the protocol of jobs/exec/exec_frames.h. Closing the stream kills
  // the command. Returns null if the process cannot be reached.
  virtual std::unique_ptr<env::ByteStream> Exec(const ProcessId& /*id*/) {
    return nullptr;
  }
  // Like Exec, for one of jobs/exec/volume_actions.h in a volume's directory.
  virtual std::unique_ptr<env::ByteStream> ExecInVolume(
      const std::string& /*path*/, const std::string& /*action*/) {
    return nullptr;
  }

  // Reads part of a task's output. A stream without a file reads as empty.
  virtual void ReadLog(
      absl::string_view allocation, absl::string_view task, LogRange range,
      absl::AnyInvocable<void(absl::StatusOr<LogPiece>)> done) = 0;

  // Deletes all files of an allocation and stops its remaining processes.
  virtual void Remove(absl::string_view allocation,
                      absl::AnyInvocable<void()> done) = 0;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_ENV_PROCESSES_H_
