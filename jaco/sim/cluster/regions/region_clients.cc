#include "jaco/sim/cluster/regions/region_clients.h"

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/sim/cluster/lifecycle/drill_data.h"

namespace jaco::sim {
namespace {

std::string DrawMarkedName(absl::string_view region, Prng& prng) {
  return absl::StrCat(MarkOfRegion(region), prng.Below(3));
}

void MakeVariableRead(absl::string_view region, Prng& prng,
                      RegionRequest& request) {
  request.echo = DrawMarkedName(region, prng);
  request.http.target = "/v1/var/" + request.echo;
}

void MakeRegionList(absl::string_view /*region*/, Prng& prng,
                    RegionRequest& request) {
  request.http.target = prng.Chance(1, 2) ? "/v1/vars" : "/v1/jobs";
  if (prng.Chance(1, 3)) request.http.target += "?stale";
}

// No index is that high, so the query waits for its whole time.
void MakeBlockingQuery(absl::string_view /*region*/, Prng& prng,
                       RegionRequest& request) {
  const auto wait = static_cast<int64_t>(prng.Between(1, 8));
  request.http.target = absl::StrCat("/v1/vars?index=1000000&wait=", wait, "s");
  // Some clients give up early.
  request.is_valid = !prng.Chance(1, 4);
  request.http.timeout =
      request.is_valid ? Seconds(wait + 3) : Milliseconds(wait * 500);
}

void MakeEventStream(absl::string_view /*region*/, Prng& prng,
                     RegionRequest& request) {
  request.http.target = "/v1/event/stream";
  request.http.timeout = prng.Between(Seconds(6), Seconds(10));
}

void MakeJobWrite(absl::string_view region, Prng& prng,
                  RegionRequest& request) {
  const std::string name = DrawMarkedName(region, prng);
  request.http.method = prng.Chance(1, 3) ? "DELETE" : "PUT";
  request.http.target = "/v1/job/" + name;
  if (request.http.method == "PUT")
    request.http.body = DrillJobJson(name, R"("hello")");
}

struct RegionOperation {
  ClientKind::Share share;
  void (*make)(absl::string_view region, Prng&, RegionRequest&);
};

constexpr RegionOperation kRegionOperations[] = {
    {{"region-write", 6}, MakeVariableWrite},
    {{"region-read", 4}, MakeVariableRead},
    {{"region-list", 3}, MakeRegionList},
    {{"region-wait", 3}, MakeBlockingQuery},
    {{"region-stream", 2}, MakeEventStream},
    {{"region-job", 1}, MakeJobWrite},
};

}  // namespace

ClientKind RegionClientKind(const SwarmOptions& options) {
  ClientKind kind{"region-clients",
                  HasRegions(options) ? options.clients : 0,
                  options.client_pause,
                  {}};
  for (const RegionOperation& operation : kRegionOperations)
    kind.shares.push_back(operation.share);
  return kind;
}

RegionRequest DrawRegionRequest(RegionWorld& world, Prng& prng) {
  const ServerList servers = world.ServersOf();
  RegionRequest request = {.entry = servers[prng.Below(servers.size())]};
  if (!prng.Chance(1, 6)) request.region = world.PickRegion(prng).name();
  request.http.local = prng.Chance(1, 4);
  request.http.token = kRegionSecret;
  request.http.as_nomad = prng.Chance(1, 2);
  request.http.timeout = Seconds(7);
  return request;
}

void MakeVariableWrite(absl::string_view region, Prng& prng,
                       RegionRequest& request) {
  request.echo = absl::StrCat("value-", prng.Next());
  request.http.method = "PUT";
  request.http.target = "/v1/var/" + DrawMarkedName(region, prng);
  request.http.body = absl::StrCat(R"({"Items":{"k":")", request.echo, "\"}}");
}

void StartRegionOperation(RegionWorld& world, RegionCaller& caller,
                          const Operation& operation) {
  Prng prng(operation.draw);
  RegionRequest request = DrawRegionRequest(world, prng);
  // For a job, "global" stands for the local region.
  if (prng.Chance(1, 12)) {
    const bool may_be_global = operation.what != "region-job";
    request.region = may_be_global && prng.Chance(1, 2) ? "global" : "north";
  }
  const std::string region = request.region.empty()
                                 ? world.ClusterOf(request.entry)->name()
                                 : request.region;
  request.is_valid = true;
  for (const RegionOperation& known : kRegionOperations) {
    if (known.share.what == operation.what) known.make(region, prng, request);
  }
  caller.Send(std::move(request), prng);
}

}  // namespace jaco::sim
