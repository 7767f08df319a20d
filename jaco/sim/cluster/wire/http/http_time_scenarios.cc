#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "jaco/base/time.h"
#include "jaco/sim/cluster/wire/http/http_scenarios.h"
#include "jaco/sim/cluster/wire/http/http_test_bed.h"

namespace jaco::sim {
namespace {

// How far before a deadline a slow party acts if it is to succeed.
constexpr Duration kHttpJustInTime = Milliseconds(100);

}  // namespace

// Each phase has its own deadline, which further bytes do not extend.
void CheckHttpSlowRequest(HttpTestBed& bed) {
  const net::HttpServerOptions& options = bed.options();
  HttpTestBed::Client& client = bed.ConnectAnywhere();
  const uint64_t stops_in = bed.prng().Below(4);
  bed.Describe("an idle connection");
  if (bed.prng().Chance(1, 2)) {
    bed.Wait(options.idle_timeout / 2);
    bed.ExpectServed(bed.Send(
        client,
        {.target = bed.prng().Chance(1, 2) ? "/plain" : "/v1/cluster/backup"}));
  }
  bed.Wait(options.idle_timeout - kHttpJustInTime);
  if (stops_in == 0) return bed.ExpectClosed(client, kHttpJustInTime);

  const bool archive = bed.prng().Chance(1, 4);
  const auto request =
      bed.Prepare(client, {.target = archive ? "/v1/cluster/backup" : "/plain",
                           .body_bytes = 50,
                           .style = {.chunked = bed.prng().Chance(1, 2)}});
  const auto trickle = [&](const std::string& bytes, Duration timeout,
                           bool stop) {
    client.io->Send(bytes.substr(0, 5));
    bed.Wait(timeout - kHttpJustInTime);
    client.io->Send(bytes.substr(5, stop ? 5 : std::string::npos));
    if (stop) bed.ExpectClosed(client, kHttpJustInTime);
    return !stop;
  };
  bed.Describe("a slow header");
  if (!trickle(request.bytes.header, options.header_timeout, stops_in == 1)) {
    return;
  }
  bed.Describe("a slow body");
  if (trickle(request.bytes.body,
              archive ? options.archive_timeout : options.request_timeout,
              stops_in == 2)) {
    bed.ExpectServed(request);
  }
}

void CheckHttpSlowReader(HttpTestBed& bed) {
  bed.Describe("a client that stops reading");
  HttpTestBed::Client& client = bed.ConnectAnywhere();
  client.io->Pause();
  const bool streamed = bed.prng().Chance(1, 2);
  HttpPlan plan{.response_bytes = bed.buffer_bytes() * (streamed ? 1 : 3)};
  if (streamed) plan.pieces = 5;
  const auto request = bed.Send(client, plan);
  const auto next = bed.Send(client, {});
  bed.Wait(bed.options().write_timeout - kHttpJustInTime);
  const auto& produced = request.record->produced;
  bed.Expect(produced.has_value() &&
                 produced->body.size() <= 3 * bed.buffer_bytes() &&
                 !next.record->caller.has_value(),
             "the server buffers output without a bound");
  if (bed.prng().Chance(1, 2)) return bed.ExpectReleased(kHttpJustInTime);
  client.io->Resume();
  bed.ExpectServed(request);
  if (!streamed) bed.ExpectServed(next);
}

void CheckHttpSlowHandler(HttpTestBed& bed) {
  const Duration timeout = bed.options().reply_timeout;
  HttpTestBed::Client& client = bed.ConnectAnywhere();
  bed.Describe("a handler that is too slow");
  bed.ExpectStatus(bed.Send(client, {.delay = timeout + Seconds(1)}), 504,
                   timeout);
  // The late response comes before or during the next request.
  bed.Describe("the request after a 504");
  bed.Wait(bed.prng().Between(Duration(), Seconds(2)));
  bed.ExpectServed(bed.Send(client, {.delay = timeout - kHttpJustInTime}));
}

void CheckHttpBlockingQuery(HttpTestBed& bed) {
  constexpr Duration kLongestWait = Seconds(600);
  const Duration interval = bed.options().heartbeat_interval;
  HttpTestBed::Client& client = bed.ConnectAnywhere();
  bed.Describe("a blocking query");
  const auto request = bed.Send(client, {.method = "GET",
                                         .target = "/v1/allocations?index=1",
                                         .delay = kLongestWait + Seconds(1)});
  bed.Wait(interval * static_cast<int64_t>(bed.prng().Below(10)) + Seconds(1));
  if (bed.prng().Chance(1, 2)) {
    const auto next = bed.Send(client, {});
    bed.ExpectServed(request);
    return bed.ExpectServed(next);
  }
  bed.Describe("a blocking query whose client has disconnected");
  client.io->stream().Close();
  bed.ExpectReleased(interval - Seconds(1));
}

void CheckHttpQuietStream(HttpTestBed& bed) {
  const Duration interval = bed.options().heartbeat_interval;
  const uint64_t heartbeats = bed.prng().Below(18);
  HttpTestBed::Client& client = bed.ConnectAnywhere();
  bed.Describe("a stream with a long pause");
  const HttpPlan plan{
      .method = "GET",
      .target = "/v1/allocations",
      .style = RequestStyle::Draw(bed.prng()),
      .delay = interval * static_cast<int64_t>(heartbeats) + Seconds(1),
      .pieces = 1};
  const auto request = bed.Send(client, plan);
  if (bed.prng().Chance(1, 2)) {
    bed.ExpectServed(request);
    const auto& produced = request.record->produced;
    bed.Expect(produced.has_value() &&
                   produced->body.size() == plan.response_bytes + heartbeats,
               "the number of heartbeats is wrong");
  } else {
    bed.Wait(plan.delay + plan.delay / 2);
    client.io->stream().Close();
    bed.ExpectReleased(Duration());
  }
  bed.Expect(request.record->stream_destroyed, "the body stream has leaked");
}

void CheckHttpShutdown(HttpTestBed& bed) {
  constexpr Duration kGrace = Milliseconds(100);
  bed.Describe("a shutdown");
  HttpTestBed::Client& idle = bed.Connect("");
  const auto busy = bed.Send(bed.ConnectAnywhere(), {.delay = Seconds(3)});
  const auto stream =
      bed.Send(bed.Connect(""), {.delay = Milliseconds(500), .pieces = 100});
  // This request has started before the shutdown, or starts just after it.
  const auto late = bed.Prepare(bed.ConnectAnywhere(), {.body_bytes = 30});
  const bool started = bed.prng().Chance(1, 2);
  if (started) late.client->io->Send(late.bytes.header);
  bed.Wait(Seconds(1));

  const auto finished = std::make_shared<int>(0);
  bed.service().Finish([finished] { ++*finished; });
  if (!started) late.client->io->Send(late.bytes.header);
  bed.ExpectClosed(idle, kGrace);
  ResponseReader cut;
  bed.Expect(stream.record->stream_destroyed &&
                 cut.Consume(stream.client->io->input(), true).ok() &&
                 !cut.complete(),
             "a stream continues, or looks complete");
  bed.Wait(kGrace);
  late.client->io->Send(late.bytes.body);
  bed.ExpectServed(late, /*last=*/true);
  bed.ExpectServed(busy, /*last=*/true);
  bed.Expect(*finished == 0, "it finished while connections were open");
  bed.Wait(bed.options().linger_timeout + HttpTestBed::kMoment);
  bed.Expect(*finished == 1, "it did not finish exactly once");
}

}  // namespace jaco::sim
