// Selects and names the replicas of a stack.

#ifndef JACO_COMPOSE_CLI_REPLICA_SELECTION_H_
#define JACO_COMPOSE_CLI_REPLICA_SELECTION_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "jaco/cli/command_answer.h"
#include "jaco/jobs/client/command_client.h"

namespace jaco::compose::cli {

struct ReplicaSelection {
  std::string target;  // STACK or STACK/SERVICE.

  std::string deployment() const { return target.substr(0, target.find('/')); }
  std::string service() const;
  // Returns the selected services that run in the allocation. A service that
  // shares another's network is a further task of that service's group.
  std::vector<std::string> ServicesIn(const cmd::Json& job,
                                      const cmd::Json& allocation) const;
};

// Maps each service to the name of its group.
std::map<std::string, std::string> GroupsByService(const cmd::Json& job);

// Returns the job of the selected stack. Prints an error if the stack or the
// service does not exist.
std::optional<cmd::Json> FindTarget(jobs::cli::JobClient& client,
                                    const ReplicaSelection& options);

// Returns a name such as "shop-web-0". A global service uses the node's name
// instead of the number.
std::string ReplicaName(const cmd::Json& job, const std::string& service,
                        const cmd::Json& allocation);
// Returns the number in `jaco compose`, which counts from 1 as Docker Compose
// does, or nullopt for a global service.
std::optional<uint64_t> ComposeReplicaNumber(const cmd::Json& job,
                                             const cmd::Json& allocation);
// Returns the name in `jaco compose`, such as "web-1".
std::string ComposeReplicaName(const cmd::Json& job, const std::string& service,
                               const cmd::Json& allocation);

// Returns the newest allocation of each replica, except those that were told to
// stop and have finished.
std::vector<cmd::Json> ReplicasOf(const cmd::Json& job,
                                  const cmd::Json& allocations,
                                  const ReplicaSelection& options);

}  // namespace jaco::compose::cli

#endif  // JACO_COMPOSE_CLI_REPLICA_SELECTION_H_
