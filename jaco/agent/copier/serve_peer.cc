// Serves the volumes and repositories of this node to other nodes.

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "jaco/agent/copier/confined_tool.h"
#include "jaco/agent/copier/copier.pb.h"
#include "jaco/agent/copier/disk_space.h"
#include "jaco/agent/copier/file_versions.h"
#include "jaco/agent/copier/peer_calls.h"
#include "jaco/agent/copier/repository.h"
#include "jaco/agent/copier/rsync.h"
#include "jaco/agent/copier/sqlite_logs.h"
#include "jaco/agent/copier/steps.h"
#include "jaco/agent/copier/task_pause.h"
#include "jaco/agent/copier/tls_tunnel.h"
#include "jaco/agent/copier/worker.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/base/time.h"
#include "jaco/base/uuid.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/posix_clock.h"
#include "jaco/jobs/model/volume.pb.h"
#include "jaco/jobs/model/volume_copies.h"

namespace jaco::agent::copier {
namespace {

constexpr int kFilesPerFrame = 512;
constexpr Duration kUnlockTimeout = Seconds(20);

class PeerSession {
 public:
  PeerSession(Worker& worker, int socket, const jobs::VolumeGrant& grant,
              const PeerRequest& request)
      : worker_(worker),
        socket_(socket),
        grant_(grant),
        kind_(request.kind()),
        repository_(HostedRepository(worker, grant.repository())) {
    for (const std::string& directory : request.directories())
      paths_.push_back(worker.PathOf(directory));
  }

  absl::Status Run() {
    worker_.Tell(kGrantWord, grant_.operation_id());
    if (const absl::Status status = Respond(Prepare()); !status.ok())
      return status;
    switch (kind_) {
      case PeerRequest::KIND_RSYNC:
        return SendWithRsync(worker_, socket_, paths_[0]);
      case PeerRequest::KIND_SFTP:
        return ServeSftp();
      case PeerRequest::KIND_FIND_REPOSITORY:
        return Respond(FindRepository(worker_, repository_));
      case PeerRequest::KIND_SYNC_REPOSITORY:
        return Respond(SyncDisk(repository_));
      case PeerRequest::KIND_CHECK_SPACE:
        return Respond(CheckSpace(worker_, repository_));
      case PeerRequest::KIND_LIST_PAUSED:
        return Respond(ListPaused());
      case PeerRequest::KIND_LIST_LIVE:
        return Respond(ListLive());
      default:
        return Respond(ListStopped());
    }
  }

 private:
  // Sends `status`, and returns it.
  absl::Status Respond(const absl::Status& status) {
    PeerResponse response;
    response.set_code(status.raw_code());
    response.set_error(std::string(status.message()));
    response.set_pause_ns(worker_.result().pause_ns());
    SendFrame(worker_, socket_, response).IgnoreError();
    return status;
  }

  // Finds the errors that could not be reported within a tool's protocol.
  absl::Status Prepare() const {
    absl::Status status = CheckMounted(
        worker_, {grant_.directories().begin(), grant_.directories().end()});
    if (!status.ok()) return status;
    if (kind_ == PeerRequest::KIND_RSYNC)
      status = FindProgram(worker_, "rsync").status();
    if (kind_ != PeerRequest::KIND_FIND_REPOSITORY) return status;
    status = RunConfined(worker_, {.arguments = {"sftp-server", "-h"},
                                   .needs_confinement = true})
                 .status();
    if (status.ok() && grant_.kind() == jobs::COPY_KIND_OPEN)
      status = MakeHostedRepository(worker_, grant_.repository());
    return status.ok() ? status
                       : absl::FailedPreconditionError(status.message());
  }

  absl::Status List(int64_t settled_ns) const {
    for (const std::string& path : paths_) {
      PeerResponse batch;
      absl::Status status =
          ListFiles(path, settled_ns, [&](const ListedFile& file) {
            *batch.add_files() = file.entry;
            if (batch.files_size() < kFilesPerFrame) return absl::OkStatus();
            return SendFrame(worker_, socket_, std::exchange(batch, {}));
          });
      batch.set_is_last(true);
      if (status.ok()) status = SendFrame(worker_, socket_, batch);
      if (!status.ok()) return status;
    }
    return absl::OkStatus();
  }

