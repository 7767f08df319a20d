// Converts a service's networks, names and resolver settings.

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "jaco/compose/loader/values.h"
#include "jaco/compose/mesh/service.h"
#include "jaco/compose/mesh/stack.h"
#include "jaco/compose/settings.h"
#include "jaco/jobs/model/mesh_names.h"

namespace jaco::compose {
namespace {

// Returns true if a text in `value` contains the whole IP address.
bool MentionsAddress(const Value& value, const std::string& address) {
  if (value.name == "networks") return false;
  const std::string& text = value.text;
  for (size_t at = text.find(address); at != text.npos;
       at = text.find(address, at + 1)) {
    if ((at == 0 || !absl::ascii_isdigit(text[at - 1])) &&
        !absl::ascii_isdigit(text[at + address.size()]))
      return true;
  }
  return absl::c_any_of(value.items, [&](const Value& item) {
    return MentionsAddress(item, address);
  });
}

// Refuses an IPv6 address if anything is known or likely to connect to it.
void CheckIpv6Address(const MeshService& service, const Value& address,
                      const Value& network) {
  const Value& root = service.stack.project().root;
  // The charge bounds the number of searches.
  if (!service.document.reading().Spend(BytesOf(root) / 16)) return;
  if (TextAt(network, "external") == "true" ||
      MentionsAddress(root, address.text)) {
    service.Refuse(address, Quoted(address.name),
                   "the mesh has only IPv4; connect to the service's "
                   "name or to a published port");
  } else {
    service.NoEffect(&address,
                     "the mesh has only IPv4; connect to the service's name");
  }
}

// An alias in the form of an address would be a fixed address.
bool IsDnsAlias(const std::string& name) {
  return jobs::IsMeshAlias(name) && !jobs::IsListenAddress(name);
}

// Returns the names that the service has in all of its networks.
std::set<std::string> CommonNamesOf(const MeshService& service) {
  const std::string& own = service.value.name;
  const std::string container = TextAt(service.value, "container_name");
  Words names = {own, TextAt(service.value, "hostname"),
                 service.group.network().hostname(),
                 container.empty()
                     ? absl::StrCat(service.stack.name(), "-", own, "-1")
                     : container};
  for (const auto& [name, other] : service.stack.services()) {
    for (const Value& link : ItemsAt(*other, "links")) {
      if (link.text.starts_with(own + ":"))
        names.push_back(link.text.substr(own.size() + 1));
    }
  }
  std::set<std::string> valid;
  for (std::string& name : names) {
    absl::AsciiStrToLower(&name);
    if (IsDnsAlias(name)) valid.insert(name);
  }
  return valid;
}

void ReadAttachment(const MeshService& service, const Value* given,
                    const Value& network, std::set<std::string>& aliases) {
  Keys keys(service.document, given,
            "networks of service " + Quoted(service.value.name));
  for (const Value& alias : service.document.Items(keys["aliases"])) {
    const std::string name =
        absl::AsciiStrToLower(absl::StripSuffix(alias.text, "."));
    if (IsDnsAlias(name)) {
      aliases.insert(name);
    } else {
      service.document.Warn(alias.line, "the alias ", Quoted(name),
                            " has no effect: it is not a DNS name");
    }
  }
  keys["ipv4_address"];  // See PlanAddresses.
  if (const Value* address = MeshService::NonZero(keys["ipv6_address"]))
    CheckIpv6Address(service, *address, network);
  for (const char* key : {"priority", "gw_priority", "mac_address"})
    service.NoEffect(keys[key], "a container has one routed interface");
  keys.RefuseRest(
      {{"interface_name link_local_ips driver_opts",
        "a container has one routed interface; use network_mode: host"}});
}

void CheckNetwork(const Document& document, const Value& network) {
  for (const Value& key : network.items) {
    const bool isolates =
        TextAt(key, "com.docker.network.bridge.enable_icc") == "false" ||
        Find(key, "com.docker.network.bridge.host_binding_ipv4") != nullptr;
    if (key.name == "driver" && !key.text.empty() &&
        !IsOneOf(key.text, "bridge overlay default")) {
      document.Refuse(
          key.line, "the network driver ", Quoted(key.text),
          " is not supported: publish ports, or use network_mode: host");
    } else if (isolates) {
      document.Refuse(key.line,
                      "enable_icc and host_binding_ipv4 are not supported: use "
                      "separate networks, and addresses in ports");
    } else if ((IsOneOf(key.name, "driver_opts enable_ipv6") &&
                !hcl::IsZero(key)) ||
               (key.name == "enable_ipv4" && hcl::IsZero(key))) {
      document.Warn(key.line, Quoted(key.name),
                    " has no effect: all networks use the cluster's IPv4 pool "
                    "and interfaces");
    }
  }
}

// Returns the group's membership in a network. A guest may add to it.
jobs::MeshNetwork& MeshNamed(const std::string& name, jobs::Group& group) {
  for (jobs::MeshNetwork& mesh : *group.mutable_network()->mutable_meshes()) {
    if (mesh.name() == name) return mesh;
  }
  jobs::MeshNetwork& mesh = *group.mutable_network()->add_meshes();
  mesh.set_name(name);
  return mesh;
}

void JoinMeshNetworks(MeshService& service, const AddressPlan& plan,
                      const std::string& mode) {
  const Stack& stack = service.stack;
  Stack::Index attachments = ByName(ItemsAt(service.value, "networks"));
  const Override given = stack.overlay().Of(service.value.name);
  const std::set<std::string> keys = stack.NetworksOf(service.value);
  std::map<std::string, std::set<std::string>> aliases;  // By network.
  std::set<std::string> internal;
  std::map<std::string, std::string> gateways;
  if (keys.empty())
    aliases[IsOneOf(mode, "bridge default") ? stack.name() + ".bridge" : mode];
  for (const std::string& key : keys) {
    const Value* network = stack.Lookup("networks", key);
    if (network == nullptr) {
      if (!attachments.contains(key))
        service.document.Refuse(given.line, "the compose file has no network ",
                                Quoted(key));
      continue;
    }
    const std::string name = TextAt(*network, "name");
    CheckNetwork(service.document, *network);
    ReadAttachment(service, attachments[key], *network, aliases[name]);
    if (TextAt(*network, "internal") == "true") internal.insert(name);
    const auto& [gateway, addresses] = plan.at(key);
    gateways[name] = gateway;
    if (addresses.contains(service.value.name))
      aliases[name].insert(addresses.at(service.value.name));
  }
  const std::set<std::string> common = CommonNamesOf(service);
  for (auto& [name, names] : aliases) {
    names.insert(common.begin(), common.end());
    jobs::MeshNetwork& mesh = MeshNamed(name, service.group);
    names.insert(mesh.aliases().begin(), mesh.aliases().end());
    mesh.set_gateway(gateways[name]);
    mesh.mutable_aliases()->Assign(names.begin(), names.end());
    mesh.set_internal(internal.contains(name));
    if (!service.document.reading().Spend(mesh.SpaceUsedLong())) return;
  }
}

// Returns the network_mode of a service. Docker's networks "host" and "none"
// can also be joined as external networks.
std::string NetworkModeOf(const Stack& stack, const Value& service) {
  for (const Value& attachment : ItemsAt(service, "networks")) {
    const Value* network = stack.Lookup("networks", attachment.name);
    if (network != nullptr && IsOneOf(TextAt(*network, "name"), "host none"))
      return TextAt(*network, "name");
  }
  return TextAt(service, "network_mode");
}

// Sets the host name and resolver of a Network or a Container.
template <typename Owner>
void FillNames(MeshService& service, Owner& owner) {
  std::string name = service.Text("hostname");
  if (const std::string domain = service.Text("domainname");
      !domain.empty() && !absl::StrContains(name, '.'))
    name = absl::StrCat(name.empty() ? service.value.name : name, ".", domain);
  owner.set_hostname(name);
  jobs::Dns dns;
  for (const auto& [key, list] : {std::pair("dns", dns.mutable_servers()),
                                  {"dns_search", dns.mutable_searches()},
                                  {"dns_opt", dns.mutable_options()}}) {
    for (const Value& word : service.document.Items(service.keys[key])) {
      if (!word.text.empty()) *list->Add() = word.text;
    }
  }
  if (dns.ByteSizeLong() > 0) *owner.mutable_dns() = std::move(dns);
}

// A service that joins only a PID or IPC namespace must run in the same
// allocation, which has one network namespace.
void MergeIntoOwner(MeshService& guest, const AddressPlan& plan,
                    const std::string& mode) {
  const Stack& stack = guest.stack;
  const Value& owner = stack.OwnerOf(guest.value);
  if (NetworkModeOf(stack, guest.value) != mode ||
      stack.NetworksOf(guest.value) != stack.NetworksOf(owner)) {
    return guest.Refuse(guest.value,
                        "pid or ipc of a service in other networks",
                        "give it the networks of " + Quoted(owner.name));
  }
  if (mode == "host") return;
  guest.document.Warn(guest.value.line, "service ", Quoted(guest.value.name),
                      " also shares the network namespace of ",
                      Quoted(owner.name),
                      ", so the two must listen on different ports");
  if (mode != "none") JoinMeshNetworks(guest, plan, mode);
}

void FillOtherHosts(MeshService& service) {
  const Document& document = service.document;
  if (service.IsGuest())
    *service.container().mutable_extra_hosts() =
        service.group.tasks(0).container().extra_hosts();
  for (const Value& host : document.Items(service.keys["extra_hosts"]))
    service.container().add_extra_hosts(
        absl::StrReplaceAll(host.text, {{"=", ":"}}));
  for (const Value& link : document.Items(service.keys["external_links"])) {
    const std::pair<std::string, std::string> names =
        absl::StrSplit(link.text, ':');
    if (names.second.empty() || names.first == names.second) continue;
    service.Refuse(link, "an alias in external_links",
                   "give the other service that alias in a shared network");
  }
}

}  // namespace

void FillNetworks(MeshService& service, const AddressPlan& plan) {
  const Stack& stack = service.stack;
  for (const char* key : {"networks", "links", "container_name"})
    service.keys[key];
  service.document.Choice(service.deploy["endpoint_mode"], {"vip", "dnsrr"});
  service.NoEffect(service.keys["mac_address"],
                   "a container has one routed interface");
  FillOtherHosts(service);
  const Value* given = service.keys["network_mode"];
  const std::string mode = NetworkModeOf(stack, stack.OwnerOf(service.value));
  if (const Override entry = stack.overlay().Of(service.value.name);
      !entry.networks.empty() && !mode.empty())
    service.document.Refuse(
        entry.line, "a service cannot have both networks and network_mode");
  if (service.IsGuest() &&
      stack.Referenced(service.Text("network_mode")) == nullptr)
    MergeIntoOwner(service, plan, mode);
  if (mode == "host") service.container().set_network_mode(mode);
  if (mode == "host" || service.IsGuest())
    return FillNames(service, service.container());
  if (given != nullptr && absl::StrContains(mode, ':'))
    service.Refuse(*given, "network_mode " + Quoted(mode),
                   "name a service of this project that has its own network");
  jobs::Network& network = *service.group.mutable_network();
  network.set_mode(mode == "none" ? mode : "mesh");
  FillNames(service, network);
  if (mode != "none") JoinMeshNetworks(service, plan, mode);
}

}  // namespace jaco::compose
