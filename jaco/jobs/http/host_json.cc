#include "jaco/jobs/http/host_json.h"

#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/strip.h"
#include "jaco/jobs/http/device_json.h"
#include "jaco/jobs/http/server_host.h"
#include "jaco/jobs/http/values_json.h"
#include "jaco/jobs/http/volume_json.h"
#include "jaco/jobs/model/limits.h"
#include "jaco/jobs/model/mesh.h"
#include "jaco/jobs/model/volume_copies.h"

namespace jaco::jobs::http {
namespace {

namespace json = boost::json;

std::string AttributeOf(const Host& host, absl::string_view name) {
  const std::string* value = FindValue(host.facts().attributes(), name);
  return value == nullptr ? "" : *value;
}

// `problem` is empty if the driver is healthy.
json::object DriverValue(const Host& host, const std::string& problem) {
  return {{"Detected", true},
          {"Healthy", problem.empty()},
          {"HealthDescription", problem.empty() ? "Healthy" : problem},
          {"UpdateTime", TimeOrNull(host.status_unix_ms())},
          {"Attributes", json::object()}};
}

json::object DriversValue(const Host& host) {
  json::object drivers;
  if (const std::string why = AttributeOf(host, kIsolationUnavailable);
      !why.empty()) {
    drivers["exec"] = DriverValue(host, "ISOLATION_UNAVAILABLE: " + why);
  }
  for (const Pair& attribute : host.facts().attributes()) {
    absl::string_view name = attribute.key();
    if (!absl::ConsumePrefix(&name, "driver.")) continue;
    if (absl::StrContains(name, '.') || attribute.value() != "1") continue;
    drivers[net::Json(name)] = DriverValue(host, "");
  }
  return drivers;
}

json::value DrainValue(const Host& host) {
  if (!host.has_drain()) return nullptr;
  const Drain& drain = host.drain();
  const int64_t end_unix_ms =
      drain.deadline_ns() > 0
          ? drain.start_unix_ms() +
                Nanoseconds(drain.deadline_ns()).milliseconds()
          : 0;
  return json::object{{"Deadline", drain.deadline_ns()},
                      {"IgnoreSystemJobs", drain.ignore_system_jobs()},
                      {"MoveVolumes", drain.moves_volumes()},
                      {"ForceDeadline", TimeOrNull(end_unix_ms)},
                      {"StartedAt", TimeOrNull(drain.start_unix_ms())}};
}

json::value LastDrainValue(const Host& host) {
  if (!host.has_last_drain()) return nullptr;
  const LastDrain& drain = host.last_drain();
  return json::object{{"StartedAt", TimeOrNull(drain.start_unix_ms())},
                      {"UpdatedAt", TimeOrNull(drain.update_unix_ms())},
                      {"Status", drain.status()},
                      {"AccessorID", ""},
                      {"Meta", PairsValue(drain.meta())}};
}

json::object CapacityValue(const Resources& resources) {
  json::object object;
  object["Cpu"].emplace_object()["CpuShares"] = resources.cpu_mhz();
  object["Memory"].emplace_object()["MemoryMB"] = resources.memory_mb();
  object["Disk"].emplace_object()["DiskMB"] = resources.disk_mb();
  return object;
}

void AddResources(const HostFacts& facts, json::object& node) {
  json::object all = CapacityValue(facts.capacity());
  all["Cpu"].get_object()["TotalCpuCores"] = facts.cores();
  all["Networks"].emplace_array().push_back(
      json::object{{"Mode", "host"}, {"IP", facts.address()}, {"MBits", 0}});
  json::array devices;
  for (const DeviceGroup& group : facts.devices()) {
    devices.push_back(NodeDeviceValue(group));
  }
  if (!devices.empty()) all["Devices"] = std::move(devices);
  all["MinDynamicPort"] = kDynamicPortMin;
  all["MaxDynamicPort"] = kDynamicPortMax;
  node["NodeResources"] = std::move(all);
  json::object reserved = CapacityValue({});
  reserved["Networks"].emplace_object()["ReservedHostPorts"] = "";
  node["ReservedResources"] = std::move(reserved);
  // Older clients require the members "Resources" and "Reserved".
  const auto former = [](const Resources& resources) {
    return json::object{{"CPU", resources.cpu_mhz()},
                        {"MemoryMB", resources.memory_mb()},
                        {"DiskMB", resources.disk_mb()}};
  };
  node["Resources"] = former(facts.capacity());
  node["Reserved"] = former({});
}

json::object NodeMeshValue(const Host& host) {
  const MeshPeer& peer = host.mesh();
  return {{"Subnet", peer.subnet()},     {"Address", peer.address()},
          {"Endpoint", peer.endpoint()}, {"PublicKey", peer.public_key()},
          {"Ingress", peer.ingress()},   {"Unavailable", WhyNoMesh(host)}};
}

// Returns the members that a node and its list entry have in common.
json::object NodeValue(const Host& host) {
  json::object node{
      {"ID", host.id()},
      {"Name", host.facts().name()},
      {"Datacenter", host.facts().datacenter()},
      {"NodePool", net::Text(PoolOf(host.facts()))},
      {"NodeClass", host.facts().node_class()},
      {"Status", IsReady(host) ? "ready" : "down"},
      {"StatusDescription", ""},
      {"SchedulingEligibility", host.ineligible() ? "ineligible" : "eligible"},
      {"Drain", host.has_drain()},
      {"LastDrain", LastDrainValue(host)},
      {"Drivers", DriversValue(host)},
      {"CreateIndex", host.create_index()},
      {"ModifyIndex", host.modify_index()}};
  if (host.has_mesh() || host.facts().has_mesh()) {
    node["Mesh"] = NodeMeshValue(host);
  }
  return node;
}

json::object NodeStubValue(const Host& host, HostParts parts) {
  json::object stub = NodeValue(host);
  stub["Address"] = host.facts().address();
  stub["Version"] = AttributeOf(host, "nomad.version");
  if (HasLevel10Agent(host))
    stub["AgentLevel"] = AttributeOf(host, kAgentLevel);
  if (parts.resources) AddResources(host.facts(), stub);
  if (parts.os) {
    stub["Attributes"].emplace_object()["os.name"] =
        AttributeOf(host, "os.name");
  }
  return stub;
}

json::object HostVolumesValue(const Host& host,
                              const std::vector<const Volume*>& dynamic) {
  json::object volumes;
  for (const StaticVolume& volume : host.facts().volumes()) {
    volumes[volume.name()] = json::object{
        {"Path", volume.path()}, {"ReadOnly", volume.read_only()}, {"ID", ""}};
  }
  for (const Volume* volume : dynamic) {
    const std::string name = volume->name_space() == kDefaultNamespace
                                 ? volume->name()
                                 : volume->name_space() + "/" + volume->name();
    volumes[name] = json::object{{"Path", PathOfVolume(host, *volume)},
                                 {"ReadOnly", false},
                                 {"ID", volume->id()}};
  }
  return volumes;
}

json::object HostNetworksValue(const HostFacts& facts) {
  json::object networks;
  for (const HostNetwork& network : facts.networks()) {
    const std::string& address = network.address();
    networks[network.name()] = json::object{
        {"Name", network.name()},
        {"CIDR", address + (absl::StrContains(address, ':') ? "/128" : "/32")}};
  }
  return networks;
}

}  // namespace

std::string EncodeHost(const Host& host,
                       const std::vector<const Volume*>& volumes) {
  json::object node = NodeValue(host);
  // Agents do not listen on a port. With an empty address, clients go through
  // the server.
  node["HTTPAddr"] = "";
  node["TLSEnabled"] = false;
  node["Attributes"] = PairsValue(host.facts().attributes());
  node["Meta"] = PairsValue(host.facts().meta());
  node["StatusUpdatedAt"] = host.status_unix_ms() / 1000;
  node["DrainStrategy"] = DrainValue(host);
  node["HostVolumes"] = HostVolumesValue(host, volumes);
  node["HostNetworks"] = HostNetworksValue(host.facts());
  json::array& events = node["Events"].emplace_array();
  for (const HostEvent& event : host.events()) {
    events.push_back(json::object{{"Message", event.message()},
                                  {"Subsystem", event.subsystem()},
                                  {"Details", nullptr},
                                  {"Timestamp", TimeOrNull(event.unix_ms())},
                                  {"CreateIndex", event.index()}});
  }
  AddResources(host.facts(), node);
  return json::serialize(node);
}

std::string EncodeHostStub(const Host& host, HostParts parts,
                           const Usage* allocated) {
  json::value stub = NodeStubValue(host, parts);
  if (allocated != nullptr) {
    stub.as_object()["Allocated"] =
        json::object{{"Count", allocated->allocations},
                     {"CPU", allocated->cpu_mhz},
                     {"MemoryMB", allocated->memory_mb}};
  }
  return json::serialize(stub);
}

std::string EncodeHostOutcome(const Outcome& outcome) {
  json::array ids;
  for (const std::string& id : outcome.evaluation_ids()) {
    ids.push_back(net::Text(id));
  }
  const uint64_t evaluated = ids.empty() ? 0 : outcome.index();
  return json::serialize(json::object{{"NodeModifyIndex", outcome.index()},
                                      {"EvalIDs", std::move(ids)},
                                      {"EvalCreateIndex", evaluated},
                                      {"Index", outcome.index()}});
}

}  // namespace jaco::jobs::http
