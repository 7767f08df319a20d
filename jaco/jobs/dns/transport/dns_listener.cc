#include "jaco/jobs/dns/transport/dns_listener.h"

#include <netinet/in.h>
#include <sys/socket.h>

#include <boost/asio/ip/udp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/write.hpp>
#include <chrono>
#include <list>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/jobs/dns/dns_message.h"
#include "jaco/net/tcp_listen.h"

namespace jaco::jobs {
namespace {

namespace asio = boost::asio;
using boost::system::error_code;

// After this many datagrams the listener yields to other work on the event
// loop.
constexpr int kDatagramsInTurnMax = 16;
constexpr std::chrono::milliseconds kDnsAcceptPause(100);

// Makes the response come from the address that the query was sent to, through
// any interface.
void AnswerFromAskedAddress(msghdr* message) {
  cmsghdr* const header = CMSG_FIRSTHDR(message);
  if (header == nullptr) return;
  if (header->cmsg_level == IPPROTO_IP) {
    reinterpret_cast<in_pktinfo*>(CMSG_DATA(header))->ipi_ifindex = 0;
  } else {
    reinterpret_cast<in6_pktinfo*>(CMSG_DATA(header))->ipi6_ifindex = 0;
  }
}

// The sender of a datagram, and the address that it was sent to.
struct DatagramPath {
  msghdr Message(iovec* text) {
    return {.msg_name = sender.data(),
            .msg_namelen = sender_bytes,
            .msg_iov = text,
            .msg_iovlen = 1,
            .msg_control = asked,
            .msg_controllen = asked_bytes};
  }

  asio::ip::udp::endpoint sender;
  socklen_t sender_bytes = sizeof(sockaddr_in6);
  alignas(cmsghdr) char asked[CMSG_SPACE(sizeof(in6_pktinfo))] = {};
  size_t asked_bytes = sizeof(asked);
};

}  // namespace

class DnsListener::Sockets : public std::enable_shared_from_this<Sockets> {
 public:
  Sockets(asio::io_context& io, DnsHandler handler)
      : handler_(std::move(handler)), acceptor_(io), pause_(io), udp_(io) {}

  absl::StatusOr<uint16_t> Listen(absl::string_view host_port) {
    auto port = net::Listen(host_port, acceptor_);
    if (!port.ok()) return port;
    const asio::ip::udp::endpoint place(
        net::ParseListener(host_port)->address(), *port);
    error_code error;
    udp_.open(place.protocol(), error);
    if (!error) udp_.bind(place, error);
    if (error) {
      return absl::FailedPreconditionError(absl::StrCat(
          "cannot listen on ", host_port, " for UDP: ", error.message()));
    }
    const int on = 1;
    const bool is_v6 = place.address().is_v6();
    setsockopt(udp_.native_handle(), is_v6 ? IPPROTO_IPV6 : IPPROTO_IP,
               is_v6 ? IPV6_RECVPKTINFO : IP_PKTINFO, &on, sizeof(on));
    Accept();
    AnswerDatagrams();
    return port;
  }

  void Close() {
    while (!connections_.empty()) Drop(*connections_.front());
  }

 private:
  struct Connection {
    explicit Connection(asio::ip::tcp::socket accepted)
        : socket(std::move(accepted)), timer(socket.get_executor()) {}

    asio::ip::tcp::socket socket;
    asio::steady_timer timer;
    std::string bytes;
  };
  using Link = std::shared_ptr<Connection>;
  using Step = void (Sockets::*)(const Link&);

  // Returns a handler that runs `step`, or drops the connection after an error.
  auto Then(const Link& link, Step step) {
    return [weak = weak_from_this(), link, step](error_code error, size_t) {
      const auto self = weak.lock();
      if (self == nullptr || !link->socket.is_open()) return;
      error ? self->Drop(*link) : ((*self).*step)(link);
    };
  }

  auto Then(void (Sockets::*step)()) {
    return [weak = weak_from_this(), step](auto&&...) {
      if (const auto self = weak.lock()) ((*self).*step)();
    };
  }

  void AnswerDatagrams() {
    for (int i = 0; i < kDatagramsInTurnMax; ++i) {
      if (AnswerDatagram()) continue;
      return udp_.async_wait(asio::socket_base::wait_read,
                             Then(&Sockets::AnswerDatagrams));
    }
    asio::post(udp_.get_executor(), Then(&Sockets::AnswerDatagrams));
  }

