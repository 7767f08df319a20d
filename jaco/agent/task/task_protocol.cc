#include "jaco/agent/task/task_protocol.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "jaco/env/posix/errno_status.h"

namespace jaco::agent {
namespace {

// An attempt's record has two parts of one disk sector each: the brand (see
// task_remains.h) and the ProcessEnd.
constexpr size_t kPartBytes = 512;
constexpr size_t kEndMessageBytesMax = 400;
constexpr int kBacklog = 16;
constexpr absl::string_view kOutOfMemoryMark = "+oom";  // Appended to the kind.

constexpr std::pair<ProcessEnd::Kind, absl::string_view> kKindNames[] = {
    {ProcessEnd::Kind::kExited, "exited"},
    {ProcessEnd::Kind::kStopped, "stopped"},
    {ProcessEnd::Kind::kLeaseOver, "lease-over"},
    {ProcessEnd::Kind::kNoStart, "no-start"},
    {ProcessEnd::Kind::kNoImage, "no-image"},
    {ProcessEnd::Kind::kVanished, "vanished"},
    {ProcessEnd::Kind::kUnknown, "unknown"}};

// A socket message with space for one file descriptor.
struct Envelope {
  Envelope(char* bytes, size_t size) : text{bytes, size} {}
  Envelope(const Envelope&) = delete;

