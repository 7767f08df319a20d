// Jobs, their versions, deployments, evaluations, allocations and hosts in the
// replicated state.

#ifndef JACO_JOBS_STATE_JOB_TABLES_H_
#define JACO_JOBS_STATE_JOB_TABLES_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/fsm/table.h"
#include "jaco/jobs/rows.pb.h"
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

}  // namespace jaco::fsm

namespace jaco::jobs {

// The keys of all these tables begin with this.
inline constexpr absl::string_view kRowPrefix = "job/";

class Report;

// Copies the word of the agent, by which the allocation goes on, into it.
void NoteReport(const Report& report, Allocation& allocation);

enum class JobStatus { kPending, kRunning, kDead };

// Pointers and references live until the state changes. A Find gives null when
// there is no such row.
class JobTables {
 public:
  // `tables` outlives this.
  explicit JobTables(fsm::Tables* tables);

  // All five are by id.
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
  // The deployment of a version. That of the one in force is never forgotten.
  const Deployment* FindDeployment(const JobVersion& version) const;
  // The version with this number, of those that the job lists.
  const JobVersion* FindVersion(const JobRecord& job, uint64_t number) const;
  // The version in force of the job with this id.
  const JobVersion* FindCurrent(const std::string& job_id) const;
  // Every allocation has its version, and its group in that.
  const JobVersion& VersionOf(const Allocation& allocation) const;
  const Group& GroupOf(const Allocation& allocation) const;

  // These are empty for an id that nothing names.
  const JobIndex& IndexOfJob(const std::string& id) const;
  const GroupIndex& IndexOfGroup(const std::string& job_id,
                                 const std::string& name) const;
  const HostIndex& IndexOfHost(const std::string& id) const;
  // The allocations of all jobs that had this id, by group, slot and age.
  std::vector<const Allocation*> AllocationsOf(const std::string& job_id) const;
  // The allocations that have the seat (facts.h), the oldest first.
  std::vector<const Allocation*> AllocationsIn(const std::string& job_id,
                                               const std::string& group,
                                               uint64_t seat) const;
  // The ids of the jobs that this one has launched or dispatched.
  const std::set<std::string>& ChildrenOf(const std::string& job_id) const;

  // A job runs while an allocation has not finished, and is pending while an
  // evaluation is open. A parent, or a system job, runs until it is stopped.
  JobStatus StatusOf(const std::string& job_id) const;

  // These are for the machine. A version goes with the last row that needs it.
  void Put(JobRecord job);
  void Put(JobVersion version) { versions_.Put(std::move(version)); }
  void Put(Evaluation evaluation) { evaluations_.Put(std::move(evaluation)); }
  void Put(Allocation allocation);
  void Put(Host host) { hosts_.Put(std::move(host)); }
  void Put(Deployment deployment) { deployments_.Put(std::move(deployment)); }
  void Put(SchedulerConfig config) { configs_.Put(std::move(config)); }
  // Takes over a report by which `known`, a row of these tables that has no
  // services, goes on. This is the commonest change, and makes no copy.
  void NoteProgress(const Allocation& known, const Report& report,
                    uint64_t index, int64_t unix_ms);
  // The argument is a row of these tables.
  void Remove(const JobRecord& job);
  void Remove(const Evaluation& evaluation);
  void Remove(const Allocation& allocation);
  void Remove(const Host& host);
  void Remove(const Deployment& deployment);

 private:
  // A table whose rows are in the Index. That of allocations takes the whole
  // Index along when a snapshot replaces the state.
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
};

}  // namespace jaco::jobs

#endif  // JACO_JOBS_STATE_JOB_TABLES_H_
