#include "jaco/sim/cluster/world/runner.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "jaco/sim/cluster/world/world.h"
#include "jaco/sim/env/event.h"
#include "jaco/sim/env/event_queue.h"

namespace jaco::sim {

bool PollUntil(Runner& runner, World& world, Duration timeout,
               Duration interval, absl::string_view goal,
               absl::FunctionRef<std::string()> missing) {
  const Instant deadline = world.now() + timeout;
  const auto never = [] { return false; };
  for (;;) {
    const std::string what = missing();
    if (what.empty()) return true;
    if (world.now() >= deadline) {
      return runner.RunUntil(deadline, absl::StrCat(goal, " (", what, ")"),
                             never);
    }
    const Instant next = world.now() + interval;
    world.queue().Schedule(next, kWorldOwner, {EventKind::kPhase}, [] {});
    if (!runner.RunUntil(next, "", never)) return false;
  }
}

}  // namespace jaco::sim
