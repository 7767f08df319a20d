#include "jaco/compose/cli/binds/local_changes.h"

#include <fcntl.h>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "jaco/jobs/cli/transfer/import.h"
#include "jaco/jobs/files/tree.h"

namespace jaco::compose::cli {
namespace {

using jobs::files::Entry;
using jobs::files::kContent;
using jobs::files::Manifest;

// The innermost mount around a path decides whether its local state counts.
bool CountsLocally(const LocalTree& tree, std::string path) {
  for (; !tree.holes.contains(path); path.resize(path.rfind('/'))) {
    if (tree.scopes.contains(path)) return tree.scopes.at(path);
    if (path == kContent) break;
  }
  return false;
}

absl::StatusOr<Manifest> ScanLocalTree(const LocalTree& tree,
                                       const Manifest& known) {
  std::set<std::string> skipped = tree.holes;
  for (const auto& [scope, counts] : tree.scopes) {
    if (!counts) skipped.insert(scope);
  }
  Manifest local;
  for (const auto& [scope, counts] : tree.scopes) {
    if (!counts || local.contains(scope)) continue;
    auto part = jobs::files::Scan(
        {AT_FDCWD, absl::StrCat(tree.path, absl::StripPrefix(scope, kContent)),
         scope, skipped},
        {.known = &known});
    if (!part.ok()) return part;
    local.merge(*part);
  }
  for (std::string path : tree.holes) {
    if (!tree.has_readers || known.contains(path)) continue;
    for (; path != kContent; path.resize(path.rfind('/')))
      local.emplace(path, Entry{Entry::kDirectory, 0755});
  }
  return local;
}

// Keeps the added files that git ignores, which another checkout has deployed.
void KeepIgnoredFiles(const LocalTree& tree, const Manifest& applied,
                      Manifest& entries) {
  std::string missing;
  for (const auto& [path, entry] : applied) {
    missing += absl::StrCat(".", absl::StripPrefix(path, kContent),
                            std::string(1, '\0'));
  }
  if (missing.empty()) return;
  const std::string ignored =
      jobs::cli::AskGit(tree.path, {"check-ignore", "-z", "--stdin"}, missing);
  for (const absl::string_view name :
       absl::StrSplit(ignored, '\0', absl::SkipEmpty())) {
    for (std::string path = absl::StrCat(kContent, name.substr(1));
         path != kContent && applied.contains(path);
         path.resize(path.rfind('/')))
      entries.emplace(path, applied.at(path));
  }
}

}  // namespace

absl::StatusOr<LocalChanges> FindLocalChanges(
    const LocalTree& tree, const jobs::files::VolumeFiles& volume) {
  const auto local = ScanLocalTree(tree, volume.imported);
  if (!local.ok()) return local.status();
  LocalChanges changes;
  for (const auto& [path, entry] : *local) {
    if (entry != EntryAt(volume.imported, path) || volume.lost.contains(path))
      changes.present[path] = {entry.kind, entry.mode, entry.content};
  }
  changes.entries = changes.present;
  const bool was_imported = EntryAt(volume.imported, kContent).stamp ==
                            jobs::files::StampOfDirectory(AT_FDCWD, tree.path);
  for (const auto& [path, entry] : changes.present) {
    if (volume.project.empty() && !was_imported &&
        entry.kind != Entry::kDirectory &&
        !EntryAt(volume.imported, path).HasContentOf(entry))
      changes.displacing[path] = entry;
  }
  for (const auto& [path, entry] : volume.imported) {
    if (entry.kind != Entry::kAbsent && !local->contains(path) &&
        (was_imported || entry.in_git) && CountsLocally(tree, path))
      changes.entries[path] = {};
  }
  Manifest added;
  for (const auto& [path, entry] : volume.applied) {
    if (local->contains(path)) continue;
    const bool stays = EntryAt(volume.imported, path).kind != Entry::kAbsent ||
                       !CountsLocally(tree, path);
    (stays ? changes.entries : added).emplace(path, entry);
  }
  if (!was_imported) KeepIgnoredFiles(tree, added, changes.entries);
  return changes;
}

}  // namespace jaco::compose::cli
