#include "jaco/app/config/node_facts.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "jaco/app/config/settings_jobs.h"
#include "jaco/app/config/subnet.h"
#include "jaco/base/host_port.h"
#include "jaco/base/version.h"
#include "jaco/fsm/feature.h"
#include "jaco/jobs/model/agent_region.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/volume_disk.h"
#include "jaco/jobs/model/zone.h"
#include "jaco/net/api/host_names.h"
#include "jaco/server/node/advertise_address.h"

namespace jaco::cmd {
namespace {

constexpr size_t kAttributeBytesMax = 256;
constexpr int64_t kMhzWhenUnknown = 1000;
// Virtual arm64 machines commonly hide their frequency. This is the low end of
// what server cores run at.
constexpr int64_t kArm64MhzWhenUnknown = 2000;
// The CPU frequency is rounded to this step, because the kernel's measurement
// differs slightly between boots.
constexpr int64_t kMhzStep = 100;

// Returns the value in the first line of the form `key` `sign` VALUE, without
// quotes.
std::string ValueOfLine(absl::string_view text, absl::string_view key,
                        char sign) {
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    const std::pair<absl::string_view, absl::string_view> parts =
        absl::StrSplit(line, absl::MaxSplits(sign, 1));
    if (absl::StripAsciiWhitespace(parts.first) != key) continue;
    const absl::string_view value = absl::StripAsciiWhitespace(parts.second);
    return std::string(absl::StripSuffix(absl::StripPrefix(value, "\""), "\""));
  }
  return "";
}

// Returns the frequency of one core, if the kernel reports it.
std::optional<int64_t> ReportedMhz(const Machine& machine) {
  int64_t number = 0;
  if (absl::SimpleAtoi(machine.cpu_khz_max, &number) && number >= 1000) {
    return number / 1000;
  }
  const std::string mhz = ValueOfLine(machine.cpu_info, "cpu MHz", ':');
  if (absl::SimpleAtoi(mhz.substr(0, mhz.find('.')), &number) &&
      number >= kMhzStep) {
    return (number + kMhzStep / 2) / kMhzStep * kMhzStep;
  }
  return std::nullopt;
}

// Returns the capacity that one core offers to tasks. Hard limits use CoreMhz,
// because a higher guess there would give running tasks less CPU time.
int64_t OfferedCoreMhz(const Machine& machine) {
  return ReportedMhz(machine).value_or(machine.architecture == "aarch64"
                                           ? kArm64MhzWhenUnknown
                                           : kMhzWhenUnknown);
}

// Returns Go's name for the architecture, which is the name that job files use.
std::string CpuArchitecture(const std::string& name) {
  if (name == "x86_64") return "amd64";
  return name == "aarch64" ? "arm64" : name;
}

// Chooses between the `previous` address and the `best` one of `present`,
// either of which may be empty. IPv6 is often configured before IPv4, so it
// gives way.
std::string StableAddress(const std::string& previous, const std::string& best,
                          const std::vector<env::HostAddress>& present) {
  const bool remains = std::ranges::any_of(present, [&](const auto& at) {
    return at.address == previous && (!at.ipv6 || absl::StrContains(best, ':'));
  });
  return remains || best.empty() ? previous : best;
}

// Returns the IP address that the node reports. Host names are not resolved,
// because their addresses may change.
std::string AddressOfHost(const Config& config, const Machine& machine,
                          const std::string& previous) {
  std::string loopback;
  for (const std::string& said :
       {config.advertise, config.advertise_api, config.advertise_peers,
        config.listen_addr, config.cluster_addr}) {
    const auto parsed = ParseHostPort(said);
    const std::string host = parsed.ok() ? parsed->host : said;
    if (!IsAddress(host) || IsAnyAddress(host)) continue;
    if (!IsLoopbackAddress(host)) return CanonicalHost(host);
    if (loopback.empty()) loopback = CanonicalHost(host);
  }
  if (!loopback.empty()) return loopback;
  std::vector<std::string> near;
  for (const std::string& address : config.agent.servers.empty()
                                        ? config.retry_join
                                        : config.agent.servers) {
    const std::string host = server::HostOf(address);
    if (IsAddress(host)) near.push_back(host);
  }
  const std::string outward = StableAddress(
      IsLoopbackAddress(previous) ? "" : previous,
      server::BestExternalAddress(machine.facts.addresses, /*ipv6=*/true, near),
      machine.facts.addresses);
  return outward.empty() ? "127.0.0.1" : outward;
}

// Truncates `value` and keeps only printable ASCII, so that text from the
// system is valid in a protobuf message.
std::string FactText(absl::string_view value) {
  std::string text(value.substr(0, kAttributeBytesMax));
  std::erase_if(text, [](char c) { return !absl::ascii_isprint(c); });
  return text;
}

void SetAttribute(absl::string_view key, const absl::AlphaNum& value,
                  jobs::HostFacts* facts) {
  const std::string text = FactText(value.Piece());
  if (!text.empty()) jobs::SetValue(key, text, facts->mutable_attributes());
}

void AddAttributes(const Machine& machine, jobs::HostFacts* facts) {
  const auto set = [facts](absl::string_view key, const absl::AlphaNum& value) {
    SetAttribute(key, value, facts);
  };
  set("kernel.name", "linux");
  set("kernel.version", machine.kernel_version);
  set("kernel.arch", machine.architecture);
  set("os.name", ValueOfLine(machine.os_release, "ID", '='));
  set("os.version", ValueOfLine(machine.os_release, "VERSION_ID", '='));
  set("os.signals", jobs::kSignals);
  set("cpu.arch", CpuArchitecture(machine.architecture));
  set("cpu.modelname", ValueOfLine(machine.cpu_info, "model name", ':'));
  set("cpu.frequency", OfferedCoreMhz(machine));
  set("cpu.numcores", facts->cores());
  set("cpu.totalcompute", facts->capacity().cpu_mhz());
  set("cpu.usablecompute", facts->capacity().cpu_mhz());
  set("cpu.reservablecores", facts->cores());
  set("memory.totalbytes", machine.facts.memory_bytes);
  set("unique.hostname", machine.host_name);
  set("unique.network.ip-address", facts->address());
  set("unique.storage.volume", machine.storage_device);
  set("unique.storage.bytestotal", machine.facts.storage_bytes);
  set("nomad.version", kVersion);
  set(jobs::kKnowsServices, "true");
}

void AddFeatures(const AgentConfig& agent, const Machine& machine,
                 jobs::HostFacts* facts) {
  if (agent.raw_exec) SetAttribute("driver.raw_exec", "1", facts);
  for (const char* key : {"driver.exec", "driver.docker", "driver.podman"}) {
    SetAttribute(key, machine.isolation.ok() ? "1" : "0", facts);
  }
  SetAttribute(jobs::kIsolationUnavailable, machine.isolation.message(), facts);
  SetAttribute("unique.bridge_unavailable", machine.bridge.message(), facts);
  if (machine.bridge.ok()) {
    SetAttribute("driver.docker.bridge_ip", machine.bridge_address, facts);
  }
  SetAttribute(jobs::kAgentLevel, static_cast<int>(fsm::Feature::kDataSafety),
               facts);
  const std::pair<absl::string_view, bool> features[] = {
      {jobs::kAllowsHostPaths, agent.allow_host_paths},
      {jobs::kAllowsPrivileged, agent.allow_privileged},
      {"driver.docker.volumes.enabled", agent.allow_host_paths},
      {"driver.docker.privileged.enabled", agent.allow_privileged},
      {jobs::kHasBridge, machine.bridge.ok()},
      {jobs::kHasConsulCatalog, !agent.consul_catalog.empty()},
      {jobs::kHasVault, !agent.vault_address.empty()}};
  for (const auto& [key, is_present] : features) {
    if (is_present) SetAttribute(key, "true", facts);
  }
}

void AddMesh(const AgentConfig& agent, const Machine& machine,
             jobs::HostFacts* facts) {
  jobs::MeshFacts& mesh = *facts->mutable_mesh();
  if (!machine.mesh_key.ok()) {
    return mesh.set_unavailable(FactText(machine.mesh_key.status().message()));
  }
  mesh.set_public_key(*machine.mesh_key);
  mesh.set_endpoint(agent.mesh_endpoint.empty()
                        ? JoinHostPort(facts->address(),
                                       static_cast<uint16_t>(agent.mesh_port))
                        : agent.mesh_endpoint);
  if (!agent.ingress) return;
  mesh.set_ingress(true);
  mesh.add_route_ports(static_cast<uint32_t>(agent.ingress_http_port));
  mesh.add_route_ports(static_cast<uint32_t>(agent.ingress_https_port));
}

void AddStaticVolumes(const AgentConfig& agent, jobs::HostFacts* facts) {
  for (const auto& [name, given] : agent.host_volumes) {
    jobs::StaticVolume& volume = *facts->add_volumes();
    volume.set_name(name);
    volume.set_path(given.path);
    volume.set_read_only(given.read_only);
  }
}

// Returns an address in a subnet or on an interface, preferably IPv4.
std::string AddressIn(const std::string& where, const Machine& machine) {
  const auto subnet = ParseSubnet(where);
  const Subnet link_local = {"fe80::", 10};
  std::string ipv6;
  for (const env::HostAddress& at : machine.facts.addresses) {
    if (subnet ? !subnet->Contains(at.address) : at.interface != where)
      continue;
    if (!at.ipv6) return at.address;
    if (ipv6.empty() && !link_local.Contains(at.address)) ipv6 = at.address;
  }
  return ipv6;
}

// Returns loopback while the interface has never had an address, so that the
// ports of tasks are not opened on another network.
std::string AddressOfInterface(const std::string& name, const Machine& machine,
                               const std::string& previous) {
  std::vector<env::HostAddress> own = machine.facts.addresses;
  std::erase_if(own, [&name](const auto& at) { return at.interface != name; });
  const std::string address =
      StableAddress(previous, AddressIn(name, machine), own);
  return address.empty() ? "127.0.0.1" : address;
}

void SubtractReserved(const AgentConfig& agent, jobs::Resources* capacity) {
  const auto rest = [](uint64_t total, int64_t reserved) {
    return static_cast<uint64_t>(
        std::max<int64_t>(static_cast<int64_t>(total) - reserved, 1));
  };
  capacity->set_cpu_mhz(rest(capacity->cpu_mhz(), agent.reserved_cpu_mhz));
  capacity->set_memory_mb(
      rest(capacity->memory_mb(), agent.reserved_memory_mb));
  capacity->set_disk_mb(rest(capacity->disk_mb(), agent.reserved_disk_mb));
}

void AddHostNetworks(const AgentConfig& agent, const Machine& machine,
                     const jobs::HostFacts& previous, jobs::HostFacts* facts) {
  for (const auto& [name, where] : agent.host_networks) {
    const jobs::HostNetwork* const known =
        jobs::FindHostNetwork(previous, name);
    const std::string address =
        StableAddress(known == nullptr ? "" : known->address(),
                      AddressIn(where, machine), machine.facts.addresses);
    if (address.empty()) continue;
    jobs::HostNetwork& network = *facts->add_networks();
    network.set_name(name);
    network.set_address(address);
  }
}

// The size of a ZFS file system or of a virtual machine's memory varies
// slightly.
uint64_t StableSize(uint64_t known, uint64_t measured) {
  const uint64_t change = std::max(known, measured) - std::min(known, measured);
  return measured == 0 || change < known / 20 ? known : measured;
}

int64_t GivenOr(int64_t given, uint64_t measured) {
  constexpr uint64_t kMeasuredMax = 1'000'000'000;
  return given != 0 ? given
                    : static_cast<int64_t>(
                          std::clamp<uint64_t>(measured, 1, kMeasuredMax));
}

}  // namespace

