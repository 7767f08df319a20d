#include "jaco/cluster/cli/server_commands.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/cli/cli_output.h"
#include "jaco/cli/cli_session.h"
#include "jaco/cluster/cli/cli_nodes.h"
#include "jaco/cluster/cli/cluster_output.h"
#include "jaco/cluster/http/cluster_json.h"
#include "jaco/net/api/query.h"

namespace jaco::cmd {
namespace {

constexpr absl::Duration kJoinServersTimeout = absl::Seconds(60);

// As in Nomad, prints nothing on success and also succeeds for an unknown
// server.
int ForceLeave(CliSession& session, const std::string& name) {
  const auto outcome = session.CallLeader(
      {"POST", "/v1/node/remove",
       net::EncodeRemoveNodeRequest({.node_name = name, .force = true})});
  if (!outcome.error) return 0;
  if (outcome.error->code != ErrorCodeName(ErrorCode::kNodeNotFound))
    return session.Fail(*outcome.error);
  if (RegionOfServer(session).empty()) return 0;
  // The name may be NAME.REGION, as `jaco server members` prints it.
  const auto in_region = session.Call(
      {"PUT", "/v1/agent/force-leave?node=" + net::PercentEncode(name)});
  return in_region.error ? session.Fail(*in_region.error) : 0;
}

int Join(CliSession& session, const std::vector<std::string>& addresses) {
  std::string target = "/v1/agent/join";
  const char* separator = "?";
  for (const std::string& address : addresses) {
    absl::StrAppend(&target, std::exchange(separator, "&"),
                    "address=", net::PercentEncode(address));
  }
  const auto outcome = session.Call({"PUT", target, "", kJoinServersTimeout});
  if (outcome.error) return session.Fail(*outcome.error);
  const auto response = net::DecodeJoinServersResponse(outcome.body);
  if (!response.ok()) return session.Fail(response.status());
  const std::string text = FormatJoinedServers(*response);
  if (response->error.empty()) return session.Say(text);
  *session.world().err << text;
  return 1;
}

}  // namespace

void AddServerCommands(CommandLine& line) {
  const auto name = std::make_shared<std::string>();
  const auto addresses = std::make_shared<std::vector<std::string>>();
  line.Group("server", "Manage the servers");
  line.Add("server force-leave", "Remove a failed server from the cluster",
           "server force-leave node-3",
           [name](CliSession& session) { return ForceLeave(session, *name); })
      .Required("name", name.get(), "The server's name");
  line.Add("server join",
           "Connect this server to other servers that share its bootstrap_key",
           "server join 10.0.0.5 10.0.0.6",
           [addresses](CliSession& session) {
             return Join(session, *addresses);
           })
      .Required("address", addresses.get(),
                "API address of another server, as HOST[:PORT]");
  line.Add("server members", "List the servers", "server members", ListServers)
      .Output();
}

}  // namespace jaco::cmd
