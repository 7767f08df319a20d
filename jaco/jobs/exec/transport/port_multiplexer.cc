#include "jaco/jobs/exec/transport/port_multiplexer.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <map>
#include <utility>

namespace jaco::jobs {
namespace {

enum class PortMessage : char {
  kReady = 'y',
  kOpen = 'o',    // The number is the index of the port.
  kData = 'd',    // The number is the size of the data that follows.
  kEnd = 'e',     // The sender will send no more data.
  kCredit = 'c',  // The sender has delivered this many bytes.
  kReset = 'r',   // Like kData, with the reason, which may be empty.
};

// The kind, and two big-endian words: the connection and a number.
constexpr size_t kPortHeaderBytes = 9;
constexpr size_t kPortReadBytes = 64 << 10;
// Connections are not read while this much waits for the other end.
constexpr size_t kUnsentDataBytesMax = 256 << 10;
// Only an end that sends without ever reading gets this far.
constexpr size_t kUnsentBytesMax = 4 << 20;

uint32_t WordAt(absl::string_view bytes, size_t offset) {
  uint32_t word = 0;
  memcpy(&word, &bytes[offset], sizeof(word));
  return ntohl(word);
}

// One TCP connection. Until both directions have ended, closing it resets it,
// so that the peer does not take a part of the data for all of it.
struct ForwardedConnection {
  ~ForwardedConnection() {
    if (IsFinished()) ResetOnClose(false);
  }

  void ResetOnClose(bool resets) const {
    const linger value = {.l_onoff = resets ? 1 : 0, .l_linger = 0};
    setsockopt(socket.get(), SOL_SOCKET, SO_LINGER, &value, sizeof(value));
  }
  bool IsFinished() const { return sent_end && shut_down; }
  void Use(env::Descriptor next) {
    socket = std::move(next);
    ResetOnClose(true);
    const int on = 1;
    setsockopt(socket.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
  }

  env::Descriptor socket;
  size_t port = 0;
  size_t addresses_tried = 0;
  bool connecting = false;
  std::string undelivered;
  size_t credit = kForwardWindowBytes;  // How much may be sent.
  bool sent_end = false;
  bool received_end = false;
  bool shut_down = false;
};

class PortMultiplexer {
 public:
  explicit PortMultiplexer(MultiplexerOptions options)
      : options_(std::move(options)) {}

  absl::Status Run() {
    fcntl(options_.in.get(), F_SETFL, O_NONBLOCK);
    fcntl(options_.out.get(), F_SETFL, O_NONBLOCK);
    if (!options_.targets.empty()) Send(PortMessage::kReady, 0, 0);
    while (connected_ && is_valid_) Step();
    return is_valid_ ? absl::OkStatus()
                     : absl::DataLossError("the forwarded stream is corrupt");
  }

 private:
  using Connection = ForwardedConnection;

  void Step() {
    std::vector<pollfd> entries = {
        {unsent_.size() < kUnsentBytesMax ? options_.in.get() : -1, POLLIN},
        {unsent_.empty() ? -1 : options_.out.get(), POLLOUT}};
    const bool accepts =
        is_ready_ && connections_.size() < kForwardedConnectionsMax;
    for (const env::Descriptor& listener : options_.listeners)
      entries.push_back({accepts ? listener.get() : -1, POLLIN});
    // Take turns at being the first, because that one may fill `unsent_`.
    std::vector<uint32_t> ids;
    ids.reserve(connections_.size());
    for (const auto& [id, connection] : connections_) ids.push_back(id);
    std::rotate(ids.begin(),
                std::upper_bound(ids.begin(), ids.end(), last_read_),
                ids.end());
    for (const uint32_t id : ids) entries.push_back(EntryOf(connections_[id]));
    poll(entries.data(), entries.size(), -1);
    auto entry = entries.begin() + 2;
    for (size_t port = 0; port < options_.listeners.size(); ++port) {
      if ((entry++)->revents != 0) Accept(port);
    }
    for (const uint32_t id : ids) {
      if ((entry++)->revents != 0) Advance(id);
    }
    if (entries[0].revents != 0) Receive();
    Flush();
  }

