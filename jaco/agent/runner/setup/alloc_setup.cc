#include "jaco/agent/runner/setup/alloc_setup.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "jaco/agent/env/task_storage.h"
#include "jaco/agent/runner/spec/network_spec.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/limits.h"
#include "jaco/jobs/model/mesh.h"

namespace jaco::agent {
namespace {

// Nomad's event types.
constexpr absl::string_view kSetupFailure = "Setup Failure";
constexpr absl::string_view kArtifactFailure = "Failed Artifact Download";
constexpr absl::string_view kTaskSetup = "Task Setup";

}  // namespace

bool AreAllDead(const AllocationRecord& record) {
  return absl::c_all_of(record.tasks(), [](const TaskRecord& task) {
    return task.state().phase() == jobs::TASK_PHASE_DEAD;
  });
}

// The agent sweeps the networks of dead allocations when it starts.
AllocSetup::AllocSetup(const RunnerContext& context, AllocationRecord& record,
                       Listener& listener)
    : context_(context),
      record_(record),
      listener_(listener),
      tasks_(record.tasks_size()),
      may_have_networks_(UsesNetworks(record.assignment().job().groups(0)) &&
                         !AreAllDead(record)) {}

bool AllocSetup::WritesFiles() const {
  return !assignment().disk_sources().empty() ||
         absl::c_any_of(
             assignment().job().groups(0).tasks(), [](const jobs::Task& task) {
               return !task.artifacts().empty() || !task.uploads().empty();
             });
}

TaskContext AllocSetup::ContextOf(int task) const {
  return {assignment(),
          assignment().job().groups(0).tasks(task),
          context_.options,
          context_.identity.host_id(),
          context_.outside.processes->DirectoryOf(assignment().id()),
          record_.tasks(task).state().address()};
}

TaskResources AllocSetup::ResourcesOf(int task) const {
  return {tasks_[task].network.value_or(group_.network.value_or(TaskNetwork())),
          volumes_};
}

NetworkId AllocSetup::NetworkIdOf(int task) const {
  return {assignment().id(),
          task == kGroup ? "" : record_.tasks(task).state().name()};
}

bool AllocSetup::IsBusy() const {
  return group_.busy ||
         absl::c_any_of(tasks_, [](const Progress& one) { return one.busy; });
}

bool AllocSetup::Prepare(int task) {
  if (group_.busy || tasks_[task].busy || !PrepareVolumes() || !PrepareDisk() ||
      !PrepareMesh() ||
      !PrepareNetwork(kGroup, GroupNetworkOf(ContextOf(task))) ||
      !PrepareNetwork(task, OwnNetworkOf(ContextOf(task)))) {
    return false;
  }
  record_.mutable_tasks(task)->mutable_state()->set_address(
      ResourcesOf(task).network.address);
  return PrepareUploads(task) && PrepareArtifacts(task) && ReadSources(task);
}

void AllocSetup::Finish(int task, absl::string_view type,
                        absl::string_view step, const absl::Status& status) {
  ProgressOf(task).busy = false;
  if (!status.ok() && !absl::IsCancelled(status)) {
    listener_.OnSetupFailed(
        task, type,
        absl::Status(status.code(), absl::StrCat(step, status.message())));
  }
  listener_.OnSetupStep();
}

void AllocSetup::FailSoon(int task, absl::string_view type,
                          const absl::Status& error) {
  ProgressOf(task).busy = true;
  context_.outside.loop->After(
      Duration(), [this, task, type, error] { Finish(task, type, "", error); });
}

bool AllocSetup::AwaitVolume(const jobs::VolumeBinding& binding) {
  const absl::Status status = context_.agent.CheckVolume(binding.id());
  awaits_view_ = absl::IsUnavailable(status);
  if (status.ok()) return true;
  const std::string volume = absl::StrCat("volume \"", binding.name(), "\"");
  if (!awaits_view_) {
    FailSoon(kGroup, kSetupFailure,
             {status.code(), absl::StrCat(volume, ": ", status.message())});
  } else if (!status.message().empty() && status.message() != volume_wait_) {
    volume_wait_ = std::string(status.message());
    listener_.OnSetupEvent(
        kGroup, kTaskSetup,
        absl::StrCat("Waiting, because ", volume, " ", volume_wait_));
  }
  return false;
}

bool AllocSetup::PrepareVolumes() {
  while (static_cast<int>(volumes_.size()) < assignment().volumes_size()) {
    const jobs::VolumeBinding& binding =
        assignment().volumes(static_cast<int>(volumes_.size()));
    if (!binding.id().empty()) {
      if (!AwaitVolume(binding)) return false;
      group_.busy = true;
      TaskStorage& storage = *context_.outside.storage;
      storage.MakeVolume(
          VolumeSpecOf(binding),
          [this,
           volume = PreparedVolume{binding, storage.VolumePath(binding.id())}](
              const absl::Status& status) {
            if (status.ok()) volumes_.push_back(volume);
            Finish(kGroup, kSetupFailure,
                   absl::StrCat("volume \"", volume.binding.name(), "\": "),
                   status);
          });
      return false;
    }
    const jobs::StaticVolume* offered =
        jobs::FindStaticVolume(context_.options.facts, binding.name());
    if (offered == nullptr) {
      FailSoon(kGroup, kSetupFailure,
               absl::NotFoundError(
                   absl::StrCat("this node no longer has the host volume \"",
                                binding.name(), "\"")));
      return false;
    }
    volumes_.push_back({binding, offered->path()});
    if (offered->read_only()) volumes_.back().binding.set_read_only(true);
  }
  return true;
}

bool AllocSetup::PrepareDisk() {
  if (record_.has_disk() || assignment().disk_sources().empty()) return true;
  group_.busy = true;
  listener_.OnSetupEvent(kGroup, kTaskSetup,
                         "Waiting for the disk of the previous allocation");
  transfer_ = std::make_unique<DiskTransfer>(
      context_, assignment(),
      [this](const absl::StatusOr<std::string>& outcome) {
        transfer_.reset();
        record_.set_has_disk(outcome.ok());
        if (outcome.ok()) listener_.OnSetupEvent(kGroup, kTaskSetup, *outcome);
        Finish(kGroup, kSetupFailure, "previous disk: ", outcome.status());
      });
  return false;
}

// A task that started earlier could neither resolve nor reach its peers.
bool AllocSetup::PrepareMesh() {
  awaits_view_ = jobs::UsesMesh(assignment().job().groups(0)) &&
                 !group_.network.has_value() &&
                 !context_.agent.IsInMesh(assignment().id());
  return !awaits_view_;
}

bool AllocSetup::PrepareNetwork(int task, std::optional<NetworkSpec> spec) {
  if (!spec.has_value() || ProgressOf(task).network.has_value()) return true;
  ProgressOf(task).busy = may_have_networks_ = true;
  context_.outside.networks->Acquire(
      NetworkIdOf(task), *std::move(spec),
      [this, task](const absl::StatusOr<TaskNetwork>& network) {
        if (network.ok()) ProgressOf(task).network = *network;
        Finish(task, kSetupFailure, "network: ", network.status());
      });
  return false;
}

bool AllocSetup::PrepareUploads(int task) {
  if (record_.tasks(task).has_uploads() ||
      assignment().job().groups(0).tasks(task).uploads().empty()) {
    return true;
  }
  listener_.OnSetupEvent(task, kTaskSetup,
                         "Downloading the uploaded files and images");
  tasks_[task].busy = true;
  tasks_[task].uploads = std::make_unique<UploadTransfer>(
      context_, assignment(), task, [this, task](const absl::Status& status) {
        tasks_[task].uploads.reset();
        record_.mutable_tasks(task)->set_has_uploads(status.ok());
        Finish(task, kSetupFailure, "uploads: ", status);
      });
  return false;
}

bool AllocSetup::PrepareArtifacts(int task) {
  const TaskContext context = ContextOf(task);
  const int next = static_cast<int>(record_.tasks(task).artifacts_fetched());
  if (next >= context.task.artifacts_size()) return true;
  auto spec = ArtifactSpecOf(context, context.task.artifacts(next));
  if (!spec.ok()) {
    FailSoon(task, kArtifactFailure, spec.status());
    return false;
  }
  if (next == 0) {
    listener_.OnSetupEvent(task, "Downloading Artifacts",
                           "Client is downloading artifacts");
  }
  tasks_[task].busy = true;
  context_.outside.storage->Fetch(
      assignment().id(), context.task.name(), *std::move(spec),
      [this, task, next](const absl::Status& status) {
        if (status.ok())
          record_.mutable_tasks(task)->set_artifacts_fetched(next + 1);
        Finish(task, kArtifactFailure, "", status);
      });
  return false;
}

bool AllocSetup::ReadSources(int task) {
  Progress& progress = tasks_[task];
  const jobs::Task& spec = assignment().job().groups(0).tasks(task);
  for (int i = 0; i < spec.templates_size() && !progress.busy; ++i) {
    const std::string& source = spec.templates(i).source();
    if (source.empty() || progress.sources.contains(i)) continue;
    const TaskContext context = ContextOf(task);
    const auto path =
        context.RelativePath(context.VariablesWithEnv().Replace(source));
    const std::string step = absl::StrCat("template source ", source, ": ");
    if (!path.ok()) {
      FailSoon(task, "Template",
               absl::InvalidArgumentError(
                   absl::StrCat(step, path.status().message())));
    } else if (*path == "local/" + spec.payload_file()) {
      // The payload's file is only written when the process starts.
      progress.sources[i] = assignment().job().payload();
    } else {
      progress.busy = true;
      context_.outside.storage->ReadFile(
          assignment().id(), spec.name(), *path, jobs::kJobBytesMax,
          [this, task, i, step](const absl::StatusOr<std::string>& text) {
            if (text.ok()) tasks_[task].sources[i] = *text;
            Finish(task, "Template", step, text.status());
          });
    }
  }
  return !progress.busy;
}

// Calls on networks take effect in order, so a later task that publishes the
// same port need not wait for the release.
void AllocSetup::Release(int task) {
  Progress& progress = tasks_[task];
  if (std::exchange(progress.released, true)) return;
  progress.sources.clear();
  if (progress.uploads != nullptr) progress.uploads->Cancel();
  const NetworkId id = NetworkIdOf(task);
  if (progress.busy)
    context_.outside.storage->CancelFetch(id.allocation, id.task);
  if (may_have_networks_ && OwnNetworkOf(ContextOf(task)).has_value()) {
    context_.outside.networks->Release(id, [] {});
  }
}

void AllocSetup::Reset(int task) {
  Progress& progress = tasks_[task];
  if (std::exchange(progress.released, false)) progress.network.reset();
}

void AllocSetup::ReleaseAll() {
  if (transfer_ != nullptr) transfer_->Cancel();
  if (IsBusy() || !may_have_networks_) return;
  group_.busy = true;
  group_.network.reset();
  for (Progress& progress : tasks_) progress.network.reset();
  context_.outside.networks->Release(NetworkIdOf(kGroup), [this] {
    group_.busy = may_have_networks_ = false;
    listener_.OnSetupStep();
  });
}

}  // namespace jaco::agent
