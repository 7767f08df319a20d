// Tests Nomad's agent routes through the whole router.

#include "jaco/ops/monitor/agent_routes.h"

#include <string>
#include <utility>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/app/server_routes.h"
#include "jaco/base/error.h"
#include "jaco/cluster/membership/leave_api.h"
#include "jaco/cluster/operator_api.h"
#include "jaco/cluster/testing/mock_services.h"
#include "jaco/net/api/api_router.h"
#include "jaco/net/api/log_tail.h"
#include "jaco/server/testing/mock_request_gate.h"

namespace jaco::net {
namespace {

using ::testing::_;
using ::testing::Field;
using ::testing::HasSubstr;
using ::testing::NiceMock;
using ::testing::Return;

class SilentTail final : public LogTail {
 public:
  LogPage Read(const LogRequest&) override { return {}; }
  Watcher Watch(absl::AnyInvocable<void()>) override { return nullptr; }
};

class AgentRoutesTest : public testing::Test {
 protected:
  AgentRoutesTest() {
    ON_CALL(gate_, lifecycle).WillByDefault(Return(server::Lifecycle::kMember));
    ON_CALL(operators_, Agent).WillByDefault([&] { return info_; });
    info_.member = true;
    info_.self = {7, "node-1", "a:1", "READY", "1.0"};
  }
  HttpResponse Call(absl::string_view method, absl::string_view target,
                    const server::Caller& caller = {},
                    bool wants_json = false) {
    HttpResponse response{.status = -1};
    router_.Handle({method, target, "", wants_json}, caller,
                   [&](HttpResponse r) { response = std::move(r); });
    return response;
  }

