#include "jaco/agent/network/bridge/network_record.h"

#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "jaco/agent/network/bridge/subnet.h"

namespace jaco::agent {
namespace {

// A record has a line for the network, three more if it is in the mesh, and one
// for each port. Their fields are escaped as in C and separated by tabs.
std::vector<std::string> RecordFields(absl::string_view line) {
  std::vector<std::string> fields;
  for (const absl::string_view field : absl::StrSplit(line, '\t')) {
    if (!absl::CUnescape(field, &fields.emplace_back())) return {};
  }
  return fields;
}

std::optional<PortMapping> DecodePortMapping(absl::string_view line) {
  const std::vector<std::string> fields = RecordFields(line);
  uint32_t port = 0, to = 0;
  if (fields.size() < 4 || !ParseIpv4(fields[1]) ||
      !absl::SimpleAtoi(fields[2], &port) ||
      !absl::SimpleAtoi(fields[3], &to) || port > UINT16_MAX ||
      to > UINT16_MAX) {
    return std::nullopt;
  }
  return PortMapping{fields[0], fields[1], static_cast<uint16_t>(port),
                     static_cast<uint16_t>(to)};
}

std::string EncodeMeshSpec(const MeshSpec& mesh) {
  std::string text = absl::StrCat("\n", absl::CEscape(mesh.address), "\t",
                                  absl::CEscape(mesh.job), "\t",
                                  mesh.internal ? "internal" : "");
  for (const std::string& network : mesh.networks) {
    absl::StrAppend(&text, "\t", absl::CEscape(network));
  }
  text += "\ndns";
  for (const std::string& server : mesh.dns_servers) {
    absl::StrAppend(&text, "\t", absl::CEscape(server));
  }
  text += "\ngateways";
  for (const std::string& gateway : mesh.gateways) {
    absl::StrAppend(&text, "\t", absl::CEscape(gateway));
  }
  return text;
}

bool DecodeMeshSpec(const std::vector<absl::string_view>& lines,
                    MeshSpec& mesh) {
  if (lines.size() < 4) return false;
  const std::vector<std::string> fields = RecordFields(lines[1]);
  const std::vector<std::string> dns = RecordFields(lines[2]);
  const std::vector<std::string> gateways = RecordFields(lines[3]);
  if (fields.size() < 3 || dns.empty() || gateways.empty()) return false;
  mesh = {
      .address = fields[0], .job = fields[1], .internal = !fields[2].empty()};
  mesh.networks.assign(fields.begin() + 3, fields.end());
  mesh.dns_servers.assign(dns.begin() + 1, dns.end());
  mesh.gateways.assign(gateways.begin() + 1, gateways.end());
  return true;
}

}  // namespace

NetworkRecords RecordsWithMode(const NetworkRecords& records,
                               NetworkSpec::Mode mode) {
  NetworkRecords selected;
  for (const auto& [id, record] : records) {
    if (record.spec.mode == mode) selected.emplace(id, record);
  }
  return selected;
}

std::string EncodeNetworkRecord(const NetworkRecord& record) {
  std::string text = absl::StrCat(
      absl::CEscape(record.id.allocation), "\t", absl::CEscape(record.id.task),
      "\t", absl::CEscape(record.spec.job_namespace), "\t",
      absl::CEscape(record.link), "\t", static_cast<int>(record.spec.mode),
      "\t", record.inode, "\t", record.address);
  if (!record.spec.name.empty()) {
    absl::StrAppend(&text, "\t", absl::CEscape(record.spec.name));
    for (const std::string& alias : record.spec.aliases) {
      absl::StrAppend(&text, "\t", absl::CEscape(alias));
    }
  }
  if (record.spec.mode == NetworkSpec::Mode::kMesh) {
    text += EncodeMeshSpec(record.spec.mesh);
  }
  for (const PortMapping& port : record.spec.ports) {
    absl::StrAppend(&text, "\n", absl::CEscape(port.label), "\t", port.address,
                    "\t", port.port, "\t", port.to);
  }
  return text;
}

std::optional<NetworkRecord> DecodeNetworkRecord(absl::string_view text) {
  const std::vector<absl::string_view> lines = absl::StrSplit(text, '\n');
  if (lines.empty()) return std::nullopt;
  const std::vector<std::string> fields = RecordFields(lines[0]);
  if (fields.size() < 7) return std::nullopt;
  NetworkRecord record = {.id = {fields[0], fields[1]}, .link = fields[3]};
  uint32_t mode = 0;
  if (!absl::SimpleAtoi(fields[4], &mode) ||
      mode > static_cast<uint32_t>(NetworkSpec::Mode::kMesh) ||
      !absl::SimpleAtoi(fields[5], &record.inode) ||
      !absl::SimpleAtoi(fields[6], &record.address)) {
    return std::nullopt;
  }
  record.spec.job_namespace = fields[2];
  if (fields.size() > 7) {
    record.spec.name = fields[7];
    record.spec.aliases.assign(fields.begin() + 8, fields.end());
  }
  record.spec.mode = static_cast<NetworkSpec::Mode>(mode);
  const bool is_in_mesh = record.spec.mode == NetworkSpec::Mode::kMesh;
  if (is_in_mesh && !DecodeMeshSpec(lines, record.spec.mesh))
    return std::nullopt;
  for (size_t i = is_in_mesh ? 4 : 1; i < lines.size(); ++i) {
    const auto port = DecodePortMapping(lines[i]);
    if (!port) return std::nullopt;
    record.spec.ports.push_back(*port);
  }
  return record;
}

}  // namespace jaco::agent