  iovec text;
  alignas(cmsghdr) char room[CMSG_SPACE(sizeof(int))] = {};
  msghdr message = {.msg_iov = &text,
                    .msg_iovlen = 1,
                    .msg_control = room,
                    .msg_controllen = sizeof(room)};
};

std::string SocketName(uint32_t attempt) {
  return absl::StrCat(attempt, ".socket");
}

// Uses a path through /proc, which fits in a socket address however long the
// directory's own path is.
sockaddr_un SocketAddress(int control, uint32_t attempt) {
  sockaddr_un address = {.sun_family = AF_UNIX};
  absl::StrCat("/proc/self/fd/", control, "/", SocketName(attempt))
      .copy(address.sun_path, sizeof(address.sun_path) - 1);
  return address;
}

env::Descriptor NewSocket() {
  return env::Descriptor(
      socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
}

// Syncs the control directory and the two directories above it.
bool SyncUpwards(int control) {
  for (const char* name : {".", "..", "../.."}) {
    const env::Descriptor directory = env::OpenDirectoryAt(control, name);
    if (!directory.ok() || fsync(directory.get()) != 0) return false;
  }
  return true;
}

void DeleteEarlier(int control, uint32_t attempt) {
  for (const std::string& name : env::NamesIn(control)) {
    uint32_t number = 0;
    if (absl::SimpleAtoi(name.substr(0, name.find('.')), &number) &&
        number < attempt) {
      unlinkat(control, name.c_str(), 0);
    }
  }
}

absl::string_view PartOf(absl::string_view record, size_t index) {
  const absl::string_view part =
      absl::ClippedSubstr(record, index * kPartBytes, kPartBytes);
  return part.substr(0, part.find('\0'));
}

// Visits the options that have their own lines. Do not add to this list: all
// other options travel in the last line; see EncodeLaunchSpec.
void VisitDocker(DockerOptions& docker, auto& lines) {
  const auto visit = [&lines](auto value) {
    lines.Value(value);
    return value;
  };
  const auto text = [&lines](std::string& value) { lines.Value(value); };
  const auto pair = [&](jobs::Pair& one) {
    text(*one.mutable_key());
    text(*one.mutable_value());
  };
  docker.set_privileged(visit(docker.privileged()));
  docker.set_host_uts(visit(docker.host_uts()));
  docker.set_shm_bytes(visit(docker.shm_bytes()));
  docker.set_pids_limit(visit(docker.pids_limit()));
  docker.set_cpu_hard_limit(visit(docker.cpu_hard_limit()));
  docker.set_read_only_root(visit(docker.read_only_root()));
  docker.set_init(visit(docker.init()));
  docker.set_interactive(visit(docker.interactive()));
  docker.set_tty(visit(docker.tty()));
  docker.set_force_pull(visit(docker.force_pull()));
  docker.set_pull_timeout_ns(visit(docker.pull_timeout_ns()));
  docker.set_registry_user(visit(docker.registry_user()));
  docker.set_registry_password(visit(docker.registry_password()));
  docker.set_auth_soft_fail(visit(docker.auth_soft_fail()));
  docker.set_load(visit(docker.load()));
  docker.set_host_cgroups(visit(docker.host_cgroups()));
  docker.set_oom_score_adj(visit(docker.oom_score_adj()));
  docker.set_cpuset(visit(docker.cpuset()));
  docker.set_memory_reservation_bytes(visit(docker.memory_reservation_bytes()));
  docker.set_memory_and_swap_bytes(visit(docker.memory_and_swap_bytes()));
  docker.set_unlimited_memory(visit(docker.unlimited_memory()));
  docker.set_cpu_limit_millis(visit(docker.cpu_limit_millis()));
  docker.set_pid_task(visit(docker.pid_task()));
  docker.set_ipc_task(visit(docker.ipc_task()));
  lines.List(*docker.mutable_entrypoint(), text);
  lines.List(*docker.mutable_security_options(), text);
  lines.List(*docker.mutable_group_add(), text);
  lines.List(*docker.mutable_device_rules(), text);
  lines.List(*docker.mutable_sysctls(), pair);
  lines.List(*docker.mutable_ulimits(), pair);
  for (auto* list : {docker.mutable_post_start(), docker.mutable_pre_stop()}) {
    lines.List(*list, [&](TaskHook& hook) {
      text(*hook.mutable_user());
      text(*hook.mutable_work_dir());
      hook.set_privileged(visit(hook.privileged()));
      lines.List(*hook.mutable_command(), text);
      lines.List(*hook.mutable_env(), pair);
    });
  }
  lines.List(*docker.mutable_devices(), [&](jobs::Device& device) {
    text(*device.mutable_host_path());
    text(*device.mutable_container_path());
    text(*device.mutable_permissions());
  });
}

void VisitIsolation(auto& sandbox, auto& lines, const auto& values) {
  values(sandbox.cpu_mhz, sandbox.memory_mb, sandbox.image,
         sandbox.memory_max_mb, sandbox.hostname, sandbox.hosts,
         sandbox.resolv_conf, sandbox.host_pid, sandbox.host_ipc,
         sandbox.user_key);
  lines.List(sandbox.cores, values);
  for (auto* list :
       {&sandbox.extra_hosts, &sandbox.cap_add, &sandbox.cap_drop}) {
    lines.List(*list, values);
  }
  lines.List(sandbox.mounts, [&](auto& mount) {
    values(mount.kind, mount.source, mount.target, mount.read_only,
           mount.propagation, mount.creates_source, mount.fills_from_image,
           mount.tmpfs_bytes, mount.tmpfs_mode, mount.file_system,
           mount.subpath, mount.seed, mount.owned_by_user, mount.project,
           mount.former_seed, mount.fills_read_only, mount.time_zone,
           mount.seed_digest);
    lines.List(mount.options, values);
  });
  if (lines.Has(sandbox.docker)) VisitDocker(*sandbox.docker, lines);
}

// Only a durable container has these lines, which follow all others.
void VisitPredecessors(Isolation& sandbox, auto& lines) {
  lines.List(sandbox.predecessors, [&](EarlierTask& earlier) {
    lines.Value(earlier.allocation);
    lines.Value(earlier.is_same);
    lines.List(earlier.copies, [&](auto& copy) {
      lines.Value(copy.first);
      lines.Value(copy.second);
    });
  });
}

// Visits the fields of a LaunchSpec, which is encoded as one line for each
// value. The LaunchSpec of a script check has no root, files or isolation. Its
// encoding must not change, because it is sent to supervisors of any version.
template <typename Order, typename Lines>
void VisitOrder(Order& launch_spec, Lines& lines) {
  const auto values = [&lines](auto&... value) { (lines.Value(value), ...); };
  auto& spec = launch_spec.spec;
  auto& host = launch_spec.host;
  values(launch_spec.root, launch_spec.id.allocation, launch_spec.id.task,
         spec.command, spec.user, spec.work_dir, spec.stop.signal,
         launch_spec.id.attempt, spec.log_files, spec.log_file_bytes,
         spec.lease, spec.stop.timeout);
  lines.List(spec.args, values);
  lines.List(spec.env, values);
  lines.List(spec.files, [&](auto& file) {
    values(file.path, file.bytes, file.mode);
    if (lines.Has(file.uid)) values(*file.uid);
    if (lines.Has(file.gid)) values(*file.gid);
  });
  if (lines.Has(spec.isolation)) VisitIsolation(*spec.isolation, lines, values);
  if (launch_spec.root.empty()) return;
  values(spec.network_namespace, spec.secrets_mb, host.core_mhz, host.image_dir,
         host.image_cache_bytes, host.registry_auth_file, host.allow_host_paths,
         host.allow_privileged, host.legacy_seccomp,
         host.requested_cap_core_mhz, host.secrets_on_disk);
  lines.List(spec.chown_paths, values);
  lines.List(host.hidden, values);
  lines.List(host.insecure_registries, values);
}

struct OrderWriter {
  void Value(const absl::AlphaNum& value) {
    absl::StrAppend(&text, absl::CEscape(value.Piece()), "\n");
  }
  void Value(Instant time) { Value(time.nanoseconds()); }
  void Value(Duration time) { Value(time.nanoseconds()); }
  void Value(TaskMount::Kind kind) { Value(static_cast<int>(kind)); }
  void List(auto& items, const auto& visit) {
    Value(items.size());
    for (auto& item : items) visit(item);
  }
  bool Has(const auto& part) {
    Value(part ? 1 : 0);
    return part.has_value();
  }

  std::string text;
};

struct OrderReader {
  void Value(std::string& value) {
    const size_t end = text.find('\n');
    ok = ok && end != text.npos && absl::CUnescape(text.substr(0, end), &value);
    if (ok) text.remove_prefix(end + 1);
  }
  template <typename Integer = int64_t>
  Integer Number() {
    std::string line;
    Value(line);
    Integer number = 0;
    ok = ok && absl::SimpleAtoi(line, &number);
    return number;
  }
  void Value(int64_t& value) { value = Number(); }
  void Value(uint32_t& value) { value = Number<uint32_t>(); }
  void Value(uint64_t& value) { value = Number<uint64_t>(); }
  void Value(Instant& time) { time = Instant::FromNanoseconds(Number()); }
  void Value(Duration& time) { time = Nanoseconds(Number()); }
  void Value(bool& value) { value = Number() != 0; }
  void Value(TaskMount::Kind& kind) {
    kind = static_cast<TaskMount::Kind>(Number<int>());
  }
  void List(auto& items, const auto& visit) {
    for (int64_t left = Number(); ok && left > 0; --left) {
      if constexpr (requires { items.Add(); }) {
        visit(*items.Add());
      } else {
        visit(items.emplace_back());
      }
    }
  }
  bool Has(auto& part) {
    if (Number() != 0) part.emplace();
    return part.has_value();
  }

  absl::string_view text;
  bool ok = true;
};

struct OptionEraser {
  void Value(auto& value) { value = {}; }
  void List(auto& items, const auto& /*visit*/) { items.Clear(); }
};

DockerOptions* DockerOptionsIn(LaunchSpec& launch_spec) {
  auto& isolation = launch_spec.spec.isolation;
  return isolation && isolation->docker ? &*isolation->docker : nullptr;
}

}  // namespace

bool SendTaskMessage(int socket, absl::string_view word, absl::string_view rest,
                     int file) {
  std::string text =
      absl::StrCat(word, " ", rest).substr(0, kTaskMessageBytesMax);
  Envelope envelope(text.data(), text.size());
  msghdr& message = envelope.message;
  if (file < 0) {
    message.msg_controllen = 0;
  } else {
    cmsghdr* const header = CMSG_FIRSTHDR(&message);
    header->cmsg_len = CMSG_LEN(sizeof(file));
    header->cmsg_level = SOL_SOCKET;
    header->cmsg_type = SCM_RIGHTS;
    memcpy(CMSG_DATA(header), &file, sizeof(file));
  }
  return sendmsg(socket, &message, MSG_NOSIGNAL | MSG_DONTWAIT) > 0;
}

std::optional<TaskMessage> ReceiveTaskMessage(int socket) {
  char bytes[kTaskMessageBytesMax];
  Envelope envelope(bytes, sizeof(bytes));
  ssize_t size = 0;
  // ECONNRESET is reported once, before any queued messages, so read again.
  do {
    size = recvmsg(socket, &envelope.message, MSG_DONTWAIT | MSG_CMSG_CLOEXEC);
  } while (size < 0 && (errno == EINTR || errno == ECONNRESET));
  if (size < 0 && errno == EAGAIN) return std::nullopt;
  if (size <= 0) return TaskMessage{.closed = true};
  std::pair<std::string, std::string> parts =
      absl::StrSplit(absl::string_view(bytes, static_cast<size_t>(size)),
                     absl::MaxSplits(' ', 1));
  int file = -1;
  const cmsghdr* const header = CMSG_FIRSTHDR(&envelope.message);
  if (header != nullptr && header->cmsg_type == SCM_RIGHTS) {
    memcpy(&file, CMSG_DATA(header), sizeof(file));
  }
  return TaskMessage{.word = std::move(parts.first),
                     .rest = std::move(parts.second),
                     .file = env::Descriptor(file)};
}

bool SendStop(int socket, const StopPolicy& policy) {
  return SendTaskMessage(
      socket, kStopWord,
      absl::StrCat(policy.signal, " ", policy.timeout.nanoseconds()));
}

env::Descriptor ListenForAgent(int control, uint32_t attempt) {
  unlinkat(control, SocketName(attempt).c_str(), 0);
  env::Descriptor listener = NewSocket();
  const sockaddr_un address = SocketAddress(control, attempt);
  if (!listener.ok() ||
      bind(listener.get(), reinterpret_cast<const sockaddr*>(&address),
           sizeof(address)) != 0 ||
      listen(listener.get(), kBacklog) != 0) {
    return {};
  }
  return listener;
}

env::Descriptor ConnectToSupervisor(int control, uint32_t attempt) {
  env::Descriptor connection = NewSocket();
  const sockaddr_un address = SocketAddress(control, attempt);
  if (!connection.ok() ||
      connect(connection.get(), reinterpret_cast<const sockaddr*>(&address),
              sizeof(address)) != 0) {
    return {};
  }
  return connection;
}

std::string AllocationPath(absl::string_view root,
                           absl::string_view allocation) {
  return absl::StrCat(root, "/alloc/", allocation);
}

std::string ControlPath(absl::string_view root, absl::string_view allocation,
                        absl::string_view task) {
  return absl::StrCat(root, "/tasks/", allocation, "/", task);
}

std::string HomeOf(const LaunchSpec& launch_spec) {
  return absl::StrCat(
      AllocationPath(launch_spec.root, launch_spec.id.allocation), "/",
      launch_spec.id.task);
}

// If options without their own lines are set, they follow as a serialized
// message in one more line, which older decoders ignore.
std::string EncodeLaunchSpec(LaunchSpec launch_spec) {
  OrderWriter writer;
  VisitOrder(launch_spec, writer);
  if (DockerOptions* const docker = DockerOptionsIn(launch_spec)) {
    OptionEraser eraser;
    VisitDocker(*docker, eraser);
    Isolation& sandbox = *launch_spec.spec.isolation;
    if (docker->ByteSizeLong() > 0 || sandbox.durable)
      writer.Value(docker->SerializeAsString());
    if (sandbox.durable) VisitPredecessors(sandbox, writer);
  }
  return std::move(writer.text);
}

std::optional<LaunchSpec> DecodeLaunchSpec(absl::string_view text) {
  LaunchSpec launch_spec;
  OrderReader reader = {text};
  VisitOrder(launch_spec, reader);
  DockerOptions* const docker = DockerOptionsIn(launch_spec);
  if (docker != nullptr && !reader.text.empty()) {
    std::string others;
    reader.Value(others);
    if (!docker->MergeFromString(others)) return std::nullopt;
    Isolation& sandbox = *launch_spec.spec.isolation;
    sandbox.durable = !reader.text.empty();
    if (sandbox.durable) VisitPredecessors(sandbox, reader);
  }
  if (!reader.ok) return std::nullopt;
  return launch_spec;
}

ProcessEnd WithoutRun(ProcessEnd end) {
  end.signal = SIGKILL;
  end.exit_code = 128 + SIGKILL;
  return end;
}

std::string EncodeEnd(const ProcessEnd& end) {
  absl::string_view kind;
  for (const auto& [value, name] : kKindNames) {
    if (value == end.kind) kind = name;
  }
  absl::string_view message = end.message;
  message = message.substr(0, message.find('\0'));
  size_t size = std::min(message.size(), kEndMessageBytesMax);
  // Do not cut in the middle of a UTF-8 character.
  while (size > 0 && size < message.size() && (message[size] & 0xc0) == 0x80) {
    --size;
  }
  return absl::StrCat(kind, end.oom_killed ? kOutOfMemoryMark : "", " ",
                      end.exit_code, " ", end.signal, " ",
                      absl::ToUnixNanos(end.time), " ", message.substr(0, size),
                      "\n");
}

std::optional<ProcessEnd> DecodeEnd(absl::string_view text) {
  if (!absl::ConsumeSuffix(&text, "\n")) return std::nullopt;
  std::vector<absl::string_view> fields =
      absl::StrSplit(text, absl::MaxSplits(' ', 4));
  ProcessEnd end;
  int64_t time = 0;
  if (fields.size() != 5 || !absl::SimpleAtoi(fields[1], &end.exit_code) ||
      !absl::SimpleAtoi(fields[2], &end.signal) ||
      !absl::SimpleAtoi(fields[3], &time)) {
    return std::nullopt;
  }
  end.time = absl::FromUnixNanos(time);
  end.message = std::string(fields[4]);
  end.oom_killed = absl::ConsumeSuffix(&fields[0], kOutOfMemoryMark);
  for (const auto& [value, name] : kKindNames) {
    end.kind = value;
    if (name == fields[0]) return end;
  }
  return std::nullopt;
}

absl::StatusOr<std::optional<SupervisorRecord>> ReadLastRecord(int control) {
  std::optional<SupervisorRecord> last;
  errno = 0;
  const std::vector<std::string> names = env::NamesIn(control);
  if (errno != 0)
    return env::ErrnoStatus("list", "the records of a task", errno);
  for (const std::string& name : names) {
    uint32_t attempt = 0;
    if (absl::SimpleAtoi(name, &attempt) &&
        (!last || attempt > last->attempt)) {
      last = SupervisorRecord{.attempt = attempt};
    }
  }
  if (!last) return last;
  const auto text =
      env::ReadAt(control, absl::StrCat(last->attempt), 2 * kPartBytes);
  if (!text) return env::ErrnoStatus("read", "the record of a task", errno);
  if (!absl::SimpleAtoi(PartOf(*text, 0), &last->brand)) last->brand = 0;
  last->end = DecodeEnd(PartOf(*text, 1));
  return last;
}

absl::StatusOr<env::Descriptor> BeginRecord(int control, uint32_t attempt,
                                            uint64_t brand) {
  std::string text = absl::StrCat(brand, "\n");
  text.resize(2 * kPartBytes);
  env::Descriptor record = env::OpenRegularAt(control, absl::StrCat(attempt),
                                              O_WRONLY | O_CREAT | O_EXCL);
  if (!record.ok() || !env::WriteAll(record.get(), text) ||
      fsync(record.get()) != 0 || !SyncUpwards(control)) {
    return env::ErrnoStatus("write", "the record of its start", errno);
  }
  DeleteEarlier(control, attempt);
  return record;
}

bool EndRecord(int record, const ProcessEnd& end) {
  return lseek(record, kPartBytes, SEEK_SET) >= 0 &&
         env::WriteAll(record, EncodeEnd(end)) && fdatasync(record) == 0;
}

}  // namespace jaco::agent
