#include "jaco/cluster/cli/cluster_commands.h"

#include <memory>
#include <string>

#include "jaco/base/error.h"
#include "jaco/cli/cli_output.h"
#include "jaco/cli/cli_session.h"
#include "jaco/cluster/cli/cli_operator_output.h"
#include "jaco/cluster/cli/cluster_output.h"
#include "jaco/cluster/http/cluster_json.h"
#include "jaco/cluster/http/operator_json.h"
#include "jaco/net/api/json_fields.h"

namespace jaco::cmd {
namespace {

constexpr absl::Duration kInitTimeout = absl::Seconds(60);

int Init(CliSession& session, const std::string& name) {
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

}  // namespace

void AddClusterCommands(CommandLine& line) {
  const auto name = std::make_shared<std::string>();
  const auto force = std::make_shared<bool>(false);
  line.Group("cluster", "Control the local daemon's cluster");
  line.Add("cluster init", "Initialize a new cluster",
           "cluster init --name demo",
           [name](CliSession& session) { return Init(session, *name); })
      .Option("--name", name.get(),
              "Human-readable cluster name (default: the cluster id)")
      .Output()
      .ThisHost();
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
}

}  // namespace jaco::cmd
