// A `jaco` and the API of a server that it talks to.

#ifndef JACO_CMD_CLIENT_TESTING_CLI_TEST_H_
#define JACO_CMD_CLIENT_TESTING_CLI_TEST_H_

#include <stdlib.h>

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <filesystem>
#include <memory>
#include <sstream>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/app/server_routes.h"
#include "jaco/auth/testing/mock_services.h"
#include "jaco/cluster/cluster_api.h"
#include "jaco/cluster/testing/mock_services.h"
#include "jaco/cmd/client/cli.h"
#include "jaco/net/api/api_router.h"
#include "jaco/net/http/http_server.h"
#include "jaco/server/testing/mock_request_gate.h"

namespace jaco::cmd {

class CliTest : public testing::Test {
 protected:
  CliTest() {
    std::string name = "/tmp/jaco-cli-XXXXXX";
    root_ = mkdtemp(name.data());
    world_.out = &out_;
    world_.err = &err_;
    world_.socket = absl::StrCat(root_, "/jaco.sock");
    world_.retry_every = absl::Milliseconds(10);
    status_.lifecycle = server::Lifecycle::kMember;
    status_.initialized = true;
    status_.leader = "node-1";
    ON_CALL(cluster_, Status).WillByDefault([this] { return status_; });
    ON_CALL(gate_, KnowsLeader).WillByDefault([this] {
      return !status_.leader.empty();
    });
    ON_CALL(gate_, IsLookingForCluster).WillByDefault([this] {
      return !status_.bootstrap.empty();
    });
    ON_CALL(gate_, lifecycle).WillByDefault([this] {
      return status_.lifecycle;
    });
  }
  ~CliTest() override {
    if (loop_.joinable()) {
      boost::asio::post(context_, [&] {
        server_.reset();
        context_.stop();
      });
      loop_.join();
    }
    std::filesystem::remove_all(root_);
  }

  // After the expectations: from here on the loop's thread uses the mock.
  void Serve() {
    router_ = std::make_unique<net::ApiRouter>(&net::ServerRoutes(), &services_,
                                               log_);
    server_ = std::make_unique<net::HttpServer>(
        context_, &logger_,
        [this](const net::HttpRequest& request, const server::Caller& caller,
               net::HttpReply reply) {
          router_->Handle(request, caller, std::move(reply));
        },
        net::HttpServerOptions{.routes = &net::ServerRoutes()});
    ASSERT_TRUE(server_->ListenUnix(*world_.socket).ok());
    loop_ = std::thread([this] { context_.run(); });
  }
  int Run(std::vector<std::string> arguments) {
    out_.str("");
    err_.str("");
    return RunCli(std::move(arguments), world_);
  }

  NullLogger logger_;
  std::string root_;
  std::ostringstream out_, err_;
  CliWorld world_;
  server::StatusResponse status_;
  server::Services services_;
  server::MockRequestGate& gate_ =
      services_.Add<testing::NiceMock<server::MockRequestGate>>();
  server::MockClusterApi& cluster_ =
      services_.Add<testing::NiceMock<server::MockClusterApi>>();
  server::MockTokens& tokens_ =
      services_.Add<testing::NiceMock<server::MockTokens>>();
  server::MockJoinApi& joins_ =
      services_.Add<testing::NiceMock<server::MockJoinApi>>();
  server::MockLeaveApi& leaves_ =
      services_.Add<testing::NiceMock<server::MockLeaveApi>>();
  server::MockOperatorApi& operators_ =
      services_.Add<testing::NiceMock<server::MockOperatorApi>>();
  server::MockFormationApi& formation_ =
      services_.Add<testing::NiceMock<server::MockFormationApi>>();
  net::LogTail* log_ = nullptr;
  std::unique_ptr<net::ApiRouter> router_;
  boost::asio::io_context context_;
  boost::asio::executor_work_guard<boost::asio::io_context::executor_type>
      guard_{context_.get_executor()};
  std::unique_ptr<net::HttpServer> server_;
  std::thread loop_;
};

}  // namespace jaco::cmd

#endif  // JACO_CMD_CLIENT_TESTING_CLI_TEST_H_
