#ifndef JACO_TOOLS_BENCH_COMMITS_IDLE_MACHINE_H_
#define JACO_TOOLS_BENCH_COMMITS_IDLE_MACHINE_H_

#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"
#include "jaco/fsm/plain_machine.h"
#include "jaco/server/replica/replica.h"
#include "jaco/storage/raft_log.h"

namespace jaco::bench {

// A state machine that does nothing, so that replication alone is measured.
class IdleMachine final : public fsm::PlainMachine {
 public:
  // Returns the dependencies for a replica of this state machine, with a new
  // log in `directory`. The first voter becomes the leader.
  server::Replica::Parts PartsOf(raft::NodeId id,
                                 const raft::Configuration& members,
                                 env::FileSystem& files,
                                 const std::string& directory) {
    const std::string own = absl::StrCat(directory, "/", id.value());
    server::Replica::Parts parts{
        .snapshots = storage::SnapshotStore(own + "-snapshots")};
    parts.options.id = id;
    if (id != members.voters.front()) parts.options.priority = 0;
    parts.restored.configuration = members;
    parts.seed = id.value();
    parts.machine = this;
    storage::RecoveredLog empty;
    parts.log =
        storage::RaftLog::Open(files, {.directory = own}, &empty).value();
    parts.failed = [](const absl::Status& why) {
      JACO_CHECK_MSG(false, why.message());
    };
    parts.role_changed = [](const raft::RoleChange&) {};
    parts.may_go_on = [] { return absl::OkStatus(); };
    parts.applied = [] {};
    parts.removed = [](raft::NodeId) { return std::nullopt; };
    return parts;
  }

 private:
  absl::StatusOr<std::string> Execute(absl::string_view) override {
    return std::string();
  }
  std::string Save() const override { return ""; }
  bool Restore(absl::string_view bytes) override { return bytes.empty(); }
};

}  // namespace jaco::bench

#endif  // JACO_TOOLS_BENCH_COMMITS_IDLE_MACHINE_H_
