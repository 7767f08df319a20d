// The replicated tables of jobs, job versions, deployments, evaluations,
// allocations, nodes, volumes, namespaces and node pools.

#ifndef JACO_JOBS_STATE_JOB_TABLES_H_
#define JACO_JOBS_STATE_JOB_TABLES_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "jaco/fsm/table.h"
#include "jaco/jobs/model/rows.pb.h"
#include "jaco/jobs/state/blob_table.h"
#include "jaco/jobs/state/index.h"

namespace jaco::fsm {

template <>
struct RowTraits<jobs::JobRecord> {
  using Key = std::string;
  static constexpr absl::string_view kPrefix = "job/j/";
  static Key KeyOf(const jobs::JobRecord& row) { return row.id(); }
};
template <>
struct RowTraits<jobs::JobVersion> {
  using Key = uint64_t;
  static constexpr absl::string_view kPrefix = "job/v/";
  static Key KeyOf(const jobs::JobVersion& row) { return row.index(); }
};
template <>
struct RowTraits<jobs::Evaluation> {
  using Key = std::string;
  static constexpr absl::string_view kPrefix = "job/e/";
  static Key KeyOf(const jobs::Evaluation& row) { return row.id(); }
};
template <>
struct RowTraits<jobs::Allocation> {
  using Key = std::string;
  static constexpr absl::string_view kPrefix = "job/a/";
  static Key KeyOf(const jobs::Allocation& row) { return row.id(); }
};
template <>
struct RowTraits<jobs::Host> {
  using Key = std::string;
  static constexpr absl::string_view kPrefix = "job/h/";
  static Key KeyOf(const jobs::Host& row) { return row.id(); }
};
template <>
struct RowTraits<jobs::Deployment> {
  using Key = std::string;
  static constexpr absl::string_view kPrefix = "job/d/";
  static Key KeyOf(const jobs::Deployment& row) { return row.id(); }
};
template <>
struct RowTraits<jobs::SchedulerConfig> {
  using Key = std::string;
  static constexpr absl::string_view kPrefix = "job/s/";
  static Key KeyOf(const jobs::SchedulerConfig& /*row*/) { return "config"; }
};
template <>
struct RowTraits<jobs::Volume> {
  using Key = std::string;
  static constexpr absl::string_view kPrefix = "job/o/";
  static Key KeyOf(const jobs::Volume& row) { return row.id(); }
};
template <>
struct RowTraits<jobs::VolumeClaim> {
  using Key = std::string;
  static constexpr absl::string_view kPrefix = "job/c/";
  static Key KeyOf(const jobs::VolumeClaim& row) { return row.id(); }
};
template <>
struct RowTraits<jobs::VolumeOperation> {
  using Key = std::string;
  static constexpr absl::string_view kPrefix = "job/w/";
  static Key KeyOf(const jobs::VolumeOperation& row) { return row.id(); }
};

template <>
struct RowTraits<jobs::BackupRepository> {
  using Key = std::string;
  static constexpr absl::string_view kPrefix = "job/r/";
  static Key KeyOf(const jobs::BackupRepository& row) { return row.name(); }
};

template <>
struct RowTraits<jobs::Namespace> {
  using Key = std::string;
  static constexpr absl::string_view kPrefix = "job/n/";
  static Key KeyOf(const jobs::Namespace& row) { return row.name(); }
};
template <>
struct RowTraits<jobs::NodePool> {
  using Key = std::string;
  static constexpr absl::string_view kPrefix = "job/p/";
  static Key KeyOf(const jobs::NodePool& row) { return row.name(); }
};

}  // namespace jaco::fsm

namespace jaco::jobs {

// The common key prefix of all these tables.
inline constexpr absl::string_view kRowPrefix = "job/";

// Lets the state machine modify a stored allocation in place, within the limits
// of `Index::Restate`. The index and the serialized row are stale until the
// edit is passed to `JobTables::Commit`.
class AllocationEdit {
 public:
  // `known` must be a row of the tables.
  explicit AllocationEdit(const Allocation& known)
      : row_(const_cast<Allocation*>(&known)), before_(known) {}

  Allocation& operator*() const { return *row_; }
  Allocation* operator->() const { return row_; }
  const AllocationState& before() const { return before_; }

