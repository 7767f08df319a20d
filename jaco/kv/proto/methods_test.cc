#include "jaco/kv/proto/methods.h"

#include <algorithm>
#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/kv/proto/rpc.pb.h"

namespace jaco::etcd {
namespace {

using ::testing::ElementsAre;
using ::testing::UnorderedElementsAre;

TEST(MethodsTest, AllAreInPlace) {
  int number = 0;
  std::set<std::string> gateway_paths;
  for (const Method& method : Methods()) {
    EXPECT_EQ(method.number, number++);
    EXPECT_EQ(*FindGrpcMethod(method.grpc_path), &method);
    for (const std::string& path : method.gateway_paths) {
      EXPECT_TRUE(gateway_paths.insert(path).second) << path;
      EXPECT_EQ(FindGatewayMethod(absl::StrCat("/v3", path)), &method);
    }
    EXPECT_EQ(method.gateway_paths.empty(),
              method.grpc_path == "/grpc.health.v1.Health/Check" ||
                  method.grpc_path == "/etcdserverpb.KV/RangeStream")
        << method.grpc_path;
  }
  EXPECT_EQ(number, 50);
  // Every row of the table in methods.cc must match a method.
  EXPECT_EQ(gateway_paths.size(), 51);
}

TEST(MethodsTest, FiveOfThemStream) {
  std::vector<std::string> both;
  std::vector<std::string> server;
  for (const Method& method : Methods()) {
    if (method.descriptor->client_streaming()) {
      both.push_back(method.grpc_path);
      EXPECT_TRUE(method.descriptor->server_streaming());
    } else if (method.descriptor->server_streaming()) {
      server.push_back(method.grpc_path);
    }
  }
  EXPECT_THAT(both, UnorderedElementsAre("/etcdserverpb.Watch/Watch",
                                         "/etcdserverpb.Lease/LeaseKeepAlive"));
  EXPECT_THAT(server, UnorderedElementsAre("/etcdserverpb.KV/RangeStream",
                                           "/etcdserverpb.Maintenance/Snapshot",
                                           "/v3electionpb.Election/Observe"));
}

TEST(MethodsTest, KnowsMessages) {
  const auto range = FindGrpcMethod("/etcdserverpb.KV/Range");
  ASSERT_TRUE(range.ok());
  EXPECT_THAT((*range)->gateway_paths, ElementsAre("/kv/range"));
  EXPECT_EQ((*range)->descriptor->input_type(),
            etcdserverpb::RangeRequest::descriptor());
  const auto request = NewMessage((*range)->descriptor->input_type());
  EXPECT_NE(dynamic_cast<etcdserverpb::RangeRequest*>(request.get()), nullptr);
}

TEST(MethodsTest, UnknownOnesAreNamedAsByGrpcGo) {
  const auto error = [](absl::string_view path) {
    return FindGrpcMethod(path).status();
  };
  EXPECT_EQ(error("/etcdserverpb.KV/Nope"),
            absl::UnimplementedError(
                "unknown method Nope for service etcdserverpb.KV"));
  EXPECT_EQ(error("/foo.Bar/Baz"),
            absl::UnimplementedError("unknown service foo.Bar"));
  EXPECT_EQ(error("/etcdserverpb.kv/Range"),
            absl::UnimplementedError("unknown service etcdserverpb.kv"));
  for (const char* path : {"", "/", "Range", "/Range"}) {
    EXPECT_EQ(error(path).code(), absl::StatusCode::kUnimplemented) << path;
  }
}

TEST(MethodsTest, TheGatewayHasOlderNames) {
  const Method* range = FindGatewayMethod("/v3/kv/range");
  ASSERT_NE(range, nullptr);
  EXPECT_EQ(FindGatewayMethod("/v3beta/kv/range"), range);
  EXPECT_EQ(FindGatewayMethod("/v3alpha/kv/range"), range);
  EXPECT_EQ(FindGatewayMethod("/v3/kv/lease/revoke"),
            FindGatewayMethod("/v3/lease/revoke"));
  for (const char* path :
       {"", "/v3", "/v3/", "/v2/keys", "/kv/range", "/v3/kv/range/"}) {
    EXPECT_EQ(FindGatewayMethod(path), nullptr) << path;
  }
}

TEST(MethodsTest, ParsesRequests) {
  etcdserverpb::PutRequest put;
  put.set_key("a");
  put.GetReflection()->MutableUnknownFields(&put)->AddVarint(900, 1);
  etcdserverpb::PutRequest read;
  EXPECT_EQ(ParseRequest(put.SerializeAsString(), &read), absl::OkStatus());
  EXPECT_EQ(read.key(), "a");
  EXPECT_EQ(
      ParseRequest("\x0a\x05xx", &read),
      absl::InternalError("grpc: error unmarshalling request: unexpected EOF"));
}

}  // namespace
}  // namespace jaco::etcd
