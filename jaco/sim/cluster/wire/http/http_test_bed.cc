#include "jaco/sim/cluster/wire/http/http_test_bed.h"

#include <functional>
#include <iterator>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/app/server_routes.h"
#include "jaco/base/error.h"
#include "jaco/net/api/body_stream.h"
#include "jaco/sim/cluster/world/sim_version.h"

namespace jaco::sim {
namespace {

// Returns bytes that a confused parser would take for framing.
std::string DrawHttpBody(size_t size, Prng& prng) {
  constexpr absl::string_view kParts[] = {
      "\r\n",
      "0\r\n\r\n",
      "GET /inner HTTP/1.1\r\nHost: a\r\n\r\n",
      {"\0\xff", 2}};
  std::string body;
  while (body.size() < size) {
    const uint64_t draw = prng.Next();
    absl::StrAppend(&body, kParts[draw % std::size(kParts)], draw);
    body += body;
  }
  body.resize(size);
  return body;
}

// Sizes and counts are small so that clients reach them. Times are jacod's.
net::HttpServerOptions DrawHttpLimits(Prng& prng) {
  net::HttpServerOptions options{.routes = &net::ServerRoutes(),
                                 .version = kSimulatedVersion};
  options.header_bytes_max = size_t{1024} << prng.Below(4);
  // As in jacod, every limit exceeds one read. The server accepts a body that
  // arrives with its header before it knows the caller.
  options.stranger_body_bytes_max = prng.Between(4096, 4200);
  options.body_bytes_max = prng.Between(5000, 9000);
  options.value_bytes_max = options.body_bytes_max + 1000;
  options.archive_bytes_max = options.value_bytes_max + 1000;
  options.connections_max = prng.Between(5, 6);
  options.strangers_max = 4;
  options.strangers_of_one_max = prng.Between(2, 3);
  return options;
}

StreamOptions DrawTestBedStreams(Prng& prng) {
  StreamOptions options = StreamOptions::Draw(prng);
  options.buffer_bytes = size_t{256} << prng.Below(8);
  options.delay = Microseconds(5);
  return options;
}

class PlannedBodyStream final : public net::BodyStream {
 public:
  PlannedBodyStream(env::EventLoop& loop, const env::Clock& clock,
                    HttpPlan plan, Prng prng)
      : loop_(loop), clock_(clock), plan_(std::move(plan)), prng_(prng) {}

  std::optional<std::string> Next(Ready ready) override {
    if (clock_.Now() < next_) {
      loop_.After(next_ - clock_.Now(), std::move(ready));
      return "";
    }
    if (sent_++ == *plan_.pieces) return std::nullopt;
    next_ = clock_.Now() + plan_.delay;
    // A stream may also report new data while a piece is being written.
    if (prng_.Chance(1, 3)) loop_.Post(std::move(ready));
    return DrawHttpBody(plan_.response_bytes, prng_);
  }
  std::string Heartbeat() override { return "\n"; }

