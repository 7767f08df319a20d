#include "jaco/cluster/cli/cluster_output.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "absl/time/time.h"
#include "jaco/base/printable.h"
#include "jaco/cluster/cluster_api.h"
#include "jaco/cluster/formation/formation_api.h"
#include "jaco/net/api/json_fields.h"
#include "jaco/net/api/nomad_members.h"
#include "jaco/server/join_messages.h"

namespace jaco::cmd {

namespace {

// Splits an address into host and port: "[::1]:7001" gives "::1" and "7001".
std::pair<std::string, std::string> SplitPort(absl::string_view address) {
  const size_t colon = address.rfind(':');
  if (colon == absl::string_view::npos) return {std::string(address), ""};
  absl::string_view host = address.substr(0, colon);
  if (absl::ConsumePrefix(&host, "[")) absl::ConsumeSuffix(&host, "]");
  return {std::string(host), std::string(address.substr(colon + 1))};
}

// Returns a text such as "down for 40 s" or "down for 3 h".
std::string DownFor(absl::Duration time) {
  const int64_t seconds = absl::ToInt64Seconds(time);
  if (seconds < 120) return absl::StrCat("down for ", seconds, " s");
  if (seconds < 7200) return absl::StrCat("down for ", seconds / 60, " min");
  if (seconds < 48 * 3600) {
    return absl::StrCat("down for ", seconds / 3600, " h");
  }
  return absl::StrCat("down for ", seconds / (24 * 3600), " days");
}

// Returns the node's zone and whether it may not vote, each after `separator`.
std::string ZoneAndRole(const server::NodeStatus& node,
                        absl::string_view separator) {
  std::string text;
  if (!node.zone.empty()) absl::StrAppend(&text, separator, "zone ", node.zone);
  if (node.non_voter) absl::StrAppend(&text, separator, "non-voting server");
  return text;
}

std::string AsOf(const server::StatusResponse& response) {
  if (response.as_of_index == 0) return "";
  return absl::StrCat(", as of index ", response.as_of_index,
                      ", before this server heard from a leader");
}

// Formats a table. Each column is as wide as its longest cell, and columns are
// two spaces apart.
std::string FormatColumns(const std::vector<std::vector<std::string>>& rows) {
  std::vector<size_t> widths;
  for (const auto& row : rows) {
    widths.resize(std::max(widths.size(), row.size()));
    for (size_t i = 0; i < row.size(); ++i) {
      widths[i] = std::max(widths[i], row[i].size());
    }
  }
  std::string out;
  for (const auto& row : rows) {
    for (size_t i = 0; i < row.size(); ++i) {
      const size_t pad =
          i + 1 == row.size() ? 0 : widths[i] + 2 - row[i].size();
      absl::StrAppend(&out, row[i], std::string(pad, ' '));
    }
    out.push_back('\n');
  }
  return out;
}

}  // namespace

std::string FormatInit(const server::InitResponse& response) {
  return absl::StrCat(
      "Cluster initialized.\n"
      "  cluster_id:     ",
      response.cluster_id,
      "\n"
      "  operator_token: ",
      response.operator_token,
      "\n"
      "\n"
      "Save the operator token now — it cannot be recovered.\n");
}

std::string FormatStatus(const server::StatusResponse& response) {
  if (response.lifecycle == server::Lifecycle::kUninitialized &&
      !response.bootstrap.empty()) {
    return absl::StrCat(
        "Status:    uninitialized\nBootstrap: ", response.bootstrap, "\n");
  }
  if (response.lifecycle == server::Lifecycle::kJoining ||
      response.lifecycle == server::Lifecycle::kRecovering) {
    return absl::StrCat(
        "Status:    ", server::LifecycleName(response.lifecycle), "\n");
  }
  if (response.lifecycle == server::Lifecycle::kUninitialized) {
    return "Status:    uninitialized\n"
           "\n"
           "Run `jaco cluster init` to start a new cluster,\n"
           "or `jaco node join` to join an existing one.\n";
  }
  if (response.lifecycle == server::Lifecycle::kRemoved) {
    return absl::StrCat(
        "Status:     removed\n"
        "\n"
        "This server was removed from ",
        response.cluster_name.empty()
            ? "its cluster before it finished joining.\n"
            : absl::StrCat("cluster ", response.cluster_name,
                           ". It keeps its data and accepts no writes.\n"),
        "Run `jaco node join` to make it a node again.\n");
  }
  if (!response.initialized) {
    return absl::StrCat(
        "Status:    ", server::LifecycleName(response.lifecycle), "\n");
  }
  if (!response.joining.empty()) {
    return absl::StrCat("Status:     joining\nJoining:    ", response.joining,
                        "\n");
  }
  std::string out = absl::StrCat(
      "Status:     initialized\n"
      "Leader:     ",
      response.leader.empty() ? "(no leader elected)" : response.leader,
      "\n"
      "Raft index: ",
      response.raft_index, "\n");
  if (!response.leaderless.empty()) {
    absl::StrAppend(&out, "Waiting:    ", response.leaderless, "\n");
  }
  for (const std::string& conflict : response.conflicts) {
    absl::StrAppend(&out, "Conflict:   ", conflict, "\n");
  }
  if (!response.repair.empty()) {
    absl::StrAppend(&out, "Repairing:  ", response.repair, "\n");
  }
  if (!response.authority_end.empty()) {
    absl::StrAppend(&out, "Authority:  ", response.authority_end, "\n");
  }
  if (!response.certificate.empty()) {
    absl::StrAppend(&out, "Certificate: ", response.certificate, "\n");
  }
  absl::StrAppend(&out, "Nodes (", response.nodes.size(), ")", AsOf(response),
                  ":\n");
  for (const server::NodeStatus& node : response.nodes) {
    absl::StrAppend(&out, "  - ", node.hostname, " @ ", node.address, " [",
                    node.status, ", ", node.suffrage, ZoneAndRole(node, ", "),
                    node.down_for ? ", " + DownFor(*node.down_for) : "", "]\n");
  }
  return out;
}

std::string FormatJoinToken(absl::string_view peer,
                            const server::IssueJoinTokenResponse& response) {
  return absl::StrCat(
      "Join token issued. On the joining node, run:\n\n  sudo jaco node join "
      "--peer=",
      peer, " --token=", response.join_token,
      "\n\nToken expires in 24h (single-use).\n");
}

std::string FormatNodes(const server::StatusResponse& response) {
  std::string out;
  for (const server::NodeStatus& node : response.nodes) {
    absl::StrAppend(&out, node.hostname, "\t", node.address, "\tNODE_STATUS_",
                    node.status, "\t",
                    node.version.empty() ? "-" : node.version, "\t",
                    node.feature_level, "\t",
                    node.down_for ? DownFor(*node.down_for) : "up",
                    ZoneAndRole(node, "\t"), "\n");
  }
  return out;
}

std::string FormatJoinedServers(const server::JoinServersResponse& response) {
  if (!response.error.empty()) {
    return absl::StrCat("Error joining: ", response.error, "\n");
  }
  return absl::StrCat("Joined ", response.num_joined,
                      " servers successfully\n");
}

namespace {

std::vector<std::string> ServerColumns() {
  return {"Name",         "Address", "Port",       "Status", "Leader",
          "Raft Version", "Build",   "Datacenter", "Region"};
}

std::vector<std::string> MemberRow(net::ResponseReader& member,
                                   const std::vector<std::string>& leaders) {
  std::map<std::string, std::string> tags;
  member.Texts("Tags", [&tags](auto key, auto value) {
    tags.emplace(std::string(key), std::string(value));
  });
  const std::string name = member.String("Name");
  std::vector<std::string> row = {
      name,
      member.String("Addr"),
      tags["port"],
      member.String("Status"),
      std::ranges::count(leaders, name) > 0 ? "true" : "false",
      tags["raft_vsn"],
      tags["build"].empty() ? "-" : tags["build"],
      tags["dc"],
      tags["region"]};
  for (std::string& cell : row) cell = Printable(cell);
  return row;
}

}  // namespace

absl::StatusOr<std::string> FormatServersOfRegions(absl::string_view members,
                                                   absl::string_view leader) {
  return net::DecodeResponse<std::string>(
      members, [leader](net::ResponseReader& reader) {
        std::vector<std::string> leaders = reader.MaybeStrings("OtherLeaders");
        leaders.push_back(
            absl::StrCat(leader, ".", reader.String("ServerRegion")));
        std::vector<std::vector<std::string>> rows = {ServerColumns()};
        reader.Objects("Members", [&](net::ResponseReader& member) {
          rows.push_back(MemberRow(member, leaders));
        });
        return FormatColumns(rows);
      });
}

std::string FormatServers(const server::StatusResponse& response) {
  std::vector<std::vector<std::string>> rows = {ServerColumns()};
  for (const server::NodeStatus& node : response.nodes) {
    const auto [host, port] = SplitPort(node.address);
    rows.push_back(
        {absl::StrCat(node.hostname, ".global"), host, port,
         std::string(net::SerfStatus(node.status, node.down_for.has_value())),
         node.hostname == response.leader ? "true" : "false", "3",
         node.version.empty() ? "-" : node.version, "dc1", "global"});
  }
  return FormatColumns(rows);
}

}  // namespace jaco::cmd
