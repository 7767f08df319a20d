#include "jaco/sim/cluster/world/checkers/member_copies.h"

#include <algorithm>
#include <cstddef>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/fsm/command.pb.h"
#include "jaco/raft/log.h"

namespace jaco::sim {
namespace {

// Returns true if an entry after `index` removes `member` or makes it join
// again.
bool ChangesAfter(const raft::Log& log, raft::LogIndex index,
                  raft::NodeId member) {
  index = std::max(index, log.start().index);
  fsm::Command command;
  while (index < log.last().index) {
    const raft::Entry& entry = *log.At(++index);
    if (entry.kind == raft::EntryKind::kCommand &&
        command.ParseFromString(entry.data) &&
        (command.node_leave().id() == member.value() ||
         command.node_upsert().node().id() == member.value())) {
      return true;
    }
  }
  return false;
}

}  // namespace

void MemberCopies::CheckCommit(const NodeView& leader,
                               const fsm::ClusterState& state,
                               const DurableLog& disks,
                               Findings& findings) const {
  std::vector<raft::NodeId> members = leader.configuration->voters;
  const std::vector<raft::NodeId>& learners = leader.configuration->learners;
  members.insert(members.end(), learners.begin(), learners.end());
  const size_t copies = disks.CountHolders(members, leader.at.commit);
  if (copies > members.size() / 2) return;
  const raft::LogIndex applied = applied_[leader.node];
  const raft::LogIndex known = std::max(applied, restored_[leader.node]);
  std::erase_if(members, [&](raft::NodeId id) {
    const auto row = state.nodes().find(id.value());
    if (row == state.nodes().end()) return true;
    const fsm::Node& node = row->second;
    return node.status() == fsm::NODE_STATUS_JOINING || node.learner() ||
           node.leaving() != fsm::NODE_LEAVING_NO ||
           node.modify_index() > known.value() ||
           ChangesAfter(*leader.log, applied, id);
  });
  if (copies > members.size() / 2) return;
  findings.Report(
      "member_quorum",
      absl::StrCat("node ", leader.node, " committed entry ",
                   leader.at.commit.index.value(), ", which is durable on ",
                   copies, " of ", members.size(), " members"));
}

void MemberCopies::Observe(const NodeView& view,
                           const CommittedLog& committed) {
  applied_[view.node] = view.at.applied;
  if (!view.fresh) return;
  const raft::LogIndex index = std::min(committed.last(), view.at.last.index);
  const bool has_entry =
      index.value() > 0 && view.log->Contains(committed.At(index).entry->id);
  restored_[view.node] = has_entry ? index : raft::LogIndex();
}

}  // namespace jaco::sim
