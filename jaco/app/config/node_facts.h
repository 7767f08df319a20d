// Derives the attributes and capacity of a node from its machine and settings.

#ifndef JACO_APP_CONFIG_NODE_FACTS_H_
#define JACO_APP_CONFIG_NODE_FACTS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/app/config/config.h"
#include "jaco/env/host.h"
#include "jaco/jobs/model/devices.h"
#include "jaco/jobs/model/rows.pb.h"

namespace jaco::cmd {

// The measured properties of a host. Values that vary between starts, such as
// free disk space or the current CPU frequency, are left out.
struct Machine {
  env::HostFacts facts;
  std::string host_name;
  std::string kernel_version;
  std::string architecture;  // As reported by uname.
  std::string os_release;    // The contents of /etc/os-release.
  std::string cpu_info;      // The first part of /proc/cpuinfo.
  // The contents of cpufreq's cpuinfo_max_freq; empty if the file is missing.
  std::string cpu_khz_max;
  std::string storage_device = {};  // The device with the agent's directory.
  // Whether tasks can be isolated, and whether they can use a bridge network.
  // MeasureMachine does not set these fields.
  absl::Status isolation;
  absl::Status bridge;
  std::string bridge_address = {};
  // The node's public WireGuard key, or why the node cannot join the mesh.
  absl::StatusOr<std::string> mesh_key = std::string();
  // MeasureMachine does not look for devices either.
  jobs::DeviceGroups devices;
  std::vector<std::string> device_errors;
  // The zone that a server on this host got through the bootstrap API.
  // MeasureMachine does not set it.
  std::string rack_id = {};
  bool has_volumes_in_data_dir = false;  // MeasureMachine does not set it.
  // An error while the disk of the volumes is not mounted. MeasureMachine does
  // not set it.
  absl::Status volume_disk = absl::OkStatus();
};

// Returns the node attributes and capacity that the agent reports to the
// servers. A detected address of `previous` is kept if possible, because a new
// address restarts tasks.
jobs::HostFacts FactsOf(const Config& config, const Machine& machine,
                        const jobs::HostFacts& previous = {});

// Returns `measured`, with the values of `known` that only fluctuate or that
// MeasureMachine does not set. Every change of the facts costs a log entry.
Machine Remeasured(const Machine& known, Machine measured);

// Returns the frequency of one core.
int64_t CoreMhz(const Machine& machine);

}  // namespace jaco::cmd

#endif  // JACO_APP_CONFIG_NODE_FACTS_H_
