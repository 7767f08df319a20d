#include "jaco/cluster/cli/node_commands.h"

#include <memory>
#include <ostream>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/base/host_port.h"
#include "jaco/base/secret_text.h"
#include "jaco/cli/cli_output.h"
#include "jaco/cli/cli_session.h"
#include "jaco/cli/context_file.h"
#include "jaco/cli/io/input_file.h"
#include "jaco/cli/node_dependents.h"
#include "jaco/cluster/cli/cli_nodes.h"
#include "jaco/cluster/cli/cluster_output.h"
#include "jaco/cluster/cli/join_outcome.h"
#include "jaco/cluster/cli/ssh/host_setup.h"
#include "jaco/cluster/http/cluster_json.h"
#include "jaco/net/api/host_names.h"

namespace jaco::cmd {
namespace {

// Longer than the two servers need to tell why it has not worked.
constexpr absl::Duration kJoinTimeout = absl::Seconds(60);

struct JoinOptions {
  std::string node_name;  // of issue-join-token
  bool show_ca = false;   // likewise
  std::string peer;
  std::string token;       // secret
  std::string token_file;  // that holds it; "-" is standard input
};

struct RemoveOptions {
  std::string name;
  bool force = false;
};

// Nobody else reaches the server there; nor at no address at all.
bool IsOfThisHost(const std::string& address) {
  const auto parsed = ParseHostPort(address);
  return !parsed.ok() || parsed->host == "localhost" ||
         IsLoopbackAddress(parsed->host);
}

int IssueJoinToken(CliSession& session, const JoinOptions& options) {
  session.IfLost("run the command again; the unused token will expire");
  const auto outcome = session.CallLeader(
      {"POST", "/v1/node/issue-join-token",
       net::EncodeIssueJoinTokenRequest({.node_name = options.node_name})});
  if (outcome.error) return session.Fail(*outcome.error);
  const auto response = net::DecodeIssueJoinTokenResponse(outcome.body);
  if (!response.ok()) return session.Fail(response.status());
  // Where the operator reaches it, others do, too, unless that is from this
  // host only, or the token is from another region: then the server has to say.
  std::string peer = session.client().remote_address();
  if (!session.client().region().empty()) peer.clear();
  const bool server_knows = IsOfThisHost(peer) && !IsOfThisHost(response->peer);
  if (peer.empty() || server_knows) peer = response->peer;
  if (session.output() != "table") return session.PrintBody(outcome.body);
  const absl::string_view near =
      !peer.empty() && IsOfThisHost(peer)
          ? "\nThat address works on this host only. For servers on other "
            "hosts, set\n"
            "`listen_addr` or `advertise` here, and restart jacod.\n"
          : "";
  if (peer.empty()) peer = "<this-node-host:port>";
  return session.Say(absl::StrCat(FormatJoinToken(peer, *response), near,
                                  options.show_ca ? "\n" : "",
                                  options.show_ca ? response->ca_cert : ""));
}

absl::StatusOr<std::string> FindJoinToken(const JoinOptions& options,
                                          const CliWorld& world) {
  if (!options.token.empty() && !options.token_file.empty()) {
    return MakeError(ErrorCode::kValidationFailed,
                     "--token and --token-file are both given");
  }
  std::string token = options.token;
  if (!options.token_file.empty()) {
    auto text = ReadInput(options.token_file, kSecretBytesMax, world.in);
    if (!text.ok()) return text.status();
    token = *std::move(text);
  } else if (token.empty()) {
    token = world.join_token.value_or("");
  }
  const auto cleaned = CleanSecret(token);
  if (!cleaned.ok()) {
    return MakeError(
        ErrorCode::kValidationFailed,
        absl::StrCat("the join token: ", cleaned.status().message()));
  }
  if (!cleaned->empty()) return cleaned;
  if (!options.token_file.empty()) {
    return MakeError(ErrorCode::kValidationFailed,
                     absl::StrCat(options.token_file, " holds no join token"));
  }
  return MakeError(ErrorCode::kValidationFailed,
                   "--token, --token-file or JACO_JOIN_TOKEN env is required");
}

// Patient as other writes: a member that has no leader has not used the token
// up, and whoever repeats a join with the same token is the same node.
int JoinCluster(CliSession& session, const JoinOptions& options) {
  const auto peer = ApiAddress(options.peer);
  if (!peer.ok()) {
    return session.Fail(
        MakeError(ErrorCode::kValidationFailed,
                  absl::StrCat("--peer: ", peer.status().message())));
  }
  const auto token = FindJoinToken(options, session.world());
  if (!token.ok()) return session.Fail(token.status());
  const auto outcome = session.CallLeader(
      {"POST", "/v1/node/join",
       net::EncodeJoinRequest({.peer = *peer, .join_token = *token}),
       kJoinTimeout});
  if (outcome.error) return session.Fail(*outcome.error);
  return session.Say(AwaitMembership(session));
}

// Reads stale state and ignores errors, because nothing may delay the removal
// of a server from a cluster in trouble.
std::string DependentsOfServer(CliSession& session, const std::string& name) {
  const auto get = [&session](const std::string& target) {
    return Json::Parse(session.Call({"GET", target, "", absl::Seconds(2)}).body)
        .value_or(Json());
  };
  std::string text;
  for (const Json& node : get("/v1/nodes?prefix=&stale").Items()) {
    if (node["Name"].Text() != name) continue;
    text += FormatDependents(
        get(absl::StrCat("/v1/node/", node["ID"].Text(), "/drain/plan?stale")));
  }
  return text;
}

// Keeps the last known address, without which the context would be unusable.
// Errors do not matter, because clients skip a server that was removed.
void RemoveServerFromContext(CliSession& session, const std::string& name) {
  const ApiClient& client = session.client();
  if (client.context_name().empty() || !client.region().empty()) return;
  UpdateContextFile(session.world(), [&](ContextFile& file) {
    auto context = file.Find(client.context_name());
    if (!context.ok()) return context.status();
    std::erase_if(context->servers, [&](const ContextServer& server) {
      return server.name == name;
    });
    if (context->IsUsable()) file.contexts[context->name] = *context;
    return absl::OkStatus();
  }).IgnoreError();
}

int RemoveNode(CliSession& session, const RemoveOptions& options) {
  const std::string dependents = DependentsOfServer(session, options.name);
  const auto outcome = session.CallLeader(
      {"POST", "/v1/node/remove",
       net::EncodeRemoveNodeRequest(
           {.node_name = options.name, .force = options.force})});
  if (outcome.error) return session.Fail(*outcome.error);
  RemoveServerFromContext(session, options.name);
  if (!dependents.empty()) {
    session.Tell(Line("Warning: do not wipe ", options.name,
                      ". The cluster still depends on it for:") +
                 dependents +
                 Line("`jaco node drain ", options.name,
                      " --move-volumes` moves its volumes."));
  }
  return session.Say(absl::StrCat("Removed node ", options.name, "\n"));
}

void AddJoinCommands(CommandLine& line) {
  const auto options = std::make_shared<JoinOptions>();
  line.Add("node issue-join-token",
           "Issue a join token and print the command that joins a new server",
           "node issue-join-token",
           [options](CliSession& session) {
             return IssueJoinToken(session, *options);
           })
      .Option("--node-name", &options->node_name,
              "Restrict the token to the server with this name")
      .Flag("--show-ca", &options->show_ca,
            "Print the cluster's CA certificate as well")
      .Output();
  line.Add("node join", "Join this server to an existing cluster",
           "node join --peer 10.0.0.5:7000 --token-file join-token",
           [options](CliSession& session) {
             return JoinCluster(session, *options);
           })
      .Required("--peer", &options->peer,
                "API address of any member, as HOST:PORT")
      // As documented; HideSecrets takes it out of the process list at once.
      .Option("--token", &options->token,
              "The join token (or $JACO_JOIN_TOKEN)")
      .Option("--token-file", &options->token_file,
              "File with the join token; - is standard input")
      .ThisHost();
}

}  // namespace

void AddNodeCommands(CommandLine& line) {
  const auto options = std::make_shared<RemoveOptions>();
  line.Group("node", "Manage servers, and the nodes that run tasks");
  const auto hosts = std::make_shared<HostOptions>();
  line.Add("node add",
           "Install jaco on hosts over SSH, and join them to the cluster",
           "node add admin@10.0.0.6 admin@10.0.0.7",
           [hosts](CliSession& session) {
             return AddHostsOverSsh(session, *hosts);
           })
      .Required("hosts", &hosts->hosts, "Debian hosts as USER@HOST")
      .Option("--package", &hosts->package, kPackageHelp);
  AddJoinCommands(line);
  line.Add("node remove",
           "Remove a server from the cluster. Its agent keeps its tasks: run "
           "`jaco node drain` first, and `jaco node purge` afterwards",
           "node remove node-3",
           [options](CliSession& session) {
             return RemoveNode(session, *options);
           })
      .Required("name", &options->name, "The server's name")
      .Flag("--force", &options->force,
            "Remove the server as soon as it is safe, even if it is not safe "
            "now");
  line.Add(
          "node list",
          "List the servers; `jaco node status` lists the nodes that run tasks",
          "node list", ListNodes)
      .Output();
}

}  // namespace jaco::cmd