  bool MayRead(const Connection& connection) const {
    return !connection.sent_end && connection.credit > 0 &&
           unsent_.size() < kUnsentDataBytesMax;
  }

  pollfd EntryOf(const Connection& connection) const {
    const bool writes = connection.connecting ||
                        !connection.undelivered.empty() ||
                        connection.received_end != connection.shut_down;
    const int events =
        (MayRead(connection) ? POLLIN : 0) | (writes ? POLLOUT : 0);
    return {events == 0 ? -1 : connection.socket.get(),
            static_cast<int16_t>(events)};
  }

  void Accept(size_t port) {
    if (connections_.size() == kForwardedConnectionsMax) return;
    env::Descriptor socket(accept4(options_.listeners[port].get(), nullptr,
                                   nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC));
    if (!socket.ok()) return;
    while (connections_.contains(++last_id_)) continue;
    Connection& connection = connections_[last_id_];
    connection.Use(std::move(socket));
    connection.port = port;
    Send(PortMessage::kOpen, last_id_, port);
  }

  void Open(uint32_t id, size_t port) {
    is_valid_ = port < options_.targets.size() && !connections_.contains(id);
    if (!is_valid_) return;
    connections_[id].port = port;
    // The client may finish a connection, and open the next, before this end
    // has delivered all data.
    if (connections_.size() > 2 * kForwardedConnectionsMax)
      return Reset(id, "too many connections");
    ConnectToNext(id, EADDRNOTAVAIL);
  }

  // `error` is the errno of the previous address.
  void ConnectToNext(uint32_t id, int error) {
    Connection& connection = connections_[id];
    const std::vector<SocketAddress>& all = options_.targets[connection.port];
    connection.connecting = true;
    while (connection.addresses_tried < all.size()) {
      const SocketAddress& address = all[connection.addresses_tried++];
      connection.Use(env::Descriptor(
          socket(address.storage.ss_family,
                 SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)));
      if (connection.socket.ok() &&
          (connect(connection.socket.get(), address.get(), address.size) == 0 ||
           errno == EINPROGRESS))
        return;
      if (error != ECONNREFUSED) error = errno;
    }
    Reset(id, env::ErrnoText(error));
  }

  void Advance(uint32_t id) {
    Connection& connection = connections_[id];
    if (std::exchange(connection.connecting, false)) {
      int error = 0;
      socklen_t size = sizeof(error);
      getsockopt(connection.socket.get(), SOL_SOCKET, SO_ERROR, &error, &size);
      if (error != 0) return ConnectToNext(id, error);
    }
    if (!ReadFrom(id, connection) || !DeliverTo(id, connection))
      return Reset(id, "");
    if (connection.IsFinished()) connections_.erase(id);
  }

  // The next two methods return false if the connection is broken.
  bool ReadFrom(uint32_t id, Connection& connection) {
    if (!MayRead(connection)) return true;
    const ssize_t size = read(connection.socket.get(), space_.data(),
                              std::min(space_.size(), connection.credit));
    if (size < 0) return errno == EAGAIN;
    const auto bytes = static_cast<size_t>(size);
    last_read_ = id;
    connection.credit -= bytes;
    connection.sent_end = bytes == 0;
    Send(bytes == 0 ? PortMessage::kEnd : PortMessage::kData, id, bytes);
    unsent_.append(space_.data(), bytes);
    return true;
  }

  bool DeliverTo(uint32_t id, Connection& connection) {
    std::string& bytes = connection.undelivered;
    if (!bytes.empty()) {
      const ssize_t size = send(connection.socket.get(), bytes.data(),
                                bytes.size(), MSG_NOSIGNAL);
      if (size < 0) return errno == EAGAIN;
      bytes.erase(0, static_cast<size_t>(size));
      Send(PortMessage::kCredit, id, static_cast<size_t>(size));
    }
    if (bytes.empty() && connection.received_end &&
        !std::exchange(connection.shut_down, true))
      shutdown(connection.socket.get(), SHUT_WR);
    return true;
  }

  void Reset(uint32_t id, const std::string& reason) {
    connections_.erase(id);
    Send(PortMessage::kReset, id, reason.size());
    unsent_ += reason;
  }

