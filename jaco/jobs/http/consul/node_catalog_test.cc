#include "jaco/jobs/http/consul/node_catalog.h"

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "google/protobuf/text_format.h"
#include "gtest/gtest.h"

namespace jaco::jobs::http {
namespace {

class NodeCatalogTest : public ::testing::Test {
 protected:
  void Update(const std::string& text) {
    Input input;
    ASSERT_TRUE(google::protobuf::TextFormat::ParseFromString("mark: 1 " + text,
                                                              &input));
    catalog_.Update(std::move(input), absl::FromUnixMillis(7));
  }

  const std::string& Call(const std::string& path, const char* method = "GET") {
    response_.clear();
    catalog_.Serve({.method = method, .target = "/v1/" + path}, Instant(),
                   [this](const net::HttpResponse& response) {
                     response_ =
                         absl::StrCat(response.status, " ", response.body);
                   });
    return response_;
  }

  NodeCatalog catalog_{"n1", "dc1"};
  std::string response_;
};

TEST_F(NodeCatalogTest, ServesOnlyCatalogAndHealthReads) {
  using ::testing::HasSubstr;
  EXPECT_THAT(Call("catalog/services"), HasSubstr("503 no server"));
  Update(
      "instances { name: 'web' tags: 'a' port: 80 healthy: true } "
      "instances { name: 'db' datacenter: 'far' }");
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"agent/self", R"("Datacenter":"dc1")"},
      {"catalog/services", R"(200 {"db":[],"web":["a"]})"},
      {"catalog/services?dc=far", R"(200 {"db":[]})"},
      {"catalog/service/WEB", R"("ServicePort":80)"},
      {"health/service/web?tag=a&passing", R"("Port":80)"},
      {"health/service/web?tag=b", "200 []"},
      {"health/service/db?passing=1", "200 []"},
      {"health/checks/db", R"("Status":"critical")"},
      {"health/state/passing", R"("ServiceName":"web")"},
      {"health/state/warning", "200 []"},
      {"health/state/any?filter=x", "400 "},
      {"health/state/any?peer=x", "400 "},
      {"health/state/any?dc=%", "400 "},
      {"kv/a", "501 "}};
  for (const auto& [path, wanted] : cases)
    EXPECT_THAT(Call(path), HasSubstr(wanted)) << path;
  EXPECT_THAT(Call("catalog/services", "PUT"), HasSubstr("501 "));
  Update("too_large: true");
  EXPECT_THAT(Call("catalog/services"), HasSubstr("503 the catalog"));
}

TEST_F(NodeCatalogTest, BlocksUntilAChangeTheDeadlineOrTheLimit) {
  Update("instances { name: 'web' }");
  EXPECT_EQ(Call("catalog/services?index=7"), "");
  Update("");
  EXPECT_EQ(response_, "200 {}");
  EXPECT_EQ(Call("catalog/services?index=99"), "200 {}");
  Call("catalog/services?index=8&wait=2s");
  catalog_.Expire(Instant() + Seconds(1));
  EXPECT_EQ(response_, "");
  catalog_.Expire(Instant() + Seconds(2));
  EXPECT_EQ(response_, "200 {}");
  for (size_t i = 0; i < NodeCatalog::kWaitersMax; ++i)
    ASSERT_EQ(Call("catalog/services?index=8"), "");
  EXPECT_EQ(Call("health/state/any?index=8"), "200 {}");
}

}  // namespace
}  // namespace jaco::jobs::http