 private:
  Allocation* row_;
  AllocationState before_;
};

enum class JobStatus { kPending, kRunning, kDead };

// Returned pointers and references are valid until the state changes. The Find
// methods return null if there is no such row.
class JobTables {
 public:
  // `tables` must outlive this object.
  explicit JobTables(fsm::Tables* tables);

  // The next five tables are keyed by ID.
  const std::map<std::string, JobRecord>& jobs() const { return jobs_.rows(); }
  const std::map<std::string, Evaluation>& evaluations() const {
    return evaluations_.rows();
  }
  const std::map<std::string, Allocation>& allocations() const {
    return allocations_.rows();
  }
  const std::map<std::string, Host>& hosts() const { return hosts_.rows(); }
  const std::map<std::string, Deployment>& deployments() const {
    return deployments_.rows();
  }
  const std::map<uint64_t, JobVersion>& versions() const {
    return versions_.rows();
  }
  // Includes the copies that are not current.
  const std::map<std::string, Volume>& volumes() const {
    return volumes_.rows();
  }
  const std::map<std::string, VolumeClaim>& claims() const {
    return claims_.rows();
  }
  const std::map<std::string, Namespace>& namespaces() const {
    return namespaces_.rows();
  }
  const std::map<std::string, NodePool>& pools() const { return pools_.rows(); }
  const std::map<std::string, VolumeOperation>& operations() const {
    return operations_.rows();
  }
  const std::map<std::string, BackupRepository>& repositories() const {
    return repositories_.rows();
  }
  const CopyIndex& copies() const { return index_.copies; }
  const BlobTable& blobs() const { return blobs_; }
  const SchedulerConfig& config() const;
  const Index& index() const { return index_; }

  const JobRecord* FindJob(const std::string& id) const {
    return jobs_.Find(id);
  }
  const JobVersion* FindVersion(uint64_t index) const {
    return versions_.Find(index);
  }
  const Evaluation* FindEvaluation(const std::string& id) const {
    return evaluations_.Find(id);
  }
  const Allocation* FindAllocation(const std::string& id) const {
    return allocations_.Find(id);
  }
  const Host* FindHost(const std::string& id) const { return hosts_.Find(id); }
  const Host* FindHostBySecret(absl::string_view hash) const;
  const Deployment* FindDeployment(const std::string& id) const {
    return deployments_.Find(id);
  }
  // Returns the deployment of a version. The current version's deployment is
  // never garbage-collected.
  const Deployment* FindDeployment(const JobVersion& version) const;
  // Returns the version with this number among those that `job` lists.
  const JobVersion* FindVersion(const JobRecord& job, uint64_t number) const;
  // Returns the current version of the job.
  const JobVersion* FindCurrent(const std::string& job_id) const;
  // These never fail: the version of an allocation always exists and contains
  // the allocation's group.
  const JobVersion& VersionOf(const Allocation& allocation) const;
  const Group& GroupOf(const Allocation& allocation) const;

  const Volume* FindVolume(const std::string& id) const {
    return volumes_.Find(id);
  }
  const VolumeOperation* FindOperation(const std::string& id) const {
    return operations_.Find(id);
  }
  const BackupRepository* FindRepository(const std::string& name) const {
    return repositories_.Find(name);
  }
  const VolumeClaim* FindClaim(const std::string& id) const {
    return claims_.Find(id);
  }
  const Namespace* FindNamespace(const std::string& name) const {
    return namespaces_.Find(name);
  }
  const NodePool* FindPool(const std::string& name) const {
    return pools_.Find(name);
  }
  // Returns the current volumes with this name, keyed by the ID of their node.
  const VolumesByHost& VolumesNamed(absl::string_view name_space,
                                    absl::string_view name) const;
  // Returns the unfinished allocations that use the volume, oldest first.
  std::vector<const Allocation*> UsersOf(const Volume& volume) const;
  // These also return true for the built-in names, which need no row.
  bool HasNamespace(absl::string_view name) const;
  bool HasPool(absl::string_view name) const;

