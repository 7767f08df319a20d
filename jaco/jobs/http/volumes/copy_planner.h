// The implementation of PlanCopies.

#ifndef JACO_JOBS_HTTP_VOLUMES_COPY_PLANNER_H_
#define JACO_JOBS_HTTP_VOLUMES_COPY_PLANNER_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/jobs/http/volumes/copy_plan.h"

namespace jaco::jobs::http {

class CopyPlanner {
 public:
  CopyPlanner(const JobTables& tables, const CopyRequest& request,
              int64_t now_ms)
      : tables_(tables), request_(request), now_ms_(now_ms) {}

  CopyPlan Run() &&;

 private:
  using Volumes = std::vector<const Volume*>;
  // A backup, and the current volume that it replaces, if any.
  struct Restored {
    const VolumeSnapshot* backup;
    const Volume* current;
  };

  template <typename... Parts>
  absl::Status Refusal(ErrorCode code, const Parts&... parts) const {
    return MakeError(
        code, absl::StrCat("volume \"", name_.empty() ? request_.volume : name_,
                           "\" ", parts...));
  }

  // copy_plan.cc
  absl::Status Dispatch();
  absl::Status FindCopies();
  absl::Status FindRepository();
  bool Joins(CopyKind kind, const std::string& name);
  bool IsInScope(const Volume& copy) const;
  absl::Status CheckOwner(const Volume& copy) const;
  // Returns true, and adds an error, if `all` must leave the copy to an
  // operator.
  bool SkipsForeign(const Volume& copy);
  Volumes CopiesIn(VolumeState state) const;
  absl::Status Ambiguous(const Volumes& copies) const;
  absl::StatusOr<const Volume*> Current() const;
  Volumes Together(const Volume& volume) const;
  VolumeStart& AddStart(CopyKind kind, const std::string& host_id,
                        const Volumes& volumes = {});
  absl::Status Backup();
  absl::Status Move();
  absl::Status Standby();
  absl::Status List();
  absl::Status ListNextPage();
  absl::Status Check();
  absl::Status AddRepositoryStart(CopyKind kind);

  // adoption_plan.cc
  bool IsLost(const Volume* current) const;
  bool IsFuture(int64_t unix_ms) const;
  std::string Dated(int64_t unix_ms) const;
  void Note(std::string sentence);
  void NoteReplaced(const Volume* current);
  void NoteNewer(const Volume& volume, int64_t data_ms);
  absl::Status LeaveBehind(const Volume& volume, absl::string_view lacks);
  absl::StatusOr<const Volume*> Newest(Volumes copies) const;
  Volumes RetiredWith(const Volume& copy) const;
  absl::Status AddAdoption(const Volumes& copies);
  absl::Status Promote();
  absl::Status Adopt();
  absl::Status AdoptAll();
  absl::Status Undelete();

  // restore_plan.cc
  absl::Status Restore();
  absl::StatusOr<const VolumeOperation*> FindListing() const;
  absl::Status FindBackups();
  absl::StatusOr<Restored> ChooseBackup() const;
  const VolumeSnapshot* BackupBeside(const VolumeSnapshot& first,
                                     const std::string& name, bool exact) const;
  absl::Status CheckListingIsFor(const Volume* current) const;
  absl::Status RestoreOne();
  void RestoreAll();
  bool NeedsRestore(const Restored& one);
  std::vector<std::string> PreferredHosts(const VolumeSnapshot& backup) const;
  absl::StatusOr<std::string> RestoreHost(
      const std::vector<Restored>& set) const;
  absl::Status AddRestore(const std::vector<Restored>& set);

  const JobTables& tables_;
  const CopyRequest& request_;
  const int64_t now_ms_;
  std::string name_;
  Volumes copies_;  // Those that the request names.
  bool by_id_ = false;
  std::string host_id_;  // Empty unless the request names a node.
  std::string repository_;
  // Those of the volumes in use come first, and then the newest.
  std::vector<const VolumeSnapshot*> backups_;
  std::string page_start_;  // Earlier pages had the names up to this one.
  bool is_listing_incomplete_ = false;
  CopyPlan plan_;
};

}  // namespace jaco::jobs::http

#endif  // JACO_JOBS_HTTP_VOLUMES_COPY_PLANNER_H_
