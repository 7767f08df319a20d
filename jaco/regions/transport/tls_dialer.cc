#include "jaco/regions/transport/tls_dialer.h"

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <utility>

#include "jaco/base/error.h"
#include "jaco/base/host_port.h"
#include "jaco/net/http/http_stream.h"
#include "jaco/net/peer/peer_lookup.h"
#include "jaco/net/tcp_listen.h"

namespace jaco::regions {
namespace {

namespace asio = boost::asio;
using boost::system::error_code;

// One attempt to connect, to each of a name's addresses in turn.
class TlsDial : public std::enable_shared_from_this<TlsDial> {
 public:
  TlsDial(asio::io_context& context, std::shared_ptr<asio::ssl::context> tls,
          server::Reply<std::shared_ptr<env::ClientStream>> reply)
      : context_(context),
        tls_(std::move(tls)),
        reply_(std::move(reply)),
        socket_(context),
        deadline_(context) {}

  void Start(const std::string& address) {
    const auto target = ParseHostPort(address);
    if (!target.ok()) return Fail(target.status().message());
    net::LookUpPeer(context_, target->host, target->port,
                    [self = shared_from_this()](
                        const absl::StatusOr<net::PeerEndpoints>& found) {
                      if (!found.ok())
                        return self->Fail(found.status().message());
                      self->endpoints_ = *found;
                      self->ConnectNext("the name has no address");
                    });
  }

 private:
  void ConnectNext(const std::string& last_error) {
    if (endpoints_.empty()) return Fail(last_error);
    error_code error;
    const asio::ip::tcp::endpoint endpoint(
        asio::ip::make_address(endpoints_.front().host, error),
        endpoints_.front().port);
    endpoints_.pop_front();
    socket_.close(error);
    deadline_.expires_after(std::chrono::seconds(endpoints_.empty() ? 4 : 1));
    deadline_.async_wait([self = shared_from_this()](error_code cancelled) {
      if (!cancelled) self->socket_.close(cancelled);
    });
    socket_.async_connect(endpoint,
                          [self = shared_from_this()](error_code result) {
                            self->OnConnected(result);
                          });
  }

  void OnConnected(error_code error) {
    deadline_.cancel();
    if (error == asio::error::operation_aborted ||
        (!error && !socket_.is_open()))
      return ConnectNext("it does not respond");
    if (error) return ConnectNext(error.message());
    socket_.set_option(asio::ip::tcp::no_delay(true), error);
    const auto stream = std::make_shared<net::HttpStream>(
        net::HttpSocket(std::move(socket_)), tls_);
    stream->SetTimeout(Seconds(4));
    stream->HandshakeAsClient(
        [self = shared_from_this(), stream](const absl::Status& status) {
          if (!status.ok())
            return self->Fail("TLS: " + std::string(status.message()));
          stream->ClearTimeout();
          self->reply_(std::shared_ptr<env::ClientStream>(stream));
        });
  }

  void Fail(absl::string_view why) {
    reply_(MakeError(ErrorCode::kPeerUnreachable, why));
  }

  asio::io_context& context_;
  const std::shared_ptr<asio::ssl::context> tls_;
  server::Reply<std::shared_ptr<env::ClientStream>> reply_;
  net::PeerEndpoints endpoints_;
  net::TcpSocket socket_;
  asio::steady_timer deadline_;
};

}  // namespace

void TlsDialer::Dial(const std::string& address,
                     server::Reply<std::shared_ptr<env::ClientStream>> reply) {
  if (tls_ == nullptr) {
    tls_ =
        std::make_shared<asio::ssl::context>(asio::ssl::context::tlsv13_client);
  }
  asio::post(context_, [dial = std::make_shared<TlsDial>(context_, tls_,
                                                         std::move(reply)),
                        address] { dial->Start(address); });
}

}  // namespace jaco::regions
