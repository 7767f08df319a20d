#include "jaco/agent/copier/peer_calls.h"

#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "jaco/agent/copier/copier.pb.h"
#include "jaco/agent/copier/tls_tunnel.h"
#include "jaco/agent/copier/worker.h"
#include "jaco/base/time.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/errno_status.h"
#include "jaco/env/posix/posix_clock.h"
#include "jaco/net/tcp_listen.h"

namespace jaco::agent::copier {
namespace {

constexpr size_t kFrameBytesMax = 4 << 20;
// A peer may have to flush its disk or to wait for another pause.
constexpr Duration kFrameTimeout = Seconds(3600);
constexpr Duration kConnectTimeout = Seconds(5);
constexpr Duration kPeerTimeout = Seconds(30);
constexpr Duration kReconnectPauseMin = Milliseconds(10);
constexpr Duration kReconnectPauseMax = Milliseconds(500);

// Sends or receives all of `bytes`, depending on `event`.
absl::Status Transfer(const Worker& worker, int socket, int16_t event,
                      std::string& bytes) {
  for (size_t done = 0; done < bytes.size();) {
    const absl::Status ready = worker.Await(socket, event, kFrameTimeout);
    if (!ready.ok()) return ready;
    const size_t left = bytes.size() - done;
    const ssize_t size = event == POLLIN ? recv(socket, &bytes[done], left, 0)
                                         : send(socket, &bytes[done], left,
                                                MSG_DONTWAIT | MSG_NOSIGNAL);
    if (size <= 0)
      return absl::UnavailableError("lost the connection to node " +
                                    worker.step().peer().name());
    done += static_cast<size_t>(size);
  }
  return absl::OkStatus();
}

absl::StatusOr<env::Descriptor> ConnectTo(const Worker& worker,
                                          const std::string& address) {
  const auto endpoint = net::ParseListener(address);
  if (!endpoint.ok()) return endpoint.status();
  env::Descriptor tcp(socket(endpoint->protocol().family(),
                             SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!tcp.ok()) return env::ErrnoStatus("create", "a socket", errno);
  int error = connect(tcp.get(), endpoint->data(),
                      static_cast<socklen_t>(endpoint->size())) == 0
                  ? 0
                  : errno;
  if (error == EINPROGRESS) {
    const absl::Status ready =
        worker.Await(tcp.get(), POLLOUT, kConnectTimeout);
    if (!ready.ok()) return ready;
    socklen_t size = sizeof(error);
    getsockopt(tcp.get(), SOL_SOCKET, SO_ERROR, &error, &size);
  }
  if (error != 0) return absl::UnavailableError(env::ErrnoText(error));
  return tcp;
}

absl::StatusOr<Tunnel> CallOnce(const Worker& worker,
                                const PeerRequest& request) {
  const jobs::TransferPeer& peer = worker.step().peer();
  auto tcp = ConnectTo(worker, peer.address());
  if (!tcp.ok()) return tcp.status();
  auto tunnel = Tunnel::Open(worker, *std::move(tcp), false, {peer.key()});
  absl::Status status = tunnel.status();
  if (status.ok()) status = SendFrame(worker, tunnel->fd(), request);
  if (status.ok()) status = worker.Await(tunnel->fd(), POLLIN, kPeerTimeout);
  if (status.ok()) status = ReceiveResponse(worker, tunnel->fd()).status();
  if (!status.ok()) return status;
  return tunnel;
}

}  // namespace

absl::Status SendFrame(const Worker& worker, int socket,
                       const google::protobuf::MessageLite& message) {
  std::string bytes;
  const size_t size = message.ByteSizeLong();
  for (const int shift : {24, 16, 8, 0})
    bytes.push_back(static_cast<char>(size >> shift));
  message.AppendToString(&bytes);
  return Transfer(worker, socket, POLLOUT, bytes);
}

absl::Status ReceiveFrame(const Worker& worker, int socket,
                          google::protobuf::MessageLite& message) {
  std::string bytes(4, '\0');
  absl::Status status = Transfer(worker, socket, POLLIN, bytes);
  if (!status.ok()) return status;
  size_t size = 0;
  for (const char byte : bytes) size = size << 8 | static_cast<uint8_t>(byte);
  if (size <= kFrameBytesMax) {
    bytes.resize(size);
    status = Transfer(worker, socket, POLLIN, bytes);
    if (!status.ok() || message.ParseFromString(bytes)) return status;
  }
  return absl::InvalidArgumentError("the other node sent an invalid message");
}

absl::StatusOr<PeerResponse> ReceiveResponse(const Worker& worker, int socket) {
  PeerResponse response;
  const absl::Status status = ReceiveFrame(worker, socket, response);
  if (!status.ok()) return status;
  if (response.code() == 0) return response;
  return absl::Status(static_cast<absl::StatusCode>(response.code()),
                      response.error());
}

absl::StatusOr<Tunnel> CallPeer(const Worker& worker, PeerRequest::Kind kind,
                                const std::vector<std::string>& directories) {
  PeerRequest request;
  request.set_operation_id(worker.step().operation_id());
  request.set_kind(kind);
  request.mutable_directories()->Assign(directories.begin(), directories.end());
  const env::PosixClock clock;
  const Instant deadline = clock.Now() + kPeerTimeout;
  for (Duration pause = kReconnectPauseMin;;
       pause = std::min(pause * 2, kReconnectPauseMax)) {
    auto tunnel = CallOnce(worker, request);
    if (tunnel.ok() || absl::IsFailedPrecondition(tunnel.status()))
      return tunnel;
    if (const absl::Status slept = worker.Sleep(pause); !slept.ok())
      return slept;
    if (clock.Now() < deadline) continue;
    const jobs::TransferPeer& peer = worker.step().peer();
    return absl::FailedPreconditionError(
        absl::StrCat("cannot reach node ", peer.name(), " at ", peer.address(),
                     " from node ", worker.order().node_name(), ": ",
                     tunnel.status().message(),
                     "; check that its agent runs and that this TCP port "
                     "(agent_transfer_port) is open"));
  }
}

}  // namespace jaco::agent::copier
