#include "jaco/jobs/files/tree_edit.h"

#include <fcntl.h>
#include <linux/limits.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <ranges>

#include "absl/strings/str_split.h"
#include "jaco/env/posix/errno_status.h"

namespace jaco::jobs::files {
namespace {

constexpr char kStageDirectory[] = "staged";

env::Descriptor OpenLocated(const Location& place) {
  return env::OpenRegularAt(place.parent.get(), place.name, O_RDONLY);
}

}  // namespace

void CopyAttributes(int from, int to) {
  if (flistxattr(from, nullptr, 0) <= 0) return;
  std::string names(XATTR_LIST_MAX, '\0'), value(XATTR_SIZE_MAX, '\0');
  names.resize(static_cast<size_t>(
      std::max<ssize_t>(0, flistxattr(from, names.data(), names.size()))));
  for (const absl::string_view one :
       absl::StrSplit(names, '\0', absl::SkipEmpty())) {
    const std::string name(one);
    const ssize_t size =
        fgetxattr(from, name.c_str(), value.data(), value.size());
    if (size >= 0 && name != "security.capability")
      fsetxattr(to, name.c_str(), value.data(), static_cast<size_t>(size), 0);
  }
}

TreeEditor::TreeEditor(int volume, int state, Owner owner)
    : tree_{volume, kContent}, owner_(owner) {
  mkdirat(state, kStageDirectory, 0700);
  stage_ = env::OpenDirectoryAt(state, kStageDirectory);
  ClearStage();
}

TreeEditor::~TreeEditor() { ClearStage(); }

void TreeEditor::ClearStage() const {
  for (const std::string& name : env::NamesIn(stage_.get()))
    unlinkat(stage_.get(), name.c_str(), 0);
}

Owner TreeEditor::OwnerAround(std::string path) const {
  for (; path != kContent; path.resize(path.rfind('/'))) {
    struct stat info = {};
    if (fstat(Locate(tree_, path).parent.get(), &info) == 0)
      return {info.st_uid, info.st_gid};
  }
  return owner_;
}

absl::StatusOr<bool> TreeEditor::Stage(const std::string& path,
                                       const Edit& edit,
                                       const env::Descriptor& source,
                                       bool is_exact) {
  if (!source.ok()) return false;
  const env::Descriptor file = env::OpenRegularAt(stage_.get(), HashText(path),
                                                  O_WRONLY | O_CREAT | O_TRUNC);
  if (!file.ok()) return env::ErrnoStatus("write", path, errno);
  const auto hash = HashFile(source.get(), path, file.get());
  if (!hash.ok()) return hash.status();
  if (*hash != edit.to.content) return false;
  const env::Descriptor replaced = OpenLocated(Locate(tree_, path));
  const int model = is_exact ? source.get() : replaced.get();
  struct stat info = {};
  const bool has_model = fstat(model, &info) == 0;
  const Owner owner =
      has_model ? Owner{info.st_uid, info.st_gid} : OwnerAround(path);
  const bool keeps_mode =
      has_model &&
      edit.to.mode == (is_exact ? PortableMode(info.st_mode) : edit.from.mode);
  CopyAttributes(model, file.get());
  const timespec times[] = {info.st_atim, info.st_mtim};
  if (fchown(file.get(), owner.uid, owner.gid) != 0 ||
      fchmod(file.get(), keeps_mode ? info.st_mode & 0777 : edit.to.mode) !=
          0 ||
      (is_exact && futimens(file.get(), times) != 0)) {
    return env::ErrnoStatus("write", path, errno);
  }
  return true;
}

bool TreeEditor::MakeDirectory(const std::string& path, uint32_t mode) const {
  if (!MakeParents(path)) return false;
  const auto [parent, name] = Locate(tree_, path);
  const bool is_new = mkdirat(parent.get(), name.c_str(), mode) == 0;
  if (!is_new && errno != EEXIST) return false;
  const Owner owner = OwnerAround(path);
  const env::Descriptor made = env::OpenDirectoryAt(parent.get(), name);
  return made.ok() &&
         (!is_new || fchown(made.get(), owner.uid, owner.gid) == 0);
}

bool TreeEditor::MakeParents(const std::string& path) const {
  return path == kContent || Locate(tree_, path).parent.ok() ||
         MakeDirectory(path.substr(0, path.rfind('/')), 0755);
}

bool TreeEditor::Remove(const std::string& path, const Edit& edit) const {
  // A rename replaces a file or a link without a gap.
  if (!edit.Replaces() || edit.now.kind == Entry::kAbsent ||
      edit.now.kind == edit.to.kind)
    return true;
  const auto [parent, name] = Locate(tree_, path);
  return unlinkat(parent.get(), name.c_str(),
                  edit.now.kind == Entry::kDirectory ? AT_REMOVEDIR : 0) == 0 ||
         (errno == ENOTEMPTY && edit.to.kind == Entry::kAbsent);
}

bool TreeEditor::Install(const std::string& path, const Edit& edit) const {
  if (!edit.Replaces()) {
    if (edit.to.kind != Entry::kFile || edit.to.mode == edit.from.mode)
      return true;
    const env::Descriptor file = OpenLocated(Locate(tree_, path));
    return !file.ok() || fchmod(file.get(), edit.to.mode) == 0;
  }
  if (edit.to.kind == Entry::kAbsent) return true;
  if (edit.to.kind == Entry::kDirectory)
    return MakeDirectory(path, edit.to.mode);
  if (!MakeParents(path)) return false;
  const std::string staged = HashText(path);
  if (edit.to.kind == Entry::kLink) {
    const Owner owner = OwnerAround(path);
    if (symlinkat(edit.to.content.c_str(), stage_.get(), staged.c_str()) != 0 ||
        fchownat(stage_.get(), staged.c_str(), owner.uid, owner.gid,
                 AT_SYMLINK_NOFOLLOW) != 0)
      return false;
  }
  const auto [parent, name] = Locate(tree_, path);
  return renameat(stage_.get(), staged.c_str(), parent.get(), name.c_str()) ==
         0;
}

absl::Status TreeEditor::Commit(const Edits& edits) const {
  if (edits.empty()) return absl::OkStatus();
  if (syncfs(tree_.at) != 0)
    return env::ErrnoStatus("sync", "the volume", errno);
  for (const auto& [path, edit] : std::views::reverse(edits)) {
    if (!Remove(path, edit)) return env::ErrnoStatus("remove", path, errno);
  }
  for (const auto& [path, edit] : edits) {
    if (!Install(path, edit)) return env::ErrnoStatus("write", path, errno);
  }
  return syncfs(tree_.at) == 0 ? absl::OkStatus()
                               : env::ErrnoStatus("sync", "the volume", errno);
}

}  // namespace jaco::jobs::files
