// Converts networks, volumes and scaling policies to the JSON of Nomad's API.

#include <boost/json/parse.hpp>
#include <boost/json/value.hpp>
#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/jobs/file/json_parts.h"

namespace jaco::jobs::file {
namespace {

namespace json = boost::json;

json::object JsonOfPort(const Port& port) {
  return Members()
      .Add("Label", port.label())
      .Add("Value", int64_t{port.number()})
      .Add("To", int64_t{port.to()})
      .Add("HostNetwork", TextOr(port.host_network(), "default"))
      .Add("IgnoreCollision", false)
      .Done();
}

json::value JsonOfDns(const Network& network) {
  if (!network.has_dns()) return nullptr;
  return Members()
      .Add("Servers", JsonOfTexts(network.dns().servers()))
      .Add("Searches", JsonOfTexts(network.dns().searches()))
      .Add("Options", JsonOfTexts(network.dns().options()))
      .Done();
}

json::value NetworkList(const Network& network,
                        const std::vector<Port>& ports) {
  if (ports.empty() && network.mode().empty() && !network.has_dns() &&
      network.meshes().empty()) {
    return nullptr;
  }
  json::array reserved;
  json::array dynamic;
  for (const Port& port : ports) {
    (port.number() == 0 ? dynamic : reserved).push_back(JsonOfPort(port));
  }
  Members members;
  members.Add("Mode", TextOr(network.mode(), "host")).Add("MBits", 0);
  members.Add("DNS", JsonOfDns(network)).Nulls({"CNI"});
  for (const char* name : {"Device", "CIDR", "IP"}) members.Add(name, "");
  members.Add("Hostname", network.hostname());
  members.IfSet("Meshes", JsonOfMeshes(network));
  members.Add("ReservedPorts", std::move(reserved));
  members.Add("DynamicPorts", std::move(dynamic));
  json::array networks;
  networks.push_back(members.Done());
  return networks;
}

}  // namespace

json::value JsonOfNetworks(const Group& group) {
  std::set<absl::string_view> of_tasks;
  for (const Task& task : group.tasks()) {
    for (const Pair& own : task.own_ports()) of_tasks.insert(own.value());
  }
  std::vector<Port> ports;
  for (const Port& port : group.ports()) {
    if (!of_tasks.contains(port.label())) ports.push_back(port);
  }
  return NetworkList(group.network(), ports);
}

json::value JsonOfNetworks(const Group& group, const Task& task) {
  std::vector<Port> ports;
  for (const Pair& own : task.own_ports()) {
    for (const Port& port : group.ports()) {
      if (port.label() != own.value()) continue;
      ports.emplace_back(port).set_label(own.key());
    }
  }
  return NetworkList({}, ports);
}

json::value JsonOfVolumes(const Group& group) {
  if (group.volumes().empty()) return nullptr;
  json::object volumes;
  for (const VolumeRequest& volume : group.volumes()) {
    volumes[volume.name()] =
        Members()
            .Add("Name", volume.name())
            .Add("Type", "host")
            .Add("Source", volume.source())
            .Add("ReadOnly", volume.read_only())
            .Add("PerAlloc", volume.per_alloc())
            .Add("Sticky", volume.sticky())
            .Add("AccessMode", volume.access_mode())
            .Add("AttachmentMode",
                 volume.access_mode().empty() ? "" : "file-system")
            .Nulls({"MountOptions"})
            .Done();
  }
  return volumes;
}

json::value JsonOfScaling(const Group& group) {
  if (!group.has_scaling()) return nullptr;
  const ScalingPolicy& scaling = group.scaling();
  json::error_code error;  // An empty policy becomes null.
  return Members()
      .Add("Type", "horizontal")
      .Add("Min", int64_t{scaling.min()})
      .Add("Max", int64_t{scaling.max()})
      .Add("Enabled", !scaling.disabled())
      .Add("Policy", json::parse(scaling.policy_json(), error))
      .Done();
}

}  // namespace jaco::jobs::file
