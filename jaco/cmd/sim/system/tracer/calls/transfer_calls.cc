// Reading and writing any kind of descriptor.

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <csignal>
#include <string>
#include <utility>
#include <vector>

#include "jaco/cmd/sim/system/tracer/calls/addresses.h"
#include "jaco/cmd/sim/system/tracer/calls/call.h"
#include "jaco/cmd/sim/system/tracer/calls/call_table.h"
#include "jaco/cmd/sim/system/tracer/calls/event_files.h"
#include "jaco/cmd/sim/system/tracer/calls/random_bytes.h"
#include "jaco/cmd/sim/system/tracer/calls/transfer.h"
#include "jaco/cmd/sim/system/tracer/socket_files.h"

namespace jaco::sim {
namespace {

// A larger write to a file or to the output is short.
constexpr size_t kWriteBytesMax = size_t{256} << 20;
// Sockets and pipes take a write in pieces of this size.
constexpr size_t kWritePieceBytes = size_t{256} << 10;

// The node's /dev/random and /dev/urandom are the host's /dev/full.
bool IsRandomDevice(const OpenFile& file) {
  return S_ISCHR(file.status.st_mode) && file.status.st_rdev == makedev(1, 7);
}

bool HasEvents(const OpenFile& file, int16_t events) {
  std::vector<pollfd> polled = {{file.fd.get(), events, 0}};
  return PollNow(polled) > 0;
}

// Waits, unless the call does not block. If part of the data has been
// transferred, returns its size instead of an error.
CallOutcome WaitToTransfer(SystemCall& call, OpenFile& file, int flags,
                           int events) {
  const CallOutcome outcome = (flags & MSG_DONTWAIT) != 0
                                  ? Return(-EAGAIN)
                                  : call.BlockOn(file, events);
  const size_t done = call.progress().bytes_done;
  return outcome.result < 0 && done > 0
             ? ReturnData(static_cast<long>(done), "")
             : outcome;
}

CallOutcome ReadSocket(SystemCall& call, OpenFile& file, SocketFile& socket) {
  const Transfer transfer(call);
  if ((transfer.flags & (MSG_OOB | MSG_ERRQUEUE)) != 0) return Return(-EAGAIN);
  const bool peek = (transfer.flags & MSG_PEEK) != 0;
  size_t& done = call.progress().bytes_done;
  SocketFile::Received received;
  const long error =
      socket.Receive(file.fd.get(), transfer.size() - done, peek, received);
  if (error == -EAGAIN)
    return WaitToTransfer(call, file, transfer.flags, POLLIN);
  if (error < 0 && done == 0) return Return(error);
  transfer.Scatter(done, received.data);
  done += received.data.size();
  if ((transfer.flags & MSG_WAITALL) != 0 && socket.IsStream() && !peek &&
      !received.data.empty() && done < transfer.size()) {
    return WaitToTransfer(call, file, transfer.flags, POLLIN);
  }
  PutIpAddress(call, received.from, transfer.name, transfer.name_size_address);
  const bool is_truncated = received.full_size > received.data.size();
  if (transfer.header != 0) {
    call.Put(transfer.header + offsetof(msghdr, msg_controllen), size_t{0});
    call.Put(transfer.header + offsetof(msghdr, msg_flags),
             is_truncated ? MSG_TRUNC : 0);
  }
  if (is_truncated && (transfer.flags & MSG_TRUNC) != 0)
    done = received.full_size;
  return ReturnData(static_cast<long>(done), received.data);
}

CallOutcome ReturnToProgram(SystemCall& call, absl::string_view bytes) {
  const Transfer transfer(call);
  if (transfer.size() < bytes.size()) return Return(-EINVAL);
  transfer.Scatter(0, bytes);
  return ReturnData(static_cast<long>(bytes.size()), bytes);
}

// A read-only mount does not protect the host's FIFOs.
bool IsForeignFifo(SystemCall& call, const OpenFile& file) {
  const Sandbox& sandbox = call.guest().sandbox();
  const dev_t device = file.status.st_dev;
  return S_ISFIFO(file.status.st_mode) && device != sandbox.pipe_device() &&
         !sandbox.OwnsDevice(device);
}

// Serves MSG_WAITALL on a Unix socket, for which the kernel would block.
CallOutcome ReadAllFromKernel(SystemCall& call, OpenFile& file,
                              const Transfer& transfer) {
  int type = 0;
  socklen_t size = sizeof(type);
  getsockopt(file.fd.get(), SOL_SOCKET, SO_TYPE, &type, &size);
  if (type != SOCK_STREAM || transfer.has_control_data ||
      (transfer.flags & MSG_PEEK) != 0) {
    return call.RunWithoutBlocking(file, /*may_wait=*/true);
  }
  size_t& done = call.progress().bytes_done;
  std::string data(std::min(transfer.size() - done, kWritePieceBytes), '\0');
  const ssize_t received =
      recv(file.fd.get(), data.data(), data.size(), MSG_DONTWAIT);
  if (received < 0 && done == 0) return Return(-errno);
  data.resize(static_cast<size_t>(std::max<ssize_t>(received, 0)));
  transfer.Scatter(done, data);
  done += data.size();
  if (data.empty() || done == transfer.size())
    return ReturnData(static_cast<long>(done), data);
  return WaitToTransfer(call, file, transfer.flags, POLLIN);
}

CallOutcome ReadDescriptor(SystemCall& call) {
  OpenFile file = call.Open(call.int_argument(0));
  if (!file.ok()) return kPassToKernel;
  if (auto* const socket = file.As<SocketFile>())
    return ReadSocket(call, file, *socket);
  if (auto* const events = file.As<EventFile>()) {
    const std::optional<std::string> record = events->Read(call, file.fd.get());
    return record.has_value() ? ReturnToProgram(call, *record)
                              : call.BlockOn(file, POLLIN);
  }
  if (IsRandomDevice(file)) {
    return ReturnToProgram(
        call, RandomBytes(call.guest().entropy(), Transfer(call).size()));
  }
  if (IsForeignFifo(call, file)) return Return(-EACCES);
  if (S_ISREG(file.status.st_mode) || HasEvents(file, POLLIN)) {
    if (S_ISSOCK(file.status.st_mode)) {
      const Transfer transfer(call);
      if ((transfer.flags & MSG_WAITALL) != 0)
        return ReadAllFromKernel(call, file, transfer);
    }
    return {.kind = CallOutcome::Kind::kPass, .moved_data = true};
  }
  // Only the kernel knows that a FIFO without a writer is at its end.
  if (file.IsNonblocking() ||
      (fcntl(file.fd.get(), F_GETFL) & O_ACCMODE) == O_WRONLY) {
    return kPassToKernel;
  }
  return WaitToTransfer(call, file, Transfer(call).flags, POLLIN);
}

// Writes to a pipe or Unix socket without blocking.
long WriteToKernel(const OpenFile& file, absl::string_view data) {
  const int fd = file.fd.get();
  const int flags = fcntl(fd, F_GETFL);
  fcntl(fd, F_SETFL, flags | O_NONBLOCK);
  const ssize_t written = write(fd, data.data(), data.size());
  const long result = written < 0 ? -errno : written;
  fcntl(fd, F_SETFL, flags);
  return result;
}

long WriteToDisk(SystemCall& call, const OpenFile& file, absl::string_view data,
                 std::optional<uint64_t> offset) {
  const int fd = file.fd.get();
  const int flags = fcntl(fd, F_GETFL);
  if ((flags & O_ACCMODE) == O_RDONLY) return -EBADF;
  if (data.empty()) return 0;
  const uint64_t position =
      (flags & O_APPEND) != 0 ? static_cast<uint64_t>(file.status.st_size)
      : offset.has_value()    ? *offset
                              : static_cast<uint64_t>(lseek(fd, 0, SEEK_CUR));
  const long written = call.guest().disk().Write(fd, position, data);
  if (written > 0 && !offset.has_value()) {
    lseek(fd, static_cast<off_t>(position) + written, SEEK_SET);
  }
  return written;
}

// Writes what `file` takes without waiting. Returns the size or an error.
long WriteOnce(SystemCall& call, const OpenFile& file, absl::string_view data,
               const std::optional<SocketAddress>& to,
               std::optional<uint64_t> offset) {
  Guest& guest = call.guest();
  const dev_t device = file.status.st_dev;
  if (call.has_bad_address()) return -EFAULT;
  if (auto* const socket = file.As<SocketFile>()) {
    return socket->Send(file.fd.get(), data, to);
  }
  if (file.virtual_file != nullptr) return -EINVAL;
  if (IsRandomDevice(file)) return static_cast<long>(data.size());
  if (S_ISREG(file.status.st_mode) && device == guest.sandbox().data_device()) {
    return WriteToDisk(call, file, data, offset);
  }
  if (device == guest.sandbox().pipe_device()) {
    if (const int stream = guest.sandbox().OutputStreamOf(file.status.st_ino)) {
      guest.context().observer.OnOutput(stream, data);
      return static_cast<long>(data.size());
    }
  }
  if (IsForeignFifo(call, file)) return -EROFS;
  return WriteToKernel(file, data);
}

CallOutcome FinishWrite(SystemCall& call, OpenFile& file, long result,
                        absl::string_view data, int flags) {
  if (result == -EPIPE && (flags & MSG_NOSIGNAL) == 0) {
    tgkill(call.process().pid, call.tracee().tid(), SIGPIPE);
  }
  if (result > 0 && S_ISREG(file.status.st_mode)) {
    call.guest().identities().Touch(file.status);
    if (file.status.st_dev == call.guest().sandbox().data_device() &&
        (fcntl(file.fd.get(), F_GETFL) & O_DSYNC) != 0) {
      return SyncAndReturn(call, std::move(file.fd), result);
    }
  }
  return ReturnData(result, data);
}

// Only the program itself can send descriptors, or to a Unix socket's name.
CallOutcome SendInKernel(SystemCall& call, OpenFile& file,
                         const Transfer& transfer) {
  if (IsForeignSocket(call, transfer.name, transfer.name_size))
    return Return(-ENOENT);
  return call.RunWithoutBlocking(file, (transfer.flags & MSG_DONTWAIT) == 0);
}

CallOutcome WriteDescriptor(SystemCall& call) {
  if (call.progress().result.has_value())
    return ReturnData(*call.progress().result, "");
  OpenFile file = call.Open(call.int_argument(0));
  if (!file.ok()) return kPassToKernel;
  const bool is_file = S_ISREG(file.status.st_mode);
  // A write to a file waits only for its sync.
  if (is_file && call.progress().has_waited)
    return call.Block(SystemCall::OnSignal::kIgnore);
  const Transfer transfer(call);
  const bool is_socket_call =
      call.number() == SYS_sendto || transfer.header != 0;
  if (is_socket_call && !S_ISSOCK(file.status.st_mode))
    return Return(-ENOTSOCK);
  if (file.virtual_file == nullptr &&
      (transfer.name != 0 || transfer.has_control_data)) {
    return SendInKernel(call, file, transfer);
  }
  if (transfer.offset.has_value() &&
      (!is_file ||
       file.status.st_dev != call.guest().sandbox().data_device())) {
    call.guest().identities().Touch(file.status);
    return kPassToKernel;
  }
  const auto to = GetIpAddress(call, transfer.name, transfer.name_size);
  size_t& done = call.progress().bytes_done;
  for (;;) {
    const std::string data =
        transfer.Gather(done, is_file ? kWriteBytesMax : kWritePieceBytes);
    const long written = WriteOnce(call, file, data, to, transfer.offset);
    if (written == -EAGAIN)
      return WaitToTransfer(call, file, transfer.flags, POLLOUT);
    done += static_cast<size_t>(std::max(written, 0L));
    if (written <= 0 || is_file || done == transfer.size()) {
      return FinishWrite(call, file,
                         done > 0 ? static_cast<long>(done) : written, data,
                         transfer.flags);
    }
  }
}

CallOutcome Sendfile(SystemCall& call) {
  if (call.progress().result.has_value())
    return ReturnData(*call.progress().result, "");
  OpenFile to = call.Open(call.int_argument(0));
  const OpenFile from = call.Open(call.int_argument(1));
  if (!to.ok() || !from.ok()) return Return(-EBADF);
  if (!S_ISREG(from.status.st_mode)) return Return(-EINVAL);
  if (S_ISREG(to.status.st_mode) && call.progress().has_waited) {
    return call.Block(SystemCall::OnSignal::kIgnore);
  }
  const off_t position = call.argument(2) != 0
                             ? call.Get<off_t>(call.argument(2))
                             : lseek(from.fd.get(), 0, SEEK_CUR);
  std::string data(std::min<size_t>(call.argument(3), kWritePieceBytes), '\0');
  const ssize_t size = pread(from.fd.get(), data.data(), data.size(), position);
  if (size <= 0) return Return(size < 0 ? -errno : 0);
  data.resize(static_cast<size_t>(size));
  const long written = WriteOnce(call, to, data, std::nullopt, std::nullopt);
  if (written == -EAGAIN) return call.BlockOn(to, POLLOUT);
  if (written > 0 && call.argument(2) != 0) {
    call.Put(call.argument(2), position + written);
  } else if (written > 0) {
    lseek(from.fd.get(), position + written, SEEK_SET);
  }
  return FinishWrite(call, to, written, data, 0);
}

}  // namespace

absl::Span<const CallHandler> TransferCalls() {
  static constexpr CallHandler kHandlers[] = {
      {SYS_read, ReadDescriptor},      {SYS_readv, ReadDescriptor},
      {SYS_recvfrom, ReadDescriptor},  {SYS_recvmsg, ReadDescriptor},
      {SYS_pwrite64, WriteDescriptor}, {SYS_pwritev, WriteDescriptor},
      {SYS_sendmsg, WriteDescriptor},  {SYS_sendto, WriteDescriptor},
      {SYS_write, WriteDescriptor},    {SYS_writev, WriteDescriptor},
      {SYS_sendfile, Sendfile},
  };
  return kHandlers;
}

}  // namespace jaco::sim
