#include "jaco/cmd/etcd_restore/etcd_directory.h"

#include <sys/stat.h>

#include <filesystem>
#include <map>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "jaco/base/error.h"
#include "jaco/cmd/etcd_restore/restore_record.h"
#include "jaco/env/posix/posix_file_system.h"
#include "jaco/kv/etcd_snapshot/restored_wal.h"
#include "jaco/kv/etcd_snapshot/snapshot_reader.h"
#include "jaco/storage/atomic_file.h"

namespace jaco::cmd {
namespace {

// Identifies the restore that jaco's data came from. It is outside of jacod's
// directory, so that wiping that directory does not repeat the restore.
constexpr char kStampName[] = "restored_from";

// A path that cannot be examined counts as present, so that reading it fails.
bool MayExist(const std::string& path) {
  std::error_code error;
  return std::filesystem::exists(path, error) || error;
}

absl::StatusOr<kv::RestoredMembers> ReadMembers(const std::string& directory) {
  env::PosixFileSystem files;
  const auto file = files.Open(directory + "/member/wal/" + kv::kFirstWalName,
                               env::OpenMode::kRead);
  if (absl::IsNotFound(file.status())) return kv::ParseRestoredWal("");
  if (!file.ok()) return file.status();
  std::string bytes(kv::kRestoredWalBytesMax, '\0');
  const auto size = (*file)->ReadAt(0, bytes.size(), bytes.data());
  if (!size.ok()) return size.status();
  bytes.resize(*size);
  return kv::ParseRestoredWal(bytes);
}

class EtcdDirectory {
 public:
  explicit EtcdDirectory(const std::string& root)
      : root_(root), etcd_(root + "/member"), jaco_(root + "/jaco") {}

  absl::StatusOr<std::string> Prepare(const char* keep_revision) {
    const bool is_member = MayExist(jaco_ + "/raft/peers.info");
    if (!MayExist(etcd_)) {
      if (!is_member && HasRestoreRecord()) return Unfinished();
      return ForgetRestore();
    }
    const absl::Status restored = ReadMembers(root_).status();
    const auto stamp = storage::ReadWholeFile(files_, root_ + "/" + kStampName);
    if (!stamp.ok()) return stamp.status();
    const bool has_jaco = MayExist(jaco_);
    if (!restored.ok()) {
      if (has_jaco && !stamp->has_value()) {
        return absl::StrCat("warning: ignoring etcd's data in ", etcd_,
                            ", and using ", jaco_);
      }
      return is_member ? Diverged(restored.message()) : NotRestored(restored);
    }
    const bool is_same = *stamp == Stamp();
    if (is_member && !is_same) {
      return Diverged("it was restored or copied after jaco had started here");
    }
    if (is_member) return ForgetRestore();
    if (is_same && !HasRestoreRecord()) return AlreadyUsed();
    return BeginRestore(keep_revision == nullptr ? "" : keep_revision);
  }

 private:
  std::string database() const { return etcd_ + "/snap/db"; }

  // Restoring the same snapshot again gives the same bytes, so only the time
  // tells the two apart. Archives often keep only whole seconds.
  std::string Stamp() const {
    struct stat info = {};
    stat(database().c_str(), &info);
    return absl::StrCat(info.st_size, " ", info.st_mtime, "\n");
  }

  bool HasRestoreRecord() {
    const auto options = LoadEtcdRestore(files_, jaco_);
    return options.ok() && !options->path.empty();
  }

  absl::StatusOr<std::string> ForgetRestore() {
    if (!HasRestoreRecord()) return "";
    const absl::Status status = StoreEtcdRestore(files_, jaco_, {});
    if (!status.ok()) return status;
    return "";
  }

