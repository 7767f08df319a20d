#include "jaco/net/http1/http_connection.h"

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace jaco::net {
namespace {

using ::testing::EndsWith;
using ::testing::HasSubstr;
using Event = HttpConnection::Event;

constexpr HttpConnection::Limits kLimits = {.header_bytes_max = 256,
                                            .body_bytes_max = 100};
constexpr absl::string_view kGet = "GET /a HTTP/1.1\r\nHost: x\r\n\r\n";
constexpr absl::string_view kHead = "HEAD /a HTTP/1.1\r\nHost: x\r\n\r\n";
constexpr absl::string_view kKeepAlive10 =
    "GET /a HTTP/1.0\r\nConnection: keep-alive\r\n\r\n";
constexpr absl::string_view kChunked =
    "PUT /a HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n";
constexpr absl::string_view kExpecting =
    "PUT /a HTTP/1.1\r\nHost: x\r\nExpect: 100-Continue\r\n"
    "Content-Length: 3\r\n\r\n";

class HttpConnectionTest : public testing::Test {
 protected:
  Event Receive(absl::string_view bytes) {
    EXPECT_EQ(http_.Feed(bytes), bytes.size());
    return http_.Poll();
  }
  void ReceiveRequest(absl::string_view bytes) {
    ASSERT_EQ(Receive(bytes), Event::kHeader);
    http_.AcceptBody(10);
    ASSERT_EQ(http_.Poll(), Event::kRequest);
  }
  std::string Sent() {
    const HttpOutput output = http_.TakeOutput();
    return output.front + output.body;
  }
  std::string Respond() {
    http_.Respond(200, {}, "ok");
    http_.NextRequest();
    return Sent();
  }
  std::string Stream() {
    http_.BeginStream(200, {});
    for (const char* chunk : {"0123456789", "", "b"}) http_.SendChunk(chunk);
    http_.EndStream();
    http_.NextRequest();
    return Sent();
  }
  void ExpectLastResponse() {
    EXPECT_THAT(Respond(), HasSubstr("Connection: close\r\n"));
    EXPECT_TRUE(http_.closed());
    EXPECT_EQ(Receive(kGet), Event::kPaused);
  }

  HttpConnection http_{kLimits};
};

TEST_F(HttpConnectionTest, KeepsTheRequestUntilTheNextOne) {
  ReceiveRequest(
      "PUT http://x/a?b HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\n\r\nhi");
  http_.Respond(404, {{"A", "b"}}, "no");
  EXPECT_EQ(Sent(),
            "HTTP/1.1 404 Not Found\r\nA: b\r\nContent-Length: 2\r\n\r\nno");
  EXPECT_EQ(http_.method(), "PUT");
  EXPECT_EQ(http_.target(), "/a?b");
  EXPECT_EQ(http_.field("HOST"), "x");
  EXPECT_FALSE(http_.has_field("Accept"));
  EXPECT_EQ(http_.body(), "hi");
}

TEST_F(HttpConnectionTest, ParsesAChunkedBodyByteByByte) {
  Event event = Event::kNeedInput;
  for (const char byte :
       absl::StrCat("\r\n", kChunked, "2\r\nhi\r\n0\r\n\r\n")) {
    ASSERT_NE(event, Event::kRequest);
    event = Receive({&byte, 1});
    if (event == Event::kHeader) http_.AcceptBody(2);
  }
  EXPECT_EQ(event, Event::kRequest);
  EXPECT_EQ(http_.body(), "hi");
}

TEST_F(HttpConnectionTest, RejectsAShortBadChunkSizeWithoutMoreInput) {
  ASSERT_EQ(Receive(kChunked), Event::kHeader);
  http_.AcceptBody(10);
  ASSERT_EQ(Receive("zz\r\n"), Event::kError);
  EXPECT_THAT(std::string(http_.error().status.message()),
              HasSubstr("bad chunk"));
}

TEST_F(HttpConnectionTest, IgnoresTrailerFields) {
  ReceiveRequest(absl::StrCat(kChunked, "0\r\nX-Nomad-Token: other\r\n\r\n"));
  EXPECT_FALSE(http_.has_field("X-Nomad-Token"));
  EXPECT_EQ(http_.field("X-Nomad-Token"), "");
  EXPECT_EQ(http_.field("Host"), "x");
}

TEST_F(HttpConnectionTest, CountsEmptyLinesTowardTheHeaderLimit) {
  for (size_t sent = 0; sent < kLimits.header_bytes_max; sent += 2) {
    ASSERT_EQ(Receive("\r\n"), Event::kNeedInput);
  }
  EXPECT_EQ(Receive("\r\n"), Event::kError);
}

TEST_F(HttpConnectionTest, LimitsTheHeaderWhereverItIsSplit) {
  std::string start = "GET /a HTTP/1.0\r\n";
  for (int i = 0; i < 20; ++i) start += "a: 12345\r\n";
  start += "b: ";
  start.resize(kLimits.header_bytes_max - 4, 'x');
  const std::vector<std::pair<std::string, Event>> cases = {
      {absl::StrCat(start, "\r\n\r\n", kGet), Event::kHeader},
      {start + "x\r\n\r\n", Event::kError},
      {start + "xxxxx", Event::kError}};
  for (const auto& [input, expected] : cases) {
    for (size_t split = 0; split < kLimits.header_bytes_max; ++split) {
      HttpConnection http(kLimits);
      http.Feed(input.substr(0, split));
      ASSERT_EQ(http.Poll(), Event::kNeedInput) << split;
      http.Feed(input.substr(split));
      ASSERT_EQ(http.Poll(), expected) << split;
      if (expected == Event::kHeader) continue;
      ASSERT_EQ(http.error().http_status, 431) << split;
    }
  }
}

TEST_F(HttpConnectionTest, ParsesAChunkedBodyWhereverItIsSplit) {
  const std::string body = "1\r\n0\r\n03;a=b\r\n\r\n0\r\n0;c\r\nd: e\r\n\r\n";
  for (size_t second = 0; second < body.size(); ++second) {
    for (size_t first = 0; first <= second; ++first) {
      SCOPED_TRACE(absl::StrCat(first, " ", second));
      ASSERT_EQ(Receive(kChunked), Event::kHeader);
      http_.AcceptBody(4);
      ASSERT_EQ(Receive(body.substr(0, first)), Event::kNeedInput);
      ASSERT_EQ(Receive(body.substr(first, second - first)), Event::kNeedInput);
      ASSERT_EQ(Receive(body.substr(second)), Event::kRequest);
      ASSERT_EQ(http_.body(), "0\r\n0");
      Respond();
    }
  }
}

TEST_F(HttpConnectionTest, ServesPipelinedRequestsInOrder) {
  ReceiveRequest(absl::StrCat(kGet, kGet, "\r\n"));
  EXPECT_EQ(http_.Poll(), Event::kPaused);
  http_.Respond(200, {}, "1");
  http_.NextRequest();
  ReceiveRequest("");
  EXPECT_EQ(Respond(),
            "HTTP/1.1 200 OK\r\nContent-Length: 1\r\n\r\n1"
            "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok");
  EXPECT_FALSE(http_.has_unparsed_input());
}

TEST_F(HttpConnectionTest, LimitsTheInputWhilePaused) {
  ReceiveRequest(kGet);
  for (int i = 0; i < 1000; ++i) http_.Feed(kGet);
  EXPECT_TRUE(http_.InputSpace().empty());
  Respond();
  ReceiveRequest("");
  EXPECT_EQ(http_.InputSpace().size(), kGet.size());
}

TEST_F(HttpConnectionTest, DoesNotCopyTheResponseBody) {
  ReceiveRequest(kGet);
  std::string body(1000, 'x');
  const void* const data = body.data();
  http_.Respond(200, {}, std::move(body));
  EXPECT_EQ(http_.TakeOutput().body.data(), data);
  EXPECT_EQ(http_.output_bytes(), 0U);
}

TEST_F(HttpConnectionTest, ClosesIfTheBodyIsNotAccepted) {
  ASSERT_EQ(Receive(kExpecting), Event::kHeader);
  EXPECT_FALSE(http_.IsBodyBuffered());
  EXPECT_EQ(Receive("abc"), Event::kPaused);
  EXPECT_TRUE(http_.IsBodyBuffered());
  EXPECT_EQ(http_.body(), "");
  ExpectLastResponse();
}

TEST_F(HttpConnectionTest, SendsContinueOnlyForABodyWithinTheLimit) {
  ASSERT_EQ(Receive(kExpecting), Event::kHeader);
  http_.AcceptBody(3);
  EXPECT_TRUE(http_.SendContinue());
  EXPECT_EQ(Sent(), "HTTP/1.1 100 Continue\r\n\r\n");
  EXPECT_EQ(Receive("abc"), Event::kRequest);
  Respond();
  ASSERT_EQ(Receive(kExpecting), Event::kHeader);
  http_.AcceptBody(2);
  EXPECT_FALSE(http_.SendContinue());
  ASSERT_EQ(http_.Poll(), Event::kError);
  EXPECT_EQ(http_.error().status.message(), "the body is larger than 2 bytes");
  ExpectLastResponse();
}

TEST_F(HttpConnectionTest, OmitsTheBodyOnlyForHead) {
  ReceiveRequest(kHead);
  EXPECT_THAT(Respond(), EndsWith("Content-Length: 2\r\n\r\n"));
  ReceiveRequest(kHead);
  EXPECT_THAT(Stream(), EndsWith("chunked\r\n\r\n"));
  ASSERT_EQ(Receive("NOPE\r\n\r\n"), Event::kError);
  EXPECT_THAT(Respond(), EndsWith("ok"));
}

TEST_F(HttpConnectionTest, StreamsInChunks) {
  ReceiveRequest(kGet);
  EXPECT_EQ(Stream(),
            "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n"
            "a\r\n0123456789\r\n1\r\nb\r\n0\r\n\r\n");
  EXPECT_FALSE(http_.closed());
}

TEST_F(HttpConnectionTest, EndsAnHttp10StreamByClosing) {
  ReceiveRequest(kKeepAlive10);
  EXPECT_EQ(Stream(),
            "HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n0123456789b");
  EXPECT_TRUE(http_.closed());
}

TEST_F(HttpConnectionTest, KeepsHttp10AliveOnlyOnRequest) {
  ReceiveRequest(kKeepAlive10);
  EXPECT_THAT(Respond(), HasSubstr("Connection: keep-alive\r\n"));
  ReceiveRequest("GET /a HTTP/1.0\r\n\r\n");
  ExpectLastResponse();
}

TEST_F(HttpConnectionTest, CanRespondBeforeAnyRequest) { ExpectLastResponse(); }

TEST_F(HttpConnectionTest, CloseAfterResponseServesOneMoreRequest) {
  http_.CloseAfterResponse();
  ReceiveRequest(kGet);
  ExpectLastResponse();
}

TEST_F(HttpConnectionTest, CloseWhenIdleFinishesTheCurrentRequest) {
  ReceiveRequest(kGet);
  http_.CloseWhenIdle();
  ExpectLastResponse();
  HttpConnection idle(kLimits);
  idle.CloseWhenIdle();
  EXPECT_TRUE(idle.closed());
}

TEST_F(HttpConnectionTest, ReportsInvalidRequests) {
  const std::string large(5000, 'x');
  const std::vector<std::pair<std::string, int>> cases = {
      {"GET / HTTP/1.1\r\n\r\n", 400},
      {"PUT / HTTP/1.0\r\nTransfer-Encoding: chunked\r\n\r\n", 400},
      {absl::StrCat(kChunked, "nonsense\r\n"), 400},
      {"PUT / HTTP/1.0\r\nContent-Length: 101\r\n\r\n", 413},
      {absl::StrCat(kChunked, "b\r\n0123456789a"), 413},
      {absl::StrCat("GET /", large), 431},
      {absl::StrCat(kChunked, "0\r\na: ", large), 431},
      {"PUT / HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: gzip\r\n\r\n", 501}};
  for (const auto& [request, status] : cases) {
    HttpConnection http(kLimits);
    absl::string_view rest = request;
    for (Event event = http.Poll(); event != Event::kError;
         event = http.Poll()) {
      if (event == Event::kHeader) {
        http.AcceptBody(10);
        continue;
      }
      const size_t taken = http.Feed(rest);
      ASSERT_GT(taken, 0U) << request;
      rest.remove_prefix(taken);
    }
    EXPECT_EQ(http.error().http_status, status) << request;
  }
}

}  // namespace
}  // namespace jaco::net
