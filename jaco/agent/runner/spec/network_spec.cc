#include "jaco/agent/runner/spec/network_spec.h"

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/model/mesh.h"
#include "jaco/jobs/model/mesh_names.h"
#include "jaco/jobs/model/requirements.h"

namespace jaco::agent {
namespace {

using NetworkMode = NetworkSpec::Mode;

constexpr size_t kAliasBytesMax = 253;  // The limit of DNS.

std::optional<NetworkMode> NetworkModeNamed(absl::string_view name) {
  if (name.empty()) return std::nullopt;
  if (name == "host") return NetworkMode::kHost;
  if (name == "mesh") return NetworkMode::kMesh;
  return name == "none" ? NetworkMode::kNone : NetworkMode::kBridge;
}

std::optional<NetworkMode> OwnModeOf(const jobs::Group& group,
                                     const jobs::Task& task) {
  const auto mode = NetworkModeNamed(task.container().network_mode());
  if (mode.has_value() || !group.network().mode().empty()) return mode;
  if (jobs::IsContainer(task)) return NetworkMode::kBridge;
  if (task.driver() == "exec" && group.network().has_dns()) {
    return NetworkMode::kHost;
  }
  return std::nullopt;
}

// Publishes the ports of `container`, or all ports if it is null.
std::optional<NetworkSpec> NetworkSpecOf(std::optional<NetworkMode> mode,
                                         const jobs::Assignment& assignment,
                                         const jobs::HostFacts& facts,
                                         const jobs::Container* container) {
  if (!mode.has_value()) return std::nullopt;
  NetworkSpec spec{
      .mode = *mode,
      .job_namespace = std::string(jobs::NamespaceOf(assignment.job().id()))};
  if (mode != NetworkMode::kBridge && mode != NetworkMode::kMesh) return spec;
  for (const jobs::Port& port : assignment.ports()) {
    if (container != nullptr &&
        !absl::c_linear_search(container->ports(), port.label())) {
      continue;
    }
    spec.ports.push_back({port.label(), jobs::AddressOf(port, facts),
                          static_cast<uint16_t>(port.number()),
                          static_cast<uint16_t>(jobs::InnerPortOf(port))});
  }
  return spec;
}

void OverrideDns(const jobs::Dns& wanted, jobs::Variables& variables,
                 DnsSettings& dns) {
  if (!wanted.servers().empty()) {
    dns.servers = ReplaceEach(wanted.servers(), variables);
  }
  if (!wanted.searches().empty()) {
    dns.searches = ReplaceEach(wanted.searches(), variables);
  }
  if (!wanted.options().empty()) {
    dns.options = ReplaceEach(wanted.options(), variables);
  }
}

std::string ResolvConfOf(const DnsSettings& dns) {
  std::string text;
  for (const std::string& server : dns.servers) {
    absl::StrAppend(&text, "nameserver ", server, "\n");
  }
  if (!dns.searches.empty()) {
    absl::StrAppend(&text, "search ", absl::StrJoin(dns.searches, " "), "\n");
  }
  if (!dns.options.empty()) {
    absl::StrAppend(&text, "options ", absl::StrJoin(dns.options, " "), "\n");
  }
  return text;
}

std::string HostnameOf(const TaskContext& context, bool has_namespace) {
  const jobs::Container& container = context.task.container();
  if (container.host_uts()) return "";
  if (!container.hostname().empty()) return container.hostname();
  const std::string& shared = context.group().network().hostname();
  if (!shared.empty() || !has_namespace || !jobs::IsContainer(context.task)) {
    return shared;
  }
  const std::string& lasting = context.assignment.hostname();
  return lasting.empty() ? jobs::DefaultHostnameOf(context.assignment.id())
                         : lasting;
}

// The tasks share one resolver, so the first list of DNS servers applies.
std::vector<std::string> MeshDnsServersOf(const TaskContext& context) {
  const auto* servers = &context.group().network().dns().servers();
  for (const jobs::Task& task : context.group().tasks()) {
    if (servers->empty()) servers = &task.container().dns().servers();
  }
  jobs::Variables variables = context.BaseVariables();
  return ReplaceEach(*servers, variables);
}

MeshSpec MeshSpecOf(const TaskContext& context) {
  MeshSpec spec{.address = context.assignment.mesh_address(),
                .job = context.assignment.job().id(),
                .internal = true,
                .dns_servers = MeshDnsServersOf(context)};
  for (const jobs::MeshNetwork& one : context.group().network().meshes()) {
    spec.networks.push_back(
        MeshNetworkKey(jobs::NamespaceOf(spec.job), one.name()));
    spec.internal &= one.internal();
    if (!one.gateway().empty()) spec.gateways.push_back(one.gateway());
  }
  return spec;
}

// Nomad names a container TASK-ALLOCATION, and Docker resolves that name too.
void JoinNamedNetwork(const TaskContext& context, NetworkSpec& spec) {
  const jobs::Container& container = context.task.container();
  if (container.network_name().empty()) return;
  jobs::Variables variables = context.VariablesWithEnv();
  spec.name = container.network_name();
  spec.aliases = ReplaceEach(container.network_aliases(), variables);
  spec.aliases.push_back(
      variables.Replace(HostnameOf(context, /*has_namespace=*/true)));
  spec.aliases.push_back(
      absl::StrCat(context.task.name(), "-", context.assignment.id()));
  std::erase_if(spec.aliases, [](const std::string& alias) {
    return alias.empty() || alias.size() > kAliasBytesMax;
  });
  for (std::string& alias : spec.aliases) absl::AsciiStrToLower(&alias);
}

void SetHosts(const TaskNetwork& network, Isolation& sandbox) {
  for (std::string& entry : sandbox.extra_hosts) {
    absl::string_view name = entry;
    if (!absl::ConsumeSuffix(&name, ":host-gateway")) continue;
    entry = absl::StrCat(
        name, ":", network.gateway.empty() ? "127.0.0.1" : network.gateway);
  }
  if (sandbox.hostname.empty()) return;
  const std::string address =
      network.address.empty() ? "127.0.1.1" : network.address;
  if (network.namespace_path.empty()) {
    sandbox.extra_hosts.push_back(absl::StrCat(sandbox.hostname, ":", address));
    return;
  }
  sandbox.hosts = absl::StrCat(
      "127.0.0.1\tlocalhost\n::1\tlocalhost ip6-localhost ip6-loopback\n",
      address, "\t", sandbox.hostname);
  if (const size_t dot = sandbox.hostname.find('.'); dot != std::string::npos)
    absl::StrAppend(&sandbox.hosts, " ", sandbox.hostname.substr(0, dot));
  sandbox.hosts += '\n';
}

absl::Status CheckWords(absl::string_view setting,
                        const std::vector<std::string>& words) {
  for (const std::string& word : words) {
    if (!jobs::HasControl(word) && !absl::StrContains(word, ' ') &&
        !absl::StrContains(word, "${")) {
      continue;
    }
    return absl::InvalidArgumentError(absl::StrCat(
        setting,
        " contains a space, a control character or an unknown variable"));
  }
  return absl::OkStatus();
}

}  // namespace

bool UsesNetworks(const jobs::Group& group) {
  return !group.network().mode().empty() ||
         absl::c_any_of(group.tasks(), [&](const jobs::Task& task) {
           return OwnModeOf(group, task).has_value();
         });
}

std::optional<NetworkSpec> GroupNetworkOf(const TaskContext& context) {
  auto spec = NetworkSpecOf(NetworkModeNamed(context.group().network().mode()),
                            context.assignment, context.options.facts,
                            /*container=*/nullptr);
  if (jobs::UsesMesh(context.group())) spec->mesh = MeshSpecOf(context);
  return spec;
}

std::optional<NetworkSpec> OwnNetworkOf(const TaskContext& context) {
  auto spec = NetworkSpecOf(OwnModeOf(context.group(), context.task),
                            context.assignment, context.options.facts,
                            &context.task.container());
  // A group with an address has published all ports, so its tasks must join it.
  if (spec.has_value() && spec->mode == NetworkMode::kBridge &&
      (context.group().network().mode() == "bridge" ||
       jobs::UsesMesh(context.group()))) {
    return std::nullopt;
  }
  if (spec.has_value()) JoinNamedNetwork(context, *spec);
  return spec;
}

std::string MeshNetworkKey(absl::string_view job_namespace,
                           absl::string_view name) {
  return absl::StrCat(job_namespace, "/", name);
}

absl::Status SetNameResolution(const TaskContext& context,
                               const TaskNetwork& network,
                               jobs::Variables& variables, Isolation& sandbox) {
  const jobs::Container& container = context.task.container();
  DnsSettings dns = network.dns;
  OverrideDns(context.group().network().dns(), variables, dns);
  OverrideDns(container.dns(), variables, dns);
  // Only the mesh's resolver knows the aliases. It forwards to the job's
  // servers.
  if (jobs::UsesMesh(context.group()) && !OwnNetworkOf(context).has_value()) {
    dns.servers = network.dns.servers;
  }
  sandbox.resolv_conf = ResolvConfOf(dns);
  sandbox.hostname =
      variables.Replace(HostnameOf(context, !network.namespace_path.empty()));
  sandbox.extra_hosts = ReplaceEach(container.extra_hosts(), variables);
  SetHosts(network, sandbox);
  absl::Status status = CheckWords("hostname", {sandbox.hostname});
  status.Update(CheckWords("extra_hosts", sandbox.extra_hosts));
  status.Update(CheckWords("a DNS server", dns.servers));
  status.Update(CheckWords("a DNS search domain", dns.searches));
  status.Update(CheckWords("a DNS option", dns.options));
  return status;
}

}  // namespace jaco::agent
