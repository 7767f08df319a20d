#include "jaco/sim/cluster/world/http/request_writer.h"

#include <cstddef>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"

namespace jaco::sim {
namespace {

std::string WriteChunks(absl::string_view body, Prng& prng) {
  std::string out;
  while (!body.empty()) {
    const size_t size =
        prng.Chance(1, 3) ? body.size() : prng.Between(1, body.size());
    absl::StrAppend(&out, absl::Hex(size), prng.Chance(1, 8) ? ";a=b" : "",
                    "\r\n", body.substr(0, size), "\r\n");
    body.remove_prefix(size);
  }
  // A server must not take credentials from the trailer.
  absl::StrAppend(&out, "0\r\n",
                  prng.Chance(1, 3) ? "X-Nomad-Token: trailer\r\n" : "",
                  "\r\n");
  return out;
}

}  // namespace

RequestStyle RequestStyle::Draw(Prng& prng) {
  RequestStyle style;
  style.http10 = prng.Chance(1, 8);
  style.close = prng.Chance(1, 8);
  style.chunked = prng.Chance(1, 3) && !style.http10;
  style.expect_continue = prng.Chance(1, 5);
  return style;
}

RequestBytes WriteRequest(const ApiRequest& request, uint64_t tag,
                          const RequestStyle& style, Prng& prng) {
  std::string header = prng.Chance(1, 10) ? "\r\n" : "";
  const bool absolute =
      prng.Chance(1, 10) && absl::StartsWith(request.target, "/");
  absl::StrAppend(&header, request.method, absolute ? " http://jaco:7000" : " ",
                  request.target,
                  style.http10 ? " HTTP/1.0\r\n" : " HTTP/1.1\r\n");
  const bool unusual = prng.Chance(1, 4);
  const auto add = [&](const std::string& name, absl::string_view value) {
    absl::StrAppend(&header, unusual ? absl::AsciiStrToLower(name) : name,
                    unusual ? ":" : ": ", value, unusual ? " \r\n" : "\r\n");
  };
  if (!style.http10 || unusual) add("Host", "jaco");
  add("Content-Type", absl::StrCat(tag, ";", request.content_type));
  if (request.as_nomad) {
    add("X-Nomad-Token", request.token);
  } else if (absl::StartsWith(request.token, "Basic ")) {
    add("Authorization", request.token);
  } else if (!request.token.empty() && prng.Chance(1, 8)) {
    add("X-Consul-Token", request.token);
  } else if (!request.token.empty()) {
    add("Authorization",
        absl::StrCat(unusual ? "bEARER  " : "Bearer ", request.token));
  }
  if (style.close != style.http10) {
    add("Connection", style.close ? "close" : "keep-alive");
  }
  if (style.expect_continue) {
    add("Expect", unusual ? "100-Continue" : "100-continue");
  }
  if (style.chunked) {
    add("Transfer-Encoding", unusual ? "Chunked" : "chunked");
  } else if (!request.body.empty() || unusual) {
    add("Content-Length", absl::StrCat(request.body.size()));
  }
  return {header + "\r\n",
          style.chunked ? WriteChunks(request.body, prng) : request.body};
}

}  // namespace jaco::sim
