#include "jaco/cmd/daemon/facts_monitor.h"

#include <unistd.h>

#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/agent/host/host_view.h"
#include "jaco/agent/network/posix_task_networks.h"
#include "jaco/agent/supervisor/isolation_trial.h"
#include "jaco/agent/volumes/mount_notes.h"
#include "jaco/cluster/membership/own_zone.h"
#include "jaco/cmd/daemon/agent_dir.h"
#include "jaco/cmd/daemon/agent_facts.h"
#include "jaco/cmd/daemon/node_devices.h"
#include "jaco/env/posix/posix_file_system.h"

namespace jaco::cmd {
namespace {

constexpr Duration kFactsInterval = Seconds(5);
// Testing a feature may start processes, so it is retried only once a minute.
constexpr uint64_t kRefreshesPerTrial = 12;

absl::Status TestIsolation(const FactsMonitor::Parts& parts,
                           const agent::PosixProcessesOptions& tasks) {
  if (parts.config->agent.exec) return agent::TryIsolation(tasks, parts.logger);
  return absl::FailedPreconditionError("the setting agent_exec is false");
}

absl::StatusOr<std::string> TestMesh(const Config& config) {
  if (config.agent.mesh) return agent::CheckMeshSupport(NetworkOf(config));
  return absl::FailedPreconditionError("the setting agent_mesh is false");
}

// Keeps the first error, because a text that varies would change the facts.
void RetryMissingFeatures(const FactsMonitor::Parts& parts,
                          const agent::PosixProcessesOptions& tasks,
                          Machine* machine) {
  if (!machine->isolation.ok() && TestIsolation(parts, tasks).ok()) {
    machine->isolation = absl::OkStatus();
  }
  if (!machine->mesh_key.ok()) {
    auto key = TestMesh(*parts.config);
    if (key.ok()) machine->mesh_key = std::move(key);
  }
  if (!machine->bridge.ok()) {
    machine->bridge = agent::CheckBridgeSupport(NetworkOf(*parts.config));
  }
}

// The server reports a file that cannot be read.
void ReadRackId(env::FileSystem& files, const Config& config,
                Machine* machine) {
  const auto rack_id = server::LoadRackId(files, config.data_dir);
  if (rack_id.ok()) machine->rack_id = *rack_id;
}

void LogDeviceErrors(const Machine& machine, Logger* logger) {
  for (const std::string& error : machine.device_errors) {
    logger->Write(LogLevel::kWarning, "agent", "devices: " + error);
  }
}

}  // namespace

FactsMonitor::FactsMonitor(
    const Parts& parts, agent::PosixProcessesOptions tasks, Machine machine,
    absl::AnyInvocable<void(const jobs::HostFacts&)> changed)
    : parts_(parts),
      tasks_(std::move(tasks)),
      machine_(std::move(machine)),
      changed_(std::move(changed)) {
  machine_.isolation = TestIsolation(parts_, tasks_);
  machine_.bridge = agent::CheckBridgeSupport(NetworkOf(*parts_.config));
  machine_.bridge_address = agent::BridgeAddress(NetworkOf(*parts_.config));
  machine_.mesh_key = TestMesh(*parts_.config);
  FindNodeDevices(&machine_);
  env::PosixFileSystem files;
  ReadRackId(files, *parts_.config, &machine_);
  LogDeviceErrors(machine_, parts_.logger);
  machine_.has_volumes_in_data_dir = HasVolumesInDataDirectory(*parts_.config);
  machine_.volume_disk = agent::CheckDiskOfVolumes(StorageOf(*parts_.config));
  facts_ = FactsOf(*parts_.config, machine_);
  LogLimitations();
  parts_.loop->After(kFactsInterval, [this] { Refresh(); });
}

void FactsMonitor::ReplaceMeshKey() {
  unlink((tasks_.root + "/mesh.key").c_str());
  needs_mesh_key_ = true;
}

void FactsMonitor::LogLimitations() const {
  const auto log = [this](LogLevel level, const auto&... pieces) {
    parts_.logger->Write(level, "agent", absl::StrCat(pieces...));
  };
  for (const auto& [name, volume] : parts_.config->agent.host_volumes) {
    if (access(volume.path.c_str(), F_OK) == 0) continue;
    log(LogLevel::kWarning, "the path ", volume.path, " of the host volume ",
        name, " does not exist");
  }
  if (!machine_.bridge.ok()) {
    log(LogLevel::kInfo,
        "bridge networks are unavailable: ", machine_.bridge.message());
  }
  if (!machine_.mesh_key.ok()) {
    log(LogLevel::kInfo,
        "the mesh is unavailable: ", machine_.mesh_key.status().message());
  }
  if (!machine_.isolation.ok()) {
    return log(LogLevel::kInfo,
               "task isolation is unavailable: ", machine_.isolation.message());
  }
  for (const std::string& file : PrivateFilesOf(*parts_.config)) {
    if (agent::HiddenPathsFor(file).lasts) continue;
    log(LogLevel::kWarning, "isolated tasks will be able to read ", file,
        " if the file is replaced: move it to /etc/jaco");
  }
}

void FactsMonitor::Refresh() {
  const auto machine = std::make_shared<Machine>(machine_);
  const bool retries = ++refreshes_ % kRefreshesPerTrial == 0;
  parts_.disk->Submit(
      env::Lane::kCompute,
      [machine, retries, needs_key = std::exchange(needs_mesh_key_, false),
       parts = parts_, tasks = tasks_](env::FileSystem& files) {
        *machine =
            Remeasured(*machine, MeasureMachine(*parts.host, tasks.root));
        machine->bridge_address =
            agent::BridgeAddress(NetworkOf(*parts.config));
        ReadRackId(files, *parts.config, machine.get());
        machine->volume_disk =
            agent::CheckDiskOfVolumes(StorageOf(*parts.config));
        if (needs_key) machine->mesh_key = TestMesh(*parts.config);
        if (retries) RetryMissingFeatures(parts, tasks, machine.get());
        if (retries) FindNodeDevices(machine.get());
        return absl::OkStatus();
      },
      [this, machine](const absl::Status&) { Update(std::move(*machine)); });
}

void FactsMonitor::Update(Machine machine) {
  parts_.loop->After(kFactsInterval, [this] { Refresh(); });
  if (machine.device_errors != machine_.device_errors) {
    LogDeviceErrors(machine, parts_.logger);
  }
  machine_ = std::move(machine);
  jobs::HostFacts facts = FactsOf(*parts_.config, machine_, facts_);
  if (facts.SerializeAsString() == facts_.SerializeAsString()) return;
  facts_ = std::move(facts);
  parts_.logger->Write(
      LogLevel::kInfo, "agent",
      absl::StrCat("the node's attributes have changed; its address is ",
                   facts_.address()));
  changed_(facts_);
}

}  // namespace jaco::cmd
