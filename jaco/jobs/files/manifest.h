// Lists of the files of a project volume. See project_volume.h.

#ifndef JACO_JOBS_FILES_MANIFEST_H_
#define JACO_JOBS_FILES_MANIFEST_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace jaco::jobs::files {

// The two entries of a project volume. Tasks see only the first.
inline constexpr char kContent[] = "content";
inline constexpr char kStateDirectory[] = ".jaco-project";
// The files in kStateDirectory that an import brings along.
inline constexpr char kProjectFile[] = "project";
inline constexpr char kImportIdFile[] = "import-id";
inline constexpr char kImportedFile[] = "imported";
// A seed has this file, and the content of each changed file under its hash.
inline constexpr char kChangesFile[] = "changes";

inline constexpr size_t kTrackedFilesMax = 250'000;
inline constexpr size_t kManifestBytesMax = 256 << 20;

struct Entry {
  enum Kind : char {
    kAbsent = '-',
    kFile = 'f',
    kDirectory = 'd',
    kLink = 'l',
    kSpecial = 's',
  };

  bool HasContentOf(const Entry& other) const {
    return kind == other.kind && content == other.content;
  }
  bool operator==(const Entry& other) const {
    return HasContentOf(other) && (kind != kFile || mode == other.mode);
  }

  Kind kind = kAbsent;
  uint32_t mode = 0;
  std::string content = {};  // A file's hash, or a link's target.
  // These two describe the client's file at the time of the import. A file's
  // stamp changes when it is written, and a directory's when it is replaced.
  std::string stamp = {};
  bool in_git = false;
};

// Each path is kContent or is below it.
using Manifest = std::map<std::string, Entry>;

// Returns an absent entry for an unknown path.
Entry EntryAt(const Manifest& manifest, const std::string& path);
// Returns the path of a mount's subpath.
std::string ScopeOf(absl::string_view subpath);
bool IsInScope(absl::string_view path, absl::string_view scope);
Manifest PartOf(const Manifest& manifest, absl::string_view scope);

// As an `import_id`, this leaves the volume's files as they are.
inline constexpr char kNoChanges[] = "-";

// How the files of a revision differ from the imported ones.
struct Changes {
  std::string import_id;  // Empty if nothing was imported.
  Manifest entries;
  uint32_t round = 0;  // See LaterEdits.
};

// The edits that `jaco compose run`, or an update of only some services, has
// deployed. The seeds of the other services lack them, and must not undo them.
struct LaterEdits {
  bool operator==(const LaterEdits&) const = default;

  // Is part of each new seed. It rises when a service must merge the changes
  // that it already has, because the later edits were undone in the project.
  uint32_t round = 0;
  std::set<std::string> outdated;  // Values of SeedUser.
  Manifest entries;                // As in Changes.
};

// Identifies a task that has the seed with this digest.
std::string SeedUser(absl::string_view task, absl::string_view digest);

// What a node reports about a volume.
struct VolumeFiles {
  enum Layout : char {
    kEmpty = 'e',
    kPlain = 'p',      // Tasks see the volume's own directory.
    kUntracked = 'u',  // A project volume that takes no changes.
    kTracked = 't',
  };

  Layout layout = kEmpty;
  std::string project;
  std::string import_id;
  std::string set_aside;  // A name in kStateDirectory; see Rescue.
  Manifest imported;
  Manifest applied;  // The changes that were merged last.
  Manifest lost;     // The changed files whose imported content is gone.
  LaterEdits later;
};

// The result of a trial merge.
struct Verdict {
  Manifest conflicts;
  Manifest agreed;  // The changes that a task has made too.
};

std::string Encode(const Manifest& manifest);
std::string Encode(const Changes& changes);
std::string Encode(const LaterEdits& later);
std::string Encode(const VolumeFiles& files);
std::string Encode(const Verdict& verdict);
// These fail with kDataLoss, also for a path that leads out of kContent.
absl::StatusOr<Manifest> DecodeManifest(absl::string_view text);
absl::StatusOr<Changes> DecodeChanges(absl::string_view text);
absl::StatusOr<LaterEdits> DecodeLaterEdits(absl::string_view text);
absl::StatusOr<VolumeFiles> DecodeVolumeFiles(absl::string_view text);
absl::StatusOr<Verdict> DecodeVerdict(absl::string_view text);

// Returns the first few paths for a message, with `root` in place of kContent.
std::string ListPaths(const Manifest& manifest, absl::string_view root);

}  // namespace jaco::jobs::files

#endif  // JACO_JOBS_FILES_MANIFEST_H_
