#include "jaco/sim/cluster/run/service_options.h"

#include <algorithm>
#include <iterator>

#include "jaco/base/prng.h"
#include "jaco/sim/env/stream.h"

namespace jaco::sim {
namespace {

void DrawKeyStore(Prng& prng, SwarmOptions& options) {
  options.keys = true;
  options.rocksdb = options.bulk_keys > 0 || prng.Chance(2, 3);
  options.small_tables = options.rocksdb && prng.Chance(3, 4);
  options.integrity =
      options.rocksdb && (options.bulk_keys > 0 || prng.Chance(1, 3));
  if (options.integrity) options.lose_keys = false;
}

void DrawEtcdWorld(Prng& prng, SwarmOptions& options) {
  DrawKeyStore(prng, options);
  options.client_pause = std::min(options.client_pause, Milliseconds(80));
  options.key_api = !prng.Chance(1, 8);
  options.key_auth = options.key_api && prng.Chance(1, 2);
  options.http_api = options.key_api && prng.Chance(1, 12);
  // A single server has no other copy that could hide a lost write.
  if (prng.Chance(1, 10)) options.servers = 1;
}

void DrawJobWorld(uint64_t seed, Prng& prng, SwarmOptions& options) {
  MakeJobs(seed, options);
  options.containers = seed % kWorldKinds >= 21;
  options.mesh = seed % kWorldKinds == 22;
  options.job_files = !options.containers && !prng.Chance(1, 8);
  options.http_api = options.job_files && prng.Chance(2, 5);
  // Only right clocks show whether credentials are renewed in time.
  if (options.containers && prng.Chance(1, 3)) {
    options.drift_ppm_max = std::min<int64_t>(options.drift_ppm_max, 100);
    options.FaultsOf(FaultKind::kWallJump) = {};
  }
}

void DrawLifecycle(Prng& prng, SwarmOptions& options) {
  constexpr int kIdleDays[] = {2, 14, 45, 300};
  options.restore = prng.Chance(1, 5);
  if (prng.Chance(1, 10))
    options.idle_days = kIdleDays[prng.Below(std::size(kIdleDays))];
  // The reference models describe only the newest feature level.
  const bool has_model = options.key_api || options.bulk_keys > 0 ||
                         options.job_files || options.http_api;
  if (has_model || prng.Chance(options.containers ? 3 : 1, 4)) return;
  options.upgrade_from =
      prng.Chance(1, 2) ? 7 : static_cast<int>(prng.Between(1, 6));
  // Levels 7 to 9 are those of releases.
  if (options.upgrade_from == 7)
    options.upgrade_from = static_cast<int>(prng.Between(7, 9));
}

// Up to nine servers, which come and go, in one to four zones.
void DrawZones(uint64_t seed, SwarmOptions& options) {
  Prng prng = MakeStream(seed, Stream::kServices);
  options.zones = prng.Chance(1, 2) ? 3 : static_cast<int>(prng.Between(1, 4));
  options.voter_policy = true;
  options.servers = 3 + 2 * static_cast<int>(prng.Below(3));
  options.spares = static_cast<int>(
      prng.Between(1, static_cast<uint64_t>(kNodesMax - options.servers)));
  options.remove_dead_after = Seconds(prng.Chance(1, 4) ? 4 : 100'000);
  options.lose_keys = false;
  options.FaultsOf(FaultKind::kReaddress) = {};
  options.FaultsOf(FaultKind::kReconfigure) = {Seconds(1), Milliseconds(50)};
  if (prng.Chance(1, 6)) options.upgrade_from = 9;
}

}  // namespace

SwarmOptions DrawServiceOptions(uint64_t seed) {
  SwarmOptions options = DrawSwarmOptions(seed);
  const uint64_t kind = seed % kWorldKinds;
  options.disk.appends = seed / kWorldKinds % 2 == 1;
  // The first seeds, which examples and tests name, have no zones or regions.
  if (kind == 3 && seed > kWorldKinds && !IsSlow(options) && options.hosts == 0)
    DrawZones(seed, options);
  if (kind == 5 && seed > kWorldKinds) return DrawRegionWorld(seed);
  if ((kind >= 1 && kind <= 7) || IsSlow(options)) return options;

  if (kind == 14) return DrawVolumeWorld(seed);

  Prng prng = MakeStream(seed, Stream::kServices);
  // A service gets far only if the cluster often has a leader, and the token
  // clients would take most of the time.
  const int64_t calmer = int64_t{1} << prng.Below(4);
  for (FaultOptions& faults : options.faults)
    faults.interval = faults.interval * calmer;
  options.clients = 1;
  if (kind < 8 || kind > 13) options.client_pause = Milliseconds(500);
  options.hosts = 0;

  if (kind == 0) {
    MakeWalk(seed, options);
  } else if (kind <= 13) {
    DrawEtcdWorld(prng, options);
  } else if (kind == 15) {
    options.bulk_keys = static_cast<int>(prng.Between(300, 1200));
    DrawKeyStore(prng, options);
  } else if (kind <= 22) {
    DrawJobWorld(seed, prng, options);
  } else {
    options.http_api = true;
  }
  options.client_streams = prng.Chance(1, 2);
  options.peer_streams = prng.Chance(1, 4);
  DrawLifecycle(prng, options);
  options.write_bursts = options.key_api && prng.Chance(1, 2);
  return options;
}

}  // namespace jaco::sim
