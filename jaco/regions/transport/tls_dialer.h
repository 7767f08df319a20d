// Opens the TLS connections on which links run.

#ifndef JACO_JACO_REGIONS_TRANSPORT_TLS_DIALER_H_
#define JACO_JACO_REGIONS_TRANSPORT_TLS_DIALER_H_

#include <boost/asio/io_context.hpp>
#include <boost/asio/ssl/context.hpp>
#include <memory>
#include <string>

#include "jaco/regions/link/link_host.h"

namespace jaco::regions {

// Uses TLS 1.3, whose channel binding is unique to a connection. It does not
// check the server's certificate, because the link then has the server sign
// that binding with its region's key. Regions can thus replace their CAs
// freely.
class TlsDialer final : public LinkDialer {
 public:
  // `context` must outlive the dialer and its streams.
  explicit TlsDialer(boost::asio::io_context& context) : context_(context) {}

  void Dial(const std::string& address,
            server::Reply<std::shared_ptr<env::ClientStream>> reply) override;

 private:
  boost::asio::io_context& context_;
  std::shared_ptr<boost::asio::ssl::context> tls_;  // Created on first use.
};

}  // namespace jaco::regions

#endif  // JACO_JACO_REGIONS_TRANSPORT_TLS_DIALER_H_
