#include "jaco/sim/cluster/run/node_table.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "jaco/raft/describe.h"
#include "jaco/raft/raft.h"

namespace jaco::sim {
namespace {

// The number of entries shown from the tail of each log.
constexpr uint64_t kEntriesShown = 8;
constexpr char kColumns[] = "%-5s %-12s %5s %6s %6s %7s %6s %7s  %s\n";

// Returns the server's applied member table, shown after its configuration.
std::string TableOf(const fsm::ClusterState& state) {
  std::string text;
  for (const auto& [id, node] : state.nodes()) {
    absl::StrAppend(&text, text.empty() ? "; table " : ", ", id, "/",
                    node.name());
    if (node.status() == fsm::NODE_STATUS_JOINING) text += " joining";
    if (node.leaving() != fsm::NODE_LEAVING_NO) text += " leaving";
  }
  return text;
}

std::string RowOf(World& world, NodeNumber number) {
  SimNode& node = world.node(number);
  const std::string name = absl::StrCat(int{number});
  if (!node.up() || !node.last_seen().has_value() ||
      node.server()->raft() == nullptr) {
    return absl::StrFormat(kColumns, name, node.up() ? "no member" : "down", "",
                           "", "", "", "", "", "");
  }
  const raft::Observation& seen = *node.last_seen();
  const raft::Raft& raft = *node.server()->raft();
  return absl::StrFormat(kColumns, name,
                         world.queue().IsPaused(number) ? "paused"
                         : seen.repairing               ? "in repair"
                                          : raft::RoleName(seen.role),
                         absl::StrCat(seen.hard_state.term.value()),
                         absl::StrCat(int{world.NumberOf(seen.leader)}),
                         absl::StrCat(seen.last.index.value()),
                         absl::StrCat(seen.durable.value()),
                         absl::StrCat(seen.commit.index.value()),
                         absl::StrCat(seen.applied.value()),
                         absl::StrCat(raft::Describe(raft.configuration()),
                                      TableOf(node.server()->state())));
}

// Returns the tail of `log`, such as "..., 3:17/noop, 3:18".
std::string EndOfLog(const raft::Log& log) {
  std::string text;
  raft::LogIndex index = log.start().index;
  if (log.last().index > index + kEntriesShown) {
    index = log.last().index - kEntriesShown;
    text = "...";
  }
  while (index < log.last().index) {
    index = index.Next();
    raft::Entry shown = *log.At(index);
    // Omit command data, which is binary.
    if (shown.kind == raft::EntryKind::kCommand) shown.data.clear();
    absl::StrAppend(&text, text.empty() ? "" : ", ", raft::Describe(shown));
  }
  return text;
}

std::string ClosedLinks(World& world) {
  std::string text;
  for (NodeNumber from = 1; from <= world.servers(); ++from) {
    for (NodeNumber to = 1; to <= world.servers(); ++to) {
      if (from == to || world.fabric().IsOpen(from, to)) continue;
      absl::StrAppend(&text, " ", int{from}, ">", int{to});
    }
  }
  return text;
}

}  // namespace

std::string DescribeNodes(World& world) {
  std::string text =
      absl::StrFormat(kColumns, "node", "state", "term", "leader", "last",
                      "durable", "commit", "applied", "members");
  for (NodeNumber i = 1; i <= world.servers(); ++i) text += RowOf(world, i);
  for (NodeNumber i = 1; i <= world.servers(); ++i) {
    const server::Server* server = world.node(i).server();
    if (server == nullptr || server->raft() == nullptr) continue;
    absl::StrAppend(&text, "log of node ", int{i}, ": ",
                    EndOfLog(server->raft()->log()), "\n");
  }
  if (const std::string links = ClosedLinks(world); !links.empty()) {
    absl::StrAppend(&text, "links that are cut or clogged:", links, "\n");
  }
  return text;
}

}  // namespace jaco::sim
