#include "jaco/sim/cluster/wire/http/http_scenarios.h"

#include <cstddef>
#include <deque>
#include <iterator>
#include <string>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/sim/cluster/wire/http/http_test_bed.h"

namespace jaco::sim {
namespace {

HttpPlan DrawValidHttpPlan(HttpTestBed& bed) {
  constexpr const char* kMethods[] = {"GET", "HEAD", "POST", "PUT", "DELETE"};
  constexpr int kStatuses[] = {200, 200, 404, 500};
  Prng& prng = bed.prng();
  HttpPlan plan;
  plan.method = kMethods[prng.Below(std::size(kMethods))];
  plan.status = kStatuses[prng.Below(std::size(kStatuses))];
  plan.style = RequestStyle::Draw(prng);
  if (prng.Chance(1, 2)) plan.token = absl::StrCat("user", prng.Below(3));
  if (prng.Chance(1, 2)) {
    plan.body_bytes = bed.options().body_bytes_max >> prng.Below(10);
  }
  if (plan.body_bytes < 100 && prng.Chance(1, 6)) plan.target = "/open";
  if (prng.Chance(1, 2)) {
    plan.delay = prng.Between(Duration(), Microseconds(100));
  }
  plan.response_bytes = size_t{5000} >> prng.Below(15);
  if (plan.response_bytes > 0 && prng.Chance(1, 6)) plan.pieces = prng.Below(5);
  return plan;
}

// Returns a connection that may already have served a request, whose state must
// not affect the next one.
HttpTestBed::Client& UsedHttpConnection(HttpTestBed& bed) {
  HttpTestBed::Client& client = bed.ConnectAnywhere();
  if (bed.prng().Chance(1, 3)) return client;
  constexpr const char* kTargets[] = {"/plain", "/open", "/v1/etcd/kv/put",
                                      "/v1/cluster/backup"};
  HttpPlan plan{.target = kTargets[bed.prng().Below(std::size(kTargets))]};
  if (bed.prng().Chance(1, 2)) plan.method = "HEAD";
  plan.style = RequestStyle::Draw(bed.prng());
  plan.style.close = false;
  bed.Describe(absl::StrCat(plan.method, " ", plan.target));
  bed.ExpectServed(bed.Send(client, plan));
  return client;
}

}  // namespace

absl::Status RunHttpScenario(uint64_t seed) {
  constexpr void (*kScenarios[])(HttpTestBed&) = {
      CheckHttpPipeline,         CheckHttpPipeline,
      CheckHttpPipeline,         CheckHttpMalformedRequest,
      CheckHttpMalformedRequest, CheckHttpHeaderLimit,
      CheckHttpBodyLimit,        CheckHttpBodyLimit,
      CheckHttpTruncatedRequest, CheckHttpSlowRequest,
      CheckHttpSlowReader,       CheckHttpSlowHandler,
      CheckHttpBlockingQuery,    CheckHttpQuietStream,
      CheckHttpShutdown,         CheckHttpAuthentication,
      CheckHttpElection,         CheckHttpThrottling,
      CheckHttpArchives,         CheckHttpEviction};
  HttpTestBed bed(seed);
  kScenarios[seed % std::size(kScenarios)](bed);
  return bed.Finish();
}

void CheckHttpPipeline(HttpTestBed& bed) {
  HttpTestBed::Client& client = bed.ConnectAnywhere();
  std::deque<HttpTestBed::Request> open;
  const auto receive_all = [&] {
    for (; !open.empty(); open.pop_front()) {
      const HttpPlan& plan = open.front().plan;
      bed.Describe(absl::StrCat(
          "request ", open.front().record->tag, " of a pipeline, ", plan.method,
          " with ", plan.body_bytes, plan.style.chunked ? " chunked" : "",
          " bytes", plan.style.http10 ? " in HTTP/1.0" : ""));
      bed.ExpectServed(open.front());
    }
  };
  bool last = false;
  for (uint64_t left = bed.prng().Between(1, 8); left > 0 && !last; --left) {
    if (bed.prng().Chance(1, 3)) receive_all();
    const HttpPlan plan = DrawValidHttpPlan(bed);
    open.push_back(bed.Send(client, plan));
    last = plan.style.close || plan.pieces.has_value();
  }
  if (last) {
    const auto surplus =
        bed.Send(client, {.body_bytes = size_t{16384} >> bed.prng().Below(15)});
    receive_all();
    bed.Wait(HttpTestBed::kMoment);
    return bed.Expect(!surplus.record->caller.has_value(),
                      "a request after the last one was handled");
  }
  // A client that has finished sending still gets its responses.
  bed.RunUntil(Seconds(1), [&] { return client.io->flushed(); });
  client.io->stream().ShutDown(/*close_notify=*/false, [] {});
  receive_all();
  bed.ExpectClosed(client);
}

void CheckHttpMalformedRequest(HttpTestBed& bed) {
  struct Defect {
    absl::string_view start;  // Empty for a valid request line and Host.
    absl::string_view rest;
    int status = 400;
  };
  constexpr Defect kDefects[] = {
      {"GET /\r\n", "\r\n"},
      {"GET /a b HTTP/1.1\r\nHost: a\r\n", "\r\n"},
      {"GET / HTTP/2.0\r\nHost: a\r\n", "\r\n"},
      {"\x16\x03\x01 / HTTP/1.1\r\n", "\r\n"},
      {"GET / HTTP/1.1\r\n", "\r\n"},
      {"PUT / HTTP/1.0\r\n", "Transfer-Encoding: chunked\r\n\r\n0\r\n\r\n"},
      {"", "Host: b\r\n\r\n"},
      {"", "No colon\r\n\r\n"},
      {"", "Content-Length : 1\r\n\r\na"},
      {"", "Content-Length: -1\r\n\r\n"},
      {"", "Content-Length: 18446744073709551617\r\n\r\na"},
      {"", "Content-Length: 1\r\nContent-Length: 2\r\n\r\nab"},
      {"", "Content-Length: 5\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n"},
      {"", "Transfer-Encoding: chunked\r\nContent-Length: 5\r\n\r\n0\r\n\r\n"},
      {"", "Transfer-Encoding: chunked\r\n\r\nxyz\r\n"},
      {"", "Transfer-Encoding: chunked\r\n\r\n1\r\nabc\r\n0\r\n\r\n"},
      {"", "Transfer-Encoding: gzip\r\n\r\n", 501},
      {"", "Transfer-Encoding: gzip, chunked\r\n\r\n0\r\n\r\n", 501},
      {"",
       "Transfer-Encoding: gzip\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n",
       501},
      {"", "Content-Length: 4294967297\r\n\r\na", 413}};
  HttpTestBed::Client& client = UsedHttpConnection(bed);
  const Defect& defect = kDefects[bed.prng().Below(std::size(kDefects))];
  const std::string bytes = absl::StrCat(
      defect.start.empty() ? "PUT / HTTP/1.1\r\nHost: a\r\n" : defect.start,
      "Authorization: Bearer admin\r\n", defect.rest);
  bed.Describe(
      absl::StrCat("the malformed request \"", absl::CHexEscape(bytes), "\""));
  client.io->Send(bytes);
  // The client keeps sending and reads late. A reset would lose the response.
  const auto next = bed.Send(client, {.body_bytes = 5000});
  client.io->Pause();
  bed.Wait(Milliseconds(1));
  client.io->Resume();
  bed.Expect(bed.ExpectRefused(next, defect.status).closes(),
             "the connection stays open");
  bed.ExpectReleased(bed.options().linger_timeout);
}

void CheckHttpHeaderLimit(HttpTestBed& bed) {
  HttpTestBed::Client& client = UsedHttpConnection(bed);
  const size_t limit = bed.options().header_bytes_max;
  if (bed.prng().Chance(1, 4)) {
    const auto request = bed.Prepare(client, {.style = {.chunked = true}});
    bed.Describe("an endless trailer");
    client.io->Send(absl::StrCat(request.bytes.header,
                                 "0\r\nA: ", std::string(limit + 4096, 'a')));
    bed.ExpectRefused(request, 431);
    return;
  }
  const size_t sizes[] = {limit - 1, limit, limit + 1, 3 * limit};
  const size_t size = sizes[bed.prng().Below(std::size(sizes))];
  bed.Describe(
      absl::StrCat("a header of ", size, " bytes with a limit of ", limit));
  const auto request = bed.Prepare(client, {});
  std::string header = request.bytes.header;
  header.resize(header.size() - 2);
  const std::string field = absl::StrCat("A: ", std::string(200, 'a'), "\r\n");
  const bool many_fields = bed.prng().Chance(1, 2);
  while (many_fields && header.size() + 2 * field.size() < size) {
    header += field;
  }
  header += "B: ";
  header.resize(size - 4, 'b');
  client.io->Send(header + "\r\n\r\n");
  if (size <= limit) return bed.ExpectServed(request);
  bed.Expect(bed.ExpectRefused(request, 431).closes(),
             "the connection stays open");
}

void CheckHttpBodyLimit(HttpTestBed& bed) {
  HttpTestBed::Client& client = UsedHttpConnection(bed);
  const net::HttpServerOptions& options = bed.options();
  struct Limit {
    const char* target;
    size_t bytes;
  };
  const Limit limits[] = {
      {"/plain", options.body_bytes_max},
      {"/open", client.address.empty() ? options.body_bytes_max
                                       : options.stranger_body_bytes_max},
      {"/v1/etcd/kv/put", options.value_bytes_max},
      {"/v1/cluster/backup", options.archive_bytes_max}};
  const Limit& limit = limits[bed.prng().Below(std::size(limits))];
  HttpPlan plan{.target = limit.target,
                .body_bytes = limit.bytes + bed.prng().Below(2)};
  plan.style = RequestStyle::Draw(bed.prng());
  bed.Describe(absl::StrCat("a body of ", plan.body_bytes, " bytes for ",
                            limit.target, " with a limit of ", limit.bytes));
  const auto request = bed.Send(client, plan);
  if (plan.body_bytes <= limit.bytes) return bed.ExpectServed(request);
  const ResponseReader reader = bed.ExpectRefused(request, 413);
  bed.Expect(reader.closes(), "the connection stays open");
  bed.Expect(plan.style.chunked || !reader.continued(),
             "the server asked for the body");
}

void CheckHttpTruncatedRequest(HttpTestBed& bed) {
  HttpTestBed::Client& client = UsedHttpConnection(bed);
  const auto request = bed.Prepare(client, DrawValidHttpPlan(bed));
  const std::string bytes = request.bytes.header + request.bytes.body;
  const size_t missing_max = bed.prng().Chance(1, 2) ? 6 : bytes.size();
  const size_t missing = bed.prng().Between(1, missing_max);
  bed.Describe(absl::StrCat("a request without its last ", missing, " bytes"));
  client.io->Send(bytes.substr(0, bytes.size() - missing));
  bed.Wait(HttpTestBed::kMoment);
  bed.prng().Chance(1, 2) ? client.io->stream().Reset()
                          : client.io->stream().Close();
  bed.ExpectReleased(Duration());
  bed.Expect(!request.record->caller.has_value(), "the router got the request");
}

}  // namespace jaco::sim
