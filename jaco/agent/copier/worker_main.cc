#include "jaco/agent/copier/worker_main.h"

#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <csignal>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/cleanup/cleanup.h"
#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/string_view.h"
#include "jaco/agent/copier/copier.pb.h"
#include "jaco/agent/copier/disk_space.h"
#include "jaco/agent/copier/repository.h"
#include "jaco/agent/copier/steps.h"
#include "jaco/agent/copier/worker.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/base/uuid.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/jobs/model/volume.pb.h"
#include "jaco/jobs/model/volume_copies.h"

namespace jaco::agent::copier {
namespace {

constexpr size_t kWorkErrorBytesMax = 1000;

bool HasValidPaths(const jobs::VolumeStep& step) {
  return IsPlainName(step.operation_id()) &&
         (step.kind() == jobs::COPY_KIND_LIST ||
          absl::c_all_of(step.items(), [](const auto& item) {
            return IsUuid(item.volume().directory()) &&
                   (item.base_directory().empty() ||
                    IsUuid(item.base_directory()));
          }));
}

// A node that has lost its volume disk may still be asked for a list of
// backups.
absl::Status CheckDisksOfStep(const Worker& worker) {
  const jobs::VolumeStep& step = worker.step();
  std::vector<std::string> directories;
  for (const auto& item : step.items()) {
    if (step.kind() != jobs::COPY_KIND_LIST)
      directories.push_back(item.volume().directory());
  }
  const bool stores_repository =
      !step.repository().host_id().empty() && !step.has_peer();
  return directories.empty() && !stores_repository
             ? absl::OkStatus()
             : CheckMounted(worker, directories);
}

absl::Status UseRepository(Worker& worker, Repository& repository) {
  switch (worker.step().kind()) {
    case jobs::COPY_KIND_BACKUP:
      return BackUpVolumes(worker, repository);
    case jobs::COPY_KIND_CLUSTER_BACKUP:
      return BackUpCluster(worker, repository);
    case jobs::COPY_KIND_RESTORE:
      return RestoreVolumes(worker, repository);
    case jobs::COPY_KIND_LIST:
    case jobs::COPY_KIND_OPEN:
      return ListBackups(worker, repository);
    case jobs::COPY_KIND_PRUNE:
      return worker.step().is_final() ? PruneBackups(worker, repository)
                                      : CheckBackups(worker, repository);
    default:
      return absl::UnimplementedError("the agent does not know this operation");
  }
}

absl::Status RunStep(Worker& worker) {
  if (!HasValidPaths(worker.step()))
    return absl::InvalidArgumentError("the step names an invalid directory");
  if (absl::Status status = CheckDisksOfStep(worker); !status.ok())
    return status;
  const env::Descriptor lock = worker.TakeScratch();
  const absl::Cleanup remove = [&] { RemoveTree(worker.Scratch()); };
  if (jobs::CopiesFromPeer(worker.step().kind())) return PullVolumes(worker);
  Repository repository(worker);
  const absl::Status opened = repository.Open();
  return repository.Close(opened.ok() ? UseRepository(worker, repository)
                                      : opened);
}

// A message may quote file names, which need not be valid UTF-8.
std::string PrintableMessage(absl::string_view message) {
  std::string text(
      absl::StripAsciiWhitespace(message.substr(0, kWorkErrorBytesMax)));
  for (char& c : text) {
    if (!absl::ascii_isprint(c)) c = c == '\n' ? ' ' : '?';
  }
  return text;
}

}  // namespace

void WorkIfAsked(int argc, char** argv) {
  if (argc < 2 || absl::string_view(argv[1]) != kWorkerArgument) return;
  prctl(PR_SET_NAME, kWorkerName);
  signal(SIGPIPE, SIG_IGN);
  umask(077);
  WorkOrder order;
  if (!order.ParseFromFileDescriptor(STDIN_FILENO)) _exit(1);
  Worker worker(std::move(order), kAgentFd);
  const absl::Status status =
      worker.order().has_step()
          ? RunStep(worker)
          : ServePeer(worker, env::Descriptor(kConnectionFd));
  jobs::VolumeResult& result = worker.result();
  result.set_finished(true);
  result.set_bytes_done(result.bytes_total());
  result.set_warning(status.ok() ? PrintableMessage(result.warning()) : "");
  result.set_error(PrintableMessage(status.message()));
  if (!status.ok() && result.error().empty())
    result.set_error("the copy has failed");
  _exit(result.SerializeToFileDescriptor(STDOUT_FILENO) ? 0 : 1);
}

}  // namespace jaco::agent::copier
