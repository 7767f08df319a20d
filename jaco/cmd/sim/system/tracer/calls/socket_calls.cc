// Creating, connecting and configuring sockets. IPv4 sockets are simulated.
// Unix sockets stay in the kernel, within the node.

#include <fcntl.h>
#include <linux/netlink.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <sys/syscall.h>

#include <algorithm>
#include <cerrno>
#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "jaco/cmd/sim/system/tracer/calls/addresses.h"
#include "jaco/cmd/sim/system/tracer/calls/call.h"
#include "jaco/cmd/sim/system/tracer/calls/call_table.h"
#include "jaco/cmd/sim/system/tracer/socket_files.h"

namespace jaco::sim {
namespace {

constexpr size_t kSocketOptionBytesMax = 512;
constexpr int kDefaultSocketBufferBytes = 212992;

CallOutcome CreateSocket(SystemCall& call) {
  const int family = call.int_argument(0);
  const int type = call.int_argument(1) & ~(SOCK_NONBLOCK | SOCK_CLOEXEC);
  const int protocol = call.int_argument(2);
  if (family == AF_UNIX ||
      (family == AF_NETLINK && protocol == NETLINK_ROUTE)) {
    return kPassToKernel;
  }
  if (family != AF_INET) return Return(-EAFNOSUPPORT);
  IpNetwork& network = call.guest().context().network;
  const NodeNumber node = call.guest().context().computer.number();
  std::unique_ptr<VirtualFile> file;
  if (type == SOCK_STREAM && (protocol == 0 || protocol == IPPROTO_TCP)) {
    file = std::make_unique<TcpFile>(network.Open<TcpSocket>(node));
  } else if (type == SOCK_DGRAM && (protocol == 0 || protocol == IPPROTO_UDP)) {
    file = std::make_unique<UdpFile>(network.Open<UdpSocket>(node));
  } else {
    return Return(-EPROTONOSUPPORT);
  }
  return Return(call.Install(std::move(file), call.int_argument(1)));
}

CallOutcome BindSocket(SystemCall& call) {
  // The port may belong to a socket that the program has just closed.
  call.guest().virtual_files().RemoveClosed();
  auto* const file = call.Open(call.int_argument(0)).As<SocketFile>();
  if (file != nullptr) {
    const auto address = GetIpAddress(call, call.argument(1), call.argument(2));
    return Return(address.has_value() ? -file->socket().Bind(*address)
                                      : -EINVAL);
  }
  const std::string name =
      GetSocketPath(call, call.argument(1), call.argument(2));
  const long result = call.tracee().RunPending();
  if (result == 0 && !name.empty()) {
    call.guest().disk().Add(
        ResolveGuestPath(call, AT_FDCWD, name, false).value_or(""));
  }
  return Return(result);
}

CallOutcome ListenOnSocket(SystemCall& call) {
  const OpenFile file = call.Open(call.int_argument(0));
  if (file.virtual_file == nullptr) return kPassToKernel;
  auto* const tcp = file.As<TcpFile>();
  return Return(tcp == nullptr ? -EOPNOTSUPP : -tcp->socket().Listen());
}

CallOutcome ConnectSocket(SystemCall& call) {
  OpenFile file = call.Open(call.int_argument(0));
  auto* const socket = file.As<SocketFile>();
  if (socket == nullptr) {
    return IsForeignSocket(call, call.argument(1), call.argument(2))
               ? Return(-ENOENT)
               : call.RunWithoutBlocking(file, /*may_wait=*/true);
  }
  const auto address = GetIpAddress(call, call.argument(1), call.argument(2));
  // getaddrinfo disconnects a UDP socket with AF_UNSPEC before it connects
  // again.
  if (!address.has_value())
    return Return(socket->IsStream() ? -EAFNOSUPPORT : 0);
  const long result = socket->Connect(file.fd.get(), *address);
  if ((result != -EINPROGRESS && result != -EALREADY) || file.IsNonblocking()) {
    return Return(result);
  }
  const CallOutcome outcome = call.BlockOn(file, POLLOUT);
  return outcome.result == -EAGAIN ? Return(-EINPROGRESS) : outcome;
}

CallOutcome AcceptConnection(SystemCall& call) {
  OpenFile file = call.Open(call.int_argument(0));
  if (file.virtual_file == nullptr) {
    std::vector<pollfd> polled = {{file.fd.get(), POLLIN, 0}};
    return !file.ok() || PollNow(polled) > 0 ? kPassToKernel
                                             : call.BlockOn(file, POLLIN);
  }
  auto* const listener = file.As<TcpFile>();
  if (listener == nullptr || listener->is_input_shut_down() ||
      listener->socket().state() != TcpSocket::State::kListening) {
    return Return(-EINVAL);
  }
  if (listener->socket().backlog() == 0) return call.BlockOn(file, POLLIN);
  auto accepted = std::make_unique<TcpFile>(listener->Accept(file.fd.get()));
  accepted->options = listener->options;
  PutIpAddress(call, accepted->socket().remote(), call.argument(1),
               call.argument(2));
  return Return(call.Install(std::move(accepted), call.number() == SYS_accept4
                                                      ? call.int_argument(3)
                                                      : 0));
}

CallOutcome ShutDownSocket(SystemCall& call) {
  const OpenFile file = call.Open(call.int_argument(0));
  if (file.virtual_file == nullptr) return kPassToKernel;
  auto* const tcp = file.As<TcpFile>();
  return Return(tcp == nullptr ? -ENOTCONN
                               : tcp->ShutDown(call.int_argument(1)));
}

CallOutcome GetSocketName(SystemCall& call) {
  const OpenFile open = call.Open(call.int_argument(0));
  auto* const file = open.As<SocketFile>();
  if (file == nullptr) return kPassToKernel;
  std::optional<SocketAddress> name = file->socket().local();
  if (call.number() == SYS_getpeername) {
    auto* const tcp = open.As<TcpFile>();
    name = file->socket().remote();
    if (!name.has_value() ||
        (tcp != nullptr &&
         tcp->socket().state() != TcpSocket::State::kConnected)) {
      return Return(-ENOTCONN);
    }
  }
  PutIpAddress(call, name, call.argument(1), call.argument(2));
  return Return(0);
}

// SystemCall::BlockOn reads these from the program's descriptor.
bool IsTimeoutOption(const std::pair<int, int>& option) {
  return option.first == SOL_SOCKET &&
         (option.second == SO_RCVTIMEO || option.second == SO_SNDTIMEO);
}

void ApplyTcpOption(TcpSocket& socket, const std::pair<int, int>& option,
                    int value) {
  TcpSocket::Timeouts timeouts = socket.timeouts();
  if (option == std::pair(SOL_SOCKET, SO_KEEPALIVE)) {
    timeouts.keep_alive = value != 0;
  } else if (option.first != IPPROTO_TCP || value < 0) {
    return;
  } else if (option.second == TCP_USER_TIMEOUT) {
    timeouts.unacknowledged = Milliseconds(value);
  } else if (option.second == TCP_KEEPIDLE) {
    timeouts.keep_alive_idle = Seconds(std::clamp(value, 1, 32767));
  } else if (option.second == TCP_KEEPINTVL) {
    timeouts.keep_alive_interval = Seconds(std::clamp(value, 1, 32767));
  } else if (option.second == TCP_KEEPCNT) {
    timeouts.keep_alive_probes = std::clamp(value, 1, 127);
  }
  socket.SetTimeouts(timeouts);
}

CallOutcome SetSocketOption(SystemCall& call) {
  const OpenFile file = call.Open(call.int_argument(0));
  auto* const socket = file.As<SocketFile>();
  const std::pair option(call.int_argument(1), call.int_argument(2));
  if (socket == nullptr || IsTimeoutOption(option)) return kPassToKernel;
  if (option == std::pair<int, int>(IPPROTO_IP, IP_ADD_MEMBERSHIP)) {
    return call.Unsupported("to join a multicast group");
  }
  const auto size = static_cast<socklen_t>(call.argument(4));
  if (size > kSocketOptionBytesMax) return Return(-EINVAL);
  socket->options[option] = call.GetBytes(call.argument(3), size);
  if (auto* const tcp = file.As<TcpFile>();
      tcp != nullptr && size == sizeof(int)) {
    ApplyTcpOption(tcp->socket(), option, call.Get<int>(call.argument(3)));
  }
  return Return(0);
}

// Returns the value of an option at the level SOL_SOCKET that was not set.
int DefaultSocketOption(const OpenFile& file, int name) {
  SocketFile& socket = *file.As<SocketFile>();
  switch (name) {
    case SO_ERROR:
      return socket.TakeError(file.fd.get());
    case SO_TYPE:
      return socket.IsStream() ? SOCK_STREAM : SOCK_DGRAM;
    case SO_DOMAIN:
      return AF_INET;
    case SO_PROTOCOL:
      return socket.IsStream() ? IPPROTO_TCP : IPPROTO_UDP;
    case SO_ACCEPTCONN:
      return static_cast<int>(socket.IsStream() &&
                              file.As<TcpFile>()->socket().state() ==
                                  TcpSocket::State::kListening);
    case SO_RCVBUF:
    case SO_SNDBUF:
      return kDefaultSocketBufferBytes;
    default:
      return 0;
  }
}

CallOutcome GetSocketOption(SystemCall& call) {
  const OpenFile file = call.Open(call.int_argument(0));
  auto* const socket = file.As<SocketFile>();
  const std::pair option(call.int_argument(1), call.int_argument(2));
  if (socket == nullptr || IsTimeoutOption(option)) return kPassToKernel;
  const size_t size = std::min<size_t>(call.Get<socklen_t>(call.argument(4)),
                                       kSocketOptionBytesMax);
  std::string value(size, '\0');
  if (const auto set = socket->options.find(option);
      set != socket->options.end()) {
    value = set->second.substr(0, size);
  } else if (option == std::pair<int, int>(IPPROTO_IP, IP_OPTIONS)) {
    value.clear();
  } else if (option.first == SOL_SOCKET && option.second != SO_LINGER) {
    const int number = DefaultSocketOption(file, option.second);
    value.assign(reinterpret_cast<const char*>(&number),
                 std::min(size, sizeof(number)));
  }
  call.PutBytes(call.argument(3), value);
  call.Put(call.argument(4), static_cast<socklen_t>(value.size()));
  return Return(0);
}

}  // namespace

absl::Span<const CallHandler> SocketCalls() {
  static constexpr CallHandler kHandlers[] = {
      {SYS_accept, AcceptConnection},
      {SYS_accept4, AcceptConnection},
      {SYS_bind, BindSocket},
      {SYS_connect, ConnectSocket},
      {SYS_getpeername, GetSocketName},
      {SYS_getsockname, GetSocketName},
      {SYS_getsockopt, GetSocketOption},
      {SYS_listen, ListenOnSocket},
      {SYS_setsockopt, SetSocketOption},
      {SYS_shutdown, ShutDownSocket},
      {SYS_socket, CreateSocket},
  };
  return kHandlers;
}

}  // namespace jaco::sim
