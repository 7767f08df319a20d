// The ways to rows other than by their keys. All of it follows from the rows,
// and is kept in step with them.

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
#include "jaco/jobs/rows.pb.h"

namespace jaco::jobs {

// Resources as numbers to add and subtract.
struct Usage {
  int64_t cpu_mhz = 0;
  int64_t memory_mb = 0;
  int64_t disk_mb = 0;
  int64_t allocations = 0;

  // `times` may be negative.
  void Add(const Resources& resources, int64_t times = 1);
  void Add(const Usage& other);
};

// Allocations by their serial number.
using AllocationList = absl::btree_map<uint64_t, const Allocation*>;

struct HostIndex {
  // The result is null for an allocation that is not on this host. This is much
  // faster than a search among those of all hosts.
  const Allocation* Find(absl::string_view id) const {
    const auto it = by_id.find(id);
    return it == by_id.end() ? nullptr : it->second;
  }

  const Host* host = nullptr;  // null: allocations have outlived it
  AllocationList all;
  absl::flat_hash_map<absl::string_view, const Allocation*> by_id;  // for Find
  // The rest is of those that have not finished.
  AllocationList unfinished;
  AllocationList awaiting;  // that are held, and await others
  Usage used;
  std::map<uint32_t, int> ports;  // the number of holders of each
};

// A host that takes work, ordered by load.
struct HostRank {
  int64_t load = 0;
  uint64_t order = 0;  // among equals: the host's create_index
  const HostIndex* index = nullptr;

  friend bool operator<(const HostRank& a, const HostRank& b) {
    return std::pair(a.load, a.order) < std::pair(b.load, b.order);
  }
};

// The rank that the host has when `used` of it is taken.
HostRank RankOf(const HostIndex& index, const Usage& used);

struct GroupIndex {
  struct Entry {
    const Allocation* allocation = nullptr;
    const HostIndex* host = nullptr;
  };
  // The live allocations of one version; the healthy are so by their verdict.
  struct Live {
    uint32_t all = 0;
    uint32_t canaries = 0;
    uint32_t healthy = 0;
    uint32_t healthy_canaries = 0;
  };
  // By seat, then by serial number.
  using Slots = absl::btree_map<std::pair<uint64_t, uint64_t>, Entry>;
  Slots slots;
  std::map<uint64_t, Live> live;  // by version
  std::array<uint32_t, ClientStatus_ARRAYSIZE> by_status = {};
};

struct JobIndex {
  std::map<std::string, GroupIndex> groups;
  uint32_t unfinished = 0;
  std::map<uint64_t, uint32_t> live_by_version;
  // The number of allocations that name each evaluation.
  std::map<std::string, uint32_t> placed_by;
  // Both are by create_index.
  using Evaluations =
      std::map<std::pair<uint64_t, absl::string_view>, const Evaluation*>;
  Evaluations evaluations;
  Evaluations open;
  std::map<uint64_t, const Deployment*> deployments;  // by version
  // The newest modify_index of its other rows. It differs
  // between servers once these are forgotten, and is for readers only.
  uint64_t changed = 0;
};

struct ServiceIndex {
  AllocationList live;
  uint64_t mark = 0;  // changes with any of them, the same on every server
};

// Evaluations in the order in which they are worked on.
struct ByUrgency {
  bool operator()(const Evaluation* a, const Evaluation* b) const {
    if (a->priority() != b->priority()) return a->priority() > b->priority();
    if (a->create_index() == b->create_index()) return a->id() < b->id();
    return a->create_index() < b->create_index();
  }
};
using EvaluationQueue = std::set<const Evaluation*, ByUrgency>;

// A row is added when it stands where it stays, and removed before it changes.
// Entries of `jobs` and `hosts` keep their places until they are pruned.
struct Index {
  void Add(const Allocation& allocation) { Count(allocation, 1); }
  void Remove(const Allocation& allocation) { Count(allocation, -1); }
  // `allocation` has not finished, and had the status `before`. Nothing else
  // that is counted here has changed.
  void Restate(const Allocation& allocation, ClientStatus before);
  void Add(const Evaluation& evaluation);
  void Remove(const Evaluation& evaluation);
  void Add(const Host& host);
  void Remove(const Host& host);
  void Add(const JobRecord& job) { List(job, 1); }
  void Remove(const JobRecord& job) { List(job, -1); }
  void Add(const Deployment& deployment) { Count(deployment, 1); }
  void Remove(const Deployment& deployment) { Count(deployment, -1); }
  void Add(const SchedulerConfig& /*config*/) { ++room_epoch; }
  void Remove(const SchedulerConfig& /*config*/) {}
  // These forget an entry that has nothing left.
  void PruneJob(const std::string& id);
  void PruneHost(const std::string& id);

  std::map<std::string, JobIndex> jobs;
  // This is only looked up: its order reaches nobody.
  absl::node_hash_map<std::string, HostIndex> hosts;
  std::set<HostRank> by_load;
  std::map<absl::string_view, const Host*> by_secret;
  std::map<uint64_t, const Host*> draining;   // by Drain.index
  std::multiset<std::string> servers;         // Host.server_address
  std::map<uint64_t, uint32_t> version_uses;  // by allocations and deployments
  // These have the ids of the jobs whose records say so.
  std::set<std::string> on_every_host, rebalancing, launching;
  // The ids of children, by their parent's and by that with their token.
  std::map<std::string, std::set<std::string>> children;
  std::map<std::pair<std::string, std::string>, std::string> by_token;
  std::map<uint64_t, const Deployment*> running;  // by version
  std::map<std::string, ServiceIndex> services;   // by name
  // The number of rows that name each service, and their newest modify_index.
  // That differs between servers once they are forgotten.
  std::map<std::string, std::pair<uint32_t, uint64_t>> service_changes;
  AllocationList fenced;
  EvaluationQueue due, delayed, blocked;
  // This rises whenever there may be more room than before. It differs between
  // servers, and is for the leader only.
  uint64_t room_epoch = 0;

 private:
  void Count(const Allocation& allocation, int sign);
  void CountLive(const Allocation& allocation, int sign, GroupIndex& group);
  void Count(const Deployment& deployment, int sign);
  void List(const JobRecord& job, int sign);
  void CountOnHost(const Allocation& allocation, int sign, HostIndex& host);
  EvaluationQueue* QueueOf(const Evaluation& evaluation);
};

}  // namespace jaco::jobs

#endif  // JACO_JOBS_STATE_INDEX_H_
