#include "jaco/sim/cluster/run/workload_list.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "jaco/sim/cluster/api/api_workload.h"
#include "jaco/sim/cluster/api/variables/variable_workload.h"
#include "jaco/sim/cluster/jobs/dns/dns_workload.h"
#include "jaco/sim/cluster/jobs/job_workload.h"
#include "jaco/sim/cluster/jobs/volumes/volume_workload.h"
#include "jaco/sim/cluster/kv/integrity_workload.h"
#include "jaco/sim/cluster/kv/key_workload.h"
#include "jaco/sim/cluster/kv/store/bulk_workload.h"
#include "jaco/sim/cluster/lifecycle/backup_client.h"
#include "jaco/sim/cluster/lifecycle/drill.h"
#include "jaco/sim/cluster/lifecycle/rolling_upgrade.h"
#include "jaco/sim/cluster/members/zone_workload.h"
#include "jaco/sim/cluster/regions/region_run.h"
#include "jaco/sim/cluster/wire/etcd/etcd_wire_workload.h"
#include "jaco/sim/cluster/wire/http/http_wire_workload.h"
#include "jaco/sim/cluster/world/cluster_client_kinds.h"
#include "jaco/sim/cluster/world/zone_layout.h"

namespace jaco::sim {

template <typename T>
T* WorkloadList::Add(std::unique_ptr<T> workload) {
  T* const added = workload.get();
  workloads_.push_back(std::move(workload));
  return added;
}

// The order determines that of simultaneous events, and so the trace hash.
WorkloadList::WorkloadList(World& world,
                           const std::vector<Operation>& operations,
                           TokenHistory& tokens) {
  const SwarmOptions& options = world.options();
  KeyWorkload* keys = nullptr;
  IntegrityWorkload* integrity = nullptr;
  if (options.keys && options.bulk_keys == 0) {
    keys = Add(std::make_unique<KeyWorkload>(world, world.seed(), operations));
  }
  if (options.integrity) {
    integrity = Add(std::make_unique<IntegrityWorkload>(world, keys));
  }
  if (options.keys && options.bulk_keys > 0) {
    Add(std::make_unique<BulkWorkload>(world, operations, integrity));
  }
  if (options.hosts > 0) {
    Add(std::make_unique<JobWorkload>(world, operations));
  }
  if (options.variables) {
    Add(std::make_unique<VariableWorkload>(world, operations));
  }
  if (options.client_streams && options.keys) {
    Add(MakeEtcdWireWorkload(world, operations));
  }
  if (options.client_streams && options.hosts > 0) {
    Add(MakeDnsWorkload(world, operations));
  }
  if (options.http_api) {
    Add(api::NewApiWorkload(world, operations, tokens));
  }
  if (options.upgrade_from > 0) {
    Add(std::make_unique<RollingUpgrade>(world, operations));
  }
  if (HasZones(options)) Add(std::make_unique<ZoneWorkload>(world, operations));
  if (options.restore || options.idle_days > 0) {
    Add(std::make_unique<Drill>(world, operations));
  }
  if (options.client_streams) {
    Add(std::make_unique<HttpWireWorkload>(world, operations));
  }
  if (HasVolumes(options)) Add(MakeVolumeWorkload(world, operations));
}

// A workload may refer to earlier ones.
WorkloadList::~WorkloadList() {
  while (!workloads_.empty()) workloads_.pop_back();
}

std::vector<ClientKind> AllClusterClientKinds(const SwarmOptions& options) {
  if (HasRegions(options)) return RegionClientKinds(options);
  const ClusterClientKinds kinds(options);
  return {kinds.tokens,
          kinds.bearer,
          kinds.keys,
          kinds.sessions,
          kinds.lockers,
          kinds.watchers,
          kinds.jobs,
          kinds.mishaps,
          kinds.variables,
          kinds.bulk_writes,
          kinds.bulk_reads,
          kinds.etcd.keys,
          kinds.etcd.leases,
          kinds.etcd.locks,
          kinds.etcd.watches,
          kinds.etcd.operators,
          kinds.etcd.accounts,
          HttpWireClientKind(options),
          EtcdWireClientKind(options),
          DnsClientKind(options),
          kinds.api,
          kinds.api_watchers,
          UpgradeClientKind(options),
          BackupClientKind(options),
          DrillClientKind(options),
          VolumeClientKind(options),
          ZoneClientKind(options)};
}

std::vector<Operation> DrawClusterOperations(uint64_t seed,
                                             const SwarmOptions& options) {
  return DrawOperations(seed, options.fault_time,
                        AllClusterClientKinds(options));
}

std::string MissingClusterOption(const SwarmOptions& options,
                                 const std::string& what) {
  const ClusterClientKinds kinds(options);
  const std::pair<std::vector<ClientKind>, const char*> needs[] = {
      {{kinds.keys, kinds.sessions, kinds.lockers, kinds.watchers},
       "keys: true, without key_api, key_auth or bulk_keys"},
      {{kinds.etcd.keys, kinds.etcd.leases, kinds.etcd.locks,
        kinds.etcd.watches, kinds.etcd.operators},
       "key_api: true, with keys"},
      {{kinds.etcd.accounts}, "key_auth: true, with keys"},
      {{kinds.bulk_writes, kinds.bulk_reads}, "bulk_keys, with keys"},
      {{kinds.jobs, kinds.mishaps}, "hosts"},
      {{VolumeClientKind(options)}, "volumes: true"},
      {{ZoneClientKind(options)}, "zones, with voter_policy"},
      {{kinds.variables}, "variables: true"},
      {{HttpWireClientKind(options)}, "client_streams: true"},
      {{EtcdWireClientKind(options)}, "client_streams: true, with keys"},
      {{DnsClientKind(options)}, "client_streams: true, with hosts"},
      {{kinds.api, kinds.api_watchers}, "http_api: true"},
      {{UpgradeClientKind(options)}, "upgrade_from"},
      {{BackupClientKind(options), DrillClientKind(options)}, "restore: true"}};
  const auto includes = [&](const ClientKind& kind) {
    return kind.Includes(what);
  };
  const auto runs = [](const ClientKind& kind) { return kind.clients > 0; };
  for (const auto& [group, option] : needs) {
    if (std::ranges::any_of(group, includes) &&
        std::ranges::none_of(group, runs))
      return option;
  }
  return "";
}

}  // namespace jaco::sim
