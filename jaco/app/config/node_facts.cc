#include "jaco/app/config/node_facts.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "jaco/base/host_port.h"
#include "jaco/base/version.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/net/api/host_names.h"
#include "jaco/server/node/advertise_address.h"

namespace jaco::cmd {
namespace {

constexpr size_t kAttributeBytesMax = 256;
constexpr int64_t kMhzWhenUnknown = 1000;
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

// Returns Go's name for the architecture, which is the name that job files use.
std::string CpuArchitecture(const std::string& name) {
  if (name == "x86_64") return "amd64";
  return name == "aarch64" ? "arm64" : name;
}

// Returns the IP address that the node reports. Host names are not resolved,
// because their addresses may change.
std::string AddressOfHost(const Config& config, const Machine& machine) {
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
  for (const std::string& address : config.agent.servers) {
    const std::string host = server::HostOf(address);
    if (IsAddress(host)) near.push_back(host);
  }
  const std::string outward =
      server::BestExternalAddress(machine.facts.addresses, /*ipv6=*/true, near);
  return outward.empty() ? "127.0.0.1" : outward;
}

// Sets a node attribute. Truncates the value and keeps only printable ASCII, so
// that text from the system is valid in a protobuf message.
void SetAttribute(absl::string_view key, const absl::AlphaNum& value,
                  jobs::HostFacts* facts) {
  std::string text(value.Piece().substr(0, kAttributeBytesMax));
  std::erase_if(text, [](char c) { return !absl::ascii_isprint(c); });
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
  set("cpu.frequency", CoreMhz(machine));
  set("cpu.numcores", facts->cores());
  set("cpu.totalcompute", facts->capacity().cpu_mhz());
  set("memory.totalbytes", machine.facts.memory_bytes);
  set("unique.hostname", machine.host_name);
  set("unique.network.ip-address", facts->address());
  set("unique.storage.bytestotal", machine.facts.storage_bytes);
  set("nomad.version", kVersion);
  set(jobs::kKnowsServices, "true");
}

int64_t GivenOr(int64_t given, uint64_t measured) {
  constexpr uint64_t kMeasuredMax = 1'000'000'000;
  return given != 0 ? given
                    : static_cast<int64_t>(
                          std::clamp<uint64_t>(measured, 1, kMeasuredMax));
}

}  // namespace

int64_t CoreMhz(const Machine& machine) {
  int64_t number = 0;
  if (absl::SimpleAtoi(machine.cpu_khz_max, &number) && number >= 1000) {
    return number / 1000;
  }
  const std::string mhz = ValueOfLine(machine.cpu_info, "cpu MHz", ':');
  if (absl::SimpleAtoi(mhz.substr(0, mhz.find('.')), &number) &&
      number >= kMhzStep) {
    return (number + kMhzStep / 2) / kMhzStep * kMhzStep;
  }
  return kMhzWhenUnknown;
}

jobs::HostFacts FactsOf(const Config& config, const Machine& machine) {
  const AgentConfig& agent = config.agent;
  jobs::HostFacts facts;
  facts.set_name(config.node_name);
  facts.set_datacenter(agent.datacenter);
  facts.set_node_class(agent.node_class);
  facts.set_address(AddressOfHost(config, machine));
  facts.set_cores(std::max(machine.facts.cores, 1u));
  jobs::Resources& capacity = *facts.mutable_capacity();
  capacity.set_cpu_mhz(
      GivenOr(agent.cpu_mhz, facts.cores() * CoreMhz(machine)));
  capacity.set_memory_mb(
      GivenOr(agent.memory_mb, machine.facts.memory_bytes >> 20));
  capacity.set_disk_mb(
      GivenOr(agent.disk_mb, machine.facts.storage_bytes >> 20));
  AddAttributes(machine, &facts);
  if (agent.raw_exec) SetAttribute("driver.raw_exec", "1", &facts);
  SetAttribute("driver.exec", machine.isolation.ok() ? "1" : "0", &facts);
  SetAttribute(jobs::kIsolationUnavailable, machine.isolation.message(),
               &facts);
  for (const auto& [key, value] : agent.meta) {
    jobs::SetValue(key, value, facts.mutable_meta());
  }
  return facts;
}

}  // namespace jaco::cmd
