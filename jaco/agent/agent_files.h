// The files in which an agent remembers who it is and what it has started.

#ifndef JACO_AGENT_AGENT_FILES_H_
#define JACO_AGENT_AGENT_FILES_H_

#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "jaco/agent/record.pb.h"
#include "jaco/env/disk.h"

namespace jaco::agent {

// Calls take effect in their order, and are durable when they are done.
class AgentFiles {
 public:
  struct Content {
    Identity identity;  // empty at the first start
    std::vector<AllocationRecord> records;
    std::vector<std::string> damaged;  // ids of allocations
  };

  // `disk` outlives this.
  AgentFiles(env::Disk* disk, std::string directory)
      : disk_(disk), directory_(std::move(directory)) {}

  // data_loss for an identity that cannot be understood.
  void Load(absl::AnyInvocable<void(absl::StatusOr<Content>)> done);
  // This works on a full disk, too: else no agent could start to end its tasks.
  void Save(const Identity& identity, env::Disk::Done done);
  void Save(const AllocationRecord& record, env::Disk::Done done);
  void Remove(const std::string& allocation_id);

 private:
  env::Disk* const disk_;
  const std::string directory_;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_AGENT_FILES_H_
