#include "jaco/sim/cluster/wire/http/http_wire_workload.h"

#include <cstddef>
#include <iterator>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/prng.h"
#include "jaco/sim/cluster/wire/http/http_scenarios.h"
#include "jaco/sim/cluster/world/http/http_port.h"
#include "jaco/sim/cluster/world/world.h"

namespace jaco::sim {

ClientKind HttpWireClientKind(const SwarmOptions& options) {
  return {"wire",
          options.client_streams ? 1 : 0,
          options.fault_time / 100,
          {{"wire-call"}, {"wire-scenario"}}};
}

HttpWireWorkload::HttpWireWorkload(World& world,
                                   const std::vector<Operation>& operations)
    : world_(world),
      operations_(operations, HttpWireClientKind(world.options())),
      client_(world, "wire 0") {
  ScheduleNext();
}

HttpWireWorkload::~HttpWireWorkload() { world_.queue().Cancel(next_); }

void HttpWireWorkload::Finish() {
  world_.queue().Cancel(next_);
  client_.Cancel();
}

void HttpWireWorkload::ScheduleNext() {
  const Operation* const operation = operations_.Next(0, world_.now());
  if (operation == nullptr) return;
  next_ = world_.queue().Schedule(
      operation->at, kWorldOwner, {EventKind::kClient}, [this, operation] {
        operation->what == "wire-call" ? Call(*operation)
                                       : RunScenario(*operation);
        ScheduleNext();
      });
}

// The client and the server's ledger check the request and its response.
void HttpWireWorkload::Call(const Operation& operation) {
  constexpr const char* kTargets[] = {"/v1/agent/health", "/v1/status/peers",
                                      "/v1/jobs?stale", "/v1/event/stream",
                                      "/v1/no-such-path"};
  Prng prng(operation.draw);
  ApiRequest request{.target = kTargets[prng.Below(std::size(kTargets))]};
  if (prng.Chance(1, 4)) request.method = "HEAD";
  if (prng.Chance(1, 4)) request.body.assign(size_t{1} << prng.Below(15), ' ');
  request.local = prng.Chance(2, 3);
  request.as_nomad = prng.Chance(1, 2);
  if (prng.Chance(1, 2)) request.token = "unknown";
  client_.Cancel();
  client_.Call(static_cast<NodeNumber>(prng.Between(1, world_.servers())),
               std::move(request),
               [](const absl::StatusOr<ApiResponse>& /*response*/) {});
}

void HttpWireWorkload::RunScenario(const Operation& operation) {
  constexpr char kTrack[] = "wire 1";
  world_.trace().ShowOn(kTrack, EventKind::kInvoke, kWorld, "HTTP scenario");
  const absl::Status status = RunHttpScenario(operation.draw);
  const std::string text(status.ok() ? "ok" : status.message());
  world_.trace().ShowOn(kTrack, EventKind::kReturn, kWorld, text);
  if (status.ok()) return;
  world_.findings().Report("http_protocol", text,
                           {{kTrack, world_.now(), world_.now(), text}});
}

bool HttpWireWorkload::Recover(Runner& runner) {
  // Longer than the longest timeout of a handler.
  constexpr Duration kReleaseTime = Seconds(400);
  for (NodeNumber number = 1; number <= world_.servers(); ++number) {
    client_.Call(number, {.target = "/v1/no-such-path"},
                 [this, number](const absl::StatusOr<ApiResponse>& response) {
                   if (!absl::IsDeadlineExceeded(response.status())) return;
                   world_.findings().Report(
                       "http_response",
                       absl::StrCat("node ", number,
                                    " does not respond after the faults"));
                 });
    const SimNode& node = world_.node(number);
    if (!runner.RunUntil(
            world_.now() + kReleaseTime,
            "servers release the HTTP connections that clients have closed",
            [&] {
              return !client_.busy() &&
                     (!node.up() || !node.http()->HasAbandonedConnections());
            })) {
      return false;
    }
  }
  return true;
}

}  // namespace jaco::sim
