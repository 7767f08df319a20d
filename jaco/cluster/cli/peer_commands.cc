#include "jaco/cluster/cli/peer_commands.h"

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "jaco/base/error.h"
#include "jaco/cli/cli_session.h"
#include "jaco/cluster/cli/cli_nodes.h"
#include "jaco/cluster/http/operator_json.h"
#include "jaco/net/api/nomad_members.h"
#include "jaco/net/api/query.h"

namespace jaco::cmd {
namespace {

// Long enough to remove the leader, or for three attempts to transfer
// leadership.
constexpr absl::Duration kChangeTimeout = absl::Seconds(30);

struct PeerOptions {
  // As a positional argument, this may also be an ID or an address.
  std::string peer_name;
  std::string peer_id;
  std::string peer_address;
};

// Returns the query string that identifies the peer, such as `?id=...`.
std::string PeerQuery(const PeerOptions& options) {
  return options.peer_id.empty()
             ? absl::StrCat("?address=",
                            net::PercentEncode(options.peer_address))
             : absl::StrCat("?id=", net::PercentEncode(options.peer_id));
}

// Describes the peer by name if one was given, and otherwise in Nomad's words.
std::string PeerWords(const PeerOptions& options) {
  if (!options.peer_name.empty()) return options.peer_name;
  return options.peer_id.empty()
             ? absl::StrCat("peer with address \"", options.peer_address, "\"")
             : absl::StrCat("peer with id \"", options.peer_id, "\"");
}

absl::Status CheckPeerOptions(const PeerOptions& options) {
  const int given = (options.peer_name.empty() ? 0 : 1) +
                    (options.peer_id.empty() ? 0 : 1) +
                    (options.peer_address.empty() ? 0 : 1);
  if (given == 1) return absl::OkStatus();
  return MakeError(ErrorCode::kValidationFailed,
                   "one of NAME, --peer-id and --peer-address is required");
}

// Returns what the API appends to the names of servers.
std::string PeerNameSuffix(CliSession& session) {
  const std::string region = RegionOfServer(session);
  return absl::StrCat(".", region.empty() ? net::kRegion : region);
}

// Returns true if `name` is the peer's name, address or ID, as list-peers shows
// them.
bool IsCalled(const server::RaftPeer& peer, const std::string& name,
              const std::string& suffix) {
  return peer.node == name || peer.node == name + suffix ||
         peer.address == name || absl::StrCat(peer.id) == name;
}

// Looks up the ID of a peer that is given by name. Returns the error, if any.
std::optional<net::ApiError> FindPeer(CliSession& session,
                                      PeerOptions* options) {
  if (options->peer_name.empty()) return std::nullopt;
  const auto outcome =
      session.CallLeader({"GET", "/v1/operator/raft/configuration"});
  if (outcome.error) return outcome.error;
  const auto peers = net::DecodeRaftConfiguration(outcome.body);
  if (!peers.ok()) {
    return net::ApiError{"", std::string(peers.status().message())};
  }
  const std::string suffix = PeerNameSuffix(session);
  for (const server::RaftPeer& peer : peers->peers) {
    if (!IsCalled(peer, options->peer_name, suffix)) continue;
    options->peer_id = absl::StrCat(peer.id);
    return std::nullopt;
  }
  return net::ApiError{
      std::string(ErrorCodeName(ErrorCode::kNodeNotFound)),
      absl::StrCat("no member of the cluster is called ", options->peer_name,
                   "; see `jaco operator raft list-peers`")};
}

int ChangePeer(CliSession& session, PeerOptions options,
               absl::string_view method, absl::string_view path,
               absl::string_view done) {
  const absl::Status given = CheckPeerOptions(options);
  if (!given.ok()) return session.Fail(given);
  if (const auto error = FindPeer(session, &options)) {
    return session.Fail(*error);
  }
  const auto outcome = session.CallLeader(
      {method, absl::StrCat("/v1/operator/raft/", path, PeerQuery(options)), "",
       kChangeTimeout});
  if (outcome.error) return session.Fail(*outcome.error);
  return session.Say(absl::StrCat(done, PeerWords(options), "\n"));
}

// Returns the healthy voter, other than the leader, with the longest log, or
// nullptr if there is none.
const server::ServerHealth* NextLeader(const server::AutopilotHealth& health) {
  const server::ServerHealth* best = nullptr;
  for (const server::ServerHealth& server : health.servers) {
    if (!server.healthy || !server.voter || server.leader) continue;
    if (best == nullptr || server.last_index > best->last_index) {
      best = &server;
    }
  }
  return best;
}

int TransferLeadership(CliSession& session, PeerOptions options) {
  const bool any = options.peer_name.empty() && options.peer_id.empty() &&
                   options.peer_address.empty();
  if (any) {
    const auto outcome =
        session.CallLeader({"GET", "/v1/operator/autopilot/health"});
    if (outcome.error) return session.Fail(*outcome.error);
    const auto health = net::DecodeAutopilotHealth(outcome.body);
    if (!health.ok()) return session.Fail(health.status());
    const server::ServerHealth* const next = NextLeader(*health);
    if (next == nullptr) {
      return session.Fail(
          MakeError(ErrorCode::kConflict,
                    "no other voter is healthy: see `jaco operator autopilot "
                    "health`"));
    }
    options.peer_name =
        std::string(absl::StripSuffix(next->name, PeerNameSuffix(session)));
  }
  return ChangePeer(session, std::move(options), "PUT", "transfer-leadership",
                    "Transferred leadership to ");
}

void AddPeerCommand(CommandLine& line, const std::string& name,
                    const std::string& help,
                    int (*run)(CliSession&, PeerOptions)) {
  const auto options = std::make_shared<PeerOptions>();
  const std::string command = absl::StrCat("operator raft ", name);
  line.Add(command, help, absl::StrCat(command, " node-2"),
           [=](CliSession& session) { return run(session, *options); })
      .Option("name,--peer-name", &options->peer_name, "Name of the server")
      .Option("--peer-id", &options->peer_id,
              "ID of the server, as shown by list-peers")
      .Option("--peer-address", &options->peer_address,
              "Raft address of the server");
}

}  // namespace

void AddPeerCommands(CommandLine& line) {
  AddPeerCommand(line, "remove-peer",
                 "Remove a server from the cluster permanently",
                 [](CliSession& session, PeerOptions options) {
                   return ChangePeer(session, std::move(options), "DELETE",
                                     "peer", "Removed ");
                 });
  AddPeerCommand(
      line, "transfer-leadership",
      "Transfer leadership to the named voter, or to any healthy voter",
      TransferLeadership);
}

}  // namespace jaco::cmd
