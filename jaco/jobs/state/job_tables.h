// Jobs, their versions, evaluations, allocations and hosts in the replicated
// state.

#ifndef JACO_JOBS_STATE_JOB_TABLES_H_
#define JACO_JOBS_STATE_JOB_TABLES_H_

#include <cstdint>
#include <map>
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

}  // namespace jaco::fsm

namespace jaco::jobs {

// The keys of all five tables begin with this.
inline constexpr absl::string_view kRowPrefix = "job/";

class Report;

enum class JobStatus { kPending, kRunning, kDead };

// Pointers and references live until the state changes. A Find gives null when
// there is no such row.
class JobTables {
 public:
  // `tables` outlives this.
  explicit JobTables(fsm::Tables* tables);

  // All four are by id.
  const std::map<std::string, JobRecord>& jobs() const { return jobs_.rows(); }
  const std::map<std::string, Evaluation>& evaluations() const {
    return evaluations_.rows();
  }
  const std::map<std::string, Allocation>& allocations() const {
    return allocations_.rows();
  }
  const std::map<std::string, Host>& hosts() const { return hosts_.rows(); }
  const std::map<uint64_t, JobVersion>& versions() const {
    return versions_.rows();
  }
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
  // The allocations that have the name, the oldest first.
  std::vector<const Allocation*> AllocationsIn(const std::string& job_id,
                                               const std::string& group,
                                               uint32_t slot) const;

  // A job runs while an allocation has not finished, and is pending while an
  // evaluation is open.
  JobStatus StatusOf(const std::string& job_id) const;

  // These are for the machine. A version goes with the last row that needs it.
  void Put(JobRecord job);
  void Put(JobVersion version) { versions_.Put(std::move(version)); }
  void Put(Evaluation evaluation) { evaluations_.Put(std::move(evaluation)); }
  void Put(Allocation allocation);
  void Put(Host host) { hosts_.Put(std::move(host)); }
  // Takes over a report by which `known`, a row of these tables, goes on. This
  // is the commonest change, and makes no copy.
  void NoteProgress(const Allocation& known, const Report& report,
                    uint64_t index, int64_t unix_ms);
  // The argument is a row of these tables.
  void Remove(const JobRecord& job);
  void Remove(const Evaluation& evaluation);
  void Remove(const Allocation& allocation);
  void Remove(const Host& host);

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
  fsm::Table<JobRecord> jobs_;
  fsm::Table<JobVersion> versions_;
  Indexed<Evaluation> evaluations_;
  Indexed<Allocation> allocations_;
  Indexed<Host> hosts_;
};

}  // namespace jaco::jobs

#endif  // JACO_JOBS_STATE_JOB_TABLES_H_
