#include "jaco/cluster/cli/ssh/new_server.h"

#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "jaco/base/error.h"
#include "jaco/base/host_port.h"
#include "jaco/cli/command_text.h"
#include "jaco/cluster/cli/ssh/host_scripts.h"

namespace jaco::cmd {
namespace {

// Returns the name by which ssh reaches the host if the server's certificate
// would not have it, as behind NAT. Otherwise returns an empty string.
std::string MissingTlsName(const ManagedHost& host) {
  const std::string& name = host.ssh->host_name();
  const std::string known =
      absl::StrCat(" ", host.name, " ", host.facts.Text("addresses"), " ");
  return absl::StrContains(known, " " + name + " ") ? "" : name;
}

absl::StatusOr<HostReport> RestartNewServer(const ManagedHost& host,
                                            const std::string& advertise) {
  const auto output =
      host.ssh->Run({.action = "start jacod",
                     .text = kStartScript,
                     .variables = {{"tls_name", MissingTlsName(host)},
                                   {"advertise", advertise}}});
  if (!output.ok()) return output.status();
  return HostReport(*output);
}

}  // namespace

absl::Status StartNewServer(CliSession& session, const ManagedHost& host,
                            const SshHost* peer) {
  const auto started = RestartNewServer(host, "");
  if (!started.ok()) return started.status();
  const auto advertised =
      ParseHostPort(started->Document("overview")["api_address"].Text());
  if (peer == nullptr || started->Has("chosen") || !advertised.ok())
    return absl::OkStatus();
  const std::string addresses = host.facts.Text("addresses");
  const auto probed = peer->Run({.action = "try the other host's ports",
                                 .text = kProbeScript,
                                 .variables = {{"addresses", addresses}}});
  if (!probed.ok()) return probed.status();
  const std::vector<std::string> reachable = absl::StrSplit(
      HostReport(*probed).Text("reachable"), ' ', absl::SkipEmpty());
  if (absl::c_linear_search(reachable, advertised->host))
    return absl::OkStatus();
  if (reachable.empty()) {
    return MakeError(
        ErrorCode::kConflict,
        ShowBytes(absl::StrCat(
            peer->destination(), " cannot reach TCP ports 7000 and 7001 of ",
            host.name, " at any of its addresses (", addresses,
            "); open them in the firewall, or behind NAT set `advertise` in "
            "that host's /etc/jaco/jacod.yaml")));
  }
  const std::string& chosen =
      absl::c_linear_search(reachable, host.ssh->host_name())
          ? host.ssh->host_name()
          : reachable.front();
  TellProgress(
      session, host,
      absl::StrCat("advertising ", chosen, ", because ", peer->destination(),
                   " cannot reach ", advertised->host));
  return RestartNewServer(host, chosen).status();
}

}  // namespace jaco::cmd
