#include "jaco/jobs/state/job_tables.h"

#include <algorithm>
#include <type_traits>

#include "jaco/base/check.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job_key.h"

namespace jaco::jobs {
namespace {

std::vector<uint64_t> VersionsUsedBy(const JobRecord& job) {
  std::vector<uint64_t> used(job.versions().begin(), job.versions().end());
  for (const WaitingGroup& wait : job.waiting()) {
    used.push_back(wait.fallback_index());
  }
  return used;
}

}  // namespace

template <typename Row>
JobTables::Indexed<Row>::Indexed(fsm::Tables* tables, Index* index)
    : fsm::Table<Row>(tables, fsm::OnRestore::kReplaced), index_(index) {}

template <typename Row>
void JobTables::Indexed<Row>::TakeFrom(fsm::AnyTable& other) {
  fsm::Table<Row>::TakeFrom(other);
  if constexpr (std::is_same_v<Row, Allocation>) {
    const uint64_t epoch = index_->capacity_epoch;
    *index_ = std::move(*static_cast<Indexed&>(other).index_);
    index_->capacity_epoch = epoch + 1;
  }
}

template <typename Row>
void JobTables::Indexed<Row>::OnPut(const Row& row) {
  index_->Add(row);
}

template <typename Row>
void JobTables::Indexed<Row>::OnRemove(const Row& row) {
  index_->Remove(row);
}

template class JobTables::Indexed<Evaluation>;
template class JobTables::Indexed<Allocation>;
template class JobTables::Indexed<Host>;
template class JobTables::Indexed<JobRecord>;
template class JobTables::Indexed<Deployment>;
template class JobTables::Indexed<SchedulerConfig>;
template class JobTables::Indexed<Volume>;
template class JobTables::Indexed<VolumeClaim>;
template class JobTables::Indexed<VolumeOperation>;
template class JobTables::Indexed<BackupRepository>;

JobTables::JobTables(fsm::Tables* tables)
    : jobs_(tables, &index_),
      versions_(tables, fsm::OnRestore::kReplaced),
      evaluations_(tables, &index_),
      allocations_(tables, &index_),
      hosts_(tables, &index_),
      deployments_(tables, &index_),
      configs_(tables, &index_),
      volumes_(tables, &index_),
      claims_(tables, &index_),
      namespaces_(tables, fsm::OnRestore::kReplaced),
      pools_(tables, fsm::OnRestore::kReplaced),
      blobs_(tables),
      operations_(tables, &index_),
      repositories_(tables, &index_) {}

const SchedulerConfig& JobTables::config() const {
  const auto& rows = configs_.rows();
  return rows.empty() ? SchedulerConfig::default_instance()
                      : rows.begin()->second;
}

const Deployment* JobTables::FindDeployment(const JobVersion& version) const {
  const auto& deployments = IndexOfJob(version.job().id()).deployments;
  const auto it = deployments.find(version.index());
  return it == deployments.end() ? nullptr : it->second;
}

const JobVersion* JobTables::FindVersion(const JobRecord& job,
                                         uint64_t number) const {
  for (const uint64_t index : job.versions()) {
    const JobVersion* version = FindVersion(index);
    if (version != nullptr && version->number() == number) return version;
  }
  return nullptr;
}

const std::set<std::string>& JobTables::ChildrenOf(
    const std::string& job_id) const {
  static const auto& empty = *new std::set<std::string>;
  const auto it = index_.children.find(job_id);
  return it == index_.children.end() ? empty : it->second;
}

const Host* JobTables::FindHostBySecret(absl::string_view hash) const {
  const auto it = index_.by_secret.find(hash);
  return it == index_.by_secret.end() ? nullptr : it->second;
}

const JobVersion* JobTables::FindCurrent(const std::string& job_id) const {
  const JobRecord* job = FindJob(job_id);
  if (job == nullptr || job->versions().empty()) return nullptr;
  return FindVersion(*job->versions().rbegin());
}

const JobVersion& JobTables::VersionOf(const Allocation& allocation) const {
  const JobVersion* version = FindVersion(allocation.version_index());
  JACO_CHECK_MSG(version != nullptr, "version of ", allocation.id());
  return *version;
}

const Group& JobTables::GroupOf(const Allocation& allocation) const {
  const Group* group =
      FindGroup(VersionOf(allocation).job(), allocation.group());
  JACO_CHECK_MSG(group != nullptr, "group of ", allocation.id());
  return *group;
}

const VolumesByHost& JobTables::VolumesNamed(absl::string_view name_space,
                                             absl::string_view name) const {
  static const auto& empty = *new VolumesByHost;
  const auto it =
      index_.volumes.find({std::string(name_space), std::string(name)});
  return it == index_.volumes.end() ? empty : it->second;
}

std::vector<const Allocation*> JobTables::UsersOf(const Volume& volume) const {
  std::vector<const Allocation*> users;
  for (const auto& [serial, one] : IndexOfHost(volume.host_id()).unfinished) {
    if (std::any_of(one->volumes().begin(), one->volumes().end(),
                    [&volume](const VolumeBinding& binding) {
                      return binding.id() == volume.id();
                    })) {
      users.push_back(one);
    }
  }
  return users;
}

bool JobTables::HasNamespace(absl::string_view name) const {
  return name == kDefaultNamespace ||
         FindNamespace(std::string(name)) != nullptr;
}

bool JobTables::HasPool(absl::string_view name) const {
  return name == kDefaultPool || name == kAllPools ||
         FindPool(std::string(name)) != nullptr;
}

const JobIndex& JobTables::IndexOfJob(const std::string& id) const {
  static const auto& empty = *new JobIndex;
  const auto it = index_.jobs.find(id);
  return it == index_.jobs.end() ? empty : it->second;
}

const GroupIndex& JobTables::IndexOfGroup(const std::string& job_id,
                                          const std::string& name) const {
  static const auto& empty = *new GroupIndex;
  const auto& groups = IndexOfJob(job_id).groups;
  const auto it = groups.find(name);
  return it == groups.end() ? empty : it->second;
}

const HostIndex& JobTables::IndexOfHost(const std::string& id) const {
  static const auto& empty = *new HostIndex;
  const auto it = index_.hosts.find(id);
  return it == index_.hosts.end() ? empty : it->second;
}

std::vector<const Allocation*> JobTables::AllocationsOf(
    const std::string& job_id) const {
  std::vector<const Allocation*> all;
  for (const auto& [name, group] : IndexOfJob(job_id).groups) {
    for (const auto& [key, entry] : group.slots)
      all.push_back(entry.allocation);
  }
  return all;
}

std::vector<const Allocation*> JobTables::AllocationsIn(
    const std::string& job_id, const std::string& group,
    uint64_t placement) const {
  std::vector<const Allocation*> all;
  const GroupIndex::Slots& slots = IndexOfGroup(job_id, group).slots;
  for (auto it = slots.lower_bound({placement, 0});
       it != slots.end() && it->first.first == placement; ++it) {
    all.push_back(it->second.allocation);
  }
  return all;
}

JobStatus JobTables::StatusOf(const std::string& job_id) const {
  const JobIndex& job = IndexOfJob(job_id);
  if (job.unfinished > 0) return JobStatus::kRunning;
  const JobVersion* current = FindCurrent(job_id);
  if (current != nullptr && !current->stop() &&
      (IsParent(current->job()) || HasSystemGroup(current->job()))) {
    return JobStatus::kRunning;
  }
  return job.open.empty() ? JobStatus::kDead : JobStatus::kPending;
}

void JobTables::Put(JobRecord job) {
  std::vector<uint64_t> before;
  if (const JobRecord* known = FindJob(job.id())) {
    before = VersionsUsedBy(*known);
  }
  jobs_.Put(std::move(job));
  for (const uint64_t version : before) ForgetIfUnused(version);
}

void JobTables::Put(Allocation allocation) {
  const Allocation* known =
      IndexOfHost(allocation.host_id()).Find(allocation.id());
  if (known == nullptr) {
    allocations_.Put(std::move(allocation));
    return;
  }
  const uint64_t before = known->version_index();
  for (const std::string& name : known->services()) {
    index_.service_changes[name].second = allocation.modify_index();
  }
  allocations_.Replace(*known, std::move(allocation));
  if (before != known->version_index()) ForgetIfUnused(before);
}

void JobTables::Commit(AllocationEdit edit, uint64_t index, int64_t unix_ms) {
  allocations_.Amend(*edit, [&](Allocation& allocation) {
    allocation.set_modify_index(index);
    allocation.set_modify_unix_ms(unix_ms);
  });
  index_.Restate(*edit, edit.before());
}

void JobTables::Amend(const Evaluation& known,
                      absl::FunctionRef<void(Evaluation&)> edit) {
  JobIndex& job = index_.jobs[known.job_id()];
  index_.Dequeue(known, job);
  evaluations_.Amend(known, edit);
  index_.Enqueue(known, job);
}

// The copies are needed because removing a row destroys the argument.
// NOLINTBEGIN(performance-unnecessary-copy-initialization)
void JobTables::Remove(const JobRecord& job) {
  const JobRecord gone = job;
  jobs_.Remove(gone.id());
  for (const uint64_t version : VersionsUsedBy(gone)) ForgetIfUnused(version);
}

void JobTables::Remove(const Evaluation& evaluation) {
  const std::string job_id = evaluation.job_id();
  evaluations_.Remove(std::string(evaluation.id()));
  index_.PruneJob(job_id);
}

void JobTables::Remove(const Allocation& allocation) {
  const std::string job_id = allocation.job_id();
  const std::string host_id = allocation.host_id();
  const uint64_t version = allocation.version_index();
  allocations_.Remove(std::string(allocation.id()));
  index_.PruneJob(job_id);
  index_.PruneHost(host_id);
  ForgetIfUnused(version);
}

void JobTables::Remove(const Host& host) {
  const std::string id = host.id();
  hosts_.Remove(id);
  index_.PruneHost(id);
}

void JobTables::Remove(const Deployment& deployment) {
  const Deployment gone = deployment;
  deployments_.Remove(gone.id());
  index_.PruneJob(gone.job_id());
  for (const GroupDeployment& group : gone.groups()) {
    ForgetIfUnused(group.fallback_index());
  }
  for (const WaitingGroup& group : gone.regional().fallbacks())
    ForgetIfUnused(group.fallback_index());
}
// NOLINTEND(performance-unnecessary-copy-initialization)

void JobTables::ForgetIfUnused(uint64_t version_index) {
  const JobVersion* version = FindVersion(version_index);
  if (version == nullptr || index_.version_uses.contains(version_index)) return;
  const JobRecord* job = FindJob(version->job().id());
  if (job != nullptr && std::count(job->versions().begin(),
                                   job->versions().end(), version_index) > 0) {
    return;
  }
  versions_.Remove(version_index);
}

}  // namespace jaco::jobs
