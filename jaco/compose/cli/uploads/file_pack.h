#ifndef JACO_COMPOSE_CLI_UPLOADS_FILE_PACK_H_
#define JACO_COMPOSE_CLI_UPLOADS_FILE_PACK_H_

#include <cstdint>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "jaco/cli/cli_world.h"
#include "jaco/compose/cli/uploads/local_blob.h"
#include "jaco/jobs/files/manifest.h"

namespace jaco::compose::cli {

inline constexpr uint64_t kPackBytesMax = uint64_t{256} << 20;
inline constexpr uint64_t kPackEntriesMax = 100'000;

// Returns a tar archive that has the file or directory `path` as its entry
// `name`. Only a symlink at `path` itself is followed. Special files and
// everything named ".git" are left out. Fails with too_large above the limits.
// The relative paths `holes` become empty directories.
//
// The archive depends only on names, contents and permission bits. Its bytes
// must never change, or the next `jaco apply` would restart every service.
absl::StatusOr<LocalBlob> PackFiles(const cmd::CliWorld& world,
                                    const std::string& path,
                                    const std::string& name,
                                    const std::set<std::string>& holes = {});

// Returns the archive of a project volume's seed. `path` stands for kContent,
// and the files of `included` are read from there.
absl::StatusOr<LocalBlob> PackChanges(const cmd::CliWorld& world,
                                      const std::string& path,
                                      const jobs::files::Changes& changes,
                                      const jobs::files::Manifest& included);

}  // namespace jaco::compose::cli

#endif  // JACO_COMPOSE_CLI_UPLOADS_FILE_PACK_H_