  // Answers one datagram. Returns false if none is pending.
  bool AnswerDatagram() {
    char bytes[kQueryBytesMax];
    iovec text = {bytes, sizeof(bytes)};
    DatagramPath path;
    msghdr message = path.Message(&text);
    const ssize_t size = recvmsg(udp_.native_handle(), &message, MSG_DONTWAIT);
    if (size < 0) return false;
    AnswerFromAskedAddress(&message);
    path.sender_bytes = message.msg_namelen;
    path.asked_bytes = message.msg_controllen;
    handler_({.message = {bytes, static_cast<size_t>(size)},
              .client = path.sender.address().to_string()},
             [weak = weak_from_this(), path](std::string answer) {
               if (const auto self = weak.lock())
                 self->SendDatagram(path, answer);
             });
    return true;
  }

  void SendDatagram(DatagramPath path, std::string& answer) {
    if (answer.empty()) return;
    iovec text = {answer.data(), answer.size()};
    const msghdr message = path.Message(&text);
    sendmsg(udp_.native_handle(), &message, MSG_DONTWAIT);
  }

  void Accept() {
    acceptor_.async_accept(
        [weak = weak_from_this()](error_code error, auto socket) {
          if (const auto self = weak.lock()) {
            self->OnAccepted(error, std::move(socket));
          }
        });
  }

  void OnAccepted(error_code error, asio::ip::tcp::socket socket) {
    if (error) {
      pause_.expires_after(kDnsAcceptPause);
      return pause_.async_wait(Then(&Sockets::Accept));
    }
    if (connections_.size() == kConnectionsMax) Drop(*connections_.front());
    socket.set_option(asio::ip::tcp::no_delay(true), error);
    ReadLength(std::make_shared<Connection>(std::move(socket)));
    Accept();
  }

  void ReadLength(const Link& link) {
    connections_.remove(link);
    connections_.push_back(link);
    link->timer.expires_after(
        std::chrono::nanoseconds(kIdleTimeout.nanoseconds()));
    link->timer.async_wait([weak = weak_from_this(), link](error_code error) {
      if (const auto self = weak.lock(); self && !error) self->Drop(*link);
    });
    Read(link, 2, &Sockets::ReadQuery);
  }

  void ReadQuery(const Link& link) {
    const size_t size = static_cast<unsigned char>(link->bytes[0]) << 8 |
                        static_cast<unsigned char>(link->bytes[1]);
    if (size > kQueryBytesMax) return Drop(*link);
    Read(link, size, &Sockets::HandleQuery);
  }

  void Read(const Link& link, size_t size, Step step) {
    link->bytes.resize(size);
    asio::async_read(link->socket, asio::buffer(link->bytes), Then(link, step));
  }

  void HandleQuery(const Link& link) {
    error_code error;
    const auto client = link->socket.remote_endpoint(error).address();
    handler_({link->bytes, /*over_tcp=*/true, client.to_string()},
             [weak = weak_from_this(), link](const std::string& answer) {
               if (const auto self = weak.lock())
                 self->WriteAnswer(link, answer);
             });
  }

  void WriteAnswer(const Link& link, const std::string& answer) {
    if (answer.empty()) return Drop(*link);
    link->bytes = DnsNumber(answer.size()) + answer;
    asio::async_write(link->socket, asio::buffer(link->bytes),
                      Then(link, &Sockets::ReadLength));
  }

  // Closes the connection. Pending handlers keep the object alive until they
  // have run.
  void Drop(Connection& connection) {
    error_code ignored;
    connection.socket.close(ignored);
    connection.timer.cancel();
    connections_.remove_if(
        [gone = &connection](const Link& link) { return link.get() == gone; });
  }

  DnsHandler handler_;
  net::TcpAcceptor acceptor_;
  asio::steady_timer pause_;
  asio::ip::udp::socket udp_;
  std::list<Link> connections_;  // ordered by the time of the last response
};

DnsListener::DnsListener(asio::io_context& io, DnsZone* zone)
    : DnsListener(io, [zone](const DnsRequest& request, DnsReply reply) {
        reply(zone->Answer(request.message, request.over_tcp));
      }) {}

DnsListener::DnsListener(asio::io_context& io, DnsHandler handler)
    : sockets_(std::make_shared<Sockets>(io, std::move(handler))) {}

DnsListener::~DnsListener() { sockets_->Close(); }

absl::StatusOr<uint16_t> DnsListener::Listen(absl::string_view host_port) {
  return sockets_->Listen(host_port);
}

}  // namespace jaco::jobs
