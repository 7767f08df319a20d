#include "jaco/sim/cluster/jobs/expiry.h"

#include "absl/strings/str_cat.h"
#include "jaco/base/rare.h"
#include "jaco/sim/env/sim_clock.h"

namespace jaco::sim {

absl::Time TrueWallTime(const World& world) {
  const Duration passed = world.now() - Instant() + world.skipped();
  return SimClock::WallOrigin() + absl::Nanoseconds(passed.nanoseconds());
}

bool OutliveCredentials(Runner& runner, World& world,
                        absl::FunctionRef<Credentials()> in_use) {
  if (in_use().empty()) return true;
  constexpr Duration kPoll = Milliseconds(250);
  const auto expired = [&]() -> std::string {
    for (const Credential& one : in_use()) {
      if (one.expiry <= TrueWallTime(world)) return one.name + " has expired";
    }
    return "";
  };
  // A fault may have delayed the renewal of anything that is older than this.
  const Instant renewed = world.now() + kCredentialLifetimeMax;
  if (!PollUntil(runner, world, world.options().liveness_time * 4, kPoll,
                 "credentials are renewed",
                 [&] { return world.now() < renewed ? "waiting" : expired(); }))
    return false;
  JACO_RARE("tasks: credentials in use are outlived");
  const Instant end = world.now() + Seconds(45);
  return PollUntil(runner, world, end - world.now(), kPoll, "",
                   [&]() -> std::string {
                     if (const std::string why = expired(); !why.empty())
                       world.findings().Report("expired_in_use", why);
                     return world.now() < end ? "waiting" : "";
                   });
}

}  // namespace jaco::sim
