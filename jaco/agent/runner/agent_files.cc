#include "jaco/agent/runner/agent_files.h"

#include <cstdint>
#include <memory>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "jaco/base/crc32c.h"
#include "jaco/base/endian.h"
#include "jaco/base/error.h"
#include "jaco/base/uuid.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/storage/atomic_file.h"

namespace jaco::agent {
namespace {

constexpr absl::string_view kIdentityName = "identity";
constexpr absl::string_view kRecordSuffix = ".allocation";
constexpr char kViewName[] = "view";
// An agent has no key-value store, so these lanes are otherwise idle.
constexpr env::Lane kViewLane = env::Lane::kKeys;
constexpr env::Lane kViewSyncLane = env::Lane::kKeysFlush;

std::string Sealed(const google::protobuf::Message& message) {
  const std::string bytes = message.SerializeAsString();
  std::string file;
  AppendLittleEndian(Crc32c(bytes), &file);
  return file + bytes;
}

bool IsWhole(const Identity& /*identity*/) { return true; }
bool IsWhole(const jobs::MeshView& /*view*/) { return true; }

bool IsWhole(const AllocationRecord& record) {
  const jobs::Job& job = record.assignment().job();
  return job.groups_size() == 1 &&
         job.groups(0).tasks_size() == record.tasks_size();
}

template <typename Message>
absl::Status Read(env::FileSystem& fs, const std::string& directory,
                  const std::string& name, Message* message) {
  const std::string path = absl::StrCat(directory, "/", name);
  const absl::StatusOr<std::string> file = storage::ReadFile(fs, path);
  if (!file.ok()) return file.status();
  if (file->size() >= sizeof(uint32_t)) {
    const std::string bytes = file->substr(sizeof(uint32_t));
    if (LoadLittleEndian<uint32_t>(file->data()) == Crc32c(bytes) &&
        message->ParseFromString(bytes) && IsWhole(*message)) {
      return absl::OkStatus();
    }
  }
  return MakeError(
      ErrorCode::kDataLoss,
      absl::StrCat(path,
                   " is corrupt; delete the agent's whole directory, which "
                   "stops its tasks and makes it join as a new node"));
}

absl::Status ReadRecord(env::FileSystem& fs, const std::string& directory,
                        const std::string& name, AgentFiles::Content* content) {
  AllocationRecord record;
  absl::Status status = Read(fs, directory, name, &record);
  if (status.ok()) content->records.push_back(std::move(record));
  if (!absl::IsDataLoss(status)) return status;
  const std::string id(absl::StripSuffix(name, kRecordSuffix));
  if (!IsUuid(id)) return absl::OkStatus();
  const auto size = fs.FileSize(absl::StrCat(directory, "/", name));
  if (!size.ok()) return size.status();
  (*size == 0 ? content->discarded : content->damaged).push_back(id);
  return absl::OkStatus();
}

// Writes the identity file. If that fails, deletes a reserve file to free disk
// space and retries. The reserve is recreated when there is space.
absl::Status ReplaceIdentity(env::FileSystem& fs, const std::string& directory,
                             const std::string& bytes) {
  constexpr size_t kReserveBytes = 64 << 10;
  const std::string reserve = absl::StrCat(directory, "/reserve");
  absl::Status status =
      storage::ReplaceFile(fs, directory, kIdentityName, bytes);
  if (!status.ok() && fs.Remove(reserve).ok()) {
    status = storage::ReplaceFile(fs, directory, kIdentityName, bytes);
  }
  if (fs.FileSize(reserve).value_or(0) >= kReserveBytes) return status;
  if (auto file = fs.Open(reserve, env::OpenMode::kCreateTruncate); file.ok()) {
    // If the full size does not fit, a smaller reserve may.
    for (size_t size = kReserveBytes; size > 0; size /= 2) {
      if ((*file)->Preallocate(size).ok()) break;
    }
  }
  return status;
}

// Empties the file on failure, which needs no disk space.
absl::Status ReplaceView(env::FileSystem& fs, const std::string& path,
                         const std::string& bytes) {
  const std::string draft = path + ".tmp";
  const auto file = fs.Open(draft, env::OpenMode::kCreateTruncate);
  absl::Status status = file.ok() ? (*file)->WriteAt(0, bytes) : file.status();
  if (status.ok()) status = fs.Rename(draft, path);
  if (!status.ok()) fs.Open(path, env::OpenMode::kCreateTruncate).IgnoreError();
  return status;
}

// Syncs the directory first, because the previous agent may have exited before
// its last rename was durable.
absl::Status ReadAll(env::FileSystem& fs, const std::string& directory,
                     AgentFiles::Content* content) {
  if (absl::Status status = fs.SyncDirectory(directory); !status.ok()) {
    return status;
  }
  const auto names = fs.List(directory);
  if (!names.ok()) return names.status();
  absl::Status status;
  for (const std::string& name : *names) {
    if (name == kIdentityName) {
      status.Update(Read(fs, directory, name, &content->identity));
    } else if (name == kViewName) {
      if (!Read(fs, directory, name, &*content->view).ok())
        content->view.reset();
    } else if (absl::EndsWith(name, kRecordSuffix)) {
      status.Update(ReadRecord(fs, directory, name, content));
    }
  }
  return status;
}

}  // namespace

void AgentFiles::Load(absl::AnyInvocable<void(absl::StatusOr<Content>)> done) {
  auto content = std::make_shared<Content>();
  disk_->Submit(
      env::Lane::kApply,
      [directory = directory_, content](env::FileSystem& fs) {
        return ReadAll(fs, directory, content.get());
      },
      [content, done = std::move(done)](const absl::Status& status) mutable {
        status.ok() ? done(std::move(*content)) : done(status);
      });
}

void AgentFiles::Save(const Identity& identity, env::Disk::Done done) {
  disk_->Submit(
      env::Lane::kApply,
      [directory = directory_, bytes = Sealed(identity)](env::FileSystem& fs) {
        return ReplaceIdentity(fs, directory, bytes);
      },
      std::move(done));
}

void AgentFiles::Save(const AllocationRecord& record, env::Disk::Done done) {
  disk_->Submit(
      env::Lane::kApply,
      [directory = directory_,
       name = absl::StrCat(record.assignment().id(), kRecordSuffix),
       bytes = Sealed(record)](env::FileSystem& fs) {
        return storage::ReplaceFile(fs, directory, name, bytes);
      },
      std::move(done));
}

void AgentFiles::Save(const jobs::MeshView& view, env::Disk::Done done) {
  disk_->Submit(
      kViewLane,
      [path = absl::StrCat(directory_, "/", kViewName), bytes = Sealed(view)](
          env::FileSystem& fs) { return ReplaceView(fs, path, bytes); },
      [this, done = std::move(done)](const absl::Status& status) mutable {
        if (++unsynced_views_ == 1) SyncView();
        done(status);
      });
}

// Errors are ignored. They matter only after a reboot without servers.
void AgentFiles::SyncView() {
  disk_->Submit(
      kViewSyncLane,
      [directory = directory_](env::FileSystem& fs) {
        const auto file = fs.Open(absl::StrCat(directory, "/", kViewName),
                                  env::OpenMode::kReadWrite);
        const absl::Status status = file.ok() ? (*file)->Sync() : file.status();
        return status.ok() ? fs.SyncDirectory(directory) : status;
      },
      [this, covered = unsynced_views_](const absl::Status& /*synced*/) {
        unsynced_views_ -= covered;
        if (unsynced_views_ > 0) SyncView();
      });
}

void AgentFiles::Discard(const std::string& allocation_id,
                         env::Disk::Done done) {
  disk_->Submit(
      env::Lane::kApply,
      [path = absl::StrCat(directory_, "/", allocation_id, kRecordSuffix)](
          env::FileSystem& fs) -> absl::Status {
        const auto file = fs.Open(path, env::OpenMode::kCreateTruncate);
        return file.ok() ? (*file)->Sync() : file.status();
      },
      std::move(done));
}

// Errors are ignored, because a leftover record is removed after the next
// start.
void AgentFiles::Remove(const std::string& allocation_id) {
  disk_->Submit(
      env::Lane::kApply,
      [path = absl::StrCat(directory_, "/", allocation_id, kRecordSuffix)](
          env::FileSystem& fs) { return fs.Remove(path); },
      [](const absl::Status& /*removed*/) {});
}

}  // namespace jaco::agent
