// Compares a path of the project with what its volume has had from it.

#ifndef JACO_COMPOSE_CLI_BINDS_LOCAL_CHANGES_H_
#define JACO_COMPOSE_CLI_BINDS_LOCAL_CHANGES_H_

#include <map>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "jaco/jobs/files/manifest.h"

namespace jaco::compose::cli {

struct LocalTree {
  std::string path;  // Stands for kContent, and has no symlinks.
  // The mounted paths. If the value is false, the local files do not count.
  std::map<std::string, bool> scopes;
  std::set<std::string> holes;  // The paths of other volumes.
  // If true, the holes need directories, which a read-only mount cannot create.
  bool has_readers = false;
};

struct LocalChanges {
  jobs::files::Manifest entries;  // For the whole volume.
  jobs::files::Manifest present;  // The entries that describe a local file.
  // The local files that are not among those which `jaco volume import` has
  // just taken from another place. These are not edits.
  jobs::files::Manifest displacing;
};

// An imported file that is missing locally is removed only if this is the
// directory that was imported, or if git tracked the file. Other checkouts have
// never had the data.
absl::StatusOr<LocalChanges> FindLocalChanges(
    const LocalTree& tree, const jobs::files::VolumeFiles& volume);

}  // namespace jaco::compose::cli

#endif  // JACO_COMPOSE_CLI_BINDS_LOCAL_CHANGES_H_
