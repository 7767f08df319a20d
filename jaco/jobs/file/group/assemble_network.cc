// Assembles a group's network and ports, including those that tasks declare in
// the deprecated `network` block of their resources.

#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/jobs/file/assembly.h"
#include "jaco/jobs/model/limits.h"

namespace jaco::jobs::file {
namespace {

Port PortOfBlock(const Assembly& assembly, const Setting& given) {
  Port port;
  port.set_label(given.Text("Label", given.text));
  port.set_number(given.Count("static"));
  if (given.key == "DynamicPorts" && port.number() != 0) {
    assembly.Refuse(given, "a port with a Value must be in ReservedPorts");
  }
  if (given.Block("to").number > 0) port.set_to(given.Count("to"));
  port.set_host_network(given.TextUnless("host_network", "default"));
  return port;
}

// Returns the sorted ports of all networks in `owner`, which are to be added to
// those of `group`.
Repeated<Port> DeclaredPorts(const Assembly& assembly, const Setting& owner,
                             const Group& group) {
  Repeated<Port> ports;
  for (const Setting* network : owner.All("network")) {
    for (const Setting& member : network->members) {
      if (!IsListed(member.key, "port, ReservedPorts, DynamicPorts")) continue;
      if (group.ports_size() + ports.size() == kPortsMax) {
        assembly.Refuse(member,
                        absl::StrCat("More than ", kPortsMax, " ports"));
        return {};
      }
      *ports.Add() = PortOfBlock(assembly, member);
    }
  }
  SortPorts(ports);
  return ports;
}

// Like Nomad, takes only the ports from a task's network and from any further
// network of a group.
void WarnOfNetworkSettings(const Assembly& assembly, const Setting& network) {
  for (const Setting& member : network.members) {
    if (!IsListed(member.key, "mode, dns, hostname, cni, mesh") ||
        member.IsEmpty() || member.text == "host") {
      continue;
    }
    assembly.Warn(member, hcl::Quoted(member.key) +
                              " only has an effect in the "
                              "first network of a group");
  }
}

// The plugins of bridge mode ignore the arguments that they do not know.
void CheckCniArguments(const Assembly& assembly, const Setting& args) {
  for (const auto& [name, value] : args.pairs) {
    const std::string what = "the CNI argument " + hcl::Quoted(name);
    if (IsListed(name, "IP, MAC")) {
      assembly.Refuse(args, what + " is not supported yet");
    }
    assembly.Warn(args, what + " has no effect");
  }
}

}  // namespace

void SortPorts(Repeated<Port>& ports) {
  std::stable_sort(ports.pointer_begin(), ports.pointer_end(),
                   [](const Port* a, const Port* b) {
                     return a->label() != b->label()
                                ? a->label() < b->label()
                                : a->number() < b->number();
                   });
}

void FillNetwork(const Assembly& assembly, const Setting& given, Group& group) {
  *group.mutable_ports() = DeclaredPorts(assembly, given, group);
  const Setting& first = given.Block("network");
  for (const Setting* other : given.All("network")) {
    if (other != &first) WarnOfNetworkSettings(assembly, *other);
  }
  CheckCniArguments(assembly, first.Block("cni").Block("args"));
  Network& network = *group.mutable_network();
  network.set_mode(first.TextUnless("mode", "host"));
  if (!network.mode().empty()) {
    network.set_hostname(first.Text("hostname"));
  } else if (const Setting& name = first.Block("hostname"); !name.IsEmpty()) {
    assembly.Warn(name, "\"hostname\" has no effect in the mode host");
  }
  if (const Setting& dns = first.Block("dns"); !dns.IsEmpty()) {
    CopyTexts(dns.Block("servers"), network.mutable_dns()->mutable_servers());
    CopyTexts(dns.Block("searches"), network.mutable_dns()->mutable_searches());
    CopyTexts(dns.Block("options"), network.mutable_dns()->mutable_options());
  }
  AddMeshes(assembly, first, group);
  if (network.ByteSizeLong() == 0) group.clear_network();
}

void AddTaskPorts(const Assembly& assembly, const Setting& resources,
                  Task& task, Group& group) {
  for (const Setting* network : resources.All("network")) {
    WarnOfNetworkSettings(assembly, *network);
  }
  Repeated<Port> ports = DeclaredPorts(assembly, resources, group);
  if (ports.empty()) return;
  std::set<std::string> taken;
  for (const Port& port : group.ports()) taken.insert(port.label());
  std::multiset<std::string> own;
  for (const Port& port : ports) own.insert(port.label());
  for (Port& port : ports) {
    const std::string label = port.label();
    const bool is_renamed = taken.contains(label);
    if (!assembly.source.Spend(resources.line, task.name().size())) return;
    if (is_renamed) port.set_label(absl::StrCat(task.name(), "_", label));
    if (label.empty() || taken.contains(port.label()) || own.count(label) > 1 ||
        (is_renamed && own.contains(port.label()))) {
      assembly.Refuse(resources, "the port label " + hcl::Quoted(label) +
                                     " is empty or already in use");
    }
    SetValue(label, port.label(), task.mutable_own_ports());
    *group.add_ports() = std::move(port);
  }
}

std::string GroupPortLabel(const Task* task, const std::string& label) {
  const std::string* found =
      task == nullptr ? nullptr : FindValue(task->own_ports(), label);
  return found == nullptr ? label : *found;
}

}  // namespace jaco::jobs::file
