#include "jaco/sim/cluster/regions/region_caller.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/rare.h"
#include "jaco/regions/authority/authority_state.h"
#include "jaco/sim/cluster/regions/region_port.h"
#include "jaco/sim/cluster/world/http/request_writer.h"

namespace jaco::sim {
namespace {

constexpr Duration kRegionCallerTick = Milliseconds(250);

std::string RegionTrack(int number) { return absl::StrCat("client-", number); }

}  // namespace

std::string MarkOfRegion(absl::string_view region) {
  return absl::StrCat("in-", region, "-");
}

void CheckRegionResponse(const RegionRequest& request, absl::string_view region,
                         absl::string_view body,
                         const ReportViolation& report) {
  const auto fail = [&](absl::string_view invariant, absl::string_view why) {
    report(invariant, absl::StrCat("the response to ", request.http.method, " ",
                                   request.http.target, why, ": ", body));
  };
  for (const char* const other : kRegionNames) {
    if (other != region && absl::StrContains(body, MarkOfRegion(other)))
      fail("wrong_region", absl::StrCat(" has data of region ", other));
  }
  if (!absl::StrContains(body, request.echo))
    fail("http_response", " lacks " + request.echo);
}

RegionCaller::RegionCaller(RegionWorld& world)
    : world_(world),
      owner_(world.site().queue().NewOwner()),
      host_(world.site().queue(), kWorld) {
  Tick();
}

uint64_t RegionCaller::Address(Exchange& exchange) {
  RegionRequest& request = exchange.request;
  std::string& target = request.http.target;
  const ServerSetup& entry = world_.site().at(request.entry).setup();
  const std::string region =
      request.region.empty() ? entry.region : request.region;
  if (!request.region.empty()) {
    absl::StrAppend(&target, absl::StrContains(target, "?") ? "&" : "?",
                    "region=", region);
  }
  exchange.text = absl::StrCat(request.http.method, " ", target, " at server ",
                               request.entry);
  const bool is_entry_region = region == entry.region;
  const std::string authority =
      (is_entry_region ? !entry.authority.empty() : world_.has_authority()) &&
              !world_.ServersOf(region).empty()
          ? kAuthorityName
          : region;
  exchange.acts_in = request.is_authoritative ? authority : region;
  if (exchange.acts_in != entry.region) exchange.first_hop = exchange.acts_in;
  if (!is_entry_region) exchange.first_hop = region;
  exchange.cluster = world_.ClusterOf(request.entry)->servers;
  exchange.may_suspend_token = HasSuspendedTokens(request.entry);
  exchange.sent = world_.now();
  return world_.routing().OnSent(
      {exchange.text, request.entry, region, exchange.acts_in,
       request.may_be_authoritative ? authority : ""},
      exchange.sent);
}

void RegionCaller::Send(RegionRequest request, Prng prng, Done done) {
  DrillSite& site = world_.site();
  int track = 1;
  while (open_.contains(track)) ++track;
  Exchange& exchange =
      open_.emplace(track, Exchange{std::move(request), std::move(done)})
          .first->second;
  const uint64_t tag = Address(exchange);
  const ApiRequest& http = exchange.request.http;
  SiteServer& entry = site.at(exchange.request.entry);
  ++calls_;
  site.trace().ShowOn(RegionTrack(track), EventKind::kInvoke,
                      exchange.request.entry, exchange.text);
  exchange.timer = site.queue().Schedule(
      site.now() + (entry.listening() ? http.timeout : Microseconds(100)),
      owner_, {EventKind::kClient, kWorld, exchange.request.entry},
      [this, track] { Finish(track); });
  if (!entry.listening()) return;
  // Each request has its own address, so that bad tokens throttle nobody.
  const std::string address =
      absl::StrCat("10.128.", tag >> 8 & 255, ".", tag & 255);
  StreamOptions options = StreamOptions::Draw(prng);
  options.buffer_bytes = 64 << 10;
  exchange.stream = std::make_unique<BufferedStream>(
      RegionPort::Of(entry).Connect(host_, http.local ? "" : address, options,
                                    Prng(prng.Next())),
      [this, track] { OnInput(track); });
  const RequestBytes bytes =
      WriteRequest(http, tag, {.chunked = prng.Chance(1, 6)}, prng);
  exchange.stream->Send(bytes.header + bytes.body);
}

ApiResponse RegionCaller::Call(RegionRequest request) {
  const auto result = std::make_shared<std::optional<ApiResponse>>();
  const Duration limit = request.http.timeout * 2;
  if (!world_.site().ok()) return {};
  Send(std::move(request), Prng(world_.drill().prng.Next()),
       [result](const ApiResponse& response) { *result = response; });
  world_.site().RunFor(limit, [&] { return result->has_value(); });
  const ApiResponse response = result->value_or(ApiResponse());
  if (response.status != 200) {
    world_.site().SetLastError(
        absl::StrCat(response.status, " ", response.body));
  }
  return response;
}

void RegionCaller::OnInput(int track) {
  Exchange& exchange = open_.at(track);
  const absl::Status status =
      exchange.reader.Consume(exchange.stream->input(), /*at_end=*/false);
  if (!status.ok()) {
    world_.site().Report("http_response",
                         absl::StrCat(exchange.text, ": ", status.message()));
  }
  if (exchange.reader.complete() || !exchange.stream->end().ok()) Finish(track);
}

bool RegionCaller::HasSuspendedTokens(NodeNumber entry) const {
  const RegionCluster* const cluster = world_.ClusterOf(entry);
  const SiteServer& node = world_.site().at(entry);
  return cluster != nullptr && cluster->was_rebuilt && node.IsMember() &&
         node.server().state().Get<regions::AuthorityState>().CountSuspended() >
             0;
}

// A region that follows another has the management token only as a copy, and
// one that was restored from a backup suspends it.
bool RegionCaller::MayLackToken(const Exchange& exchange, int status) const {
  if ((status != 401 && status != 403) || exchange.request.http.local)
    return false;
  return exchange.may_suspend_token ||
         HasSuspendedTokens(exchange.request.entry) ||
         (world_.has_authority() && exchange.acts_in != kAuthorityName);
}

void RegionCaller::Finish(int track) {
  DrillSite& site = world_.site();
  const auto entry = open_.extract(track);
  const Exchange& exchange = entry.mapped();
  const RegionRequest& request = exchange.request;
  site.queue().Cancel(exchange.timer);
  const bool has_response =
      exchange.reader.complete() || exchange.reader.streamed();
  const ApiResponse response =
      has_response ? exchange.reader.response() : ApiResponse();
  const std::string result =
      has_response ? absl::StrCat(response.status, " ",
                                  response.status == 200 ? "OK" : response.body)
                   : "unknown: no response";
  site.trace().ShowOn(RegionTrack(track), EventKind::kReturn, request.entry,
                      result);
  if (response.status == 200) {
    ++successes_;
    if (!exchange.first_hop.empty())
      JACO_RARE("regions: a forwarded request succeeds");
    CheckRegionResponse(request, exchange.acts_in, response.body,
                        world_.reporter());
  } else if (request.is_valid && exchange.first_hop.empty() &&
             response.status != 404 &&
             !MayLackToken(exchange, response.status)) {
    world_.NoteFaults();
    world_.outages().OnLocalFailure(absl::StrCat(exchange.text, ": ", result),
                                    exchange.cluster, exchange.sent);
  }
  if (exchange.done != nullptr) exchange.done(response);
}

void RegionCaller::Tick() {
  world_.NoteFaults();
  for (const auto& [track, exchange] : open_) {
    if (exchange.first_hop.empty()) continue;
    world_.outages().CheckPending(exchange.text, exchange.request.entry,
                                  world_.ServersOf(exchange.first_hop),
                                  exchange.sent, world_.now());
  }
  world_.site().queue().Schedule(world_.now() + kRegionCallerTick, owner_,
                                 {EventKind::kClient}, [this] { Tick(); });
}

}  // namespace jaco::sim
