// Serves the input with an HttpConnection, once as a whole and once in pieces.
// Both runs must see the same requests and send the same responses to them.

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "jaco/app/server_routes.h"
#include "jaco/base/check.h"
#include "jaco/net/api/api_json.h"
#include "jaco/net/api/route_table.h"
#include "jaco/net/http1/http_connection.h"
#include "jaco/net/http1/http_messages.h"

namespace jaco::net {
namespace {

using Event = HttpConnection::Event;

// The limits are small, so that short inputs reach them.
constexpr HttpConnection::Limits kLimits = {.header_bytes_max = 512,
                                            .body_bytes_max = 2048};

// Returns everything that a handler learns about the request.
std::string Describe(const HttpConnection& http) {
  const HttpRequest request = RequestOf(http);
  JACO_CHECK(!request.method.empty() && !request.target.empty());
  const bool local = ServerRoutes().IsLocalRead(request.method, request.target);
  return absl::StrCat(request.method, "\n", request.target, "\n",
                      request.content_type, "\n", TokenOf(http), "\n",
                      request.wants_json ? "json " : "", local ? "local " : "",
                      "\n", request.body);
}

void Reject(HttpConnection& http) {
  HttpResponse response = RequestErrorResponse(http.error());
  JACO_CHECK(response.status == 400 || response.status == 413 ||
             response.status == 431 || response.status == 501);
  JACO_CHECK(DecodeError(response.body).ok());
  SendApiResponse(std::move(response), absl::UnixEpoch(), "1", &http);
  http.NextRequest();
  JACO_CHECK(http.closed());
}

// Responds with the request's body, and returns the output. The length of the
// target selects between a plain and a streamed response.
std::string Echo(HttpConnection& http) {
  const bool is_head = http.method() == "HEAD";
  if (http.target().size() % 2 == 0) {
    SendApiResponse({.body = std::string(http.body())}, absl::UnixEpoch(), "1",
                    &http);
  } else {
    http.BeginStream(200, {});
    http.SendChunk(http.body());
    http.EndStream();
  }
  JACO_CHECK(http.Poll() == Event::kPaused);
  http.NextRequest();
  const HttpOutput output = http.TakeOutput();
  std::string sent = output.front + output.body;
  const size_t end = sent.find("\r\n\r\n", sent.find("HTTP/1.1 200 OK"));
  JACO_CHECK(end != std::string::npos);
  JACO_CHECK(!is_head || sent.substr(end) == "\r\n\r\n");
  JACO_CHECK(http.closed() ==
             absl::StrContains(sent.substr(0, end), "Connection: close"));
  return sent;
}

std::vector<std::string> Serve(absl::string_view input, size_t piece) {
  const uint64_t usual_bytes_max = input.size() % 2 == 0 ? 1024 : 256;
  uint64_t bytes_max = 0;
  HttpConnection http(kLimits);
  std::vector<std::string> transcript;
  while (true) {
    switch (http.Poll()) {
      case Event::kNeedInput:
        if (input.empty()) return transcript;
        JACO_CHECK(!http.InputSpace().empty());
        input.remove_prefix(http.Feed(input.substr(0, piece)));
        break;
      case Event::kHeader:
        bytes_max = ServerRoutes().Match("", http.target()).archive
                        ? kLimits.body_bytes_max
                        : usual_bytes_max;
        http.AcceptBody(bytes_max);
        http.SendContinue();
        break;
      case Event::kRequest:
        JACO_CHECK(http.body().size() <= bytes_max);
        transcript.push_back(Describe(http));
        transcript.push_back(Echo(http));
        break;
      case Event::kError:
        Reject(http);
        break;
      case Event::kPaused:
        JACO_CHECK(http.closed());
        return transcript;
    }
  }
}

void Run(absl::string_view input) {
  // Short inputs arrive byte by byte. That would be too slow for long ones.
  const size_t piece = 1 + input.size() / 256;
  JACO_CHECK(Serve(input, input.size()) == Serve(input, piece));
}

}  // namespace
}  // namespace jaco::net

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  jaco::net::Run({reinterpret_cast<const char*>(data), size});
  return 0;
}
