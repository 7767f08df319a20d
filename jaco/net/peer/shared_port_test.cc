#include "jaco/net/peer/shared_port.h"

#include <gtest/gtest.h>
#include <openssl/ssl.h>

#include <boost/asio/ssl/context.hpp>
#include <chrono>
#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "jaco/net/peer_protocol/frame_reader.h"
#include "jaco/net/pki/openssl_handles.h"

namespace jaco::net {
namespace {

std::string ClientHello(const std::string& name, absl::string_view alpn) {
  boost::asio::ssl::context context(boost::asio::ssl::context::tlsv13);
  const SslPtr ssl(SSL_new(context.native_handle()));
  SSL_set_bio(ssl.get(), BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
  SSL_set_tlsext_host_name(ssl.get(), name.c_str());
  SSL_set_alpn_protos(ssl.get(),
                      reinterpret_cast<const unsigned char*>(alpn.data()),
                      alpn.size());
  SSL_connect(ssl.get());
  std::string bytes(BIO_ctrl_pending(SSL_get_wbio(ssl.get())), '\0');
  BIO_read(SSL_get_wbio(ssl.get()), bytes.data(),
           static_cast<int>(bytes.size()));
  return bytes;
}

TEST(ClientHelloTest, NamesTheProtocol) {
  const std::string raft = ClientHello(EncodeStart({.start = 1}), "");
  EXPECT_EQ(ClassifyClientHello(raft), PortProtocol::kRaft);
  EXPECT_EQ(ClassifyClientHello(ClientHello("a", kPeerCertificateAlpn)),
            PortProtocol::kPeerCertificate);
  EXPECT_EQ(ClassifyClientHello(ClientHello("a.jaco", "\x02h2")),
            PortProtocol::kApi);
  EXPECT_EQ(ClassifyClientHello("G"), PortProtocol::kApi);
  for (size_t size = 0; size < raft.size(); ++size) {
    EXPECT_EQ(ClassifyClientHello(raft.substr(0, size)), std::nullopt);
  }
}

TEST(SharedPortTest, PassesOnASplitHelloAmongSilentConnections) {
  namespace asio = boost::asio;
  const std::string hello = ClientHello(EncodeStart({.start = 1}), "");
  asio::io_context context;
  std::optional<PortProtocol> passed;
  // The logger is used only if accepting fails.
  SharedPort port(context, nullptr,
                  [&](PortProtocol protocol, TcpSocket socket) {
                    passed = protocol;
                    EXPECT_EQ(socket.available(), hello.size());
                    context.stop();
                  });
  const asio::ip::tcp::endpoint at(asio::ip::address_v4::loopback(),
                                   port.Listen("127.0.0.1:0").value());
  std::vector<TcpSocket> clients;
  while (clients.size() <= SharedPort::kPendingMax) {
    clients.emplace_back(context).connect(at);
  }
  clients.back().send(asio::buffer(hello, 9));
  context.run_for(std::chrono::milliseconds(30));
  EXPECT_EQ(passed, std::nullopt);
  clients.back().send(asio::buffer(hello) + 9);
  context.run_for(std::chrono::seconds(20));
  ASSERT_EQ(passed, PortProtocol::kRaft);
  char byte = 0;
  boost::system::error_code error;
  clients.front().receive(asio::buffer(&byte, 1), 0, error);
  EXPECT_EQ(error, asio::error::eof);
}

}  // namespace
}  // namespace jaco::net