  absl::StatusOr<std::string> BeginRestore(absl::string_view keep_revision) {
    auto file = files_.Open(database(), env::OpenMode::kRead);
    if (!file.ok()) return file.status();
    const auto snapshot = kv::EtcdSnapshotReader::Open(*std::move(file));
    const auto hash =
        snapshot.ok() ? (*snapshot)->HashContents() : snapshot.status();
    if (!hash.ok()) {
      return MakeError(CodeOf(hash.status()),
                       absl::StrCat(database(), ": ", hash.status().message()));
    }
    const std::string revision = absl::StrCat((*snapshot)->summary().revision);
    const bool keep = !keep_revision.empty();
    if (keep && keep_revision != revision) {
      return MakeError(
          ErrorCode::kConfigMismatch,
          absl::StrCat(kKeepRevisionVariable, " is ", keep_revision, ", but ",
                       database(), " is at revision ", revision,
                       ": restore the latest snapshot, or unset the variable"));
    }
    absl::Status status = storage::MakeDirectory(files_, jaco_);
    if (status.ok()) {
      status = StoreEtcdRestore(files_, jaco_, {database(), *hash, keep});
    }
    if (status.ok()) {
      status = storage::ReplaceFile(files_, root_, kStampName, Stamp());
    }
    if (!status.ok()) return status;
    return absl::StrCat("restoring revision ", revision, " from ", database(),
                        keep ? ", with its history"
                             : "; the cluster will continue at a higher "
                               "revision, so that clients read the keys again");
  }

  absl::Status NotRestored(const absl::Status& why) const {
    return MakeError(
        CodeOf(why),
        absl::StrCat(
            "cannot start from ", etcd_, ": ", why.message(),
            ". Its database may lack acknowledged writes. Run `etcdctl "
            "snapshot save` against etcd, then `etcdutl snapshot restore` into "
            "a new --data-dir, and start from that. Or start with an empty "
            "--data-dir, and copy the keys with `jaco kv import`"));
  }

  absl::Status Diverged(absl::string_view why) const {
    return MakeError(
        ErrorCode::kConflict,
        absl::StrCat(etcd_, " may have other data than ", jaco_, ": ", why,
                     ". To continue with jaco's data, move ", etcd_,
                     " away. To use etcd's data, move ", jaco_,
                     " away on all members"));
  }

  absl::Status Unfinished() const {
    return MakeError(ErrorCode::kConflict,
                     absl::StrCat("the restore from ", etcd_,
                                  " has not finished, but that directory is "
                                  "gone. Put it back, or delete ",
                                  jaco_, " to start without its keys"));
  }

  absl::Status AlreadyUsed() const {
    return MakeError(
        ErrorCode::kConflict,
        absl::StrCat("jaco has already started from ", etcd_,
                     ", which lacks all later writes. To join the existing "
                     "cluster, move it away. To restore it again, delete ",
                     root_, "/", kStampName));
  }

  const std::string root_;
  const std::string etcd_;
  const std::string jaco_;
  env::PosixFileSystem files_;
};

}  // namespace

GivenEtcdFlags WithRestoredMembers(GivenEtcdFlags given) {
  // As in etcd, the discovery flags do not apply to a directory with data.
  GivenEtcdFlags result = given;
  std::erase_if(result.values, [](const auto& flag) {
    return flag.first.starts_with("discovery");
  });
  const absl::StatusOr<EtcdFlags> flags = CompleteFlags(result);
  if (!flags.ok()) return given;
  const std::string& directory = flags->Get("data-dir");
  auto members = ReadMembers(directory);
  if (!members.ok()) return given;
  if (flags->Get("force-new-cluster") == "true") members->others.clear();
  const std::string source = "the members in " + directory;
  const auto set_default = [&](const char* flag, const std::string& text) {
    GivenEtcdFlags::Value& value = result.values[flag];
    if (value.text.empty()) value = {text, source};
    return value.text;
  };
  set_default("data-dir", directory);
  // A restore without flags names the member "default" at localhost, so this
  // member's own flags take precedence.
  const std::string name = set_default("name", members->self.name());
  const std::string urls =
      set_default("initial-advertise-peer-urls",
                  absl::StrJoin(members->self.peer_urls(), ","));
  std::vector<std::string> items;
  for (const absl::string_view url : absl::StrSplit(urls, ',')) {
    items.push_back(absl::StrCat(name, "=", url));
  }
  for (const kv::EtcdMemberRecord& member : members->others) {
    for (const std::string& url : member.peer_urls()) {
      items.push_back(absl::StrCat(member.name(), "=", url));
    }
  }
  result.values["initial-cluster"] = {absl::StrJoin(items, ","), source};
  result.values["initial-cluster-state"] = {"new", source};
  result.log.push_back(absl::StrCat(
      "the initial cluster is that of the restore in ", directory,
      "; --initial-cluster and discovery flags are without effect"));
  return result;
}

absl::StatusOr<std::string> PrepareEtcdRestore(const std::string& directory,
                                               const char* keep_revision) {
  return EtcdDirectory(directory).Prepare(keep_revision);
}

}  // namespace jaco::cmd
