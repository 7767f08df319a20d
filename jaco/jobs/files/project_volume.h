// A volume that stands for a path of a Compose project. Its files are imported
// once. Each revision then has the changes since that import, which are merged
// with what the tasks have written. See
// docs/internals/decisions/0074-bind-mounts.md.

#ifndef JACO_JOBS_FILES_PROJECT_VOLUME_H_
#define JACO_JOBS_FILES_PROJECT_VOLUME_H_

#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "jaco/jobs/files/tree_edit.h"

namespace jaco::jobs::files {

// Returns true if tasks must get the volume's kContent.
bool IsProjectVolume(int volume);

// Holds the volume's lock. All methods block, and trust nothing in the volume.
class ProjectVolume {
 public:
  // Opens a volume of any layout. If `project` is set, an empty volume becomes
  // a project volume.
  static absl::StatusOr<ProjectVolume> Open(const std::string& path,
                                            const std::string& project = "");

  VolumeFiles::Layout layout() const { return files_.layout; }
  absl::StatusOr<VolumeFiles> Describe() &&;

  // The remaining methods require the layout kTracked. Merge also takes an
  // empty volume with changes against an import, and fails.

  // Says what a merge of `entries` would do. If `accepts`, and
  // nothing conflicts, the agreed files count as imported from now on.
  absl::StatusOr<Verdict> Check(const Manifest& entries, bool accepts);
  // Makes `scope` differ from the import by `changes`, whose files are in the
  // directory `seed`. Changes against another import are ignored. Fails with
  // conflict, and changes nothing, if a task has changed one of the files too.
  absl::Status Merge(const std::string& scope, const Changes& changes, int seed,
                     Owner owner);
  absl::Status Record(const LaterEdits& later);
  // Returns `changes`. If `user` is outdated, the files that have been edited
  // since stay as they are.
  Changes WithLaterEdits(const std::string& user, Changes changes) const;
  // Names the project of a volume that was imported without one, once a
  // revision has been made for that import.
  absl::Status Claim(const std::string& project, const Changes& changes);
  // Returns true if Merge has changes that it has yet to make.
  bool NeedsMerge(const std::string& scope, const Changes& changes) const;
  // Takes over what a task has written to `copy`, a copy of `original`, once
  // for each `key`. If that conflicts with another task's writes, calls
  // `set_aside` with a directory and a name under which to keep all of `copy`.
  absl::Status Rescue(const std::string& key, const Tree& original,
                      const Tree& copy, Owner owner,
                      absl::FunctionRef<absl::Status(const env::Descriptor&,
                                                     const std::string&)>
                          set_aside);
  // Returns true if no task has changed the files, and there are at most
  // `bytes_max` of them.
  bool IsUnwritten(uint64_t bytes_max);

 private:
  using Source =
      absl::FunctionRef<env::Descriptor(const std::string& path, const Entry&)>;

  ProjectVolume() = default;

  Tree tree() const { return {volume_.get(), kContent}; }
  bool Has(const std::string& name) const;
  absl::Status Store(const std::string& name, absl::string_view text) const;
  absl::Status Load(const char* name, Manifest& manifest) const;
  absl::Status LoadState();
  absl::Status LoadImported();
  absl::StatusOr<Entry> Current(const std::string& path) const;
  Entry Deployed(const std::string& path) const;
  env::Descriptor OpenOriginal(const Entry& entry) const;
  absl::Status KeepOriginal(const std::string& path, const Edit& edit) const;
  Edits EditsFor(const std::string& scope, const Manifest& entries) const;
  // Completes `edits`, and returns those that cannot be made.
  absl::StatusOr<Manifest> FindConflicts(Edits& edits) const;
  bool Conflicts(const std::string& path, const Edits& edits) const;
  absl::Status RefuseConflicts(Edits& edits) const;
  absl::Status MergeFrom(const std::string& scope, Manifest entries,
                         Source source, Owner owner);
  absl::Status TakeWrites(const Tree& original, const Tree& copy, Owner owner);

  env::Descriptor volume_, state_;
  VolumeFiles files_;
};

}  // namespace jaco::jobs::files

#endif  // JACO_JOBS_FILES_PROJECT_VOLUME_H_
