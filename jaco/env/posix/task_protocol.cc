#include "jaco/env/posix/task_protocol.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "jaco/env/posix/errno_status.h"

namespace jaco::env {
namespace {

// A record has two parts of one sector each: the brand, and the end.
constexpr size_t kPartBytes = 512;
constexpr size_t kEndMessageBytesMax = 400;
constexpr int kBacklog = 16;

constexpr std::pair<ProcessEnd::Kind, absl::string_view> kKindNames[] = {
    {ProcessEnd::Kind::kExited, "exited"},
    {ProcessEnd::Kind::kStopped, "stopped"},
    {ProcessEnd::Kind::kLeaseOver, "lease-over"},
    {ProcessEnd::Kind::kNoStart, "no-start"},
    {ProcessEnd::Kind::kNoImage, "no-image"},
    {ProcessEnd::Kind::kVanished, "vanished"},
    {ProcessEnd::Kind::kUnknown, "unknown"}};

// A message with room for one descriptor.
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

// The way through /proc is short enough for a socket wherever the directory is.
sockaddr_un SocketAddress(int control, uint32_t attempt) {
  sockaddr_un address = {.sun_family = AF_UNIX};
  absl::StrCat("/proc/self/fd/", control, "/", SocketName(attempt))
      .copy(address.sun_path, sizeof(address.sun_path) - 1);
  return address;
}

Descriptor NewSocket() {
  return Descriptor(
      socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
}

// The new entries of the control directory and of the two above it are durable
// afterwards.
bool SyncUpwards(int control) {
  for (const char* name : {".", "..", "../.."}) {
    const Descriptor directory = OpenDirectoryAt(control, name);
    if (!directory.ok() || fsync(directory.get()) != 0) return false;
  }
  return true;
}

void DeleteEarlier(int control, uint32_t attempt) {
  for (const std::string& name : NamesIn(control)) {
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
  // A reset is told once, ahead of the messages that came before it.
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
                     .file = Descriptor(file)};
}

Descriptor ListenForAgent(int control, uint32_t attempt) {
  unlinkat(control, SocketName(attempt).c_str(), 0);
  Descriptor listener = NewSocket();
  const sockaddr_un address = SocketAddress(control, attempt);
  if (!listener.ok() ||
      bind(listener.get(), reinterpret_cast<const sockaddr*>(&address),
           sizeof(address)) != 0 ||
      listen(listener.get(), kBacklog) != 0) {
    return {};
  }
  return listener;
}

Descriptor ConnectToSupervisor(int control, uint32_t attempt) {
  Descriptor connection = NewSocket();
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

// The order is a line for each value. That of a script may go to a supervisor
// of an earlier version, which ignores the lines after those that it knows.
std::string EncodeOrder(const TaskOrder& order) {
  const ProcessSpec& spec = order.spec;
  std::string text;
  const auto add = [&text](const absl::AlphaNum& value) {
    absl::StrAppend(&text, absl::CEscape(value.Piece()), "\n");
  };
  for (const std::string* value :
       {&order.root, &order.id.allocation, &order.id.task, &spec.command,
        &spec.user, &spec.work_dir, &spec.stop.signal}) {
    add(*value);
  }
  add(order.id.attempt);
  add(spec.log_files);
  add(spec.log_file_bytes);
  add(spec.lease.nanoseconds());
  add(spec.stop.timeout.nanoseconds());
  for (const auto* list : {&spec.args, &spec.env}) {
    add(list->size());
    for (const std::string& value : *list) add(value);
  }
  add(spec.files.size());
  for (const TaskFile& file : spec.files) {
    add(file.path);
    add(file.bytes);
    add(file.mode);
  }
  return text;
}

std::optional<TaskOrder> DecodeOrder(absl::string_view text) {
  bool ok = true;
  const auto next = [&] {
    const size_t end = text.find('\n');
    std::string value;
    ok = ok && end != text.npos && absl::CUnescape(text.substr(0, end), &value);
    if (ok) text.remove_prefix(end + 1);
    return value;
  };
  const auto number = [&] {
    int64_t value = 0;
    if (!absl::SimpleAtoi(next(), &value)) ok = false;
    return value;
  };
  TaskOrder order;
  ProcessSpec& spec = order.spec;
  for (std::string* value :
       {&order.root, &order.id.allocation, &order.id.task, &spec.command,
        &spec.user, &spec.work_dir, &spec.stop.signal}) {
    *value = next();
  }
  order.id.attempt = static_cast<uint32_t>(number());
  spec.log_files = static_cast<uint32_t>(number());
  spec.log_file_bytes = static_cast<uint64_t>(number());
  spec.lease = Instant::FromNanoseconds(number());
  spec.stop.timeout = Nanoseconds(number());
  for (auto* list : {&spec.args, &spec.env}) {
    for (int64_t left = number(); ok && left > 0; --left) {
      list->push_back(next());
    }
  }
  for (int64_t left = number(); ok && left > 0; --left) {
    spec.files.push_back({next(), next(), static_cast<uint32_t>(number())});
  }
  if (!ok) return std::nullopt;
  return order;
}

std::string EncodeEnd(const ProcessEnd& end) {
  absl::string_view kind;
  for (const auto& [value, name] : kKindNames) {
    if (value == end.kind) kind = name;
  }
  absl::string_view message = end.message;
  message = message.substr(0, message.find('\0'));
  size_t size = std::min(message.size(), kEndMessageBytesMax);
  // The cut is between two characters of UTF-8.
  while (size > 0 && size < message.size() && (message[size] & 0xc0) == 0x80) {
    --size;
  }
  return absl::StrCat(kind, " ", end.exit_code, " ", end.signal, " ",
                      absl::ToUnixNanos(end.time), " ", message.substr(0, size),
                      "\n");
}

std::optional<ProcessEnd> DecodeEnd(absl::string_view text) {
  if (!absl::ConsumeSuffix(&text, "\n")) return std::nullopt;
  const std::vector<absl::string_view> fields =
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
  for (const auto& [value, name] : kKindNames) {
    end.kind = value;
    if (name == fields[0]) return end;
  }
  return std::nullopt;
}

absl::StatusOr<std::optional<TaskRecord>> ReadLastRecord(int control) {
  std::optional<TaskRecord> last;
  errno = 0;
  const std::vector<std::string> names = NamesIn(control);
  if (errno != 0) return ErrnoStatus("list", "the records of a task", errno);
  for (const std::string& name : names) {
    uint32_t attempt = 0;
    if (absl::SimpleAtoi(name, &attempt) &&
        (!last || attempt > last->attempt)) {
      last = TaskRecord{.attempt = attempt};
    }
  }
  if (!last) return last;
  const auto text =
      ReadAt(control, absl::StrCat(last->attempt), 2 * kPartBytes);
  if (!text) return ErrnoStatus("read", "the record of a task", errno);
  if (!absl::SimpleAtoi(PartOf(*text, 0), &last->brand)) last->brand = 0;
  last->end = DecodeEnd(PartOf(*text, 1));
  return last;
}

absl::StatusOr<Descriptor> BeginRecord(int control, uint32_t attempt,
                                       uint64_t brand) {
  std::string text = absl::StrCat(brand, "\n");
  text.resize(2 * kPartBytes);
  Descriptor record = OpenRegularAt(control, absl::StrCat(attempt),
                                    O_WRONLY | O_CREAT | O_EXCL);
  if (!record.ok() || !WriteAll(record.get(), text) ||
      fsync(record.get()) != 0 || !SyncUpwards(control)) {
    return ErrnoStatus("write", "the record of its start", errno);
  }
  DeleteEarlier(control, attempt);
  return record;
}

bool EndRecord(int record, const ProcessEnd& end) {
  return lseek(record, kPartBytes, SEEK_SET) >= 0 &&
         WriteAll(record, EncodeEnd(end)) && fdatasync(record) == 0;
}

}  // namespace jaco::env
