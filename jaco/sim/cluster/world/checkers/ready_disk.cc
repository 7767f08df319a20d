#include "jaco/sim/cluster/world/checkers/ready_disk.h"

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"
#include "jaco/base/prng.h"
#include "jaco/storage/promise.h"

namespace jaco::sim {
namespace {

// Returns the sole voter recorded in the promise file, or kNoNode. Reads a copy
// of the file, because operations on `files` would count as the server's own.
raft::NodeId SoleVoterIn(const SimFileSystem& files,
                         const std::string& directory) {
  const std::string path = storage::PromiseFile(directory + "/raft").path();
  if (!files.HasFile(path)) return raft::kNoNode;
  SimFileSystem copy{Prng(0)};
  const storage::PromiseFile file("");
  JACO_CHECK(copy.Open(file.path(), env::OpenMode::kCreate)
                 .value()
                 ->WriteAt(0, files.Contents(path))
                 .ok());
  const auto promise = file.Load(copy);
  return promise.ok() ? promise->value_or(storage::Promise()).sole_voter
                      : raft::kNoNode;
}

}  // namespace

void CheckNamesAreDurable(NodeNumber node, const SimFileSystem& files,
                          const std::string& directory, Findings& findings) {
  for (const std::string& place : {directory, directory + "/snapshots"}) {
    for (const std::string& name : files.UnsyncedNames(place)) {
      if (name != "identity" && !absl::EndsWith(name, ".snapshot")) continue;
      findings.Report("ready_disk",
                      absl::StrCat("node ", node, " has started with ", place,
                                   "/", name, ", whose name is not durable"));
    }
  }
}

void CheckMayBeRepaired(const NodeView& view, const SimFileSystem& files,
                        const std::string& directory, Findings& findings) {
  // The promise file takes the set of voters from the log, so it only needs
  // checking if the log's configuration has a single voter.
  if (!view.at.repairing || view.configuration->voters.size() != 1) return;
  if (SoleVoterIn(files, directory) != view.at.id) return;
  findings.Report("ready_disk",
                  absl::StrCat("node ", view.node,
                               " is being repaired, but its promise file says "
                               "that it is the only voter"));
}

}  // namespace jaco::sim
