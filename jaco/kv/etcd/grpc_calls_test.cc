#include "jaco/kv/etcd/grpc_calls.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "jaco/base/check.h"
#include "jaco/kv/etcd/testing/etcd_world.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/net/grpc/grpc_client_session.h"
#include "jaco/net/grpc/grpc_session.h"

namespace jaco::server {
namespace {

using ::testing::SizeIs;

class GrpcCallsTest : public ::testing::Test {
 protected:
  // Exchanges bytes until both sides are idle. Returns the client's events.
  std::vector<net::GrpcClientEvent> ExchangeBytes() {
    std::string bytes;
    for (int turns = 0; client_.wants_to_send() || session_.wants_to_send();
         ++turns) {
      JACO_CHECK(turns < 10'000);
      bytes.clear();
      client_.Drain(kTurnBytes, &bytes);
      EXPECT_TRUE(session_.Feed(bytes).ok());
      for (const auto& event : session_.TakeEvents()) calls_.Serve(event);
      world_.loop().Run();
      bytes.clear();
      session_.Drain(kTurnBytes, &bytes);
      calls_.OnDrained();
      EXPECT_TRUE(client_.Feed(bytes).ok());
      world_.loop().Run();
    }
    return client_.TakeEvents();
  }

  // Puts `value` and returns the final status of the call.
  absl::Status Put(const std::string& value) {
    etcdserverpb::PutRequest put;
    put.set_key("key");
    put.set_value(value);
    client_.Call("/etcdserverpb.KV/Put", put.SerializeAsString());
    return ExchangeBytes().back().status;
  }

  static constexpr size_t kTurnBytes = 64 << 10;

  testing::EtcdWorld world_;
  const net::GrpcSessionOptions options_ = EtcdSessionOptions();
  net::GrpcSession session_{&options_};
  net::GrpcClientSession client_;
  GrpcCalls calls_{&session_, &world_.service(), ""};
};

TEST_F(GrpcCallsTest, AnswersUnaryCalls) {
  EXPECT_TRUE(Put("v").ok());
  EXPECT_EQ(Put(std::string(1'572'864, 'v')).message(),
            "etcdserver: request is too large");
  EXPECT_EQ(Put(std::string(2'097'152, 'v')),
            absl::ResourceExhaustedError("grpc: received message larger than "
                                         "max (2097162 vs. 2097152)"));
  client_.Call("/etcdserverpb.KV/Unknown", "");
  EXPECT_EQ(ExchangeBytes().back().status.code(),
            absl::StatusCode::kUnimplemented);
  client_.Call("/etcdserverpb.KV/Range", "\x01\x02\x03");
  EXPECT_EQ(ExchangeBytes().back().status.code(), absl::StatusCode::kInternal);
}

TEST_F(GrpcCallsTest, StreamsUntilTheClientGoes) {
  const int32_t watch = client_.Begin("/etcdserverpb.Watch/Watch");
  etcdserverpb::WatchRequest request;
  request.mutable_create_request()->set_key("key");
  client_.Send(watch, request.SerializeAsString());
  EXPECT_THAT(ExchangeBytes(), SizeIs(1));
  EXPECT_TRUE(Put("v").ok());
  EXPECT_EQ(world_.keys().watch_streams(), 1);
  client_.Cancel(watch);
  ExchangeBytes();
  EXPECT_EQ(world_.keys().watch_streams(), 0);
}

TEST_F(GrpcCallsTest, HoldsEventsBackForAClientThatReadsNothing) {
  const int32_t watch = client_.Begin("/etcdserverpb.Watch/Watch");
  etcdserverpb::WatchRequest request;
  request.mutable_create_request()->set_key("key");
  client_.Send(watch, request.SerializeAsString());
  ExchangeBytes();
  client_.set_reads(false);
  for (int i = 0; i < 12; ++i) {
    const std::string value(1'000'000, 'v');
    world_.Do("KV/Put", "key: 'key' value: '" + value + "'");
    ExchangeBytes();
  }
  EXPECT_LT(session_.UnreadBytes(watch),
            3 * session_.options().unread_bytes_max);
}

}  // namespace
}  // namespace jaco::server
