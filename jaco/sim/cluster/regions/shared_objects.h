// The clients and the operator's part for the objects that an authoritative
// region shares with the others.

#ifndef JACO_SIM_CLUSTER_REGIONS_SHARED_OBJECTS_H_
#define JACO_SIM_CLUSTER_REGIONS_SHARED_OBJECTS_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "jaco/base/prng.h"
#include "jaco/sim/cluster/regions/copy_rules.h"
#include "jaco/sim/cluster/regions/region_caller.h"
#include "jaco/sim/cluster/regions/region_world.h"
#include "jaco/sim/workload/operations.h"

namespace jaco::sim {

ClientKind SharedObjectClientKind(const SwarmOptions& options);

class SharedObjects {
 public:
  // The arguments must outlive this object.
  SharedObjects(RegionWorld& world, RegionCaller& caller);

  // Starts an operation of SharedObjectClientKind.
  void Start(const Operation& operation);

  // ---- These run the world, so they must not be called in an event.

  // Creates a few objects in a cluster that follows no region. Different
  // clusters use the same names.
  void Populate(const RegionCluster& cluster);
  // Accepts the changes that wait in `cluster`, or keeps the tokens of its
  // backup if it follows no region. Returns true if it is in sync.
  bool Accept(const RegionCluster& cluster);
  // Presents a few revoked tokens to every region.
  void ProbeRevokedTokens();
  // Revokes a token while the disks of another region are full, and waits until
  // all of its servers refuse the token. Requires that all regions are in sync.
  void RevokeWithFullDisks();

  // Returns how a server differs from the authority, or an empty string.
  std::string MissingCopy();

 private:
  struct Object {
    size_t kind = 0;
    std::string name;
    std::string id = {};  // Of a role, once a client has learned it.
  };
  struct Token {
    std::string identity;
    bool is_global = false;
    std::string secret = {};  // Empty until a client has learned it.
  };

  void Observe(SiteServer& node);
  bool KeepTokens(const RegionCluster& cluster);
  ApiRequest PutRequest(const Object& object);
  void Put(size_t object, RegionRequest request, Prng prng);
  void Delete(const Object& object, RegionRequest request, Prng prng);
  void Issue(RegionRequest request, Prng prng);
  void Revoke(const Token& token, RegionRequest request, Prng prng);
  void Use(const Token& token, RegionRequest request, Prng prng);

  RegionWorld& world_;
  RegionCaller& caller_;
  CopyRules rules_;
  std::vector<Object> objects_;
  std::vector<Token> tokens_;
  uint64_t writes_ = 0;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_REGIONS_SHARED_OBJECTS_H_