 private:
  env::EventLoop& loop_;
  const env::Clock& clock_;
  const HttpPlan plan_;
  Prng prng_;
  Instant next_;
  uint64_t sent_ = 0;
};

}  // namespace

HttpTestBed::HttpTestBed(uint64_t seed)
    : prng_(seed),
      options_(DrawHttpLimits(prng_)),
      stream_options_(DrawTestBedStreams(prng_)),
      service_(std::make_shared<net::HttpService>(
          &reactor_, &logger_, std::bind_front(&HttpTestBed::Route, this),
          options_)) {
  service_->OpenTo([](absl::string_view /*method*/, absl::string_view target) {
    return target == "/open";
  });
  service_->HearAnyway(
      [](absl::string_view token) { return token == "admin"; });
}

// ---- The server.

void HttpTestBed::Authenticate(absl::string_view token, bool /*stale*/,
                               server::Reply<server::Caller> reply) {
  absl::StatusOr<server::Caller> caller =
      server::Caller{.identity = std::string(token),
                     .join_token_hash = token == "join" ? "hash" : "",
                     .privileged = token == "admin"};
  if (token.empty() || absl::StrContains(token, "bad")) {
    caller = MakeError(ErrorCode::kTokenInvalid, "unknown token");
  }
  if (!auth_error_.ok()) caller = auth_error_;
  if (prng_.Chance(1, 2)) return reply(std::move(caller));
  loop_.After(Microseconds(20),
              [caller, reply = std::move(reply)]() mutable { reply(caller); });
}

void HttpTestBed::Route(const net::HttpRequest& request,
                        const server::Caller& caller, net::HttpReply send) {
  const absl::Status status = ledger_.Handle(
      request, caller, std::move(send),
      [this](uint64_t tag, const net::HttpRequest& /*request*/,
             net::HttpReply reply) {
        const Duration delay = plans_.at(tag).delay;
        if (delay == Duration()) return reply(ResponseTo(tag));
        loop_.After(delay, [this, tag, reply = std::move(reply)]() mutable {
          reply(ResponseTo(tag));
        });
      });
  Expect(status.ok(), status.message());
}

net::HttpResponse HttpTestBed::ResponseTo(uint64_t tag) {
  const HttpPlan& plan = plans_.at(tag);
  net::HttpResponse response;
  response.status = plan.status;
  response.headers.emplace_back("X-Tag", absl::StrCat(tag));
  if (prng_.Chance(1, 4)) {
    response.content_type = "text/plain";
    response.digest = "sha-256=a";
    response.allow = "GET, PUT";
    response.retry_after_seconds = 1;
    response.headers.emplace_back("cache-control", "max-age=1");
  }
  if (plan.pieces.has_value()) {
    response.stream = std::make_unique<PlannedBodyStream>(loop_, clock_, plan,
                                                          Prng(prng_.Next()));
  } else {
    response.body = DrawHttpBody(plan.response_bytes, prng_);
  }
  return response;
}

// ---- Actions.

HttpTestBed::Client& HttpTestBed::Connect(std::string address) {
  auto ends = SimStream::Connect(client_host_, server_host_, stream_options_,
                                 Prng(prng_.Next()));
  net::HttpListener from{.authenticate = nullptr, .address = address};
  if (!address.empty()) {
    from.authenticate = std::make_shared<net::HttpAuthenticate>(
        std::bind_front(&HttpTestBed::Authenticate, this));
  }
  service_->Serve(std::move(ends.second), std::move(from));
  clients_.push_back({std::move(address),
                      std::make_unique<BufferedStream>(std::move(ends.first))});
  return clients_.back();
}

HttpTestBed::Request HttpTestBed::Prepare(Client& client,
                                          const HttpPlan& plan) {
  ApiRequest request{.method = plan.method,
                     .target = plan.target,
                     .body = DrawHttpBody(plan.body_bytes, prng_),
                     .local = client.address.empty(),
                     .token = plan.token};
  // Nomad's clients get other statuses for failed authentication.
  request.as_nomad = plan.token == "admin" && prng_.Chance(1, 4);
  const auto record = ledger_.Add(request, client.address);
  plans_[record->tag] = plan;
  return {&client, plan, record,
          WriteRequest(request, record->tag, plan.style, prng_)};
}

HttpTestBed::Request HttpTestBed::Send(Client& client, const HttpPlan& plan) {
  Request request = Prepare(client, plan);
  client.io->Send(request.bytes.header + request.bytes.body);
  return request;
}

bool HttpTestBed::RunUntil(Duration limit, absl::FunctionRef<bool()> done) {
  constexpr int kStepsMax = 200'000;
  bool late = false;
  const env::TimerId timer = loop_.After(limit, [&late] { late = true; });
  for (int steps = 0; failure_.ok() && !late && !done(); ++steps) {
    Expect(steps < kStepsMax, "the server is in a busy loop");
    Event event;
    if (queue_.Pop(&event)) event.task();
  }
  loop_.Cancel(timer);
  return failure_.ok() && !late;
}

// ---- Expectations.

void HttpTestBed::Expect(bool condition, absl::string_view otherwise) {
  if (condition) return;
  failure_.Update(
      absl::InternalError(absl::StrCat(situation_, ": ", otherwise)));
}

ResponseReader HttpTestBed::ExpectStatus(const Request& request, int status,
                                         Duration wait) {
  BufferedStream& io = *request.client->io;
  ResponseReader reader(request.plan.method == "HEAD");
  RunUntil(wait + kMoment, [&] {
    if (io.input().empty() && io.end().ok()) return false;
    const absl::Status parsed =
        reader.Consume(io.input(), absl::IsOutOfRange(io.end()));
    Expect(parsed.ok(), parsed.message());
    return reader.complete();
  });
  Expect(reader.complete(), io.end().ok()
                                ? "no complete response arrived in time"
                                : "the connection ended before the response");
  Expect(reader.response().status == status,
         absl::StrCat("the status is ", reader.response().status,
                      " instead of ", status));
  Expect(status != 401 || !reader.field("www-authenticate").empty(),
         "a 401 has no WWW-Authenticate");
  return reader;
}

void HttpTestBed::ExpectServed(const Request& request, bool last) {
  const HttpPlan& plan = request.plan;
  const ResponseReader reader = ExpectStatus(
      request, plan.status,
      plan.delay * static_cast<int64_t>(1 + plan.pieces.value_or(0)));
  const absl::Status same = request.record->Compare(reader);
  Expect(same.ok(), same.message());
  if (!same.ok()) return;
  std::string identity = plan.target == "/open" ? "anonymous" : plan.token;
  if (request.client->address.empty()) identity = "local";
  Expect(request.record->caller->identity == identity,
         absl::StrCat("the caller is ", request.record->caller->identity,
                      " instead of ", identity));
  Expect(
      reader.continued() == (plan.style.expect_continue && !plan.style.http10),
      "100 Continue is missing or unwanted");
  Expect(!plan.style.http10 || (reader.field("transfer-encoding").empty() &&
                                !reader.field("connection").empty()),
         "an HTTP/1.0 client cannot find the end of the response");
  last = last || plan.style.close || plan.pieces.has_value();
  Expect(reader.closes() == last, "Connection: close is missing or unwanted");
  if (last) ExpectClosed(*request.client);
}

ResponseReader HttpTestBed::ExpectRefused(const Request& request, int status) {
  ResponseReader reader = ExpectStatus(request, status);
  if (reader.closes()) ExpectClosed(*request.client);
  Expect(!request.record->caller.has_value(),
         "the router got a refused request");
  return reader;
}

void HttpTestBed::ExpectAfter(Duration wait, absl::string_view what,
                              absl::FunctionRef<bool()> done) {
  const Instant start = now();
  const bool happened = RunUntil(wait + kMoment, done);
  Expect(happened && now() - start >= wait - kMoment,
         absl::StrCat("the connection was ", happened ? "" : "not ", what,
                      " after ", (now() - start).milliseconds(),
                      " ms; expected ", wait.milliseconds(), " ms"));
}

void HttpTestBed::ExpectClosed(Client& client, Duration wait) {
  ExpectAfter(wait, "closed", [&] { return !client.io->end().ok(); });
  Expect(client.io->input().empty(), "the server sent unexpected bytes");
}

void HttpTestBed::ExpectReleased(Duration wait) {
  const size_t before = server_host_.streams();
  ExpectAfter(wait, "released",
              [&] { return server_host_.streams() < before; });
}

absl::Status HttpTestBed::Finish() {
  clients_.clear();
  Expect(RunUntil(options_.archive_timeout + kMoment,
                  [this] { return server_host_.streams() == 0; }) &&
             service_->counts().connections == 0,
         "a connection has leaked");
  return failure_;
}

}  // namespace jaco::sim
