#include "jaco/jobs/files/project_volume.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <map>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "jaco/base/error.h"
#include "jaco/env/posix/errno_status.h"

namespace jaco::jobs::files {
namespace {

constexpr char kAppliedFile[] = "applied";
// The edits of a merge that may have been interrupted.
constexpr char kPendingFile[] = "pending";
// The imported files that a merge has replaced or removed, by hash.
constexpr char kOriginals[] = "originals";
constexpr char kLaterEditsFile[] = "later-edits";
constexpr char kSetAsidePrefix[] = "copy-";
constexpr size_t kStateTextBytesMax = 64 << 10;

// Returns the files that may form one database with `path`. SQLite and DuckDB
// leave the main file untouched until a checkpoint.
std::vector<std::string> CompanionsOf(const std::string& path) {
  std::vector<std::string> paths;
  if (path == kContent) return paths;
  for (const char* suffix : {"-wal", "-journal", ".wal"}) {
    const std::string stem(absl::StripSuffix(path, suffix));
    paths.push_back(stem == path ? path + suffix : stem);
  }
  return paths;
}

env::Descriptor OpenInTree(const Tree& tree, const std::string& path) {
  const Location place = Locate(tree, path);
  return env::OpenRegularAt(place.parent.get(), place.name, O_RDONLY);
}

Edits EditsBetween(const Manifest& from, const Manifest& to) {
  Edits edits;
  for (const Manifest* side : {&from, &to}) {
    for (const auto& [path, entry] : *side) {
      Edit edit{EntryAt(from, path), EntryAt(to, path)};
      if (edit.from != edit.to) edits[path] = std::move(edit);
    }
  }
  return edits;
}

// Links the files of `to` that are one file in `from`, and still have its
// content.
void CopyHardLinks(const Manifest& manifest, const Tree& from, const Tree& to,
                   int scratch) {
  std::map<ino_t, std::string> firsts;
  for (const auto& [path, entry] : manifest) {
    struct stat info = {};
    if (fstat(OpenInTree(from, path).get(), &info) != 0 || info.st_nlink < 2)
      continue;
    const Location place = Locate(to, path);
    if (ReadEntry(place.parent.get(), place.name).value_or(Entry()) != entry ||
        firsts.emplace(info.st_ino, path).second)
      continue;
    const Location first = Locate(to, firsts[info.st_ino]);
    if (linkat(first.parent.get(), first.name.c_str(), scratch, "link", 0) == 0)
      renameat(scratch, "link", place.parent.get(), place.name.c_str());
    unlinkat(scratch, "link", 0);
  }
}

void CopyMetadata(const Location& from, const Location& to) {
  struct stat info = {};
  if (fstatat(from.parent.get(), from.name.c_str(), &info,
              AT_SYMLINK_NOFOLLOW) != 0 ||
      fchownat(to.parent.get(), to.name.c_str(), info.st_uid, info.st_gid,
               AT_SYMLINK_NOFOLLOW) != 0)
    return;
  const timespec times[] = {info.st_atim, info.st_mtim};
  if (!S_ISREG(info.st_mode))
    utimensat(to.parent.get(), to.name.c_str(), times, AT_SYMLINK_NOFOLLOW);
  if (S_ISDIR(info.st_mode)) {
    fchmod(env::OpenDirectoryAt(to.parent.get(), to.name).get(),
           info.st_mode & 07777);
  } else if ((info.st_mode & (S_ISUID | S_ISGID)) != 0) {
    fchmod(env::OpenRegularAt(to.parent.get(), to.name, O_RDONLY).get(),
           info.st_mode & 07777);
  }
}

}  // namespace

bool IsProjectVolume(int volume) {
  return env::OpenDirectoryAt(volume, kStateDirectory).ok();
}

// ---- The state.

absl::StatusOr<ProjectVolume> ProjectVolume::Open(const std::string& path,
                                                  const std::string& project) {
  ProjectVolume self;
  self.volume_ = env::OpenDirectoryAt(AT_FDCWD, path + "/.");
  const int volume = self.volume_.get();
  if (volume < 0) return env::ErrnoStatus("open", path, errno);
  if (env::NamesIn(volume).empty()) {
    if (project.empty()) return self;
    if (mkdirat(volume, kStateDirectory, 0700) != 0 && errno != EEXIST)
      return env::ErrnoStatus("write to", path, errno);
  }
  self.files_.layout = VolumeFiles::kPlain;
  self.state_ = env::OpenDirectoryAt(volume, kStateDirectory);
  if (!self.state_.ok()) return self;
  if (flock(self.state_.get(), LOCK_EX) != 0)
    return env::ErrnoStatus("lock", path, errno);
  absl::Status status;
  if (!project.empty() && !self.Has(kImportIdFile) &&
      env::NamesIn(volume).size() == 1) {
    status = self.Store(kProjectFile, project);
    if (status.ok()) status = self.Store(kImportIdFile, "");
  }
  if (status.ok()) status = self.LoadState();
  if (!status.ok()) return status;
  return self;
}

bool ProjectVolume::Has(const std::string& name) const {
  struct stat info = {};
  return fstatat(state_.get(), name.c_str(), &info, AT_SYMLINK_NOFOLLOW) == 0;
}

absl::Status ProjectVolume::Store(const std::string& name,
                                  absl::string_view text) const {
  const int at = state_.get();
  const env::Descriptor file =
      env::OpenRegularAt(at, "draft", O_WRONLY | O_CREAT | O_TRUNC);
  if (file.ok() && env::WriteAll(file.get(), text) && fsync(file.get()) == 0 &&
      renameat(at, "draft", at, name.c_str()) == 0 && fsync(at) == 0)
    return absl::OkStatus();
  return env::ErrnoStatus("write to", "the volume", errno);
}

absl::Status ProjectVolume::Load(const char* name, Manifest& manifest) const {
  if (!Has(name)) return absl::OkStatus();
  auto read = DecodeManifest(
      env::ReadAt(state_.get(), name, kManifestBytesMax).value_or(""));
  if (!read.ok()) return read.status();
  manifest = *std::move(read);
  return absl::OkStatus();
}

absl::Status ProjectVolume::LoadState() {
  const auto id = env::ReadAt(state_.get(), kImportIdFile, kStateTextBytesMax);
  files_.layout = id ? VolumeFiles::kTracked : VolumeFiles::kUntracked;
  files_.import_id = id.value_or("");
  files_.project =
      env::ReadAt(state_.get(), kProjectFile, kStateTextBytesMax).value_or("");
  if (Has(kLaterEditsFile)) {
    auto later = DecodeLaterEdits(
        env::ReadAt(state_.get(), kLaterEditsFile, kManifestBytesMax)
            .value_or(""));
    if (!later.ok()) return later.status();
    files_.later = *std::move(later);
  }
  Manifest pending;
  absl::Status status = Load(kAppliedFile, files_.applied);
  status.Update(Load(kPendingFile, pending));
  if (!status.ok() || pending.empty()) return status;
  for (const auto& [path, entry] : pending) {
    const auto now = Current(path);
    if (now.ok() && now->HasContentOf(entry)) files_.applied[path] = *now;
  }
  status = Store(kAppliedFile, Encode(files_.applied));
  if (status.ok()) unlinkat(state_.get(), kPendingFile, 0);
  return status;
}

absl::Status ProjectVolume::LoadImported() {
  return Load(kImportedFile, files_.imported);
}

absl::StatusOr<VolumeFiles> ProjectVolume::Describe() && {
  if (absl::Status status = LoadImported(); !status.ok()) return status;
  for (const auto& [path, entry] : files_.applied) {
    const Entry original = EntryAt(files_.imported, path);
    if (original.kind == Entry::kFile && !OpenOriginal(original).ok())
      files_.lost[path] = original;
  }
  for (const std::string& name : env::NamesIn(state_.get())) {
    if (name.starts_with(kSetAsidePrefix)) files_.set_aside = name;
  }
  return std::move(files_);
}

absl::StatusOr<Entry> ProjectVolume::Current(const std::string& path) const {
  const Location place = Locate(tree(), path);
  if (!place.parent.ok()) return Entry();
  return ReadEntry(place.parent.get(), place.name);
}

Entry ProjectVolume::Deployed(const std::string& path) const {
  return EntryAt(
      files_.applied.contains(path) ? files_.applied : files_.imported, path);
}

env::Descriptor ProjectVolume::OpenOriginal(const Entry& entry) const {
  return env::OpenRegularAt(
      env::OpenDirectoryAt(state_.get(), kOriginals).get(), entry.content,
      O_RDONLY);
}

absl::Status ProjectVolume::KeepOriginal(const std::string& path,
                                         const Edit& edit) const {
  if (edit.now.kind != Entry::kFile ||
      !edit.now.HasContentOf(EntryAt(files_.imported, path)))
    return absl::OkStatus();
  mkdirat(state_.get(), kOriginals, 0700);
  const env::Descriptor originals =
      env::OpenDirectoryAt(state_.get(), kOriginals);
  const Location place = Locate(tree(), path);
  if (linkat(place.parent.get(), place.name.c_str(), originals.get(),
             edit.now.content.c_str(), 0) == 0 ||
      errno == EEXIST)
    return absl::OkStatus();
  return env::ErrnoStatus("keep the original of", path, errno);
}

bool ProjectVolume::IsUnwritten(uint64_t bytes_max) {
  uint64_t bytes = 0;
  const auto count = [&](uint64_t more) {
    bytes += more;
    return bytes > bytes_max ? absl::CancelledError() : absl::OkStatus();
  };
  const auto now = Scan(tree(), {.on_read = count});
  if (!now.ok() || !LoadImported().ok()) return false;
  Manifest deployed = files_.applied;
  deployed.merge(files_.imported);
  return std::ranges::all_of(EditsBetween(deployed, *now), [](const auto& one) {
    // Mount points appear as directories.
    return one.second.to.kind == Entry::kDirectory ||
           one.second.to.HasContentOf(one.second.from);
  });
}

// ---- Merges.

Edits ProjectVolume::EditsFor(const std::string& scope,
                              const Manifest& entries) const {
  Edits edits;
  for (const Manifest* side : {&files_.applied, &entries}) {
    for (const auto& [path, entry] : *side) {
      Edit edit{
          Deployed(path),
          EntryAt(entries.contains(path) ? entries : files_.imported, path)};
      if (IsInScope(path, scope) && edit.from != edit.to)
        edits[path] = std::move(edit);
    }
  }
  return edits;
}

bool ProjectVolume::Conflicts(const std::string& path,
                              const Edits& edits) const {
  const Edit& edit = edits.at(path);
  if (!edit.Replaces()) return false;
  if (edit.now.kind == Entry::kDirectory && edit.to.kind != Entry::kAbsent) {
    // Mounting a missing file has made an empty directory in its place.
    return std::ranges::any_of(
        env::NamesIn(Locate(tree(), path + "/.").parent.get()),
        [&](const std::string& name) {
          return !edits.contains(absl::StrCat(path, "/", name));
        });
  }
  if (edit.now.kind != Entry::kAbsent && !edit.now.HasContentOf(edit.from))
    return true;
  const std::string parent = path.substr(0, path.rfind('/'));
  const Entry::Kind around = edits.contains(parent)
                                 ? Entry::kAbsent
                                 : Current(parent).value_or(Entry()).kind;
  if (around != Entry::kAbsent && around != Entry::kDirectory) return true;
  return std::ranges::any_of(CompanionsOf(path), [&](const std::string& other) {
    const Entry now = Current(other).value_or(Entry());
    return now.kind == Entry::kFile && !edits.contains(other) &&
           !now.HasContentOf(Deployed(other));
  });
}

absl::StatusOr<Manifest> ProjectVolume::FindConflicts(Edits& edits) const {
  Manifest conflicts;
  for (auto& [path, edit] : edits) {
    auto now = Current(path);
    if (!now.ok()) return now.status();
    edit.now = *std::move(now);
    if (Conflicts(path, edits)) conflicts[path] = edit.to;
  }
  return conflicts;
}

absl::Status ProjectVolume::RefuseConflicts(Edits& edits) const {
  const auto conflicts = FindConflicts(edits);
  if (!conflicts.ok() || conflicts->empty()) return conflicts.status();
  return MakeError(
      ErrorCode::kConflict,
      absl::StrCat("this revision and the service have both changed ",
                   conflicts->contains(kContent) ? "the file"
                                                 : ListPaths(*conflicts, "."),
                   "; run `jaco apply` to go on"));
}

absl::StatusOr<Verdict> ProjectVolume::Check(const Manifest& entries,
                                             bool accepts) {
  if (absl::Status status = LoadImported(); !status.ok()) return status;
  Edits edits = EditsFor(kContent, entries);
  auto conflicts = FindConflicts(edits);
  if (!conflicts.ok()) return conflicts.status();
  Verdict verdict{*std::move(conflicts), {}};
  for (const auto& [path, edit] : edits) {
    if (edit.now == edit.to && !files_.applied.contains(path))
      verdict.agreed[path] = edit.to;
  }
  if (!accepts || verdict.agreed.empty() || !verdict.conflicts.empty())
    return verdict;
  for (const auto& [path, entry] : verdict.agreed)
    files_.imported[path] = entry;
  const absl::Status stored = Store(kImportedFile, Encode(files_.imported));
  if (!stored.ok()) return stored;
  return verdict;
}

absl::Status ProjectVolume::MergeFrom(const std::string& scope,
                                      Manifest entries, Source source,
                                      Owner owner) {
  if (entries == PartOf(files_.applied, scope)) return absl::OkStatus();
  absl::Status status = LoadImported();
  Edits edits = EditsFor(scope, entries);
  if (status.ok()) status = RefuseConflicts(edits);
  TreeEditor editor(volume_.get(), state_.get(), owner);
  Manifest pending;
  for (auto& [path, edit] : edits) {
    if (!status.ok()) return status;
    if (edit.Replaces() && edit.to.kind == Entry::kFile) {
      auto staged =
          editor.Stage(path, edit, source(path, edit.to), /*is_exact=*/false);
      if (staged.ok() && !*staged)
        staged = editor.Stage(path, edit, OpenOriginal(edit.to),
                              /*is_exact=*/edit.now.kind != Entry::kFile);
      if (!staged.ok()) return staged.status();
      // A task has overwritten or deleted the content to go back to.
      if (!*staged) entries[path] = edit.to = edit.from;
    }
    if (edit.Replaces()) status = KeepOriginal(path, edit);
    pending[path] = edit.to;
  }
  if (status.ok()) status = Store(kPendingFile, Encode(pending));
  if (status.ok()) status = editor.Commit(edits);
  if (!status.ok()) return status;
  std::erase_if(files_.applied,
                [&](const auto& one) { return IsInScope(one.first, scope); });
  files_.applied.merge(entries);
  status = Store(kAppliedFile, Encode(files_.applied));
  if (status.ok()) unlinkat(state_.get(), kPendingFile, 0);
  return status;
}

absl::Status ProjectVolume::Merge(const std::string& scope,
                                  const Changes& changes, int seed,
                                  Owner owner) {
  if (changes.import_id != files_.import_id) {
    if (!files_.import_id.empty()) return absl::OkStatus();
    return absl::FailedPreconditionError(
        "the volume lacks the imported files; run `jaco apply`");
  }
  const auto open = [seed](const std::string&, const Entry& entry) {
    return env::OpenRegularAt(seed, entry.content, O_RDONLY);
  };
  return MergeFrom(scope, PartOf(changes.entries, scope), open, owner);
}

absl::Status ProjectVolume::Record(const LaterEdits& later) {
  return Store(kLaterEditsFile, Encode(later));
}

Changes ProjectVolume::WithLaterEdits(const std::string& user,
                                      Changes changes) const {
  if (!files_.later.outdated.contains(user)) return changes;
  const Manifest& later = files_.later.entries;
  const Manifest& applied = files_.applied;
  const Manifest own = changes.entries;
  // Without an entry, a path has what was imported.
  std::erase_if(changes.entries, [&](const auto& one) {
    return !later.contains(one.first) && !applied.contains(one.first);
  });
  for (const auto& [path, entry] : applied) {
    if (own.contains(path) != later.contains(path) ||
        EntryAt(own, path) != EntryAt(later, path))
      changes.entries[path] = entry;
  }
  return changes;
}

absl::Status ProjectVolume::Claim(const std::string& project,
                                  const Changes& changes) {
  if (!files_.project.empty() || changes.import_id != files_.import_id)
    return absl::OkStatus();
  files_.project = project;
  return Store(kProjectFile, project);
}

bool ProjectVolume::NeedsMerge(const std::string& scope,
                               const Changes& changes) const {
  return changes.import_id == files_.import_id &&
         PartOf(changes.entries, scope) != PartOf(files_.applied, scope);
}

// ---- The copies that tasks had before feature level 10.

absl::Status ProjectVolume::TakeWrites(const Tree& original, const Tree& copy,
                                       Owner owner) {
  const auto before = Scan(original);
  const auto after = Scan(copy, {.everything = true});
  if (!before.ok()) return before.status();
  if (!after.ok()) return after.status();
  Edits edits = EditsBetween(*before, *after);
  if (!files_.import_id.empty() || layout() != VolumeFiles::kTracked)
    return edits.empty()
               ? absl::OkStatus()
               : MakeError(ErrorCode::kConflict, "other files were imported");
  const auto open = [&](const std::string& path, const Entry&) {
    return OpenInTree(original, path);
  };
  absl::Status status;
  if (!edits.empty() || !files_.applied.contains(copy.scope))
    status = MergeFrom(copy.scope, *before, open, owner);
  if (status.ok()) status = RefuseConflicts(edits);
  if (!status.ok()) return status;
  TreeEditor editor(volume_.get(), state_.get(), owner);
  for (const auto& [path, edit] : edits) {
    if (!edit.Replaces() || edit.to.kind != Entry::kFile) continue;
    const auto staged =
        editor.Stage(path, edit, OpenInTree(copy, path), /*is_exact=*/true);
    if (!staged.ok()) return staged.status();
    if (!*staged) return absl::AbortedError(path + " is still being written");
  }
  status = editor.Commit(edits);
  CopyHardLinks(*after, copy, tree(), state_.get());
  for (const auto& [path, entry] : *after)
    CopyMetadata(Locate(copy, path), Locate(tree(), path));
  return status;
}

absl::Status ProjectVolume::Rescue(
    const std::string& key, const Tree& original, const Tree& copy, Owner owner,
    absl::FunctionRef<absl::Status(const env::Descriptor&, const std::string&)>
        set_aside) {
  const std::string id = HashText(absl::StrCat(key, "/", copy.scope));
  if (Has("rescued-" + id)) return absl::OkStatus();
  absl::Status status = TakeWrites(original, copy, owner);
  if (!status.ok() && CodeOf(status) == ErrorCode::kConflict)
    status = set_aside(state_, kSetAsidePrefix + id);
  if (status.ok() && syncfs(state_.get()) != 0)
    status = env::ErrnoStatus("sync", "the volume", errno);
  return status.ok() ? Store("rescued-" + id, "") : status;
}

}  // namespace jaco::jobs::files
