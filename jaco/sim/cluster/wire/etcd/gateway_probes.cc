#include <algorithm>
#include <cstddef>
#include <deque>
#include <iterator>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/base/prng.h"
#include "jaco/kv/etcd/wire/call_slots.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/sim/cluster/wire/etcd/probes.h"
#include "jaco/sim/cluster/world/etcd/random_messages.h"

namespace jaco::sim::etcd_wire {
namespace {

using Serves = net::EtcdEndpoint::Serves;

WireClient& ConnectForJson(Rig& rig) {
  const Rig::Protocol protocol =
      Pick(rig.prng(),
           {Rig::Protocol::kJsonOverHttp1, Rig::Protocol::kJsonOverHttp2});
  return rig.Connect(protocol, Http2Options::Draw(rig.prng()));
}

// A range request whose limit identifies it. EchoLimit responds to it with
// CountJson(number).
Exchange NumberedRange(size_t number, size_t bytes = 20) {
  std::string body = absl::StrCat("{\"limit\":", number, "}");
  body.resize(bytes, ' ');
  return {.target = "/v3/kv/range", .request = std::move(body)};
}

std::string CountJson(size_t number) {
  return absl::StrCat("{\"count\":\"", number, "\"}");
}

void EchoLimit(ScriptedCall& call) {
  etcdserverpb::RangeRequest request;
  etcdserverpb::RangeResponse response;
  if (!call.requests.empty() && request.ParseFromString(call.requests[0])) {
    response.set_count(request.limit());
  }
  call.Send(response);
  call.Finish(absl::OkStatus());
}

std::pair<int, std::string> PredictRoute(const Exchange& request,
                                         const net::EtcdWireSettings& settings,
                                         const net::EtcdEndpoint& endpoint) {
  const bool is_metrics = endpoint.serves == Serves::kMetrics;
  if (settings.allowed_hosts.size() == 1 && !endpoint.tls && !is_metrics &&
      absl::StrContains(request.host, "other")) {
    return {421, "the Host header is not in this server's host whitelist\n"};
  }
  if (request.method == "OPTIONS") return {200, ""};
  if (request.target == "/livez" && request.method != "POST")
    return {200, "ok"};
  if (!settings.gateway || is_metrics ||
      !absl::StartsWith(request.target, "/v3")) {
    return {404, "404 page not found\n"};
  }
  for (const auto& [name, value] : request.fields) {
    if (name == "Origin" && !settings.cors_origins.empty() &&
        std::ranges::count(settings.cors_origins, value) +
                std::ranges::count(settings.cors_origins, "*") ==
            0) {
      return {403, "the origin is not in etcd_cors_origins\n"};
    }
  }
  if (request.target != "/v3/kv/range") return {404, "Not Found\n"};
  if (request.method != "POST") return {405, "Method Not Allowed\n"};
  return {200, "{}"};
}

void AskRoute(Rig& rig, WireClient& client,
              const net::EtcdWireSettings& settings) {
  Prng& prng = rig.prng();
  Exchange request;
  request.method = Pick(prng, {"POST", "POST", "GET", "HEAD", "OPTIONS"});
  request.target = Pick(prng, {"/v3/kv/range", "/v3/kv/range", "/v3/kv/ranges",
                               "/v3x/kv/range", "/v2/keys", "/livez"});
  request.host =
      Pick(prng, {"etcd.example", "ETCD.example:2379", "etcd.example:1",
                  "etcd.example.other", "other.etcd.example:2379"});
  const std::string origin =
      Pick(prng, {"", "https://ui.example", "https://ui.example.other"});
  if (!origin.empty()) request.fields.emplace_back("Origin", origin);
  const auto [status, body] = PredictRoute(request, settings, rig.endpoint());
  const size_t calls = rig.calls().size();
  const auto exchange = rig.Ask(client, std::move(request));
  rig.ExpectResponse(*exchange, status, exchange->method == "HEAD" ? "" : body);
  rig.ExpectCalls(body == "{}" ? calls + 1 : calls);
  std::string allowed = "*";
  if (settings.cors_origins.size() == 1) {
    allowed = origin == settings.cors_origins[0] ? origin : "";
  }
  rig.Expect(
      exchange->Field("access-control-allow-origin") == allowed &&
          exchange->Field("access-control-allow-headers") ==
              (allowed.empty() ? "" : "accept, content-type, authorization"),
      absl::StrCat("CORS allows '", allowed, "' for the origin '", origin, "'"),
      *exchange);
}

}  // namespace

void ProbeRoutes(Rig& rig) {
  Prng& prng = rig.prng();
  net::EtcdWireSettings settings = {.gateway = prng.Chance(5, 6),
                                    .cors_origins = {"https://ui.example", "*"},
                                    .allowed_hosts = {"etcd.example", "*"}};
  // Only a list of one item restricts anything.
  settings.cors_origins.resize(prng.Below(3));
  settings.allowed_hosts.resize(prng.Below(3));
  rig.Configure(settings);
  rig.endpoint().tls = prng.Chance(1, 4);
  rig.endpoint().serves =
      Pick(prng, {Serves::kAll, Serves::kAll, Serves::kHttp, Serves::kMetrics});
  rig.backend().page = [](absl::string_view, const server::HealthRequest&,
                          server::PageDone done) { done({.body = "ok"}); };
  rig.OnRequest(EchoLimit);
  WireClient& client = ConnectForJson(rig);
  for (int i = 0; i < 6; ++i) AskRoute(rig, client, settings);
  const auto call =
      rig.Ask(rig.ConnectHttp2(), Rig::RangeRequest(Rig::Protocol::kGrpc));
  rig.Expect(call->Field("grpc-status") ==
                 (rig.endpoint().serves == Serves::kAll ? "0" : "12"),
             "client URLs serve gRPC, and no other URL does", *call);
}

void ProbeBadJson(Rig& rig) {
  constexpr std::pair<const char*, const char*> kInvalid[] = {
      {"kv/put", R"({"key":"Zg"})"},
      {"kv/put", R"({"key":"Z-_="})"},
      {"kv/put", R"({"key":1})"},
      {"kv/put", R"({"key":["Zg=="]})"},
      {"kv/put", R"({"key":{}})"},
      {"kv/put", R"({"lease":1.5})"},
      {"kv/put", R"({"lease":"1x"})"},
      {"kv/put", R"({"lease":""})"},
      {"kv/put", R"({"lease":true})"},
      {"kv/put", R"({"lease":9223372036854775808})"},
      {"kv/put", R"({"lease":"-9223372036854775809"})"},
      {"kv/put", R"({"prev_kv":1})"},
      {"kv/put", R"({"key":"Zg==")"},
      {"kv/put", "[]"},
      {"kv/put", "7"},
      {"kv/range", R"({"sort_order":"UP"})"},
      {"kv/range", R"({"sort_order":4294967297})"},
      {"kv/txn", R"({"compare":{}})"},
      {"kv/txn", R"({"compare":[[]]})"},
      {"cluster/member/remove", R"({"ID":-1})"},
      {"lease/keepalive", R"({"ID":1} {"ID":x})"},
  };
  Prng& prng = rig.prng();
  const auto limit = Pick<size_t>(prng, {100, 5000});
  rig.backend().gateway.body_bytes_max = limit;
  rig.OnRequest(EchoLimit);
  WireClient& client = ConnectForJson(rig);
  for (int i = 0; i < 5; ++i) {
    const auto [path, body] = kInvalid[prng.Below(std::size(kInvalid))];
    const auto bad = rig.Ask(
        client, {.target = absl::StrCat("/v3/", path), .request = body});
    rig.Expect(bad->status == 400 && absl::StrContains(bad->body, "\"code\":3"),
               "invalid JSON is an invalid argument", *bad);
  }
  rig.ExpectResponse(*rig.Ask(client, NumberedRange(1, limit)), 200,
                     CountJson(1));
  const auto large = rig.Ask(
      client, NumberedRange(2, limit + Pick<size_t>(prng, {1, 20'000})));
  rig.Expect(large->state == Exchange::State::kComplete && large->status == 413,
             "a body above the limit gets status 413", *large);
  rig.ExpectCalls(1);
}

// Most probes lower the limits on requests. A few exceed the real ones, and the
// 4 MiB that gRPC libraries accept by default.
void ProbeLargeResponse(Rig& rig) {
  Prng& prng = rig.prng();
  const bool is_huge = prng.Chance(1, 12);
  const size_t bytes = is_huge ? 4'200'000 : Pick<size_t>(prng, {300, 66'000});
  if (!is_huge) {
    rig.backend().grpc.message_bytes_max = 100;
    rig.backend().grpc.unfinished_bytes_max = 200;
    rig.backend().gateway.body_bytes_max = 100;
  }
  rig.link().buffer_bytes = 1 << 20;
  rig.OnRequest([bytes](ScriptedCall& call) {
    SendValue(call, bytes);
    call.Finish(absl::OkStatus());
  });
  const Rig::Protocol protocol = rig.DrawProtocol();
  const bool streams = prng.Chance(1, 2);
  const auto exchange =
      rig.Ask(rig.Connect(protocol), streams ? Rig::WatchRequest(protocol)
                                             : Rig::RangeRequest(protocol));
  const bool is_grpc = protocol == Rig::Protocol::kGrpc;
  rig.Expect(exchange->state == Exchange::State::kComplete &&
                 exchange->status == 200 &&
                 exchange->Field("grpc-status") == (is_grpc ? "0" : "") &&
                 exchange->body.size() > (is_grpc ? bytes : bytes / 3 * 4),
             "a response may be larger than any request", *exchange);
}

void ProbePipelining(Rig& rig) {
  constexpr size_t kRequests = 5;
  Prng& prng = rig.prng();
  if (prng.Chance(1, 2)) rig.backend().gateway.loop_bytes_max = 0;
  rig.OnRequest([&prng](ScriptedCall& call) {
    if (prng.Chance(1, 2)) EchoLimit(call);
  });
  WireClient& client = rig.Connect(Rig::Protocol::kJsonOverHttp1);
  // Large requests make the server stop reading.
  const auto bytes = Pick<size_t>(prng, {20, 20, 3000, 40'000});
  const size_t served = prng.Between(kRequests - 1, kRequests);
  std::vector<std::shared_ptr<Exchange>> exchanges;
  for (size_t number = 1; number <= kRequests; ++number) {
    Exchange request = NumberedRange(number, bytes);
    if (number == served) request.fields.emplace_back("Connection", "close");
    exchanges.push_back(client.Start(std::move(request)));
  }
  for (size_t i = 0; i <= kRequests; ++i) {
    rig.Settle();
    if (rig.open_calls() > 0) EchoLimit(*rig.calls().back());
  }
  for (size_t i = 0; i < served; ++i) {
    rig.ExpectResponse(*exchanges[i], 200, CountJson(i + 1));
  }
  rig.ExpectCalls(served);
  rig.Expect(client.closed(), "\"Connection: close\" ends the connection");
}

void ProbeSlots(Rig& rig) {
  struct Caller {
    size_t number;
    WireClient* client;
    std::shared_ptr<Exchange> exchange;
  };
  constexpr size_t kWaitersMax = 2;
  Prng& prng = rig.prng();
  const size_t slots = prng.Between(1, 2);
  rig.backend().gateway.slots = std::make_shared<net::CallSlots>(
      &rig.site().loop, slots, kWaitersMax * NumberedRange(0).request.size());
  std::deque<Caller> line;  // The first ones have the slots.
  for (size_t number = 1; number <= 12; ++number) {
    if (line.empty() || prng.Chance(3, 5)) {
      WireClient& client = ConnectForJson(rig);
      const auto exchange = rig.Ask(client, NumberedRange(number));
      if (line.size() < slots + kWaitersMax) {
        line.push_back({number, &client, exchange});
      } else {
        rig.Expect(exchange->status == 429, "a full queue refuses calls",
                   *exchange);
      }
    } else if (prng.Chance(1, 2)) {
      const auto leaving =
          line.begin() + static_cast<int>(prng.Below(line.size()));
      leaving->exchange->is_cancelled = true;
      leaving->client->Update();
      line.erase(leaving);
    } else {
      EchoLimit(**std::ranges::find_if(rig.calls(), &ScriptedCall::IsOpen));
      rig.Settle();
      rig.ExpectResponse(*line[0].exchange, 200, CountJson(line[0].number));
      line.pop_front();
    }
    rig.Settle();
    if (!rig.Expect(rig.open_calls() == std::min(slots, line.size()),
                    "as many gateway calls run as there are slots")) {
      return;
    }
  }
}

}  // namespace jaco::sim::etcd_wire