  absl::Status ListLive() const {
    const auto settled_ns = BeginLivePass(worker_, paths_);
    return settled_ns.ok() ? List(*settled_ns) : settled_ns.status();
  }

  // The stop may have killed a service in the middle of a commit.
  absl::Status ListStopped() const {
    absl::Status status = CheckSqliteLogs(worker_, paths_);
    status.Update(CheckSqliteJournals(worker_, paths_));
    return status.ok() ? List(0) : status;
  }

  absl::Status ListPaused() {
    TaskPause pause(worker_, paths_);
    absl::Status status = pause.Begin();
    if (status.ok()) status = List(0);
    PeerRequest end;
    if (status.ok()) status = ReceiveFrame(worker_, socket_, end);
    return status.ok() ? pause.End() : status;
  }

  // Ends a session that fills the disk. A session that begins on a full disk
  // cannot write, and lasts long enough to remove the lock of its predecessor.
  void GuardSpace(Tool& sftp) const {
    const absl::Status space = CheckSpace(worker_, repository_);
    if (space.ok()) {
      sftp.watch = [this] { return CheckSpace(worker_, repository_); };
      return;
    }
    sftp.arguments.back() += ",write";  // The requests that -P denies.
    sftp.watch = [space, end = env::PosixClock().Now() + kUnlockTimeout] {
      return env::PosixClock().Now() < end ? absl::OkStatus() : space;
    };
  }

  absl::Status ServeSftp() const {
    Tool tool = {.arguments = {"sftp-server", "-e", "-P", "symlink,hardlink"},
                 .directory = repository_,
                 .connection = socket_,
                 .is_server = true,
                 .needs_confinement = true};
    (OnlyReads(grant_.kind()) ? tool.readable : tool.writable) = {repository_};
    if (jobs::AddsBackup(grant_.kind())) GuardSpace(tool);
    return StatusOfExit("sftp-server", RunConfined(worker_, tool));
  }

  Worker& worker_;
  const int socket_;
  const jobs::VolumeGrant& grant_;
  const PeerRequest::Kind kind_;
  const std::string repository_;
  std::vector<std::string> paths_;
};

}  // namespace

bool Permits(const jobs::VolumeGrant& grant, const std::string& peer_key,
             const PeerRequest& request) {
  const auto is_granted = [&](const std::string& directory) {
    return IsUuid(directory) &&
           absl::c_linear_search(grant.directories(), directory);
  };
  if (grant.operation_id() != request.operation_id() ||
      grant.peer().key() != peer_key ||
      !absl::c_all_of(request.directories(), is_granted)) {
    return false;
  }
  switch (request.kind()) {
    case PeerRequest::KIND_LIST_LIVE:
    case PeerRequest::KIND_LIST_STOPPED:
    case PeerRequest::KIND_RSYNC:
      return !request.directories().empty();
    case PeerRequest::KIND_LIST_PAUSED:
      return grant.kind() == jobs::COPY_KIND_REFRESH;
    case PeerRequest::KIND_SFTP:
    case PeerRequest::KIND_FIND_REPOSITORY:
    case PeerRequest::KIND_SYNC_REPOSITORY:
    case PeerRequest::KIND_CHECK_SPACE:
      return jobs::UsesRepository(grant.kind()) &&
             IsPlainName(grant.repository());
    default:
      return false;
  }
}

// A request without a grant gets no response, and the peer tries again.
absl::Status ServePeer(Worker& worker, env::Descriptor connection) {
  std::vector<std::string> keys;
  for (const auto& grant : worker.order().grants())
    keys.push_back(grant.peer().key());
  auto tunnel = Tunnel::Open(worker, std::move(connection), true, keys);
  if (!tunnel.ok()) return tunnel.status();
  PeerRequest request;
  absl::Status status = ReceiveFrame(worker, tunnel->fd(), request);
  if (!status.ok()) return status;
  for (const auto& grant : worker.order().grants()) {
    if (!Permits(grant, tunnel->peer_key(), request)) continue;
    status = PeerSession(worker, tunnel->fd(), grant, request).Run();
    if (!absl::IsCancelled(status)) tunnel->Close();
    return status;
  }
  return absl::PermissionDeniedError("the request has no grant");
}

}  // namespace jaco::agent::copier
