#include "jaco/sim/cluster/world/http/http_caller.h"

#include <algorithm>

#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"
#include "jaco/sim/cluster/world/http/http_port.h"
#include "jaco/sim/cluster/world/http/request_writer.h"
#include "jaco/sim/cluster/world/world.h"

namespace jaco::sim {
namespace {

// These are safely below the server's timeouts: that of idle connections, that
// of a handler, and the shortest of all, which a pause can exceed.
constexpr Duration kHttpReuseWithin = Seconds(30);
constexpr Duration kHttpHandlerTimeMin = Seconds(20);
constexpr Duration kHttpTimeoutMin = Seconds(1);

constexpr Duration kHttpReadPauseMax = Milliseconds(50);
constexpr size_t kHttpSmallBodyBytes = 16 << 10;

std::string ClientAddressOf(uint64_t draw) {
  return absl::StrCat("10.", 128 | (draw & 127), ".", draw >> 8 & 255, ".",
                      draw >> 16 & 255);
}

// Returns true if the HTTP layer may refuse `request` with `status` by itself.
// The scenarios in http_scenarios.h predict such refusals exactly.
bool HttpLayerMayRefuse(const ApiRequest& request, int status) {
  if (status == 400 || status == 431 || status == 501) {
    return !std::ranges::all_of(request.target, absl::ascii_isgraph) ||
           request.target.size() + request.token.size() + request.body.size() >
               kHttpSmallBodyBytes / 2;
  }
  if (status == 413) return request.body.size() > kHttpSmallBodyBytes;
  return request.local ? status == 403 || status == 429 : status > 400;
}

}  // namespace

HttpCaller::HttpCaller(World& world, std::string track, Prng prng)
    : world_(world),
      track_(std::move(track)),
      prng_(prng),
      address_(ClientAddressOf(prng_.Next())),
      host_(world.queue(), kWorld) {}

void HttpCaller::Begin(NodeNumber server, ApiCall call) {
  JACO_CHECK(exchange_ == nullptr);
  exchange_ = std::make_shared<Exchange>();
  Exchange& exchange = *exchange_;
  exchange.call = std::move(call);
  const ApiRequest& request = exchange.call.request;
  exchange.endpoint = {server, request.local};
  exchange.began = world_.now();
  exchange.reader = ResponseReader(request.method == "HEAD");
  exchange.record = world_.node(server).http()->ledger().Add(
      request, request.local ? "" : address_);
  RequestStyle style = RequestStyle::Draw(prng_);
  // With HTTP/1.0, a crash would look like the regular end of a streamed body.
  style.http10 = false;
  RequestBytes bytes =
      WriteRequest(request, exchange.record->tag, style, prng_);
  if (style.expect_continue) std::swap(exchange.withheld_body, bytes.body);
  BufferedStream& stream = ConnectionFor(exchange);
  stream.Send(bytes.header + bytes.body);
  MaybeInjectFault(stream);
}

void HttpCaller::Abort() {
  if (exchange_ == nullptr) return;
  world_.queue().Cancel(exchange_->fault);
  connections_.erase(exchange_->endpoint);
  exchange_ = nullptr;
}

BufferedStream& HttpCaller::ConnectionFor(const Exchange& exchange) {
  SimNode& node = world_.node(exchange.endpoint.first);
  Connection& connection = connections_[exchange.endpoint];
  const size_t body_bytes = exchange.call.request.body.size();
  if (connection.incarnation != node.starts() ||
      body_bytes > kHttpSmallBodyBytes ||
      world_.now() - connection.last_used > kHttpReuseWithin) {
    StreamOptions options = StreamOptions::Draw(prng_);
    options.buffer_bytes =
        std::max({options.buffer_bytes, body_bytes / 8, size_t{2048}});
    connection.incarnation = node.starts();
    connection.stream = std::make_unique<BufferedStream>(
        node.http()->Connect(host_, exchange.record->address, options,
                             Prng(prng_.Next())),
        [this, endpoint = exchange.endpoint] { OnInput(endpoint); });
  }
  connection.last_used = world_.now();
  return *connection.stream;
}

// A walk ends its faults at a time that is not known here.
void HttpCaller::MaybeInjectFault(BufferedStream& stream) {
  const SwarmOptions& options = world_.options();
  if (options.walk || IsSlow(options) || !prng_.Chance(1, 10) ||
      world_.now() + kHttpReadPauseMax >= Instant() + options.fault_time) {
    return;
  }
  const bool reset = prng_.Chance(1, 3);
  if (!reset) stream.Pause();
  const Duration longest =
      prng_.Chance(1, 2) ? kHttpReadPauseMax : Milliseconds(1);
  exchange_->fault = world_.queue().Schedule(
      world_.now() + prng_.Between(Duration(), longest), kWorldOwner,
      {EventKind::kStream, kWorld, exchange_->endpoint.first},
      [this, &stream, reset] {
        exchange_->reset = reset;
        reset ? stream.stream().Reset() : stream.Resume();
      });
}

void HttpCaller::OnInput(Endpoint endpoint) {
  BufferedStream& stream = *connections_.at(endpoint).stream;
  if (exchange_ == nullptr || exchange_->endpoint != endpoint) {
    if (!stream.input().empty()) {
      world_.findings().Report(
          "http_response",
          absl::StrCat("node ", endpoint.first, " sent bytes to ", track_,
                       " without a request"));
    }
    connections_.erase(endpoint);
    return;
  }
  ResponseReader& reader = exchange_->reader;
  absl::Status status = reader.Consume(stream.input(), /*at_end=*/false);
  if (status.ok() && reader.response().status != 0) status = CheckResponse();
  if (!status.ok()) return Report(status.message());
  if (reader.continued())
    stream.Send(std::exchange(exchange_->withheld_body, {}));
  const std::string& body = reader.response().body;
  if (reader.streamed() && body.size() > exchange_->delivered) {
    const std::weak_ptr<Exchange> open = exchange_;
    const std::string piece =
        body.substr(std::exchange(exchange_->delivered, body.size()));
    open.lock()->call.on_bytes(piece);
    if (open.expired()) return;
  }
  if (reader.complete() || !stream.end().ok()) Finish(stream);
}

absl::Status HttpCaller::CheckResponse() const {
  const HttpRecord& record = *exchange_->record;
  const int status = exchange_->reader.response().status;
  const bool timed_out =
      status >= 500 && world_.now() - exchange_->began >= kHttpHandlerTimeMin;
  const bool refused =
      !record.caller.has_value() && HttpLayerMayRefuse(record.request, status);
  return timed_out || refused ? absl::OkStatus()
                              : record.Compare(exchange_->reader);
}

void HttpCaller::Finish(BufferedStream& stream) {
  const std::shared_ptr<Exchange> exchange = exchange_;
  const ResponseReader& reader = exchange->reader;
  if (!reader.complete()) {
    const SimNode& node = world_.node(exchange->endpoint.first);
    if (node.up() &&
        node.starts() == connections_.at(exchange->endpoint).incarnation &&
        !exchange->reset && world_.now() - exchange->began < kHttpTimeoutMin) {
      Report("the server closed the connection without a reason");
    }
    Abort();
    return exchange->call.done(absl::UnavailableError("connection reset"));
  }
  if (!stream.input().empty()) Report("bytes follow the response");
  ApiResponse response = reader.response();
  if (reader.streamed()) response.body.clear();
  if (reader.closes() || exchange->fault != 0) Abort();
  exchange_ = nullptr;
  exchange->call.done(std::move(response));
}

void HttpCaller::Report(absl::string_view problem) {
  const ApiRequest& request = exchange_->call.request;
  const std::string text =
      absl::StrCat(request.method, " ", request.target, ": ", problem);
  world_.findings().Report(
      "http_response",
      absl::StrCat("node ", exchange_->endpoint.first, ": ", text),
      {{track_, exchange_->began, world_.now(), text}});
}

}  // namespace jaco::sim
