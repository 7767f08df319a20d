#include "jaco/cmd/sim/system/tracer/socket_files.h"

#include <sys/socket.h>

#include <algorithm>
#include <cerrno>

namespace jaco::sim {

using TcpState = TcpSocket::State;

int SocketFile::TakeError(int fd) {
  // The descriptor reports POLLERR until its own error is taken.
  int ignored = 0;
  socklen_t size = sizeof(ignored);
  getsockopt(fd, SOL_SOCKET, SO_ERROR, &ignored, &size);
  return socket().TakeError();
}

TcpFile::TcpFile(std::shared_ptr<TcpSocket> socket)
    : socket_(std::move(socket)) {
  socket_->SetObserver([this] { MarkChanged(); });
}

TcpFile::~TcpFile() {
  linger setting{};
  options[{SOL_SOCKET, SO_LINGER}].copy(reinterpret_cast<char*>(&setting),
                                        sizeof(setting));
  socket_->Close(/*abort=*/setting.l_onoff != 0 && setting.l_linger == 0);
}

void TcpFile::Update() {
  if (socket_->state() == TcpState::kBroken) {
    // The file then stays in the table until the node stops.
    return HangUp();
  }
  if (socket_->backlog() > 0 || Available() > announced_) MakeReadable();
  announced_ = Available();
  if (socket_->at_end() || is_input_shut_down_) EndInput();
  if (socket_->send_space() > 0 || socket_->is_shut_down()) MakeWritable();
}

long TcpFile::Connect(int fd, const SocketAddress& to) {
  switch (socket_->state()) {
    case TcpState::kIdle:
      if (const int error = socket_->Connect(to)) return -error;
      MakeUnwritable(fd);
      return -EINPROGRESS;
    case TcpState::kConnecting:
      return -EALREADY;
    case TcpState::kBroken:
      return socket_->has_error() ? -TakeError(fd) : -ECONNABORTED;
    default:
      return std::exchange(has_reported_connect_, true) ? -EISCONN : 0;
  }
}

long TcpFile::Send(int fd, absl::string_view data,
                   const std::optional<SocketAddress>& /*to*/) {
  if (socket_->has_error()) return -TakeError(fd);
  if (socket_->state() == TcpState::kConnecting) return -EAGAIN;
  if (socket_->state() != TcpState::kConnected || socket_->is_shut_down()) {
    return -EPIPE;
  }
  if (data.empty()) return 0;
  data = data.substr(0, socket_->send_space());
  socket_->Send(data);
  if (socket_->send_space() == 0) MakeUnwritable(fd);
  return data.empty() ? -EAGAIN : static_cast<long>(data.size());
}

long TcpFile::Receive(int fd, size_t size, bool peek, Received& received) {
  const TcpState state = socket_->state();
  if (state == TcpState::kIdle || state == TcpState::kListening)
    return -ENOTCONN;
  if (Available() == 0) {
    if (socket_->at_end() || size == 0) return 0;
    if (socket_->has_error()) return -TakeError(fd);
    return state == TcpState::kBroken || is_input_shut_down_ ? 0 : -EAGAIN;
  }
  received.data = std::string(socket_->received().substr(0, size));
  received.full_size = received.data.size();
  if (peek) return 0;
  socket_->Consume(received.data.size());
  announced_ -= std::min(announced_, received.data.size());
  if (Available() == 0) MakeUnreadable(fd);
  return 0;
}

std::shared_ptr<TcpSocket> TcpFile::Accept(int fd) {
  if (socket_->backlog() == 1) MakeUnreadable(fd);
  return socket_->Accept();
}

long TcpFile::ShutDown(int how) {
  if (socket_->state() != TcpState::kConnected &&
      socket_->state() != TcpState::kListening) {
    return -ENOTCONN;
  }
  if (socket_->state() == TcpState::kConnected) {
    if (how != SHUT_RD) socket_->ShutDown();
  } else if (how != SHUT_WR) {
    socket_->StopListening();
  }
  if (how != SHUT_WR) is_input_shut_down_ = true;
  Update();
  return 0;
}

UdpFile::UdpFile(std::shared_ptr<UdpSocket> socket)
    : socket_(std::move(socket)) {
  socket_->SetObserver([this] { MarkChanged(); });
}

void UdpFile::Update() {
  if (!socket_->received().empty() || socket_->has_error()) MakeReadable();
}

long UdpFile::Send(int fd, absl::string_view data,
                   const std::optional<SocketAddress>& to) {
  if (socket_->has_error()) return -TakeError(fd);
  const auto& destination = to.has_value() ? to : socket_->remote();
  if (!destination.has_value()) return -EDESTADDRREQ;
  const int error = socket_->SendTo(*destination, data);
  return error != 0 ? -error : static_cast<long>(data.size());
}

long UdpFile::Receive(int fd, size_t size, bool peek, Received& received) {
  auto& datagrams = socket_->received();
  long result = datagrams.empty() ? -EAGAIN : 0;
  if (socket_->has_error()) result = -TakeError(fd);
  if (result == 0) {
    const UdpSocket::Datagram& first = datagrams.front();
    received = {first.data.substr(0, size), first.data.size(), first.from};
    if (!peek) datagrams.pop_front();
  }
  if (datagrams.empty()) MakeUnreadable(fd);
  return result;
}

size_t UdpFile::Available() {
  const auto& datagrams = socket_->received();
  return datagrams.empty() ? 0 : datagrams.front().data.size();
}

}  // namespace jaco::sim
