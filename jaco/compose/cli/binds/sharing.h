// Decides which groups can share the volume of a path, and so must run on one
// node. The others get files of their own, rather than never being placed.

#ifndef JACO_COMPOSE_CLI_BINDS_SHARING_H_
#define JACO_COMPOSE_CLI_BINDS_SHARING_H_

#include <map>
#include <set>
#include <string>
#include <vector>

#include "jaco/compose/cli/binds/bind_mount.h"
#include "jaco/compose/compose.h"

namespace jaco::compose::cli {

// Returns the source for a group whose replicas each have their own volume.
std::string UnsharedSource(const std::string& volume, const jobs::Job& job,
                           const jobs::Group& group);

class BindSharing {
 public:
  // `composed` must outlive the object. The last two arguments are the API's
  // lists for the job and its namespace.
  BindSharing(ComposedJob& composed, const std::vector<DeployedMount>& deployed,
              const cmd::Json& allocations, cmd::Json volumes);

  // Returns the groups of `mounts` that cannot share `volume`, and ties the
  // others together.
  std::set<std::string> Exclude(const std::string& volume,
                                std::vector<BindMount> mounts);

 private:
  // The values that a node may have, by attribute.
  using Demands = std::map<std::string, std::set<std::string>>;

  std::set<std::string> NodesOfVolume(const std::string& source) const;
  void AddGroup(const jobs::Group& group, const std::set<std::string>& nodes,
                bool had_copy);
  // The next two take the names of groups, or "/" and the name of a volume.
  std::string RootOf(std::string member) const;
  // Returns false, and does nothing, if no node can suit both.
  bool Tie(const std::string& a, const std::string& b);

  const ComposedJob& composed_;
  const cmd::Json volumes_;
  std::map<std::string, std::string> parents_;
  std::map<std::string, Demands> demands_;  // By root.
  std::set<std::string> spanning_;  // The groups that need several nodes.
};

}  // namespace jaco::compose::cli

#endif  // JACO_COMPOSE_CLI_BINDS_SHARING_H_
