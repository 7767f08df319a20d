#include "jaco/cluster/cli/cli_operator_output.h"

#include <algorithm>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "jaco/base/go_duration.h"
#include "jaco/cluster/http/operator_json.h"
#include "jaco/net/api/nomad_members.h"

namespace jaco::cmd {
namespace {

using Row = std::vector<std::string>;

absl::string_view Bool(bool value) { return value ? "true" : "false"; }

// The "µ" of a duration has two bytes.
size_t ColumnsOf(const std::string& text) {
  return static_cast<size_t>(
      std::count_if(text.begin(), text.end(),
                    [](char byte) { return (byte & 0xc0) != 0x80; }));
}

// Columns as wide as they must be, two spaces between them.
std::string Table(const std::vector<Row>& rows) {
  std::vector<size_t> widths;
  for (const Row& row : rows) {
    widths.resize(std::max(widths.size(), row.size()));
    for (size_t i = 0; i < row.size(); ++i) {
      widths[i] = std::max(widths[i], ColumnsOf(row[i]));
    }
  }
  std::string out;
  for (const Row& row : rows) {
    for (size_t i = 0; i < row.size(); ++i) {
      out += row[i];
      if (i + 1 < row.size())
        out.append(widths[i] - ColumnsOf(row[i]) + 2, ' ');
    }
    out += "\n";
  }
  return out;
}

}  // namespace

std::string FormatPeers(const server::RaftPeers& peers) {
  std::vector<server::RaftPeer> sorted = peers.peers;
  std::sort(sorted.begin(), sorted.end(), [](const auto& a, const auto& b) {
    return std::pair(a.node, a.id) < std::pair(b.node, b.id);
  });
  std::vector<Row> rows = {
      {"Node", "ID", "Address", "State", "Voter", "RaftProtocol"}};
  for (const server::RaftPeer& peer : sorted) {
    rows.push_back({peer.node, absl::StrCat(peer.id), peer.address,
                    peer.leader ? "leader" : "follower",
                    std::string(Bool(peer.voter)), "3"});
  }
  return Table(rows);
}

std::string FormatAutopilot(const server::AutopilotSettings& settings) {
  return absl::StrCat(
      "CleanupDeadServers = ", Bool(settings.cleanup_dead_servers),
      "\nLastContactThreshold = ", GoDuration(settings.last_contact_threshold),
      "\nMaxTrailingLogs = ", settings.max_trailing_logs,
      "\nMinQuorum = ", settings.min_quorum, "\nServerStabilizationTime = ",
      GoDuration(settings.server_stabilization_time),
      "\nEnableRedundancyZones = false\nDisableUpgradeMigration = false\n"
      "EnableCustomUpgrades = false\n");
}

std::string FormatHealth(const server::AutopilotHealth& health) {
  std::vector<Row> rows = {{"ID", "Name", "Address", "SerfStatus", "Version",
                            "Leader", "Voter", "Healthy", "LastContact",
                            "LastTerm", "LastIndex", "StableSince"}};
  std::string voters;
  std::string conflicts;
  for (const server::ServerHealth& server : health.servers) {
    if (!server.conflict.empty()) {
      absl::StrAppend(&conflicts, "\nConflict: ", server.conflict);
    }
    if (server.voter) absl::StrAppend(&voters, "\t", server.id, "\n");
    rows.push_back(
        {absl::StrCat(server.id), server.name, server.address,
         server.alive ? "alive" : "failed", server.version,
         std::string(Bool(server.leader)), std::string(Bool(server.voter)),
         std::string(Bool(server.healthy)), GoDuration(server.last_contact),
         absl::StrCat(server.last_term), absl::StrCat(server.last_index),
         absl::FormatTime("%Y-%m-%d%ET%H:%M:%SZ", server.stable_since,
                          absl::UTCTimeZone())});
  }
  return absl::StrCat("Healthy: ", Bool(health.healthy), conflicts,
                      "\nFailureTolerance: ", health.failure_tolerance,
                      "\nLeader: ", health.leader, "\nVoters:\n", voters,
                      "Servers:\n", Table(rows));
}

std::string FormatRotated(const server::AuthoritiesResponse& response) {
  return absl::StrCat(
      "A new certificate authority is now active.\n"
      "  fingerprint: ",
      response.fingerprint,
      "\n\n"
      "Each server renews its certificate as soon as it learns of the new CA.\n"
      "Then redistribute node/ca.crt and run `jaco cluster retire-ca`.\n");
}

std::string FormatRetired(const server::AuthoritiesResponse& response) {
  return absl::StrCat(
      "Previous certificate authorities are no longer trusted.\n"
      "  fingerprint: ",
      response.fingerprint, "\n");
}

}  // namespace jaco::cmd
