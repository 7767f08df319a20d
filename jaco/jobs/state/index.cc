#include "jaco/jobs/state/index.h"

#include <algorithm>

#include "jaco/base/hash.h"
#include "jaco/jobs/model/facts.h"

namespace jaco::jobs {
namespace {

template <typename Counts, typename Key>
void AddToCount(Counts& counts, const Key& key, int sign) {
  const auto it = counts.try_emplace(key).first;
  it->second += sign;
  if (it->second == 0) counts.erase(it);
}

void ListIn(AllocationList& list, const Allocation& allocation, int sign) {
  if (sign > 0) {
    list.emplace(allocation.serial(), &allocation);
  } else {
    list.erase(allocation.serial());
  }
}

bool CountsAsHealthy(const Allocation& allocation) {
  return allocation.verdict() == VERDICT_HEALTHY && allocation.healthy();
}

uint64_t ServiceMarkOf(const Allocation& allocation, uint64_t modify_index) {
  return Murmur3(allocation.id(), {modify_index, 0}).low;
}

JobIndex::Evaluations::key_type KeyInJob(const Evaluation& evaluation) {
  return {evaluation.create_index(), evaluation.id()};
}

// Returns the key in `Index::machines`, or an empty string. The address alone
// is not enough, because separate networks can use the same addresses.
std::string MachineOf(const Host& host) {
  const std::string* name =
      FindValue(host.facts().attributes(), "unique.hostname");
  return name == nullptr ? "" : *name + "\n" + host.facts().address();
}

bool IsRanked(const HostIndex& index) {
  return index.host != nullptr && IsSchedulable(*index.host);
}

// Returns the used fraction of CPU or memory, whichever is higher, in
// millionths.
int64_t LoadOf(const Usage& usage, const Resources& capacity) {
  const auto share = [](int64_t used, uint64_t all) {
    return used * 1'000'000 / std::max<int64_t>(static_cast<int64_t>(all), 1);
  };
  return std::max(share(usage.cpu_mhz, capacity.cpu_mhz()),
                  share(usage.memory_mb, capacity.memory_mb()));
}

}  // namespace

void Usage::Add(const Resources& resources, int64_t times) {
  cpu_mhz += static_cast<int64_t>(resources.cpu_mhz()) * times;
  memory_mb += static_cast<int64_t>(resources.memory_mb()) * times;
  disk_mb += static_cast<int64_t>(resources.disk_mb()) * times;
  allocations += times;
  cores += int64_t{resources.cores()} * times;
}

void Usage::Add(const Usage& other) {
  cpu_mhz += other.cpu_mhz;
  memory_mb += other.memory_mb;
  disk_mb += other.disk_mb;
  allocations += other.allocations;
  cores += other.cores;
}

HostRank RankOf(const HostIndex& index, const Usage& used) {
  return {LoadOf(used, index.host->facts().capacity()),
          index.host->create_index(), &index};
}

AllocationState::AllocationState(const Allocation& allocation)
    : status(allocation.status()),
      live(IsLive(allocation)),
      healthy(CountsAsHealthy(allocation)),
      held(allocation.held()),
      fenced(allocation.fence_ns() > 0),
      modify_index(allocation.modify_index()),
      member_mark(MemberMarkOf(allocation)) {}

void Index::Count(const Allocation& allocation, int sign) {
  HostIndex& host = hosts[allocation.host_id()];
  JobIndex& job = jobs[allocation.job_id()];
  GroupIndex& group = job.groups[allocation.group()];
  const std::pair key(PlacementKeyOf(allocation), allocation.serial());
  if (sign > 0) {
    group.slots.emplace(key, GroupIndex::Entry{&allocation, &host});
    host.by_id.emplace(allocation.id(), &allocation);
    job.changed = std::max(job.changed, allocation.modify_index());
    if (IsFinished(allocation)) ++capacity_epoch;
  } else {
    group.slots.erase(key);
    host.by_id.erase(allocation.id());
  }
  // A corrupt row, or one written by a newer build, may have an unknown status.
  if (ClientStatus_IsValid(allocation.status())) {
    group.by_status[allocation.status()] += sign;
  }
  AddToCount(job.placed_by, allocation.evaluation_id(), sign);
  AddToCount(version_uses, allocation.version_index(), sign);
  if (IsLive(allocation)) {
    AddToCount(job.live_by_version, allocation.version_index(), sign);
    CountLive(allocation, sign, group);
  }
  for (const std::string& name : allocation.services()) {
    auto& [rows, changed] = service_changes[name];
    changed = std::max(changed, allocation.modify_index());
    rows += sign;
    if (rows == 0) service_changes.erase(name);
  }
  if (allocation.fence_ns() > 0) ListIn(fenced, allocation, sign);
  ListIn(host.all, allocation, sign);
  if (IsFinished(allocation)) return;
  const uint64_t member = MemberMarkOf(allocation);
  mesh.Update(allocation, sign > 0 ? 0 : member, sign > 0 ? member : 0);
  job.unfinished += sign;
  CountOnHost(allocation, sign, host);
}

void Index::CountLive(const Allocation& allocation, int sign,
                      GroupIndex& group) {
  GroupIndex::Live& live = group.live[allocation.version_index()];
  const int healthy = CountsAsHealthy(allocation) ? sign : 0;
  live.all += sign;
  live.healthy += healthy;
  if (allocation.canary()) {
    live.canaries += sign;
    live.healthy_canaries += healthy;
  }
  if (live.all == 0) group.live.erase(allocation.version_index());
  for (const std::string& name : allocation.services()) {
    ServiceIndex& service = services[name];
    ListIn(service.live, allocation, sign);
    service.mark ^= ServiceMarkOf(allocation, allocation.modify_index());
    if (service.live.empty()) services.erase(name);
  }
}

void Index::Count(const Deployment& deployment, int sign) {
  JobIndex& job = jobs[deployment.job_id()];
  const uint64_t version = deployment.version_index();
  if (sign > 0) {
    job.deployments[version] = &deployment;
    job.changed = std::max(job.changed, deployment.modify_index());
    if (deployment.status() == DEPLOYMENT_STATUS_RUNNING) {
      running[version] = &deployment;
    }
    if (deployment.has_regional() && IsActive(deployment))
      regional[version] = &deployment;
  } else {
    job.deployments.erase(version);
    running.erase(version);
    regional.erase(version);
  }
  for (const WaitingGroup& group : deployment.regional().fallbacks())
    AddToCount(version_uses, group.fallback_index(), sign);
  for (const GroupDeployment& group : deployment.groups()) {
    if (group.fallback_index() == 0) continue;
    AddToCount(version_uses, group.fallback_index(), sign);
  }
}

void Index::List(const JobRecord& job, int sign) {
  const auto list = [&](std::set<std::string>& ids) {
    sign > 0 ? void(ids.insert(job.id())) : void(ids.erase(job.id()));
  };
  if (job.on_every_host()) list(on_every_host);
  if (job.rebalances()) list(rebalancing);
  if (job.launches()) list(launching);
  mesh.view_bytes += sign * static_cast<int64_t>(job.view_bytes());
  if (job.publishes()) {
    list(publishing);
    if (sign < 0) ++capacity_epoch;  // Its ports may become free.
    mesh.mark ^= Murmur3(job.id(), {job.modify_index(), 0}).low;
  }
  if (!job.waiting().empty()) list(waiting);
  for (const WaitingGroup& wait : job.waiting()) {
    if (wait.fallback_index() == 0) continue;
    AddToCount(version_uses, wait.fallback_index(), sign);
  }
  if (job.parent_id().empty()) return;
  std::set<std::string>& siblings = children[job.parent_id()];
  list(siblings);
  if (siblings.empty()) children.erase(job.parent_id());
  if (job.idempotency_token().empty()) return;
  const std::pair key(job.parent_id(), job.idempotency_token());
  sign > 0 ? void(by_token[key] = job.id()) : void(by_token.erase(key));
}

void Index::Restate(const Allocation& allocation,
                    const AllocationState& before) {
  JobIndex& job = jobs[allocation.job_id()];
  GroupIndex& group = job.groups[allocation.group()];
  job.changed = std::max(job.changed, allocation.modify_index());
  if (allocation.status() != before.status) {
    if (ClientStatus_IsValid(before.status)) --group.by_status[before.status];
    ++group.by_status[allocation.status()];
  }
  for (const std::string& name : allocation.services()) {
    service_changes[name].second = allocation.modify_index();
  }
  mesh.Update(allocation, before.member_mark, MemberMarkOf(allocation));
  if (before.live) RestateLive(allocation, before, group);
  if (before.live && !IsLive(allocation)) {
    AddToCount(job.live_by_version, allocation.version_index(), -1);
    CountLive(allocation, -1, group);
  }
  if (before.fenced) ListIn(fenced, allocation, -1);
  if (allocation.fence_ns() > 0) ListIn(fenced, allocation, 1);
  if (before.held && !allocation.held()) {
    ListIn(hosts[allocation.host_id()].awaiting, allocation, -1);
  }
  if (!IsFinished(allocation)) return;
  ++capacity_epoch;
  if (IsFinished(before.status)) return;
  --job.unfinished;
  CountOnHost(allocation, -1, hosts[allocation.host_id()]);
}

// Updates what CountLive has recorded, as if the allocation were still live.
void Index::RestateLive(const Allocation& allocation,
                        const AllocationState& before, GroupIndex& group) {
  if (before.healthy != CountsAsHealthy(allocation)) {
    GroupIndex::Live& live = group.live[allocation.version_index()];
    const int sign = before.healthy ? -1 : 1;
    live.healthy += sign;
    if (allocation.canary()) live.healthy_canaries += sign;
  }
  if (allocation.services().empty()) return;
  const uint64_t difference =
      ServiceMarkOf(allocation, before.modify_index) ^
      ServiceMarkOf(allocation, allocation.modify_index());
  for (const std::string& name : allocation.services()) {
    services[name].mark ^= difference;
  }
}

void Index::CountOnHost(const Allocation& allocation, int sign,
                        HostIndex& host) {
  ListIn(host.unfinished, allocation, sign);
  if (allocation.held() && !allocation.awaited().empty()) {
    ListIn(host.awaiting, allocation, sign);
  }
  for (const Port& port : allocation.ports()) {
    AddToCount(host.ports, port.number(), sign);
  }
  if (IsRanked(host)) by_load.erase(RankOf(host, host.used));
  host.used.Add(allocation.resources(), sign);
  if (IsRanked(host)) by_load.insert(RankOf(host, host.used));
}

EvaluationQueue* Index::QueueOf(const Evaluation& evaluation) {
  if (evaluation.status() == EVALUATION_STATUS_BLOCKED) return &blocked;
  if (evaluation.status() != EVALUATION_STATUS_PENDING) return nullptr;
  return evaluation.wait_until_unix_ms() == 0 ? &due : &delayed;
}

void Index::Add(const Evaluation& evaluation) {
  JobIndex& job = jobs[evaluation.job_id()];
  job.evaluations.emplace_hint(job.evaluations.end(), KeyInJob(evaluation),
                               &evaluation);
  Enqueue(evaluation, job);
}

void Index::Remove(const Evaluation& evaluation) {
  JobIndex& job = jobs[evaluation.job_id()];
  job.evaluations.erase(KeyInJob(evaluation));
  Dequeue(evaluation, job);
}

void Index::Enqueue(const Evaluation& evaluation, JobIndex& job) {
  job.changed = std::max(job.changed, evaluation.modify_index());
  if (EvaluationQueue* queue = QueueOf(evaluation)) {
    queue->insert(&evaluation);
    job.open.emplace(KeyInJob(evaluation), &evaluation);
  }
}

void Index::Dequeue(const Evaluation& evaluation, JobIndex& job) {
  if (EvaluationQueue* queue = QueueOf(evaluation)) {
    queue->erase(&evaluation);
    job.open.erase(KeyInJob(evaluation));
  }
}

void Index::Add(const Host& host) {
  HostIndex& index = hosts[host.id()];
  index.host = &host;
  if (const std::string key = MachineOf(host); !key.empty()) {
    HostsOfMachine& machine = machines[key];
    machine[host.create_index()] = &index;
    index.machine = &machine;
  }
  if (IsRanked(index)) by_load.insert(RankOf(index, index.used));
  by_secret.emplace(host.secret_hash(), &host);
  mesh.Count(host, 1);
  if (host.has_drain()) draining.emplace(host.drain().index(), &host);
  if (!host.server_address().empty()) servers.insert(host.server_address());
  ++capacity_epoch;
}

void Index::Remove(const Host& host) {
  HostIndex& index = hosts[host.id()];
  if (IsRanked(index)) by_load.erase(RankOf(index, index.used));
  index.host = nullptr;
  if (std::exchange(index.machine, nullptr) != nullptr) {
    const std::string key = MachineOf(host);
    machines[key].erase(host.create_index());
    if (machines[key].empty()) machines.erase(key);
  }
  by_secret.erase(host.secret_hash());
  mesh.Count(host, -1);
  if (host.has_drain()) draining.erase(host.drain().index());
  if (!host.server_address().empty()) {
    servers.erase(servers.find(host.server_address()));
  }
}

void Index::Add(const Volume& volume) {
  copies.Count(volume, 1);
  if (IsCurrent(volume))
    volumes[{volume.name_space(), volume.name()}][volume.host_id()] = &volume;
  AddToCount(data_on_host, volume.host_id(), 1);
  ++capacity_epoch;
}

void Index::Remove(const Volume& volume) {
  const std::pair key(volume.name_space(), volume.name());
  copies.Count(volume, -1);
  if (IsCurrent(volume)) volumes[key].erase(volume.host_id());
  if (volumes[key].empty()) volumes.erase(key);
  AddToCount(data_on_host, volume.host_id(), -1);
  ++capacity_epoch;
}

void Index::Add(const VolumeClaim& claim) {
  AddToCount(data_on_host, claim.host_id(), 1);
}

void Index::Remove(const VolumeClaim& claim) {
  AddToCount(data_on_host, claim.host_id(), -1);
  ++capacity_epoch;
}

void Index::PruneJob(const std::string& id) {
  const auto job = jobs.find(id);
  if (job == jobs.end()) return;
  std::erase_if(job->second.groups,
                [](const auto& group) { return group.second.slots.empty(); });
  if (job->second.groups.empty() && job->second.evaluations.empty() &&
      job->second.deployments.empty()) {
    jobs.erase(job);
  }
}

void Index::PruneHost(const std::string& id) {
  const auto host = hosts.find(id);
  if (host == hosts.end()) return;
  if (host->second.host == nullptr && host->second.all.empty()) {
    hosts.erase(host);
  }
}

}  // namespace jaco::jobs
