#include <nghttp2/nghttp2.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/prng.h"
#include "jaco/base/time.h"
#include "jaco/sim/cluster/wire/etcd/probes.h"
#include "jaco/sim/cluster/world/etcd/grpc_codec.h"
#include "jaco/sim/cluster/world/etcd/random_messages.h"

namespace jaco::sim::etcd_wire {
namespace {

constexpr char kPutPath[] = "/etcdserverpb.KV/Put";

// The text of `status` is a prefix of the expected one.
void ExpectGrpcStatus(Rig& rig, const Exchange& exchange,
                      const absl::Status& status) {
  const std::optional<absl::Status> got = GrpcStatusOf(exchange);
  rig.Expect(got.has_value() && got->code() == status.code() &&
                 absl::StartsWith(got->message(), status.message()),
             absl::StrCat("the call ends with ", status.ToString()), exchange);
}

absl::Status TooLarge(size_t bytes, size_t limit) {
  return absl::ResourceExhaustedError(absl::StrCat(
      "grpc: received message larger than max (", bytes, " vs. ", limit, ")"));
}

// The Spoil functions make `request` invalid and return grpc-go's error for it.
absl::Status SpoilHeader(Exchange& request, Prng& prng) {
  switch (prng.Below(5)) {
    case 0:
      request.target = "/etcdserverpb.KV/put";
      return absl::UnimplementedError(
          "unknown method put for service etcdserverpb.KV");
    case 1:
      request.target = "/KV/Put";
      return absl::UnimplementedError("unknown service KV");
    case 2:
      request.target = "/Put";
      return absl::UnimplementedError("malformed method name: \"/Put\"");
    case 3:
      request.fields.emplace_back(
          "grpc-timeout", Pick(prng, {"5", "S", "5s", "-5S", "123456789n"}));
      return absl::InternalError("malformed grpc-timeout");
    default:
      request.fields.emplace_back("grpc-encoding", "snappy");
      return absl::UnimplementedError(
          "grpc: Decompressor is not installed for grpc-encoding \"snappy\"");
  }
}

absl::Status SpoilGzip(Exchange& request, size_t limit, Prng& prng) {
  request.fields.emplace_back("grpc-encoding", "gzip");
  if (prng.Chance(1, 2)) {
    request.request = Framed(Gzip(MessageOfSize(limit + 1), 1), 1);
    return absl::ResourceExhaustedError(
        "grpc: received message after decompression larger than max");
  }
  std::string bytes = Gzip(MessageOfSize(20), 1);
  if (prng.Chance(1, 2)) {
    bytes.resize(prng.Between(1, bytes.size() - 1));
  } else {
    ++bytes[bytes.size() - 5];  // A byte of the checksum.
  }
  request.request = Framed(bytes, 1);
  return absl::InternalError("grpc: failed to decompress the received message");
}

absl::Status SpoilMessage(Exchange& request, size_t limit, Prng& prng) {
  switch (prng.Below(8)) {
    case 0:
      request.request = Framed(Gzip("", 1), 1);
      return absl::InternalError("grpc: compressed flag set");
    case 1:
      request.request = Framed("", 2);
      return absl::InternalError("grpc: received unexpected payload format 2");
    case 2:
      if (prng.Chance(1, 2)) {
        request.fields.emplace_back("grpc-encoding", "gzip");
      }
      request.request = Framed(MessageOfSize(limit + 1));
      request.is_request_complete = prng.Chance(1, 2);
      return TooLarge(limit + 1, limit);
    case 3:
      request.request = std::string("\0\xff\xff\xff\xff", 5);
      return TooLarge(UINT32_MAX, limit);
    case 4:
      request.request = Framed(MessageOfSize(8)).substr(0, prng.Between(1, 12));
      request.is_request_complete = true;
      return absl::InternalError("unexpected EOF");
    case 5:
      request.request = Framed(MessageOfSize(20).substr(0, 10));
      return absl::InternalError("grpc: error unmarshalling request");
    default:
      return SpoilGzip(request, limit, prng);
  }
}

void AskInvalidHttp(Rig& rig, WireClient& client, Exchange request) {
  switch (rig.prng().Below(3)) {
    case 0:
      request.method = "PUT";
      return rig.ExpectResponse(*rig.Ask(client, std::move(request)), 405, "");
    case 1:
      request.fields.resize(70, {"x-padding", std::string(1000, 'x')});
      return rig.ExpectResponse(*rig.Ask(client, std::move(request)), 431, "");
    default:
      request.fields.emplace(request.fields.begin(),
                             Pick(rig.prng(), {":path", ":other"}), kPutPath);
      const auto reset = rig.Ask(client, std::move(request));
      rig.Expect(reset->reset_code == NGHTTP2_PROTOCOL_ERROR,
                 "an invalid pseudo-header resets the stream", *reset);
  }
}

void AskBadGrpc(Rig& rig, WireClient& client, size_t limit) {
  Prng& prng = rig.prng();
  Exchange request = prng.Chance(1, 3)
                         ? Rig::WatchRequest(Rig::Protocol::kGrpc)
                         : Rig::RangeRequest(Rig::Protocol::kGrpc);
  if (prng.Chance(1, 8)) return AskInvalidHttp(rig, client, std::move(request));
  absl::Status error = absl::InternalError("");
  if (prng.Chance(1, 8)) {
    request =
        GrpcRequest(kPutPath, prng.Chance(1, 2) ? "" : Framed("") + Framed(""));
  } else {
    error = prng.Chance(1, 3) ? SpoilHeader(request, prng)
                              : SpoilMessage(request, limit, prng);
  }
  ExpectGrpcStatus(rig, *rig.Ask(client, std::move(request)), error);
}

void CancelAll(Rig& rig, WireClient& client,
               const std::vector<std::shared_ptr<Exchange>>& exchanges) {
  for (const auto& exchange : exchanges) exchange->is_cancelled = true;
  client.Update();
  rig.Settle();
}

}  // namespace

void ProbeBadGrpcRequests(Rig& rig) {
  Prng& prng = rig.prng();
  const auto limit = Pick<size_t>(prng, {100, 255, 1000, 16'384});
  rig.backend().grpc.message_bytes_max = limit;
  Http2Client& client = rig.ConnectHttp2(Http2Options::Draw(prng));
  for (int i = 0; i < 5; ++i) AskBadGrpc(rig, client, limit);
  for (const auto& call : rig.calls()) {
    rig.Expect(!call->IsOpen() && call->requests.empty(),
               "an invalid request ends its call without reaching the service");
  }
  const size_t before = rig.calls().size();
  const std::string message = MessageOfSize(limit);
  Exchange valid = GrpcRequest(kPutPath, Framed(message));
  if (prng.Chance(1, 2)) {
    valid.fields.emplace_back("grpc-encoding", "gzip");
    if (prng.Chance(2, 3)) valid.request = Framed(Gzip(message, 1), 1);
  }
  Duration timeout = Nanoseconds(Pick(prng, {0, 1, 99'999'999, 5'000'000}));
  valid.fields.emplace_back("grpc-timeout", TimeoutField(timeout, prng));
  const auto exchange = rig.Ask(client, std::move(valid));
  rig.Expect(rig.calls().size() == before + 1 &&
                 rig.calls().back()->requests == std::vector{message} &&
                 rig.calls().back()->metadata().timeout == timeout,
             "a request of the maximum size arrives with its timeout",
             *exchange);
}

// Uses the limits of production, and sends more than a stream's window.
void ProbeLargeMessages(Rig& rig) {
  constexpr size_t kLimit = 2 << 20;
  rig.link().buffer_bytes = 1 << 20;
  Http2Client& client = rig.ConnectHttp2();
  const std::string too_large = Framed(MessageOfSize(kLimit + 1));
  ExpectGrpcStatus(
      rig, *rig.Ask(client, GrpcRequest(kPutPath, too_large.substr(0, 100))),
      TooLarge(kLimit + 1, kLimit));
  const auto watch = rig.Ask(client, Rig::WatchRequest(Rig::Protocol::kGrpc));
  if (!rig.ExpectCalls(1)) return;
  ScriptedCall& call = *rig.calls()[0];
  watch->reads = false;
  SendValue(call, 1200 << 10);
  rig.Expect(!call.HasRoom(), "a stream pauses at 1 MiB of unread responses");
  const std::string message = MessageOfSize(kLimit);
  const std::string framed = Framed(message);
  absl::StrAppend(&watch->request, framed, framed);
  rig.Settle();
  rig.Expect(
      call.requests.size() == 2,
      "a client that does not read can send only one window of requests");
  watch->reads = true;
  client.Update();
  rig.Settle();
  rig.Expect(call.requests.size() == 3 && call.requests[2] == message,
             "the stream's window reopens when the client reads");
  // A few probes also use up the connection's window of 16 MiB.
  for (int left = rig.prng().Chance(1, 4) ? 7 : 0; left > 0; --left) {
    call.requests.clear();
    watch->request = framed;
    watch->request_bytes_sent = 0;
    client.Update();
    rig.Settle();
    rig.Expect(call.requests.size() == 1, "the connection's window reopens");
  }
}

// Later rounds fail if the server has miscounted the bytes of earlier ones.
void ProbeUnfinishedRequests(Rig& rig) {
  Prng& prng = rig.prng();
  rig.backend().grpc.unfinished_bytes_max = 250;
  Http2Client& client = rig.ConnectHttp2(Http2Options::Draw(prng));
  for (int round = 0; round < 3; ++round) {
    std::vector<std::shared_ptr<Exchange>> open;
    for (int i = 0; i < 3; ++i) {
      const bool is_json = prng.Chance(1, 3);
      Exchange request =
          is_json ? Exchange{.target = "/v3/kv/put",
                             .request = std::string(100, ' ')}
                  : GrpcRequest(kPutPath, Framed(MessageOfSize(100)));
      if (prng.Chance(1, 3)) request.request.pop_back();
      if (prng.Chance(1, 3)) {
        request.fields.emplace_back("grpc-encoding", "gzip");
      }
      request.is_request_complete = false;
      const Exchange& sent =
          *open.emplace_back(rig.Ask(client, std::move(request)));
      if (i < 2) {
        rig.Expect(sent.state == Exchange::State::kOpen,
                   "unfinished requests within the limit are kept", sent);
      } else if (is_json) {
        rig.ExpectResponse(sent, 429, "");
      } else {
        ExpectGrpcStatus(rig, sent, absl::ResourceExhaustedError(""));
      }
    }
    open[0]->is_request_complete = true;
    CancelAll(rig, client, {open[1]});
  }
}

void ProbeUnreadResponses(Rig& rig) {
  constexpr size_t kLarge = 66'000;
  rig.link().buffer_bytes = 1 << 20;
  rig.backend().grpc.all_unread_bytes_max = kLarge / 2;
  Http2Client& client = rig.ConnectHttp2({.stream_window = 100});
  const auto ask = [&](size_t bytes, bool reads) {
    rig.OnRequest([bytes](ScriptedCall& call) {
      SendValue(call, bytes);
      call.Finish(absl::OkStatus());
    });
    Exchange request = Rig::RangeRequest(Rig::Protocol::kGrpc);
    request.reads = reads;
    return rig.Ask(client, std::move(request));
  };
  const auto unread = ask(kLarge, false);
  ExpectGrpcStatus(rig, *ask(kLarge, true), absl::ResourceExhaustedError(""));
  ExpectGrpcStatus(rig, *ask(10, true), absl::OkStatus());
  (rig.prng().Chance(1, 2) ? unread->reads : unread->is_cancelled) = true;
  client.Update();
  rig.Settle();
  ExpectGrpcStatus(rig, *ask(kLarge, true), absl::OkStatus());
}

// The length in its prefix is enough to refuse a message.
void ProbeRequestLimit(Rig& rig) {
  const auto setting = Pick<uint32_t>(rig.prng(), {1000, 3 << 19, 10 << 20});
  const uint32_t limit = setting + (512 << 10);
  rig.Configure({.request_bytes_max = setting});
  rig.Expect(rig.backend().gateway.body_bytes_max ==
                 std::max<size_t>(4 << 20, size_t{2} * setting),
             "a JSON body may have 4 MiB, or twice the request size");
  Http2Client& client = rig.ConnectHttp2();
  for (const uint32_t length : {limit, limit + 1}) {
    std::string prefix(1, '\0');
    for (const int shift : {24, 16, 8, 0})
      prefix += static_cast<char>(length >> shift);
    ExpectGrpcStatus(rig, *rig.Ask(client, GrpcRequest(kPutPath, prefix)),
                     length > limit ? TooLarge(length, limit)
                                    : absl::InternalError("unexpected EOF"));
  }
}

void ProbeStreamLimit(Rig& rig) {
  const auto limit = static_cast<uint32_t>(rig.prng().Between(1, 3));
  rig.Configure({.streams_max = limit});
  rig.OnRequest([](ScriptedCall& call) { SendValue(call, 1); });
  Http2Client& client = rig.ConnectHttp2(Http2Options::Draw(rig.prng()));
  const Exchange watch = Rig::WatchRequest(Rig::Protocol::kGrpc);
  // The client does not know the limit yet.
  std::vector<std::shared_ptr<Exchange>> watches(limit + 1);
  for (auto& started : watches) started = client.Start(watch);
  rig.Settle();
  rig.Expect(watches.back()->reset_code == NGHTTP2_REFUSED_STREAM,
             "a stream above the limit is refused", *watches.back());
  const auto waiting = rig.Ask(client, watch);
  if (!rig.ExpectCalls(limit)) return;
  CancelAll(rig, client, {watches[0]});
  if (!rig.ExpectCalls(limit + 1)) return;
  rig.Expect(!rig.calls()[0]->IsOpen(), "RST_STREAM cancels the call");
  client.Ping();
  client.GoAway();
  rig.Settle();
  rig.Expect(client.unanswered_pings() == 0, "the server answers pings");
  for (const auto& call : rig.calls()) call->Finish(absl::AbortedError("end"));
  rig.Settle();
  ExpectGrpcStatus(rig, *waiting, absl::AbortedError("end"));
}

}  // namespace jaco::sim::etcd_wire
