// Brings the local state of one path to its volume.

#ifndef JACO_COMPOSE_CLI_BINDS_VOLUME_UPDATE_H_
#define JACO_COMPOSE_CLI_BINDS_VOLUME_UPDATE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "jaco/compose/cli/binds/bind_context.h"
#include "jaco/compose/cli/binds/bind_mount.h"
#include "jaco/compose/cli/binds/later_edits.h"
#include "jaco/compose/cli/binds/local_changes.h"

namespace jaco::compose::cli {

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
  void Warn(absl::string_view text) const { context_.Warn(bind_, text); }
  std::string WaysOut(const std::string& volume) const;
  bool InspectNamed(const std::string& name);
  // Fails if the path was imported under another name, so that it is stale.
  bool CheckNotRenamed();
  void WarnOfLoneDatabase() const;
  bool ImportIfNew();
  jobs::files::Manifest EditedLoneDatabases(
      const jobs::files::VolumeFiles& files, const LocalChanges& changes) const;
  absl::StatusOr<LocalChanges> Compare(const InspectedCopy& copy) const;
  void TellRemovals(const InspectedCopy& copy) const;
  bool FindChanges();
  DeployedMount DeployedLike(const BindMount& one) const;
  std::optional<std::string> SeedFor(const BindMount& one,
                                     const LocalTree& tree, uint32_t round);
  std::optional<std::vector<SeededMount>> PackSeeds(const LocalTree& tree,
                                                    uint32_t round);
  bool AddSeeds();

  BindContext& context_;
  const ComposeBind& bind_;
  const std::string source_;
  const bool is_shared_;
  bool is_deployed_ = false;
  bool is_deployed_plain_ = false;
  bool is_new_ = false;
  std::string obstacle_;  // Why the volume cannot be read, if so.
  std::vector<InspectedCopy> copies_;
  std::string import_id_;
  std::optional<LocalChanges> changes_;
};

}  // namespace jaco::compose::cli

#endif  // JACO_COMPOSE_CLI_BINDS_VOLUME_UPDATE_H_
