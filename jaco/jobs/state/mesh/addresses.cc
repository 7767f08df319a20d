#include "jaco/jobs/state/mesh/addresses.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <utility>

#include "absl/strings/string_view.h"
#include "jaco/base/hash.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/mesh.h"

namespace jaco::jobs {
namespace {

uint32_t SearchStart(const std::string& id, uint32_t choices) {
  return static_cast<uint32_t>(Murmur3(id, {0, 0}).low % choices);
}

// Returns an empty string if the pool is exhausted.
std::string FreeSubnet(const JobTables& tables, const std::string& host_id) {
  const auto pool = MeshPool::Parse(MeshPoolOf(tables.config()));
  const auto& taken = tables.index().mesh.by_subnet;
  if (!pool.has_value() || taken.size() >= pool->subnets) return "";
  for (uint32_t i = SearchStart(host_id, pool->subnets);; ++i) {
    std::string subnet = pool->Subnet(i % pool->subnets);
    if (!taken.contains(subnet)) return subnet;
  }
}

// Returns the address that has been free the longest, because clients and
// other nodes may still remember a recent user. Returns an empty string if no
// address is free. The address of a lost allocation is free, because its node
// gets no allocation until the agent reports that all lost ones have exited.
std::string FreeAddress(const HostIndex& host, const std::string& id) {
  constexpr uint64_t kInUse = UINT64_MAX;
  std::map<absl::string_view, uint64_t> last_use;
  for (const auto& [serial, one] : host.all) {
    if (one->mesh_address().empty()) continue;
    uint64_t& index = last_use[one->mesh_address()];
    index = std::max(index, IsFinished(*one) ? one->modify_index() : kInUse);
  }
  std::string best;
  uint64_t oldest = kInUse;
  const uint32_t start = SearchStart(id, kMeshAddressesPerHost);
  for (uint32_t i = 0; i < kMeshAddressesPerHost; ++i) {
    std::string address = MeshAddressIn(
        host.host->mesh().subnet(), 2 + (start + i) % kMeshAddressesPerHost);
    const auto used = last_use.find(address);
    if (used == last_use.end()) return address;
    if (used->second >= oldest) continue;
    oldest = used->second;
    best = std::move(address);
  }
  return best;
}

}  // namespace

// A node keeps its subnet and key while its agent reports none, because its
// tasks may still be running.
std::optional<MeshPeer> MeshPeerFor(const JobTables& tables,
                                    const std::string& host_id,
                                    const MeshFacts& facts) {
  const Host* known = tables.FindHost(host_id);
  MeshPeer peer = known == nullptr ? MeshPeer() : known->mesh();
  const auto& by_key = tables.index().mesh.by_key;
  const auto holder = by_key.find(facts.public_key());
  if (HasKeyAndEndpoint(facts) &&
      (holder == by_key.end() || holder->second == known)) {
    peer.set_public_key(facts.public_key());
    peer.set_endpoint(facts.endpoint());
    if (peer.subnet().empty()) peer.set_subnet(FreeSubnet(tables, host_id));
  }
  if (peer.subnet().empty()) return std::nullopt;
  peer.set_address(MeshAddressIn(peer.subnet(), 1));
  peer.set_ingress(facts.ingress());
  return peer;
}

int64_t FreeMeshAddresses(const JobTables& tables, const Host& host) {
  return int64_t{kMeshAddressesPerHost} -
         std::ssize(
             MeshIndex::Find(tables.index().mesh.on_host, host.id()).all);
}

bool AssignMeshAddress(const JobTables& tables, const Group& group,
                       Allocation& allocation) {
  allocation.set_mesh_address(
      FreeAddress(tables.IndexOfHost(allocation.host_id()), allocation.id()));
  for (const MeshNetwork& network : group.network().meshes()) {
    allocation.add_mesh_networks(network.name());
  }
  return !allocation.mesh_address().empty();
}

}  // namespace jaco::jobs
