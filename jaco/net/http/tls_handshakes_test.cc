#include "jaco/net/http/tls_handshakes.h"

#include <netinet/in.h>
#include <openssl/ssl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <boost/asio/buffer.hpp>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <chrono>
#include <csignal>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "jaco/kv/etcd/transport/etcd_tls.h"
#include "jaco/net/http/http_stream.h"
#include "jaco/net/pki/openssl_handles.h"
#include "jaco/net/tls/testing_authority.h"

namespace jaco::net {
namespace {

using boost::asio::ip::tcp;

class TlsHandshakesTest : public testing::Test {
 protected:
  TlsHandshakesTest() : acceptor_(loop_, tcp::endpoint(local_, 0)) {
    signal(SIGPIPE, SIG_IGN);  // as the real programs do
    UseTls(/*client_authorities=*/"");
  }

  void UseTls(const std::string& client_authorities) {
    const TlsCredentials server = authority_.For(1);
    tls_ = MakeEtcdTls({.key = server.key,
                        .certificates = server.certificates,
                        .client_authorities = client_authorities})
               .value();
  }

  // Connects and returns the client's socket. The server has started the
  // handshake.
  int Connect() {
    const int client = socket(AF_INET, SOCK_STREAM, 0);
    sockaddr_in address = {};
    address.sin_family = AF_INET;
    address.sin_port = htons(acceptor_.local_endpoint().port());
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    EXPECT_EQ(
        connect(client, reinterpret_cast<sockaddr*>(&address), sizeof(address)),
        0);
    handshakes_->Begin(acceptor_.accept(), *tls_,
                       [this](std::optional<TlsHandshakes::Secured> secured) {
                         if (!secured) {
                           ++failed_;
                         } else {
                           secured_.push_back(std::move(*secured));
                         }
                       });
    return client;
  }

  // Completes the handshake, sends `text` immediately and disconnects.
  static void Say(int client, const std::string& text,
                  const TlsCredentials& shown = {}) {
    SSL_CTX* const context = SSL_CTX_new(TLS_client_method());
    const SslPtr ssl(SSL_new(context));
    SSL_CTX_free(context);
    if (!shown.key.empty()) {
      SSL_use_certificate(ssl.get(),
                          ParseCertificates(shown.certificates)->front().get());
      SSL_use_PrivateKey(ssl.get(), ParseKey(shown.key)->get());
    }
    SSL_set_fd(ssl.get(), client);
    EXPECT_EQ(SSL_connect(ssl.get()), 1);
    EXPECT_EQ(SSL_write(ssl.get(), text.data(), static_cast<int>(text.size())),
              static_cast<int>(text.size()));
    close(client);
  }

  void RunUntil(size_t ended) {
    loop_.restart();
    const auto work = boost::asio::make_work_guard(loop_);
    while (secured_.size() + failed_ < ended) {
      ASSERT_GT(loop_.run_one_for(std::chrono::seconds(20)), 0U);
    }
  }

  std::string ReadAll(TlsHandshakes::Secured secured) {
    HttpStream stream(std::move(secured.socket), std::move(secured.ssl));
    std::string text;
    std::string buffer(100, '\0');
    bool ended = false;
    while (!ended) {
      stream.Read(absl::MakeSpan(buffer),
                  [&](const absl::StatusOr<size_t>& size) {
                    text.append(buffer, 0, size.value_or(0));
                    ended = !size.ok();
                  });
      loop_.restart();
      loop_.run();
    }
    return text;
  }

  const boost::asio::ip::address local_ =
      boost::asio::ip::address_v4::loopback();
  TestAuthority authority_;
  std::shared_ptr<boost::asio::ssl::context> tls_;
  boost::asio::io_context loop_;
  boost::asio::basic_socket_acceptor<tcp,
                                     boost::asio::io_context::executor_type>
      acceptor_;
  std::optional<TlsHandshakes> handshakes_{loop_};
  std::vector<TlsHandshakes::Secured> secured_;
  size_t failed_ = 0;
};

TEST_F(TlsHandshakesTest, LosesNothingThatTheClientSaysAtOnce) {
  const int client = Connect();
  std::thread thread([&] { Say(client, "the first words"); });
  RunUntil(1);
  thread.join();
  ASSERT_EQ(secured_.size(), 1U);
  EXPECT_EQ(ReadAll(std::move(secured_[0])), "the first words");
}

// A company's root CA signs the client CA, and only the client CA is in the
// file.
TEST_F(TlsHandshakesTest, TrustsIntermediateCa) {
  const TlsCredentials shown = authority_.For(2);
  UseTls(shown.certificates);
  const int client = Connect();
  std::thread thread([&] { Say(client, "hello", shown); });
  RunUntil(1);
  thread.join();
  EXPECT_EQ(failed_, 0U);
}

TEST_F(TlsHandshakesTest, IdleClientsDoNotBlockOthers) {
  std::vector<int> silent;
  silent.reserve(50);
  for (int i = 0; i < 50; ++i) silent.push_back(Connect());
  const int client = Connect();
  std::thread thread([&] { Say(client, "hello"); });
  RunUntil(1);
  thread.join();
  EXPECT_EQ(secured_.size(), 1U);
  EXPECT_EQ(failed_, 0U);
  for (const int fd : silent) close(fd);
  RunUntil(51);
  EXPECT_EQ(failed_, 50U);
}

TEST_F(TlsHandshakesTest, ReportsNonTlsClients) {
  const int client = Connect();
  EXPECT_EQ(write(client, "GET / HTTP/1.1\r\n\r\n", 18), 18);
  RunUntil(1);
  EXPECT_EQ(failed_, 1U);
  close(client);
}

TEST_F(TlsHandshakesTest, EndsInTheMidstOfHandshakes) {
  const int client = Connect();
  handshakes_.reset();
  char byte;
  EXPECT_LE(read(client, &byte, 1), 0);
  close(client);
}

}  // namespace
}  // namespace jaco::net
