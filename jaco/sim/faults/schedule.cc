#include "jaco/sim/faults/schedule.h"

#include <algorithm>

#include "jaco/sim/env/stream.h"

namespace jaco::sim {
namespace {

// A limit on the faults of one kind in a run.
constexpr int kFaultsMax = 100'000;

// Files have microseconds.
Duration Whole(Duration duration) {
  return Microseconds(duration.microseconds());
}

Fault DrawFault(Prng& prng, const SwarmOptions& options, FaultKind kind,
                Duration mean_length) {
  const auto servers = static_cast<uint64_t>(options.servers + options.spares);
  Fault fault;
  fault.kind = kind;
  fault.node = static_cast<NodeNumber>(prng.Between(1, servers));
  if (prng.Chance(1, 3)) fault.node = kTheLeader;
  fault.peer = static_cast<NodeNumber>(prng.Between(1, servers));
  fault.length = Whole(prng.Tail(mean_length));
  fault.draw = prng.Next();
  return fault;
}

}  // namespace

env::Lane StalledLane(const Fault& fault) {
  if (fault.draw % 2 == 0) return env::Lane::kLog;
  return static_cast<env::Lane>(fault.draw / 2 % env::kLaneCount);
}

std::vector<Fault> DrawSchedule(uint64_t seed, const SwarmOptions& options) {
  std::vector<Fault> schedule;
  for (int i = 0; i < kFaultKinds; ++i) {
    const FaultOptions& faults = options.faults[static_cast<size_t>(i)];
    if (faults.interval == Duration()) continue;
    Prng prng = MakeStream(seed, Stream::kFault, static_cast<uint64_t>(i));
    Instant at;
    for (int count = 0; count < kFaultsMax; ++count) {
      at = at + Whole(prng.Tail(faults.interval));
      if (at - Instant() >= options.fault_time) break;
      schedule.push_back(
          DrawFault(prng, options, static_cast<FaultKind>(i), faults.length));
      schedule.back().at = at;
    }
  }
  std::stable_sort(schedule.begin(), schedule.end(),
                   [](const Fault& a, const Fault& b) { return a.at < b.at; });
  return schedule;
}

}  // namespace jaco::sim
