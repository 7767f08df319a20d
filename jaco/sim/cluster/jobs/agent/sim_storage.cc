#include "jaco/sim/cluster/jobs/agent/sim_storage.h"

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/sim/cluster/jobs/uploads/upload_client.h"

namespace jaco::sim {
namespace {

absl::Status NoSpaceForTask() {
  return absl::ResourceExhaustedError("no space left on device");
}

}  // namespace

void SimTaskStorage::OnAgentStart(env::EventLoop& loop, Prng prng) {
  loop_ = &loop;
  prng_ = prng;
  busy_.clear();
}

void SimTaskStorage::Wipe() {
  files_.clear();
  imports_.clear();
  pins_.clear();
}

void SimTaskStorage::Fail(absl::string_view invariant,
                          const std::string& allocation,
                          absl::string_view what) {
  findings_.Report(invariant,
                   absl::StrCat("allocation ", allocation, " ", what));
}

template <typename Callback, typename Value>
void SimTaskStorage::Respond(const std::string& allocation, Callback done,
                             Value value) {
  busy_.insert(allocation);
  loop_->After(prng_.Tail(Milliseconds(20)),
               [this, allocation, done = std::move(done),
                value = std::move(value)]() mutable {
                 busy_.erase(busy_.find(allocation));
                 done(std::move(value));
               });
}

void SimTaskStorage::OnProcessStart(const agent::ProcessId& id,
                                    const agent::ProcessSpec& spec) {
  AllocationFiles& files = files_[id.allocation];
  observer_.OnFiles(id, files);
  if (!absl::StrContains(files.disk, id.allocation))
    files.disk += id.allocation;
  if (!spec.isolation.has_value()) return;
  for (const agent::TaskMount& mount : spec.isolation->mounts) {
    if (!absl::StartsWith(mount.source, VolumePath(""))) continue;
    if (!volumes_.contains(mount.source)) {
      Fail("task_volume", id.allocation, "mounts the missing " + mount.source);
    }
    volumes_[mount.source].insert(id.allocation);
  }
}

void SimTaskStorage::OnRemove(const std::string& allocation) {
  if (busy_.contains(allocation)) {
    Fail("task_disk", allocation, "is deleted while its files are in use");
  }
  files_.erase(allocation);
  imports_.erase(allocation);
  for (auto& [digest, users] : pins_) users.erase(allocation);
}

void SimTaskStorage::Fetch(const std::string& allocation,
                           const std::string& task,
                           agent::ArtifactSpec artifact, Done done) {
  absl::Status status = absl::UnavailableError("checksum mismatch");
  if (!observer_.FailsSetup(allocation)) {
    files_[allocation].artifacts[task][artifact.destination] = artifact.source;
    status = absl::OkStatus();
  }
  Respond(allocation, std::move(done), status);
}

void SimTaskStorage::PinBlob(const std::string& allocation,
                             const std::string& digest, Result<bool> done) {
  const bool is_here = !pins_[digest].empty();
  if (is_here) pins_[digest].insert(allocation);
  Respond(allocation, std::move(done), is_here);
}

void SimTaskStorage::WriteBlob(const std::string& allocation,
                               const std::string& digest,
                               agent::DiskChunk chunk, Done done) {
  if (chunk.last && observer_.FailsSetup(allocation)) {
    return Respond(allocation, std::move(done), NoSpaceForTask());
  }
  std::string& content = downloads_[digest];
  if (chunk.offset == 0) content.clear();
  if (chunk.offset != content.size() || !pins_[digest].empty()) {
    Fail("task_upload", allocation, "repeats the download of " + digest);
  }
  content += chunk.bytes;
  if (chunk.last && DigestOfBlob(content) != digest) {
    Fail("task_upload", allocation, "receives wrong data for " + digest);
  }
  if (chunk.last) pins_[digest].insert(allocation);
  Respond(allocation, std::move(done), absl::OkStatus());
}

void SimTaskStorage::InstallUpload(const std::string& allocation,
                                   const std::string& task,
                                   agent::UploadSpec upload, Done done) {
  for (const std::string& digest : upload.digests) {
    if (pins_[digest].contains(allocation)) continue;
    Fail("task_upload", allocation, "has not pinned " + digest);
  }
  files_[allocation].artifacts[task][upload.destination] = upload.digests[0];
  Respond(allocation, std::move(done), absl::OkStatus());
}

void SimTaskStorage::ReadFile(const std::string& allocation,
                              const std::string& task, const std::string& path,
                              size_t /*bytes_max*/, Result<std::string> done) {
  const auto& files = files_[allocation].artifacts[task];
  absl::StatusOr<std::string> text = absl::NotFoundError("no such file");
  if (files.contains(path)) text = files.at(path);
  Respond(allocation, std::move(done), std::move(text));
}

std::string SimTaskStorage::VolumePath(absl::string_view id) const {
  return absl::StrCat("/agent/volumes/", id);
}

void SimTaskStorage::MakeVolume(agent::VolumeSpec volume, Done done) {
  const std::string path = VolumePath(volume.id);
  if (!volumes_.contains(path) &&
      (observer_.FailsSetup("") ||
       (hooks_.make != nullptr && !hooks_.make(volume.id)))) {
    return Respond("", std::move(done), NoSpaceForTask());
  }
  volumes_.try_emplace(path);
  Respond("", std::move(done), absl::OkStatus());
}

void SimTaskStorage::DeleteVolume(const std::string& id, Done done) {
  for (const std::string& user : volumes_[VolumePath(id)]) {
    if (!supervisors_.IsRunning(user, "")) continue;
    Fail("task_volume", user, "runs while its volume is deleted");
  }
  if (hooks_.erase != nullptr) hooks_.erase(id);
  volumes_.erase(VolumePath(id));
  Respond("", std::move(done), absl::OkStatus());
}

void SimTaskStorage::ExpectStopped(const std::string& allocation) {
  if (!supervisors_.IsRunning(allocation, "")) return;
  Fail("task_disk", allocation, "runs while its disk is handed over");
}

void SimTaskStorage::ReplaceDisk(const std::string& allocation,
                                 std::string disk) {
  if (absl::StrContains(files_[allocation].disk, allocation)) {
    Fail("task_disk", allocation, "has its own data overwritten");
  }
  files_[allocation] = {.disk = std::move(disk)};
}

void SimTaskStorage::TakeOver(const std::string& from, const std::string& to,
                              std::vector<std::string> /*tasks*/, Done done) {
  ExpectStopped(from);
  if (observer_.FailsSetup(to))
    return Respond(to, std::move(done), NoSpaceForTask());
  if (files_.contains(from) && !files_[from].disk.empty()) {
    ReplaceDisk(to, std::exchange(files_[from].disk, ""));
  }
  Respond(to, std::move(done), absl::OkStatus());
}

// Every disk takes several chunks.
void SimTaskStorage::Export(const std::string& allocation,
                            std::vector<std::string> /*tasks*/, uint64_t offset,
                            size_t bytes_max, Result<agent::DiskChunk> done) {
  ExpectStopped(allocation);
  const std::string disk =
      files_.contains(allocation) ? files_[allocation].disk : "";
  absl::StatusOr<agent::DiskChunk> chunk =
      absl::NotFoundError("it has no disk");
  if (observer_.FailsSetup("")) {
    chunk = NoSpaceForTask();
  } else if (offset < disk.size()) {
    const size_t bytes = std::min(bytes_max, disk.size() / 3);
    chunk = agent::DiskChunk{offset, disk.substr(offset, bytes),
                             offset + bytes >= disk.size()};
  }
  Respond(allocation, std::move(done), std::move(chunk));
}

void SimTaskStorage::Import(const std::string& allocation,
                            agent::DiskChunk chunk, Done done) {
  if (observer_.FailsSetup(allocation)) {
    return Respond(allocation, std::move(done), NoSpaceForTask());
  }
  std::string& archive = imports_[allocation];
  if (chunk.offset == 0) archive.clear();
  if (chunk.offset != archive.size()) {
    Fail("task_disk", allocation, "imports a chunk out of order");
  }
  archive += chunk.bytes;
  if (chunk.last) ReplaceDisk(allocation, archive);
  Respond(allocation, std::move(done), absl::OkStatus());
}

void SimTaskStorage::Usage(Result<agent::DiskUsage> done) {
  const auto percent = static_cast<uint32_t>(percent_each_ * files_.size());
  Respond("", std::move(done),
          agent::DiskUsage{.bytes_percent = std::min(percent, 100U)});
}

}  // namespace jaco::sim