  server::Services services_;
  server::MockRequestGate& gate_ =
      services_.Add<NiceMock<server::MockRequestGate>>();
  server::MockLeaveApi& leaves_ =
      services_.Add<NiceMock<server::MockLeaveApi>>();
  server::MockFormationApi& formation_ =
      services_.Add<NiceMock<server::MockFormationApi>>();
  server::MockOperatorApi& operators_ =
      services_.Add<NiceMock<server::MockOperatorApi>>();
  server::AgentInfo info_;
  SilentTail log_;
  ApiRouter router_{&ServerRoutes(), &services_, &log_};
};

TEST_F(AgentRoutesTest, HealthIsForEverybody) {
  const server::Caller anybody{.identity = "anonymous", .anonymous = true};
  HttpResponse response = Call("GET", "/v1/agent/health", anybody);
  EXPECT_EQ(response.status, 500);
  EXPECT_EQ(response.body,
            R"({"server":{"message":"No cluster leader","ok":false}})");
  EXPECT_EQ(response.content_type, "text/plain; charset=utf-8");
  info_.leader_address = "b:1";
  for (const char* method : {"GET", "HEAD"}) {
    response = Call(method, "/v1/agent/health?type=server", anybody);
    EXPECT_EQ(response.status, 200);
    EXPECT_EQ(response.body, R"({"server":{"message":"ok","ok":true}})");
  }
  response = Call("GET", "/v1/agent/health?type=client", anybody);
  EXPECT_EQ(response.status, 500);
  EXPECT_EQ(response.body,
            R"({"client":{"message":"client not enabled","ok":false}})");
  EXPECT_EQ(Call("GET", "/v1/health", anybody).status, 200);
  EXPECT_EQ(Call("GET", "/v1/agent/self", anybody).body, "Permission denied");
}

TEST_F(AgentRoutesTest, ForceLeaveTakesOutOnlyTheDead) {
  EXPECT_CALL(operators_, Health).WillRepeatedly([](auto&, auto reply) {
    server::AutopilotHealth health;
    health.servers = {{.id = 1, .name = "up", .alive = true},
                      {.id = 2, .name = "down"}};
    reply(std::move(health));
  });
  using Request = server::RemoveNodeRequest;
  EXPECT_CALL(leaves_, Remove(_, Field(&Request::node_name, "down"), _))
      .Times(2)
      .WillRepeatedly([](auto&, const auto&, auto reply) {
        reply(server::RemoveNodeResponse{3});
      });
  EXPECT_CALL(leaves_, Remove(_, Field(&Request::node_name, "nobody"), _))
      .WillOnce([](auto&, const auto&, auto reply) {
        reply(MakeError(ErrorCode::kNodeNotFound, "no"));
      });
  const std::string path = "/v1/agent/force-leave";
  for (const char* query : {"?node=down.global&prune=true", "?node=down",
                            "?node=up", "?node=nobody"}) {
    const HttpResponse response = Call("PUT", path + query);
    EXPECT_EQ(response.status, 200) << query;
    EXPECT_EQ(response.body, "") << query;
  }
  EXPECT_EQ(Call("PUT", path + "?node=up", {}, /*wants_json=*/true).status,
            409);
  EXPECT_EQ(Call("POST", path).body, "missing node to force leave");
  EXPECT_EQ(Call("POST", path + "?node=a&prune=2").body, "invalid prune value");
}

TEST_F(AgentRoutesTest, JoinNeedsAnAddress) {
  EXPECT_CALL(formation_, JoinServers).Times(0);
  const HttpResponse response = Call("PUT", "/v1/agent/join");
  EXPECT_EQ(response.status, 400);
  EXPECT_EQ(response.body, "missing address to join");
}

TEST_F(AgentRoutesTest, TheMonitorStreams) {
  const std::string path = "/v1/agent/monitor";
  HttpResponse response = Call("GET", path + "?log_level=&node_id=");
  EXPECT_EQ(response.status, 200);
  ASSERT_NE(response.stream, nullptr);
  EXPECT_EQ(response.content_type, "application/json");
  response = Call("GET", path + "?plain=true&server_id=node-1.global");
  ASSERT_NE(response.stream, nullptr);
  EXPECT_EQ(response.content_type, "text/plain; charset=utf-8");
  // Requests without Nomad's parameters get one page instead of a stream.
  for (const char* query :
       {"", "?log_level=warn", "?after=3", "?limit=3", "?limit=3&plain=true"}) {
    response = Call("GET", path + query);
    EXPECT_EQ(response.stream, nullptr) << query;
    EXPECT_THAT(response.body, HasSubstr("\"lines\":[")) << query;
  }
  EXPECT_THAT(Call("GET", path + "?log_level=loud").body,
              HasSubstr(R"("code":"validation_failed")"));
  response = Call("GET", path + "?node_id=a&server_id=b");
  EXPECT_EQ(response.status, 400);
  EXPECT_EQ(response.body, "Cannot target node and server simultaneously");
  EXPECT_THAT(Call("GET", path + "?server_id=node-2").body,
              HasSubstr("send the request to the other server directly"));
  EXPECT_EQ(Call("GET", path + "?log_level=loud&plain=true").body,
            "Unknown log level: loud");
}

TEST_F(AgentRoutesTest, AnyRegionNameIsAccepted) {
  EXPECT_EQ(Call("GET", "/v1/regions?region=europe").status, 200);
  info_.leader_address = "b:1";
  EXPECT_EQ(Call("GET", "/v1/status/leader?region=europe").status, 200);
}

// Covers errors that occur before the caller is authenticated.
TEST_F(AgentRoutesTest, ErrorFormatDependsOnPath) {
  const absl::Status unknown = MakeError(ErrorCode::kTokenInvalid, "why");
  const auto worded = [&](absl::string_view target, const ClientTraits& asker,
                          const absl::Status& status) {
    const HttpResponse response =
        ServerRoutes().FormatRouteError(target, asker, status);
    return std::to_string(response.status) + " " + response.body;
  };
  EXPECT_EQ(worded("/v1/agent/self?x", {}, unknown), "403 ACL token not found");
  EXPECT_EQ(worded("/v1/agent/self", {.shows_token = false}, unknown),
            "403 Permission denied");
  EXPECT_EQ(worded("/v1/operator/snapshot", {},
                   MakeError(ErrorCode::kQuorumLost, "why")),
            "500 No cluster leader");
  EXPECT_THAT(worded("/v1/agent/self", {.wants_json = true}, unknown),
              HasSubstr(R"(401 {"code":"token_invalid")"));
  EXPECT_THAT(worded("/v1/nodes", {}, unknown),
              HasSubstr(R"("error_code":"access_denied")"));
  EXPECT_THAT(worded("/v1/tokens", {}, unknown),
              HasSubstr(R"(401 {"code":"token_invalid")"));
}

}  // namespace
}  // namespace jaco::net
