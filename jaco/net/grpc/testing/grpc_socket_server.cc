#include "jaco/net/grpc/testing/grpc_socket_server.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "jaco/base/check.h"

namespace jaco::net {
namespace {

constexpr size_t kReadBytes = 64 << 10;
constexpr size_t kWriteBytes = 256 << 10;
constexpr int kEventsMax = 256;

}  // namespace

struct GrpcSocketServer::Connection {
  Connection(int fd, const GrpcSessionOptions* options)
      : socket(fd), session(options) {}
  ~Connection() { close(socket); }

  const int socket;
  GrpcSession session;
  std::string unsent;  // left over when the socket was full
  bool closed = false;
};

GrpcSocketServer::GrpcSocketServer(const GrpcSessionOptions* options,
                                   Serve serve)
    : options_(options),
      serve_(std::move(serve)),
      listener_(socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0)),
      epoll_(epoll_create1(0)),
      in_(kReadBytes) {
  JACO_CHECK(listener_ >= 0 && epoll_ >= 0);
  sockaddr_in address = {};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  socklen_t size = sizeof(address);
  auto* any = reinterpret_cast<sockaddr*>(&address);
  JACO_CHECK(bind(listener_, any, size) == 0);
  JACO_CHECK(listen(listener_, SOMAXCONN) == 0);
  JACO_CHECK(getsockname(listener_, any, &size) == 0);
  port_ = ntohs(address.sin_port);
  epoll_event event = {.events = EPOLLIN, .data = {.fd = listener_}};
  JACO_CHECK(epoll_ctl(epoll_, EPOLL_CTL_ADD, listener_, &event) == 0);
}

GrpcSocketServer::~GrpcSocketServer() {
  close(listener_);
  close(epoll_);
}

void GrpcSocketServer::Watch(const Connection& connection,
                             int operation) const {
  epoll_event event = {};
  event.events = connection.unsent.empty() ? EPOLLIN : EPOLLIN | EPOLLOUT;
  event.data.fd = connection.socket;
  JACO_CHECK(epoll_ctl(epoll_, operation, connection.socket, &event) == 0);
}

void GrpcSocketServer::Accept() {
  const int fd = accept4(listener_, nullptr, nullptr, SOCK_NONBLOCK);
  if (fd < 0) return;
  const int on = 1;
  setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
  auto& connection = connections_[fd];
  connection = std::make_unique<Connection>(fd, options_);
  Watch(*connection, EPOLL_CTL_ADD);
}

void GrpcSocketServer::Read(Connection* connection) {
  const ssize_t size = read(connection->socket, in_.data(), in_.size());
  ++reads_;
  if (size < 0 && errno == EAGAIN) return;
  GrpcSession* session = &connection->session;
  if (size <= 0 ||
      !session->Feed({in_.data(), static_cast<size_t>(size)}).ok()) {
    connection->closed = true;
    return;
  }
  for (GrpcEvent& event : session->TakeEvents()) {
    serve_(std::move(event), session);
  }
}

void GrpcSocketServer::Write(Connection* connection) {
  const bool was_full = !connection->unsent.empty();
  out_ = std::exchange(connection->unsent, {});
  if (!was_full) connection->session.Drain(kWriteBytes, &out_);
  if (!out_.empty()) {
    const ssize_t size = send(connection->socket, out_.data(), out_.size(),
                              MSG_NOSIGNAL | MSG_DONTWAIT);
    ++writes_;
    if (size < 0 && errno != EAGAIN) connection->closed = true;
    connection->unsent = out_.substr(std::max<ssize_t>(size, 0));
  }
  const bool is_full = !connection->unsent.empty();
  if (is_full != was_full) Watch(*connection, EPOLL_CTL_MOD);
  if (!is_full && connection->session.done()) connection->closed = true;
}

void GrpcSocketServer::Turn(int timeout_ms) {
  epoll_event events[kEventsMax];
  const int count = epoll_wait(epoll_, events, kEventsMax, timeout_ms);
  for (int i = 0; i < count; ++i) {
    if (events[i].data.fd == listener_) {
      Accept();
      continue;
    }
    Connection* connection = connections_.at(events[i].data.fd).get();
    if ((events[i].events & (EPOLLIN | EPOLLHUP | EPOLLERR)) != 0) {
      Read(connection);
    }
    // Loop, because the pending output may not fit in one write.
    do {
      if (!connection->closed) Write(connection);
    } while (!connection->closed && connection->unsent.empty() &&
             connection->session.wants_to_send());
    if (connection->closed) connections_.erase(connection->socket);
  }
}

}  // namespace jaco::net
