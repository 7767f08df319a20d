#include "jaco/agent/network/mesh/mesh_resolvers.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <sys/stat.h>
#include <unistd.h>

#include <csignal>
#include <set>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/substitute.h"
#include "jaco/agent/host/host_tool.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/agent/network/bridge/namespace_file.h"
#include "jaco/agent/network/bridge/nft_rules.h"
#include "jaco/agent/network/detached_program.h"
#include "jaco/agent/network/mesh/fixed_addresses.h"
#include "jaco/env/posix/descriptor.h"

namespace jaco::agent {
namespace {

constexpr char kResolverFilePrefix[] = "dns-";

constexpr char kDnsmasqSettings[] = R"(keep-in-foreground
log-facility=-
user=$0
bind-interfaces
listen-address=$1
port=$2
no-hosts
addn-hosts=$3.hosts
cache-size=0
domain-needed
filter-AAAA
)";

// This leaves port 53 to a task that is itself a DNS server.
constexpr char kResolverRedirect[] = R"(table ip jaco
flush table ip jaco
table ip jaco {
  chain output {
    type nat hook output priority -100
    ip daddr $0 meta l4proto { tcp, udp } th dport 53 dnat to $0:$1
  }
}
)";

// One dnsmasq process and its files.
struct Dnsmasq {
  std::string Settings() const {
    const bool has_user =
        absl::StrContains(ReadOrEmpty("/etc/passwd"), "\ndnsmasq:");
    return absl::Substitute(kDnsmasqSettings, has_user ? "dnsmasq" : "nobody",
                            address, port, stem) +
           upstreams;
  }

  bool IsCurrent() const {
    return DetachedProgram(stem).IsRunning() &&
           ReadOrEmpty(stem + ".conf") == Settings();
  }

  // The copy in `stem`.loaded shows that no crash came before the signal.
  absl::Status SetHosts(const std::string& hosts) const {
    env::OpenRegularAt(AT_FDCWD, stem + ".log", O_WRONLY | O_TRUNC);
    const std::string text = "127.0.0.1 localhost\n" + hosts;
    if (ReadOrEmpty(stem + ".loaded") == text) return absl::OkStatus();
    unlink((stem + ".loaded").c_str());
    absl::Status status = ReplaceContents(stem + ".hosts", text);
    if (!status.ok()) return status;
    chmod((stem + ".hosts").c_str(), 0644);
    DetachedProgram(stem).Signal(SIGHUP);
    return ReplaceContents(stem + ".loaded", text);
  }

  absl::Status Start() const {
    const DetachedProgram program(stem);
    program.Stop();
    absl::Status status = ReplaceContents(stem + ".conf", Settings());
    if (!status.ok()) return status;
    const std::string bound = absl::StrFormat(
        ": %08X:%04X ", htonl(ParseIpv4(address).value_or(0)), port);
    return program.Start(
        {"dnsmasq", "--pid-file=", "--conf-file=" + stem + ".conf"}, [&] {
          return absl::StrContains(ReadOrEmpty("/proc/thread-self/net/udp"),
                                   bound);
        });
  }

  std::string stem, address;
  uint16_t port = 0;
  std::string upstreams;  // Lines of settings.
};

std::string UpstreamsOf(const MeshSpec& member, const MeshLayout& layout,
                        const std::string& domain) {
  if (member.internal) return "no-resolv\naddress=/#/\n";
  std::string own;
  for (const std::string& server : member.dns_servers) {
    if (ParseIpv4(server) && server != kMemberResolverAddress) {
      absl::StrAppend(&own, "server=", server, "\n");
    }
  }
  return absl::Substitute(
      "no-resolv\nserver=$0$1#$2\n$3",
      own.empty() ? "" : absl::StrCat("/", domain, "/consul/"),
      layout.Gateway(), kResolverPort, own);
}

}  // namespace

MeshResolvers::MeshResolvers(const NetworkOptions& options,
                             std::string directory)
    : options_(options), directory_(std::move(directory)) {}

absl::Status MeshResolvers::SyncMember(const MeshLayout& layout,
                                       const NetworkRecord& member,
                                       const std::string& namespace_path,
                                       const std::string& hosts) const {
  const Dnsmasq resolver = {
      StemOf(member), kMemberResolverAddress, kResolverPort,
      UpstreamsOf(member.spec.mesh, layout, options_.dns_domain)};
  const FixedAddresses fixed(layout, member.spec.mesh, hosts);
  absl::Status status = fixed.Apply(namespace_path, resolver.stem + ".nft");
  if (status.ok()) status = resolver.SetHosts(fixed.Hosts());
  if (!status.ok() || resolver.IsCurrent()) return status;
  return RunInNamespace(namespace_path, [&] {
    const auto redirected = RunNetworkTool(
        {{"nft", "-f", "-"},
         absl::Substitute(kResolverRedirect, resolver.address, resolver.port)});
    return redirected.ok() ? resolver.Start() : redirected.status();
  });
}

absl::Status MeshResolvers::SyncStandby(const MeshLayout& layout,
                                        const std::string& hosts) const {
  Dnsmasq resolver = {
      StandbyStem(), layout.Gateway(), kStandbyResolverPort,
      absl::Substitute(
          "local=/service.$0/service.consul/\n$1\n", options_.dns_domain,
          options_.dns_servers.empty() ? "resolv-file=" + options_.resolv_conf
                                       : "no-resolv")};
  for (const std::string& server : options_.dns_servers) {
    absl::StrAppend(&resolver.upstreams, "server=", server, "\n");
  }
  const absl::Status status = resolver.SetHosts(hosts);
  return !status.ok() || resolver.IsCurrent() ? status : resolver.Start();
}

bool MeshResolvers::IsRunning(const NetworkRecord& member) const {
  return DetachedProgram(StemOf(member)).IsRunning();
}

void MeshResolvers::KeepOnly(const NetworkRecords& members) const {
  std::set<std::string> kept;
  for (const auto& [id, member] : members)
    kept.insert({StemOf(member), StandbyStem()});
  for (const std::string& name : NamesInPath(directory_)) {
    const std::string stem =
        absl::StrCat(directory_, "/", name.substr(0, name.find('.')));
    if (!name.starts_with(kResolverFilePrefix) || kept.contains(stem)) continue;
    DetachedProgram(stem).Stop();
    unlink(absl::StrCat(directory_, "/", name).c_str());
  }
}

// A running resolver keeps its namespace's inode number from being reused.
std::string MeshResolvers::StemOf(const NetworkRecord& member) const {
  return absl::StrCat(directory_, "/", kResolverFilePrefix, member.inode);
}

std::string MeshResolvers::StandbyStem() const {
  return absl::StrCat(directory_, "/", kResolverFilePrefix, "standby");
}

}  // namespace jaco::agent
