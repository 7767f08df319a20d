#include "jaco/sim/process/lost_writes.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"

namespace jaco::sim {
namespace {

void CollectFileContents(SimFileSystem& files, const std::string& directory,
                         ContentsByPath& contents) {
  const auto names = files.List(directory.empty() ? "/" : directory);
  JACO_CHECK(names.ok());
  for (const std::string& name : *names) {
    const std::string path = absl::StrCat(directory, "/", name);
    if (files.HasFile(path)) {
      contents[path] = files.Contents(path);
    } else {
      CollectFileContents(files, path, contents);
    }
  }
}

}  // namespace

ContentsByPath ContentsOfAllFiles(const SimFileSystem& files) {
  // Operations on a clone are not traced and trigger no pending fault.
  const auto clone = files.Clone();
  clone->Restart();
  ContentsByPath contents;
  CollectFileContents(*clone, "", contents);
  return contents;
}

std::vector<std::string> DescribeLostWrites(const ContentsByPath& before,
                                            const ContentsByPath& after) {
  std::vector<std::string> losses;
  for (const auto& [path, written] : before) {
    const auto kept = after.find(path);
    if (kept == after.end()) {
      losses.push_back(path +
                       " disappears, because its directory was not synced");
    } else if (kept->second != written) {
      losses.push_back(absl::StrCat(
          path, " loses unsynced changes from byte ",
          std::ranges::mismatch(written, kept->second).in1 - written.begin(),
          " on; it had ", written.size(), " bytes and now has ",
          kept->second.size()));
    }
  }
  for (const auto& [path, contents] : after) {
    if (before.contains(path)) continue;
    losses.push_back(path + " reappears, because its directory was not synced");
  }
  return losses;
}

}  // namespace jaco::sim
