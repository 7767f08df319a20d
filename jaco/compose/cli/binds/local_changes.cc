#include "jaco/compose/cli/binds/local_changes.h"

#include <fcntl.h>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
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
    for (; path != kContent; path.resize(path.rfind('/')))
      local.emplace(path, Entry{Entry::kDirectory, 0755});
  }
  return local;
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
  for (const auto& [path, entry] : volume.imported) {
    if (entry.kind != Entry::kAbsent && !local->contains(path) &&
        (was_imported || entry.in_git) && CountsLocally(tree, path))
      changes.entries[path] = {};
  }
  for (const auto& [path, entry] : volume.applied) {
    if (!local->contains(path) &&
        (EntryAt(volume.imported, path).kind != Entry::kAbsent ||
         !CountsLocally(tree, path)))
      changes.entries.emplace(path, entry);
  }
  return changes;
}

}  // namespace jaco::compose::cli
