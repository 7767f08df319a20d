#include "jaco/agent/checks/http_redirect.h"

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "jaco/agent/checks/http_verdict.h"

namespace jaco::agent {
namespace {

class HttpRedirectTest : public testing::Test {
 protected:
  std::string PathAfter(const char* location) const {
    const auto next = FollowRedirect(probe_, {location});
    return next ? next->path : "refused";
  }

  // Returns the method, body and number of headers of the next request.
  std::string RequestAfter(int status) const {
    const auto verdict = HttpVerdictOf(
        absl::StrCat("HTTP/1.1 ", status, " x\r\nlocation:  /x \r\n\r\n"));
    if (!verdict->redirect) return "none";
    const Probe next = *FollowRedirect(probe_, *verdict->redirect);
    EXPECT_EQ(next.path, "/x");
    return absl::StrCat(next.method, ",", next.body, ",", next.headers.size());
  }

  Probe probe_ = {.address = "192.0.2.1", .port = 81, .path = "/a/b?q=/r"};
};

TEST_F(HttpRedirectTest, AnHttpsCheckStaysWithHttps) {
  probe_.tls = true;
  probe_.headers = {{"Host", "web"}};
  EXPECT_EQ(PathAfter("https://web:443/x"), "/x");
  EXPECT_EQ(PathAfter("http://192.0.2.1:81/x"), "refused");
}

TEST_F(HttpRedirectTest, ResolvesLocations) {
  const std::pair<const char*, const char*> cases[] = {
      {"/x//y/", "/x//y/"},
      {"x", "/a/x"},
      {"./x:y#z", "/a/x:y"},
      {".", "/a/"},
      {"..", "/"},
      {"../../x", "/x"},
      {"?to=http://h/..", "/a/b?to=http://h/.."},
      {"#z", "/a/b?q=/r"},
      {"//192.0.2.1:81/x", "/x"},
      {"HTTP://192.0.2.1:81", "/"},
      {"http://192.0.2.1:81?x", "/?x"}};
  for (const auto& [location, path] : cases) {
    EXPECT_EQ(PathAfter(location), path) << location;
  }
  probe_ = {.address = "::1", .port = 80, .path = "health"};
  EXPECT_EQ(PathAfter("x"), "/x");
  EXPECT_EQ(PathAfter("http://[::1]/x"), "/x");
}

TEST_F(HttpRedirectTest, RefusesOtherServers) {
  for (const char* location :
       {"https://192.0.2.1:81/", "http://192.0.2.1/", "//192.0.2.2:81/",
        "http://192.0.2.1:81@web/", "http://web:81/", "http:x", "http://"}) {
    EXPECT_EQ(PathAfter(location), "refused") << location;
  }
}

TEST_F(HttpRedirectTest, TheHostHeaderNamesTheSameServer) {
  probe_.headers = {{"host", "web"}};
  EXPECT_EQ(PathAfter("http://WEB/x"), "/x");
  EXPECT_EQ(PathAfter("http://web:82/x"), "refused");
  EXPECT_EQ(FollowRedirect(probe_, {"/x"})->headers, probe_.headers);
  const Probe next = *FollowRedirect(probe_, {"http://web:81/x"});
  EXPECT_EQ(next.address, probe_.address);
  ASSERT_EQ(next.headers.size(), 1);
  EXPECT_EQ(next.headers[0].second, "web:81");
}

TEST_F(HttpRedirectTest, TheStatusDecidesMethodAndBody) {
  probe_.method = "PUT";
  probe_.body = "hi";
  probe_.headers = {{"content-length", "2"}, {"Authorization", "a"}};
  for (const int status : {301, 302, 303}) {
    EXPECT_EQ(RequestAfter(status), "GET,,1") << status;
  }
  for (const int status : {307, 308}) {
    EXPECT_EQ(RequestAfter(status), "PUT,hi,2") << status;
  }
  for (const int status : {201, 300, 304, 401}) {
    EXPECT_EQ(RequestAfter(status), "none") << status;
  }
  probe_.method = "HEAD";
  EXPECT_EQ(RequestAfter(303), "HEAD,,1");
}

}  // namespace
}  // namespace jaco::agent
