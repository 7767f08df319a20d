#include "jaco/cmd/sim/system/tracer/calls/transfer.h"

#include <sys/socket.h>
#include <sys/syscall.h>

#include <algorithm>
#include <climits>
#include <memory>
#include <utility>

namespace jaco::sim {

Transfer::Transfer(SystemCall& call) : call_(call) {
  const long number = call.number();
  if (number == SYS_pwrite64 || number == SYS_pwritev)
    offset = call.argument(3);
  if (number == SYS_sendto || number == SYS_recvfrom) {
    flags = call.int_argument(3);
    name = call.argument(4);
    name_size = static_cast<socklen_t>(call.argument(5));
    name_size_address = call.argument(5);
  }
  if (number == SYS_sendmsg || number == SYS_recvmsg) {
    ReadHeader();
  } else if (number == SYS_readv || number == SYS_writev ||
             number == SYS_pwritev) {
    ReadBuffers(call.argument(1), call.argument(2));
  } else {
    buffers_.push_back({call.argument(1), call.argument(2)});
  }
  // Linux also transfers at most about 2 GiB.
  for (const Buffer& buffer : buffers_) {
    size_ += std::min<size_t>(buffer.size, INT_MAX - size_);
  }
}

void Transfer::ReadHeader() {
  header = call_.argument(1);
  flags = call_.int_argument(2);
  const auto message = call_.Get<msghdr>(header);
  has_control_data = message.msg_controllen > 0;
  name = reinterpret_cast<uint64_t>(message.msg_name);
  name_size = message.msg_namelen;
  name_size_address = header + offsetof(msghdr, msg_namelen);
  ReadBuffers(reinterpret_cast<uint64_t>(message.msg_iov), message.msg_iovlen);
}

void Transfer::ReadBuffers(uint64_t address, uint64_t count) {
  static_assert(sizeof(Buffer) == sizeof(iovec));
  buffers_.resize(std::min<uint64_t>(count, IOV_MAX));
  const size_t bytes = buffers_.size() * sizeof(Buffer);
  call_.GetBytes(address, bytes)
      .copy(reinterpret_cast<char*>(buffers_.data()), bytes);
}

std::string Transfer::Gather(size_t from, size_t bytes_max) const {
  std::string bytes;
  for (const auto& [address, size] : buffers_) {
    const size_t skipped = std::min(from, size);
    from -= skipped;
    bytes += call_.GetBytes(address + skipped,
                            std::min(size - skipped, bytes_max - bytes.size()));
  }
  return bytes;
}

void Transfer::Scatter(size_t from, absl::string_view bytes) const {
  for (const auto& [address, size] : buffers_) {
    const size_t skipped = std::min(from, size);
    from -= skipped;
    const absl::string_view part = bytes.substr(0, size - skipped);
    call_.PutBytes(address + skipped, part);
    bytes.remove_prefix(part.size());
  }
}

CallOutcome SyncAndReturn(SystemCall& call, env::Descriptor file, long result) {
  std::vector<env::Descriptor> files;
  files.push_back(std::move(file));
  return SyncAndReturn(call, std::move(files), result);
}

CallOutcome SyncAndReturn(SystemCall& call, std::vector<env::Descriptor> files,
                          long result) {
  if (call.progress().has_waited)
    return call.Block(SystemCall::OnSignal::kIgnore);
  Guest& guest = call.guest();
  const auto error = std::make_shared<int>(0);
  guest.context().computer.hardware().disk.Submit(
      env::Lane::kLog,
      [&guest, error, files = std::move(files)](env::FileSystem& /*disk*/) {
        for (const env::Descriptor& file : files) {
          if (*error == 0) *error = guest.disk().Sync(file.get());
        }
        return absl::OkStatus();
      },
      [&guest, error, result, id = call.thread().id](const absl::Status&) {
        const auto thread = guest.threads().find(id);
        if (thread == guest.threads().end()) return;
        thread->second->progress.result = *error != 0 ? -*error : result;
        guest.Wake(*thread->second);
      });
  return call.Block(SystemCall::OnSignal::kIgnore);
}

}  // namespace jaco::sim