  void Receive() {
    const ssize_t size = read(options_.in.get(), space_.data(), space_.size());
    if (size <= 0) {
      connected_ = size < 0 && errno == EAGAIN;
      return;
    }
    received_.append(space_.data(), static_cast<size_t>(size));
    absl::string_view rest = received_;
    while (is_valid_ && rest.size() >= kPortHeaderBytes) {
      const auto kind = static_cast<PortMessage>(rest[0]);
      const uint32_t number = WordAt(rest, 5);
      const bool has_data =
          kind == PortMessage::kData || kind == PortMessage::kReset;
      const size_t bytes = has_data ? number : 0;
      is_valid_ = bytes <= kPortReadBytes;
      if (!is_valid_ || rest.size() < kPortHeaderBytes + bytes) break;
      Handle(kind, WordAt(rest, 1), number,
             rest.substr(kPortHeaderBytes, bytes));
      rest.remove_prefix(kPortHeaderBytes + bytes);
    }
    received_.erase(0, received_.size() - rest.size());
  }

  void Handle(PortMessage kind, uint32_t id, uint32_t number,
              absl::string_view data) {
    if (kind == PortMessage::kOpen) return Open(id, number);
    if (kind == PortMessage::kReady && !std::exchange(is_ready_, true))
      return options_.on_ready();
    // This end may have reset or finished the connection already.
    const auto found = connections_.find(id);
    if (found == connections_.end()) return;
    Connection& connection = found->second;
    if (kind == PortMessage::kData) {
      connection.undelivered.append(data.data(), data.size());
      is_valid_ = connection.undelivered.size() <= kForwardWindowBytes;
    } else if (kind == PortMessage::kCredit) {
      connection.credit += number;
      is_valid_ = connection.credit <= kForwardWindowBytes;
    } else if (kind == PortMessage::kEnd) {
      connection.received_end = true;
    } else if (kind == PortMessage::kReset) {
      if (!data.empty()) options_.on_failure(connection.port, data);
      // A server may respond and then close without reading the request.
      DeliverTo(id, connection);
      connections_.erase(found);
    }
  }

  void Send(PortMessage kind, uint32_t id, size_t number) {
    const uint32_t words[] = {htonl(id), htonl(static_cast<uint32_t>(number))};
    unsent_.push_back(static_cast<char>(kind));
    unsent_.append(reinterpret_cast<const char*>(words), sizeof(words));
  }

  void Flush() {
    if (unsent_.empty()) return;
    const ssize_t size =
        write(options_.out.get(), unsent_.data(), unsent_.size());
    if (size >= 0) unsent_.erase(0, static_cast<size_t>(size));
    if (size < 0 && errno != EAGAIN) connected_ = false;
  }

  const MultiplexerOptions options_;
  std::map<uint32_t, Connection> connections_;
  std::string received_, unsent_;  // Encoded messages.
  std::array<char, kPortReadBytes> space_ = {};
  uint32_t last_id_ = 0;
  uint32_t last_read_ = 0;
  bool is_ready_ = false;
  bool connected_ = true;
  bool is_valid_ = true;
};

}  // namespace

std::optional<SocketAddress> SocketAddress::Parse(const std::string& host,
                                                  uint16_t port) {
  sockaddr_in v4 = {.sin_family = AF_INET, .sin_port = htons(port)};
  sockaddr_in6 v6 = {.sin6_family = AF_INET6, .sin6_port = htons(port)};
  SocketAddress address;
  if (inet_pton(AF_INET, host.c_str(), &v4.sin_addr) == 1) {
    address.size = sizeof(v4);
    memcpy(&address.storage, &v4, sizeof(v4));
  } else if (inet_pton(AF_INET6, host.c_str(), &v6.sin6_addr) == 1) {
    address.size = sizeof(v6);
    memcpy(&address.storage, &v6, sizeof(v6));
  } else {
    return std::nullopt;
  }
  return address;
}

absl::Status RunPortMultiplexer(MultiplexerOptions options) {
  return PortMultiplexer(std::move(options)).Run();
}

}  // namespace jaco::jobs