int64_t CoreMhz(const Machine& machine) {
  return ReportedMhz(machine).value_or(kMhzWhenUnknown);
}

Machine Remeasured(const Machine& known, Machine measured) {
  env::HostFacts& facts = measured.facts;
  facts.memory_bytes = StableSize(known.facts.memory_bytes, facts.memory_bytes);
  facts.storage_bytes =
      StableSize(known.facts.storage_bytes, facts.storage_bytes);
  measured.cpu_info = known.cpu_info;
  measured.cpu_khz_max = known.cpu_khz_max;
  measured.isolation = known.isolation;
  measured.bridge = known.bridge;
  measured.mesh_key = known.mesh_key;
  measured.devices = known.devices;
  measured.device_errors = known.device_errors;
  measured.rack_id = known.rack_id;
  measured.has_volumes_in_data_dir = known.has_volumes_in_data_dir;
  return measured;
}

jobs::HostFacts FactsOf(const Config& config, const Machine& machine,
                        const jobs::HostFacts& previous) {
  const AgentConfig& agent = config.agent;
  jobs::HostFacts facts;
  facts.set_name(config.node_name);
  facts.set_datacenter(agent.datacenter);
  facts.set_node_class(agent.node_class);
  if (agent.node_pool != jobs::kDefaultPool) {
    facts.set_node_pool(agent.node_pool);
  }
  facts.set_address(agent.network_interface.empty()
                        ? AddressOfHost(config, machine, previous.address())
                        : AddressOfInterface(agent.network_interface, machine,
                                             previous.address()));
  facts.set_cores(std::max(machine.facts.cores, 1u));
  jobs::Resources& capacity = *facts.mutable_capacity();
  capacity.set_cpu_mhz(
      GivenOr(agent.cpu_mhz, facts.cores() * OfferedCoreMhz(machine)));
  capacity.set_memory_mb(
      GivenOr(agent.memory_mb, machine.facts.memory_bytes >> 20));
  capacity.set_disk_mb(
      GivenOr(agent.disk_mb, machine.facts.storage_bytes >> 20));
  SubtractReserved(agent, &capacity);
  AddAttributes(machine, &facts);
  AddFeatures(agent, machine, &facts);
  AddMesh(agent, machine, &facts);
  SetAttribute(jobs::kZoneAttribute,
               absl::AsciiStrToLower(config.redundancy_zone.empty()
                                         ? machine.rack_id
                                         : config.redundancy_zone),
               &facts);
  if (!agent.servers.empty())
    SetAttribute(jobs::kRegionAttribute, config.region, &facts);
  const std::string volume_dir = VolumeDirectoryOf(config);
  SetAttribute("unique.storage.volume_dir", volume_dir, &facts);
  if (machine.has_volumes_in_data_dir)
    SetAttribute("unique.storage.volumes_in_data_dir", "true", &facts);
  SetAttribute(jobs::kVolumeDiskError, machine.volume_disk.message(), &facts);
  AddStaticVolumes(agent, &facts);
  *facts.mutable_devices() = machine.devices;
  AddHostNetworks(agent, machine, previous, &facts);
  for (const auto& [key, value] : agent.meta) {
    jobs::SetValue(key, value, facts.mutable_meta());
  }
  return facts;
}

}  // namespace jaco::cmd
