// In-memory secondary indexes over the job tables. They are derived from the
// rows and updated whenever a row changes.

#ifndef JACO_JOBS_STATE_INDEX_H_
#define JACO_JOBS_STATE_INDEX_H_

#include <array>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "absl/container/btree_map.h"
#include "absl/container/flat_hash_map.h"
#include "absl/container/node_hash_map.h"
#include "absl/strings/string_view.h"
#include "jaco/jobs/model/rows.pb.h"
#include "jaco/jobs/state/copies/copy_index.h"
#include "jaco/jobs/state/mesh/mesh_index.h"

namespace jaco::jobs {

// Signed resource totals, which can be added and subtracted.
struct Usage {
  int64_t cpu_mhz = 0;
  int64_t memory_mb = 0;
  int64_t disk_mb = 0;
  int64_t allocations = 0;
  int64_t cores = 0;

  // `times` may be negative.
  void Add(const Resources& resources, int64_t times = 1);
  void Add(const Usage& other);
};

// Allocations keyed by serial number.
using AllocationList = absl::btree_map<uint64_t, const Allocation*>;

// Volumes keyed by the ID of their node.
using VolumesByHost = std::map<std::string, const Volume*>;

struct HostIndex;
// The nodes with one host name and address, keyed by create_index. Their tasks
// compete for the same ports.
using HostsOfMachine = std::map<uint64_t, const HostIndex*>;

struct HostIndex {
  // Returns the allocation with this ID, or null if it is not on this node.
  // This is much faster than searching the allocations of all nodes.
  const Allocation* Find(absl::string_view id) const {
    const auto it = by_id.find(id);
    return it == by_id.end() ? nullptr : it->second;
  }

  // Null if the node was removed but still has allocations.
  const Host* host = nullptr;
  // Includes this node. Null if the node has no host name.
  const HostsOfMachine* machine = nullptr;
  AllocationList all;
  // The node's allocations keyed by ID, for `Find`.
  absl::flat_hash_map<absl::string_view, const Allocation*> by_id;
  // The remaining members only cover unfinished allocations.
  AllocationList unfinished;
  // Held allocations that wait for the resources of other allocations.
  AllocationList awaiting;
  Usage used;
  // The number of allocations that use each port.
  std::map<uint32_t, int> ports;
};

// Orders the ready, eligible nodes by load.
struct HostRank {
  int64_t load = 0;
  uint64_t order = 0;  // The node's create_index, which breaks ties.
  const HostIndex* index = nullptr;

  friend bool operator<(const HostRank& a, const HostRank& b) {
    return std::pair(a.load, a.order) < std::pair(b.load, b.order);
  }
};

// Returns the rank that the node would have with the usage `used`.
HostRank RankOf(const HostIndex& index, const Usage& used);

struct GroupIndex {
  struct Entry {
    const Allocation* allocation = nullptr;
    const HostIndex* host = nullptr;
  };
  // Counts the live allocations of one version. An allocation counts as healthy
  // only after its deployment has marked it so.
  struct Live {
    uint32_t all = 0;
    uint32_t canaries = 0;
    uint32_t healthy = 0;
    uint32_t healthy_canaries = 0;
  };
  // Keyed by `PlacementKey` and then by serial number.
  using Slots = absl::btree_map<std::pair<uint64_t, uint64_t>, Entry>;
  Slots slots;
  std::map<uint64_t, Live> live;  // Keyed by version index.
  std::array<uint32_t, ClientStatus_ARRAYSIZE> by_status = {};
};

struct JobIndex {
  std::map<std::string, GroupIndex> groups;
  uint32_t unfinished = 0;
  std::map<uint64_t, uint32_t> live_by_version;
  // The number of allocations that refer to each evaluation.
  std::map<std::string, uint32_t> placed_by;
  // `evaluations` and `open` are ordered by create_index.
  using Evaluations =
      std::map<std::pair<uint64_t, absl::string_view>, const Evaluation*>;
  Evaluations evaluations;
  Evaluations open;
  std::map<uint64_t, const Deployment*> deployments;  // Keyed by version index.
  // The highest modify_index of the job's allocations, evaluations and
  // deployments. It can differ between servers after garbage collection, so
  // only reads may use it.
  uint64_t changed = 0;
};

struct ServiceIndex {
  AllocationList live;
  // A fingerprint of the allocations in `live`. It is the same on every server.
  uint64_t mark = 0;
};

// Orders evaluations for processing: highest priority first, then oldest first.
struct ByUrgency {
  bool operator()(const Evaluation* a, const Evaluation* b) const {
    if (a->priority() != b->priority()) return a->priority() > b->priority();
    if (a->create_index() == b->create_index()) return a->id() < b->id();
    return a->create_index() < b->create_index();
  }
};
using EvaluationQueue = std::set<const Evaluation*, ByUrgency>;

// The indexed properties of an allocation that change while it runs.
struct AllocationState {
  explicit AllocationState(const Allocation& allocation);

