#include "jaco/cmd/daemon/node_devices.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "jaco/agent/container/cdi_registry.h"
#include "jaco/agent/host/host_tool.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/limits.h"

namespace jaco::cmd {
namespace {

constexpr size_t kDeviceFactsBytesMax = jobs::kHostFactsBytesMax / 2;
constexpr char kNvidiaGpuPrefix[] = "nvidia.com/gpu=";

using DeviceProperties = std::map<std::string, std::string>;

// Returns what NVIDIA's specs do not say about its GPUs, by CDI name.
std::map<std::string, DeviceProperties> QueryNvidiaGpus(
    std::vector<std::string>& errors) {
  const auto table = agent::RunTool(
      {"timeout", "--signal=KILL", "10", "nvidia-smi", "--format=csv,noheader",
       "--query-gpu=index,uuid,name,memory.total,driver_version"});
  std::map<std::string, DeviceProperties> gpus;
  if (!table.ok()) {
    errors.push_back(
        absl::StrCat("nvidia-smi did not report the models of the GPUs: ",
                     table.status().message()));
    return gpus;
  }
  for (const absl::string_view line : absl::StrSplit(*table, '\n')) {
    const std::vector<std::string> cells = absl::StrSplit(line, ", ");
    if (cells.size() != 5) continue;
    for (const std::string& id : {cells[0], cells[1]}) {
      gpus[kNvidiaGpuPrefix + id] = {{"model", cells[2]},
                                     {"memory", cells[3]},
                                     {"driver_version", cells[4]}};
    }
  }
  return gpus;
}

// Returns the group of a CDI name, without instances.
jobs::DeviceGroup DeviceGroupOf(const std::string& name,
                                const DeviceProperties& properties) {
  const std::vector<std::string> parts =
      absl::StrSplit(name, absl::ByAnyChar("/="));
  const std::string domain = parts[0].substr(0, parts[0].rfind('.'));
  jobs::DeviceGroup group;
  group.set_vendor(domain.substr(domain.rfind('.') + 1));
  group.set_type(parts[1]);
  for (const auto& [key, value] : properties) {
    if (!std::ranges::all_of(key + value, absl::ascii_isprint)) continue;
    if (key == "model") {
      group.set_model(value);
    } else {
      jobs::SetValue(key, value, group.mutable_attributes());
    }
  }
  return group;
}

}  // namespace

void FindNodeDevices(Machine* machine) {
  const agent::CdiRegistry registry;
  machine->devices.Clear();
  machine->device_errors = registry.errors();
  const std::vector<std::string> names = registry.Instances();
  std::map<std::string, DeviceProperties> queried;
  if (std::ranges::any_of(names, [](const std::string& name) {
        return name.starts_with(kNvidiaGpuPrefix);
      })) {
    queried = QueryNvidiaGpus(machine->device_errors);
  }
  std::map<std::string, jobs::DeviceGroup> groups;
  size_t bytes = 0;
  for (const std::string& name : names) {
    DeviceProperties properties = registry.Device(name).annotations;
    properties.merge(queried[name]);
    const jobs::DeviceGroup group = DeviceGroupOf(name, properties);
    const std::string key = group.SerializeAsString();
    bytes += name.size() + (groups.contains(key) ? 0 : key.size());
    if (bytes > kDeviceFactsBytesMax) {
      machine->device_errors.push_back(
          name +
          " and later devices are not offered, because the "
          "names and attributes exceed 8 KiB");
      break;
    }
    groups.try_emplace(key, group).first->second.add_instances(name);
  }
  for (const auto& [key, group] : groups) *machine->devices.Add() = group;
}

}  // namespace jaco::cmd
