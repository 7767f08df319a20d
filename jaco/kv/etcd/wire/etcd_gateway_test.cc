#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/kv/etcd/testing/etcd_world.h"
#include "jaco/kv/etcd/wire/etcd_protocol.h"

namespace jaco::net {
namespace {

using testing::EndsWith;
using testing::HasSubstr;
using testing::StartsWith;

class EtcdGatewayTest : public testing::Test {
 protected:
  std::string Take() {
    world_.Advance(Milliseconds(1));
    std::string out;
    wire_->Drain(1 << 20, &out);
    wire_->OnWritten();
    return out;
  }
  std::string Ask(absl::string_view request) {
    EXPECT_TRUE(wire_->Feed(request).ok());
    return Take();
  }
  static std::string Post(absl::string_view path, absl::string_view body) {
    return absl::StrCat("POST ", path, " HTTP/1.1\r\nHost: a\r\n",
                        "Content-Length: ", body.size(), "\r\n\r\n", body);
  }
  static std::string Get(absl::string_view path) {
    return absl::StrCat("GET ", path, " HTTP/1.1\r\nHost: a\r\n\r\n");
  }

  EtcdBackend::Work computed_;
  server::testing::EtcdWorld world_;
  EtcdBackend backend_{
      .service = &world_.service(),
      .page =
          [this](absl::string_view path, const auto& query, auto done) {
            if (path == "/metrics") return done(server::EtcdPage());
            if (path == "/version")
              return done(server::VersionPage(world_.cluster()));
            server::AskHealth(world_.context(), path, query, std::move(done));
          },
      .grpc = {},
      .compute =
          [this](auto job, auto done) {
            job();
            computed_ = std::move(done);
          }};
  std::unique_ptr<EtcdProtocol> wire_ = MakeEtcdGateway(&backend_, [] {});
};

TEST_F(EtcdGatewayTest, CallsAreAnsweredOneAfterTheOther) {
  const std::string answers =
      Ask(Post("/v3/kv/put", R"({"key":"Zg==","value":"YQ=="})") +
          Post("/v3/kv/range", R"({"key":"Zg=="})"));
  EXPECT_THAT(answers, StartsWith("HTTP/1.1 200 OK\r\n"));
  EXPECT_THAT(answers, HasSubstr(R"("value":"YQ==")"));
}

TEST_F(EtcdGatewayTest, PipelinedRequestsWaitUntilTheClientReads) {
  world_.Do("KV/Put", "key: 'f'");
  for (const std::string& request :
       {Get("/version"), Post("/v3/kv/range", R"({"key":"Zg=="})")}) {
    const std::string response = Ask(request);
    backend_.gateway.unread_bytes_max = 2 * response.size();
    for (int i = 0; i < 5; ++i) ASSERT_TRUE(wire_->Feed(request).ok());
    EXPECT_EQ(Take(), response + response);
    EXPECT_EQ(Take(), response + response);
    EXPECT_EQ(Take(), response);
  }
}

TEST_F(EtcdGatewayTest, CallsOfAllConnectionsShareTheSlots) {
  backend_.gateway.slots = std::make_shared<CallSlots>(&world_.loop(), 1);
  auto watcher = MakeEtcdGateway(&backend_, [] {});
  auto impatient = MakeEtcdGateway(&backend_, [] {});
  const std::string watch =
      Post("/v3/watch", R"({"create_request":{"key":"Zg=="}})");
  ASSERT_TRUE(watcher->Feed(watch).ok());
  ASSERT_TRUE(impatient->Feed(watch).ok());
  const std::string range = Post("/v3/kv/range", R"({"key":"Zg=="})");
  EXPECT_EQ(Ask(range), "");
  impatient.reset();
  EXPECT_EQ(Take(), "");
  EXPECT_TRUE(wire_->HasUnansweredCalls());
  EXPECT_FALSE(watcher->HasUnansweredCalls());
  watcher.reset();
  EXPECT_THAT(Take(), StartsWith("HTTP/1.1 200 OK"));
  EXPECT_THAT(Ask(range), StartsWith("HTTP/1.1 200 OK"));
}

// Encoding JSON must not delay Raft's timers.
TEST_F(EtcdGatewayTest, EncodesLargeResponsesOffTheLoop) {
  const std::string value(100 << 10, 'x');
  world_.Do("KV/Put", absl::StrCat("key: 'f' value: '", value, "'"));
  const std::string range = Post("/v3/kv/range", R"({"key":"Zg=="})");
  EXPECT_EQ(Ask(range + Get("/version")), "");
  ASSERT_TRUE(computed_ != nullptr);
  std::exchange(computed_, nullptr)();
  const std::string answers = Take();
  EXPECT_GT(answers.size(), value.size());
  EXPECT_THAT(answers, HasSubstr("etcdcluster"));
  // The client may disconnect before encoding has finished.
  Ask(range);
  wire_.reset();
  std::exchange(computed_, nullptr)();
}

TEST_F(EtcdGatewayTest, RequestsMayComeByteByByte) {
  std::string out;
  for (const char byte : Post("/v3/kv/put", R"({"key":"Zg=="})")) {
    out += Ask(std::string(1, byte));
  }
  EXPECT_THAT(out, StartsWith("HTTP/1.1 200 OK\r\n"));
}

TEST_F(EtcdGatewayTest, EachMessageOfAStreamIsAChunk) {
  const std::string created =
      Ask(Post("/v3/watch", R"({"create_request":{"key":"Zg=="}})"));
  EXPECT_THAT(created, HasSubstr("Transfer-Encoding: chunked\r\n"));
  EXPECT_THAT(created, HasSubstr(R"("created":true)"));
  EXPECT_THAT(created, EndsWith("}\n\r\n"));
  world_.Do("KV/Put", "key: 'f'");
  EXPECT_THAT(Take(), HasSubstr(R"("events":[)"));
}

TEST_F(EtcdGatewayTest, ErrorsHaveTheStatusAndBothTexts) {
  const std::string answer = Ask(Post("/v3/kv/put", "{}"));
  EXPECT_THAT(answer, StartsWith("HTTP/1.1 400 Bad Request\r\n"));
  EXPECT_THAT(answer,
              HasSubstr(R"("error":"etcdserver: key is not provided")"));
}

TEST_F(EtcdGatewayTest, ServesPagesAndRejectsUnknownPaths) {
  EXPECT_THAT(Ask(Get("/version")), HasSubstr("etcdcluster"));
  EXPECT_THAT(Ask(Get("/health")), HasSubstr(R"("health":"true")"));
  EXPECT_THAT(Ask(Get("/metrics")), HasSubstr("200 OK"));
  EXPECT_THAT(Ask(Get("/v2/keys")), EndsWith("404 page not found\n"));
  EXPECT_THAT(Ask(Get("/v3/kv/range")), HasSubstr("405 Method Not Allowed"));
  EXPECT_THAT(Ask(Post("/v3/nope", "")), EndsWith("Not Found\n"));
}

TEST_F(EtcdGatewayTest, BytesThatAreNoRequestEndTheConnection) {
  EXPECT_THAT(Ask("NOPE\r\n\r\n"), HasSubstr("400 Bad Request"));
  EXPECT_TRUE(wire_->done());
}

TEST_F(EtcdGatewayTest, HasLeaderEndsAWatchWithoutALeader) {
  std::string watch = Post("/v3/watch", R"({"create_request":{"key":"Zg=="}})");
  watch.insert(watch.find("Host"), "Grpc-Metadata-Hasleader: true\r\n");
  EXPECT_THAT(Ask(watch), HasSubstr(R"("created":true)"));
  world_.cluster().SetLeader(0);
  world_.Advance(Seconds(4));
  EXPECT_THAT(Take(), HasSubstr("etcdserver: no leader"));
  EXPECT_THAT(Ask(watch), StartsWith("HTTP/1.1 503"));
}

}  // namespace
}  // namespace jaco::net
