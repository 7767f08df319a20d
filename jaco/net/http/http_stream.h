// The bytes of one HTTP connection. Internal to net.

#ifndef JACO_NET_HTTP_HTTP_STREAM_H_
#define JACO_NET_HTTP_HTTP_STREAM_H_

#include <boost/asio/generic/stream_protocol.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ssl/stream.hpp>
#include <boost/beast/core/basic_stream.hpp>
#include <boost/beast/core/rate_policy.hpp>
#include <boost/system/error_code.hpp>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/base/time.h"
#include "jaco/env/byte_stream.h"
#include "jaco/env/event_loop.h"
#include "jaco/net/pki/openssl_handles.h"
#include "jaco/net/tls/bootstrap_psk.h"

namespace jaco::net {

// Unix and TCP sockets alike.
using HttpSocket =
    boost::asio::basic_stream_socket<boost::asio::generic::stream_protocol,
                                     boost::asio::io_context::executor_type>;

// Plain or TLS; the time limits are those of the plain stream.
class HttpStream final : public env::ClientStream {
 public:
  using Plain =
      boost::beast::basic_stream<boost::asio::generic::stream_protocol,
                                 boost::asio::io_context::executor_type,
                                 boost::beast::unlimited_rate_policy>;

  HttpStream(HttpSocket socket, std::shared_ptr<boost::asio::ssl::context> tls)
      : context_(std::move(tls)), plain_(std::move(socket)) {
    if (context_ != nullptr) ssl_.emplace(plain_, *context_);
  }
  // Goes on after a handshake that was made elsewhere; plain text without one.
  HttpStream(HttpSocket socket, SslPtr secured) : plain_(std::move(socket)) {
    if (secured != nullptr) ssl_.emplace(plain_, secured.release());
  }

  bool secure() const override { return ssl_.has_value(); }
  // Null without TLS.
  SSL* ssl() { return ssl_ ? ssl_->native_handle() : nullptr; }
  // RFC 9266: of no other connection. Empty without TLS.
  std::string channel_binding() override {
    constexpr absl::string_view kLabel = "EXPORTER-Channel-Binding";
    std::string binding(32, '\0');
    if (!ssl_ || SSL_export_keying_material(
                     ssl_->native_handle(),
                     reinterpret_cast<unsigned char*>(binding.data()),
                     binding.size(), kLabel.data(), kLabel.size(), nullptr, 0,
                     /*use_context=*/1) != 1) {
      return "";
    }
    return binding;
  }
  // Whether the client has shown the bootstrap key.
  bool bootstrap_peer() override {
    return ssl_ && BootstrapPsk::IsUsedBy(ssl_->native_handle());
  }

  void Read(absl::Span<char> space, Done done) override;
  void Write(absl::Span<const absl::string_view> pieces, Done done) override;
  void Close() override;
  void SetTimeout(Duration timeout) override;
  void ClearTimeout() override;
  void Cancel() override;
  bool HasHungUp() override;
  void ShutDown(bool close_notify, env::Task done) override;
  void Handshake(absl::AnyInvocable<void(const absl::Status&)> done) override;
  // Performs the client's side of the handshake. Requires TLS.
  void HandshakeAsClient(absl::AnyInvocable<void(const absl::Status&)> done);

 private:
  // After a handshake that failed: whether the client has not begun one. What
  // is written from then on is plain text.
  bool GoesOnWithoutTls(boost::system::error_code error);
  // Whether the client has sent anything; true in plain text.
  bool heard() {
    return !ssl_ || BIO_number_read(SSL_get_rbio(ssl_->native_handle())) > 0;
  }

  std::shared_ptr<boost::asio::ssl::context> context_;  // has TLS callbacks
  Plain plain_;
  std::optional<boost::asio::ssl::stream<Plain&>> ssl_;
  bool shut_down_ = false;
};

}  // namespace jaco::net

#endif  // JACO_NET_HTTP_HTTP_STREAM_H_