  ClientStatus status;
  bool live;
  bool healthy;  // As counted in GroupIndex::Live.
  bool held;
  bool fenced;
  uint64_t modify_index;
  uint64_t member_mark;
};

// The index stores pointers to rows. Add a row once it is at its final address,
// and remove it before modifying it. Entries of `jobs` and `hosts` keep their
// addresses until they are pruned.
struct Index {
  void Add(const Allocation& allocation) { Count(allocation, 1); }
  void Remove(const Allocation& allocation) { Count(allocation, -1); }
  // Updates the index after the state of an allocation has changed from
  // `before`. No other indexed field may have changed, and the allocation must
  // not have become held, live or unfinished again.
  void Restate(const Allocation& allocation, const AllocationState& before);
  void Add(const Evaluation& evaluation);
  void Remove(const Evaluation& evaluation);
  // These surround a change to an evaluation that keeps its ID, job and
  // create_index.
  void Dequeue(const Evaluation& evaluation, JobIndex& job);
  void Enqueue(const Evaluation& evaluation, JobIndex& job);
  void Add(const Host& host);
  void Remove(const Host& host);
  void Add(const JobRecord& job) { List(job, 1); }
  void Remove(const JobRecord& job) { List(job, -1); }
  void Add(const Deployment& deployment) { Count(deployment, 1); }
  void Remove(const Deployment& deployment) { Count(deployment, -1); }
  void Add(const SchedulerConfig& /*config*/) { ++capacity_epoch; }
  void Remove(const SchedulerConfig& /*config*/) {}
  void Add(const Volume& volume);
  void Remove(const Volume& volume);
  void Add(const VolumeClaim& claim);
  void Remove(const VolumeClaim& claim);
  void Add(const VolumeOperation& operation) { copies.Count(operation, 1); }
  void Remove(const VolumeOperation& operation) { copies.Count(operation, -1); }
  void Add(const BackupRepository& /*repository*/) {}
  void Remove(const BackupRepository& /*repository*/) { ++capacity_epoch; }
  // These erase the entry for `id` if it is empty.
  void PruneJob(const std::string& id);
  void PruneHost(const std::string& id);

  std::map<std::string, JobIndex> jobs;
  // This map is never iterated, so its unspecified order has no effect.
  absl::node_hash_map<std::string, HostIndex> hosts;
  std::set<HostRank> by_load;
  std::map<absl::string_view, const Host*> by_secret;
  std::map<uint64_t, const Host*> draining;  // Keyed by Drain.index.
  // The Host.server_address of every node that has one.
  std::multiset<std::string> servers;
  // The number of allocations, deployments and waits that refer to each
  // version.
  std::map<uint64_t, uint32_t> version_uses;
  // The IDs of the jobs whose JobRecord has the corresponding flag.
  std::set<std::string> on_every_host, rebalancing, launching, publishing;
  std::set<std::string> waiting;  // The jobs that have a waiting group.
  // `children` maps a parent job's ID to the IDs of its children. `by_token`
  // maps a parent's ID and an idempotency token to the ID of one child.
  std::map<std::string, std::set<std::string>> children;
  std::map<std::pair<std::string, std::string>, std::string> by_token;
  // The running deployments, keyed by version index.
  std::map<uint64_t, const Deployment*> running;
  // Likewise, the active deployments of multiregion rollouts.
  std::map<uint64_t, const Deployment*> regional;
  std::map<std::string, ServiceIndex> services;  // Keyed by service name.
  // For each service, the number of allocations that name it and their highest
  // modify_index. The modify_index can differ between servers after garbage
  // collection.
  std::map<std::string, std::pair<uint32_t, uint64_t>> service_changes;
  std::map<std::string, HostsOfMachine> machines;
  // The current volumes, keyed by namespace and name.
  std::map<std::pair<std::string, std::string>, VolumesByHost> volumes;
  // The number of volumes and claims, keyed by the ID of their node.
  std::map<std::string, uint32_t> data_on_host;
  CopyIndex copies;
  MeshIndex mesh;
  AllocationList fenced;
  EvaluationQueue due, delayed, blocked;
  // Increases whenever capacity may have become available. It differs between
  // servers, so only the leader's planner may use it.
  uint64_t capacity_epoch = 0;

 private:
  void Count(const Allocation& allocation, int sign);
  void CountLive(const Allocation& allocation, int sign, GroupIndex& group);
  void RestateLive(const Allocation& allocation, const AllocationState& before,
                   GroupIndex& group);
  void Count(const Deployment& deployment, int sign);
  void List(const JobRecord& job, int sign);
  void CountOnHost(const Allocation& allocation, int sign, HostIndex& host);
  EvaluationQueue* QueueOf(const Evaluation& evaluation);
};

}  // namespace jaco::jobs

#endif  // JACO_JOBS_STATE_INDEX_H_