  // These return an empty index for an unknown ID.
  const JobIndex& IndexOfJob(const std::string& id) const;
  const GroupIndex& IndexOfGroup(const std::string& job_id,
                                 const std::string& name) const;
  const HostIndex& IndexOfHost(const std::string& id) const;
  // Returns the allocations of every job that has had this ID, ordered by
  // group, slot and age.
  std::vector<const Allocation*> AllocationsOf(const std::string& job_id) const;
  // Returns the allocations with this `PlacementKey` (see facts.h), oldest
  // first.
  std::vector<const Allocation*> AllocationsIn(const std::string& job_id,
                                               const std::string& group,
                                               uint64_t placement) const;
  // Returns the IDs of the jobs that this job has launched or dispatched.
  const std::set<std::string>& ChildrenOf(const std::string& job_id) const;

  // Returns the job's status. A job is running while it has an unfinished
  // allocation, and otherwise pending while it has an open evaluation. Parent
  // jobs and system jobs are running until they are stopped.
  JobStatus StatusOf(const std::string& job_id) const;

  // Only the state machine calls the methods below. A version is deleted
  // together with the last row that refers to it.
  BlobTable& mutable_blobs() { return blobs_; }
  void Put(JobRecord job);
  void Put(JobVersion version) { versions_.Put(std::move(version)); }
  void Put(Evaluation evaluation) { evaluations_.Put(std::move(evaluation)); }
  void Put(Allocation allocation);
  void Put(Host host) { hosts_.Put(std::move(host)); }
  void Put(Deployment deployment) { deployments_.Put(std::move(deployment)); }
  void Put(SchedulerConfig config) { configs_.Put(std::move(config)); }
  void Put(Volume row) { volumes_.Put(std::move(row)); }
  void Put(VolumeClaim row) { claims_.Put(std::move(row)); }
  void Put(VolumeOperation row) { operations_.Put(std::move(row)); }
  void Put(BackupRepository row) { repositories_.Put(std::move(row)); }
  void Put(Namespace row) { namespaces_.Put(std::move(row)); }
  void Put(NodePool row) { pools_.Put(std::move(row)); }
  // Stores the edited allocation with this modify index and time.
  void Commit(AllocationEdit edit, uint64_t index, int64_t unix_ms);
  // Calls `edit` to modify `known`, a row of these tables, in place. The ID,
  // job and create_index must not change.
  void Amend(const Evaluation& known,
             absl::FunctionRef<void(Evaluation&)> edit);
  // The argument must be a row of these tables.
  void Remove(const JobRecord& job);
  void Remove(const Evaluation& evaluation);
  void Remove(const Allocation& allocation);
  void Remove(const Host& host);
  void Remove(const Deployment& deployment);
  void Remove(const Volume& row) { volumes_.Remove(row.id()); }
  void Remove(const VolumeClaim& row) { claims_.Remove(row.id()); }
  void Remove(const VolumeOperation& row) { operations_.Remove(row.id()); }
  void Remove(const BackupRepository& row) { repositories_.Remove(row.name()); }
  void Remove(const Namespace& row) { namespaces_.Remove(row.name()); }
  void Remove(const NodePool& row) { pools_.Remove(row.name()); }

 private:
  // A table that keeps the `Index` up to date. When a snapshot replaces the
  // state, the allocation table takes over the snapshot's whole `Index`.
  template <typename Row>
  class Indexed final : public fsm::Table<Row> {
   public:
    Indexed(fsm::Tables* tables, Index* index);
    void TakeFrom(fsm::AnyTable& other) override;

   private:
    void OnPut(const Row& row) override;
    void OnRemove(const Row& row) override;

    Index* const index_;
  };

  void ForgetIfUnused(uint64_t version_index);

  Index index_;
  Indexed<JobRecord> jobs_;
  fsm::Table<JobVersion> versions_;
  Indexed<Evaluation> evaluations_;
  Indexed<Allocation> allocations_;
  Indexed<Host> hosts_;
  Indexed<Deployment> deployments_;
  Indexed<SchedulerConfig> configs_;
  Indexed<Volume> volumes_;
  Indexed<VolumeClaim> claims_;
  fsm::Table<Namespace> namespaces_;
  fsm::Table<NodePool> pools_;
  BlobTable blobs_;
  Indexed<VolumeOperation> operations_;
  Indexed<BackupRepository> repositories_;
};

}  // namespace jaco::jobs

#endif  // JACO_JOBS_STATE_JOB_TABLES_H_
