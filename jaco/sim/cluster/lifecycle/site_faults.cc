#include "jaco/sim/cluster/lifecycle/site_faults.h"

#include <cstdint>
#include <utility>

#include "absl/strings/string_view.h"
#include "jaco/base/prng.h"
#include "jaco/base/time.h"
#include "jaco/sim/env/event.h"
#include "jaco/sim/env/sim_computer.h"
#include "jaco/sim/env/sim_file_system.h"

namespace jaco::sim {

void SiteFaults::Arm(uint64_t draw) {
  prng_ = Prng(draw);
  has_io_errors_ = true;
  remaining_ = prng_.Below(4);
  one_in_ = uint64_t{1} << prng_.Below(4);
}

void SiteFaults::MaybeStrike(NodeNumber server) {
  if (remaining_ == 0 || !site_.ok() || !prng_.Chance(1, one_in_)) return;
  ServerList candidates;
  for (NodeNumber node = 1; node <= kNodesMax; ++node) {
    if (site_.at(node).up() &&
        site_.at(node).setup().group == site_.at(server).setup().group) {
      candidates.insert(candidates.end(), node == server ? 2 : 1, node);
    }
  }
  if (candidates.empty()) return;
  --remaining_;
  Strike(candidates[prng_.Below(candidates.size())]);
}

void SiteFaults::Strike(NodeNumber victim) {
  SimComputer& computer = site_.at(victim).computer();
  const Duration delay =
      prng_.Tail(Microseconds(int64_t{200} << prng_.Below(8)));
  const Duration length = prng_.Between(Milliseconds(10), Seconds(2));
  const StopKind stop = DrawStop(prng_);
  const uint64_t scale = uint64_t{4} << prng_.Below(6);
  const uint64_t operations = prng_.Between(1, scale);
  const auto note = [&](absl::string_view name) {
    site_.trace().Note({EventKind::kStrike, victim}, name);
  };
  switch (prng_.Below(8)) {
    case 0:
      note("crash");
      return After(delay, [=, this] { site_.Crash(victim, stop, length); });
    case 1:
      // An older build raises an alarm that stays until an operator clears it.
      // RollingUpgrade covers that.
      if (site_.at(victim).setup().feature_level < 8) return;
      note("no-room");
      computer.FillDisk(operations * 64);
      return After(length, [&computer] { computer.MakeRoom(); });
    case 2:
      if (!has_io_errors_) return;
      note("disk-error");
      return computer.FailDiskAt(operations, SimFileSystem::Fault::kIoError);
    case 3:
      note("disk-stall");
      return computer.StallDisk(length);
    case 4:
      note("isolate");
      After(delay + length, [this] { site_.fabric().HealAll(); });
      return After(delay, [this, victim] {
        for (NodeNumber other = 1; other <= kNodesMax; ++other) {
          if (other == victim) continue;
          site_.fabric().Cut(victim, other);
          site_.fabric().Cut(other, victim);
        }
      });
    default:
      note("crash-in-job");
      return computer.CutOffAt(operations, stop);
  }
}

void SiteFaults::After(Duration delay, env::Task task) {
  site_.queue().Schedule(site_.now() + delay, owner_, {EventKind::kClient},
                         std::move(task));
}

void SiteFaults::Heal() {
  remaining_ = 0;
  site_.queue().CancelAll(owner_);
  site_.fabric().HealAll();
  for (NodeNumber node = 1; node <= kNodesMax; ++node) {
    SimComputer& computer = site_.at(node).computer();
    computer.on() ? computer.HealDisk() : computer.MakeRoom();
  }
}

}  // namespace jaco::sim
