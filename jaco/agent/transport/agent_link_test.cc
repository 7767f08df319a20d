#include "jaco/agent/transport/agent_link.h"

#include <unistd.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "jaco/base/error.h"
#include "jaco/net/api/http_error.h"
#include "jaco/net/http/http_server.h"
#include "jaco/net/tls/testing_authority.h"

namespace jaco::agent {
namespace {

class PostingLoop final : public env::EventLoop {
 public:
  void Post(env::Task task) override {
    boost::asio::post(context, std::move(task));
  }
  env::TimerId After(Duration, env::Task) override { return 0; }
  void Cancel(env::TimerId) override {}

  boost::asio::io_context context;
};

absl::Status UnlessMarked(const std::string& path) {
  if (access((path + ".bad").c_str(), F_OK) != 0) return absl::OkStatus();
  return absl::PermissionDeniedError("a bad place");
}

class AgentLinkTest : public testing::Test {
 protected:
  AgentLinkTest() {
    EXPECT_TRUE(tls_.Update(authority_.For(1)).ok());
    OpenServer();
  }

  // Responds with the caller's identity, unless the node id requests another
  // response.
  void Answer(const net::HttpRequest& request, const server::Caller& caller,
              net::HttpReply reply) {
    jobs::AgentCall call;
    EXPECT_EQ(request.target, "/v1/agent/call");
    EXPECT_TRUE(call.ParseFromString(std::string(request.body)));
    if (call.host_id() == "mute")
      return unanswered_.push_back(std::move(reply));
    if (call.host_id() == "twin") {
      return reply(
          net::ErrorResponse(MakeError(ErrorCode::kConflict, "a twin")));
    }
    jobs::Work work;
    work.add_servers(caller.identity);
    reply({.body = work.SerializeAsString()});
  }

  void OpenServer() {
    server_.emplace(loop_.context, &logger_,
                    [this](const net::HttpRequest& request,
                           const server::Caller& caller, net::HttpReply reply) {
                      Answer(request, caller, std::move(reply));
                    });
    ASSERT_TRUE(server_->ListenUnix(socket_).ok());
    const auto port = server_->ListenTls(
        "127.0.0.1:0", &tls_,
        [](absl::string_view token, bool, server::Reply<server::Caller> reply) {
          reply(server::Caller{std::string(token)});
        });
    remote_ = {absl::StrCat("127.0.0.1:", *port), "bearer",
               authority_.authority().certificate};
  }

  absl::StatusOr<jobs::Work> Call(const Destination& to,
                                  const std::string& host_id = "",
                                  Duration timeout = Seconds(20)) {
    jobs::AgentCall call;
    call.set_host_id(host_id);
    std::optional<absl::StatusOr<jobs::Work>> answer;
    link_.Call(to, call, timeout, [&](absl::StatusOr<jobs::Work> work) {
      answer = std::move(work);
    });
    while (!answer) loop_.context.run_one();
    return *answer;
  }

  const std::string socket_ = absl::StrCat("/tmp/jaco-link-", getpid());
  PostingLoop loop_;
  NullLogger logger_;
  net::TestAuthority authority_;
  net::TlsIdentity tls_;
  std::optional<net::HttpServer> server_;
  std::vector<net::HttpReply> unanswered_;
  Destination remote_;
  AgentLink link_{socket_, &UnlessMarked, &loop_};
};

TEST_F(AgentLinkTest, KeepsOneConnectionToEachServer) {
  for (int i = 0; i < 3; ++i) {
    EXPECT_EQ(Call({})->servers(0), server::Caller::Local().identity);
    EXPECT_EQ(Call(remote_)->servers(0), "bearer");
  }
  EXPECT_EQ(server_->counts().connections, 2);
  remote_.token = "other";
  EXPECT_EQ(Call(remote_)->servers(0), "other");
}

TEST_F(AgentLinkTest, AConnectionThatHasEndedCostsNoCall) {
  EXPECT_TRUE(Call({}).ok());
  OpenServer();
  EXPECT_TRUE(Call({}).ok());
}

TEST_F(AgentLinkTest, ASocketInABadPlaceIsNotCalled) {
  const std::string mark = socket_ + ".bad";
  ASSERT_EQ(symlink("/", mark.c_str()), 0);
  EXPECT_EQ(Call({}).status(),
            MakeError(ErrorCode::kPeerUnreachable, "a bad place"));
  EXPECT_TRUE(Call(remote_).ok());
  unlink(mark.c_str());
}

TEST_F(AgentLinkTest, DistinguishesRejectionFromNoResponse) {
  EXPECT_EQ(Call({}, "twin").status(),
            MakeError(ErrorCode::kConflict, "a twin"));
  EXPECT_EQ(CodeOf(Call({}, "mute", Milliseconds(50)).status()),
            ErrorCode::kPeerUnreachable);
  EXPECT_EQ(CodeOf(Call({.address = "no address"}).status()),
            ErrorCode::kPeerUnreachable);
  remote_.authorities = net::TestAuthority(2).authority().certificate;
  EXPECT_EQ(CodeOf(Call(remote_).status()), ErrorCode::kPeerUntrusted);
}

}  // namespace
}  // namespace jaco::agent
