// Brings the local state of one path to its volume.

#ifndef JACO_COMPOSE_CLI_BINDS_VOLUME_UPDATE_H_
#define JACO_COMPOSE_CLI_BINDS_VOLUME_UPDATE_H_

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "jaco/compose/cli/binds/bind_mount.h"
#include "jaco/compose/cli/binds/local_changes.h"
#include "jaco/compose/cli/binds/origin.h"
#include "jaco/compose/cli/uploads/local_blob.h"
#include "jaco/jobs/client/command_client.h"

namespace jaco::compose::cli {

// What the volumes of one `jaco apply` have in common.
struct BindContext {
  PathKind KindOf(const ComposeBind& bind, const std::string& subpath) const {
    return workstation.kind_of(subpath.empty() ? bind.path
                                               : bind.path + "/" + subpath);
  }
  bool HasFiles(const ComposeBind& bind, const std::string& subpath) const {
    const PathKind kind = KindOf(bind, subpath);
    return kind == PathKind::kFile || kind == PathKind::kDirectory;
  }
  // Returns the digest of a blob that will be uploaded, or nullopt after
  // printing its error.
  std::optional<std::string> Keep(absl::StatusOr<LocalBlob> blob);

  jobs::cli::JobClient& client;
  jobs::Job& job;
  const Workstation workstation;
  const ProjectOrigin origin;
  const std::vector<DeployedMount> deployed;
  const bool dry_run;
  const std::set<std::string> left_alone;  // See DeployBinds.
  std::vector<LocalBlob> blobs = {};
};

// Methods that return false have printed an error.
class VolumeUpdate {
 public:
  // `source` is that of the mounts. If `is_shared` is false, it may stand for
  // many volumes, so that nothing is imported and the job has all the files.
  VolumeUpdate(BindContext& context, const ComposeBind& bind,
               std::string source, bool is_shared);

  // Asks the volume's node. Must be called first.
  bool Inspect();
  // Returns true if the volume takes no files from the project, as in 0.3.0.
  bool IsPlain() const;
  // Returns true if no service writes to the volume or has done so.
  bool IsNeedless();
  // Imports the path if its volume is new, and gives each mount its seed.
  bool Complete();

 private:
  struct Copy {
    std::string id, name;
    jobs::files::VolumeFiles files;
  };

  std::vector<BindMount> mounts() const {
    return MountsOfVolume(context_.job, source_, context_.deployed);
  }
  bool Has(jobs::files::VolumeFiles::Layout layout) const {
    return !copies_.empty() && copies_[0].files.layout == layout;
  }
  // Returns the overlay's choice for a subpath or the directory around it.
  std::string ChoiceFor(const std::string& subpath) const;
  LocalTree Tree() const;
  std::string LocalPathOf(const BindMount& one) const;
  bool HasLocalFiles() const;
  // Returns true if the path is an empty directory whose owner or mode matters.
  bool IsPreparedDirectory() const;
  void Warn(absl::string_view text) const;
  bool Report(const absl::Status& status) const;
  std::string WaysOut(const std::string& volume) const;
  bool InspectNamed(const std::string& name);
  // Fails if the path was imported under another name, so that it is stale.
  bool CheckNotRenamed();
  void WarnOfLoneDatabase() const;
  bool ImportIfNew();
  jobs::files::Manifest EditedLoneDatabases(
      const jobs::files::VolumeFiles& files, const LocalChanges& changes) const;
  absl::StatusOr<LocalChanges> Compare(const Copy& copy) const;
  void TellRemovals(const Copy& copy) const;
  bool FindChanges();
  DeployedMount DeployedLike(const BindMount& one) const;
  std::optional<std::string> SeedFor(const BindMount& one);
  bool ChooseRound();
  bool RecordLaterEdits(const std::set<std::string>& unchanged) const;

  BindContext& context_;
  const ComposeBind& bind_;
  const std::string source_;
  const bool is_shared_;
  bool is_deployed_ = false;
  bool is_deployed_plain_ = false;
  bool is_new_ = false;
  std::string obstacle_;  // Why the volume cannot be read, if so.
  std::vector<Copy> copies_;
  std::string import_id_;
  std::optional<LocalChanges> changes_;
  uint32_t round_ = 0;
};

}  // namespace jaco::compose::cli

#endif  // JACO_COMPOSE_CLI_BINDS_VOLUME_UPDATE_H_
