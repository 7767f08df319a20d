#include "jaco/cluster/cli/cluster_commands.h"

#include <cstdint>
#include <memory>
#include <string>

#include "jaco/base/error.h"
#include "jaco/cli/cli_output.h"
#include "jaco/cli/cli_session.h"
#include "jaco/cluster/cli/cli_operator_output.h"
#include "jaco/cluster/cli/cluster_output.h"
#include "jaco/cluster/cli/context_commands.h"
#include "jaco/cluster/cli/ssh/host_setup.h"
#include "jaco/cluster/cli/ssh/rolling_upgrade.h"
#include "jaco/cluster/http/cluster_json.h"
#include "jaco/cluster/http/operator_json.h"
#include "jaco/net/api/json_fields.h"

namespace jaco::cmd {
namespace {

constexpr absl::Duration kInitTimeout = absl::Seconds(60);

constexpr uint64_t kUpgradeTimeoutSeconds = 300;
constexpr uint64_t kUpgradeTimeoutSecondsMax = 86'400;

int Init(CliSession& session, const std::string& name,
         const HostOptions& options) {
  if (!options.hosts.empty()) return InitClusterOverSsh(session, name, options);
  if (!options.package.empty()) {
    return session.Fail(MakeError(ErrorCode::kValidationFailed,
                                  "--package needs a host, as USER@HOST"));
  }
  session.IfLost(
      "the cluster is initialized, but its operator token was lost: run `jaco "
      "token issue --allow-privileged --name NAME` on this host to get a new "
      "one");
  return session.Show(
      session.Call({"POST", "/v1/cluster/init",
                    net::EncodeInitRequest({.cluster_name = name}),
                    kInitTimeout}),
      net::DecodeInitResponse, FormatInit);
}

int Status(CliSession& session) {
  return session.Show(session.Call({"GET", "/v1/cluster/status"}),
                      net::DecodeStatusResponse, FormatStatus);
}

int PrintBrowserCa(CliSession& session) {
  const auto outcome = session.Call({"GET", "/v1/cluster/browser-ca"});
  if (outcome.error) return session.Fail(*outcome.error);
  const auto root = net::DecodeResponse<std::string>(
      outcome.body,
      [](net::ResponseReader& reader) { return reader.String("certificate"); });
  if (!root.ok()) return session.Fail(root.status());
  if (!root->empty()) return session.Say(*root);
  return session.Fail(MakeError(ErrorCode::kConflict,
                                "this server does not have the cluster's CA "
                                "yet; check `jaco cluster status` and retry"));
}

int RotateAuthority(CliSession& session) {
  return session.Finish(session.CallLeader({"POST", "/v1/cluster/rotate-ca"}),
                        net::DecodeAuthorities, FormatRotated);
}

int RetireAuthorities(CliSession& session, bool force) {
  return session.Finish(
      session.CallLeader({"POST", "/v1/cluster/retire-ca",
                          net::EncodeRetireAuthorities({.force = force})}),
      net::DecodeAuthorities, FormatRetired);
}

void AddUpgradeCommand(CommandLine& line) {
  const auto options = std::make_shared<HostOptions>();
  const auto seconds = std::make_shared<uint64_t>(kUpgradeTimeoutSeconds);
  line.Add("cluster upgrade",
           "Upgrade hosts over SSH, one at a time, while tasks keep running",
           "cluster upgrade",
           [options, seconds](CliSession& session) {
             return UpgradeOverSsh(session, *options, absl::Seconds(*seconds));
           })
      .Option("hosts", &options->hosts,
              "Servers and nodes as USER@HOST (default: all servers of the "
              "context)")
      .Option("--package", &options->package, kPackageHelp)
      .Number("--timeout", seconds.get(), 1, kUpgradeTimeoutSecondsMax,
              "Seconds to wait for a healthy cluster at each host (default: "
              "300)");
}

}  // namespace

void AddClusterCommands(CommandLine& line) {
  const auto name = std::make_shared<std::string>();
  const auto force = std::make_shared<bool>(false);
  const auto hosts = std::make_shared<HostOptions>();
  line.Group("cluster", "Create, inspect and upgrade a cluster");
  line.Add("cluster init",
           "Create a cluster on this host, or install jaco on other hosts over "
           "SSH and create it there",
           "cluster init --name demo admin@10.0.0.5",
           [name, hosts](CliSession& session) {
             return Init(session, *name, *hosts);
           })
      .Option("hosts", &hosts->hosts,
              "Debian hosts as USER@HOST (default: the jacod on this host)")
      .Option("--name", name.get(),
              "Name of the cluster and its context (default: the cluster id; "
              "with hosts, \"default\")")
      .Option("--package", &hosts->package, kPackageHelp)
      .Output()
      .ThisHost();
  AddUpgradeCommand(line);
  line.Add(
          "cluster status",
          "Show whether this server is initialized, the leader and the servers",
          "cluster status -o json", Status)
      .Output();
  line.Add("cluster browser-ca",
           "Print the root certificate that browsers need for the web UI",
           "cluster browser-ca", PrintBrowserCa);
  line.Add(
      "cluster rotate-ca",
      "Rotate the CA: sign new certificates with a new certificate authority",
      "cluster rotate-ca", RotateAuthority);
  line.Add("cluster retire-ca",
           "Stop trusting previous certificate authorities",
           "cluster retire-ca",
           [force](CliSession& session) {
             return RetireAuthorities(session, *force);
           })
      .Flag(
          "--force", force.get(),
          "Proceed even if servers still use certificates from a previous CA");
  AddContextCommands(line);
}

}  // namespace jaco::cmd
