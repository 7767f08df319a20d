#include "jaco/sim/cluster/jobs/mesh/mesh_rules.h"

#include "absl/strings/str_cat.h"
#include "jaco/sim/cluster/jobs/mesh/address_rules.h"
#include "jaco/sim/cluster/jobs/mesh/view_model.h"

namespace jaco::sim {
namespace {

ViewLines AppliedViewOf(AgentHost& host) {
  return DescribeView(host.networks().mesh(), host.ingress().spec());
}

std::vector<std::string> MeshGatewaysOf(const jobs::Group& group) {
  std::vector<std::string> gateways;
  for (const jobs::MeshNetwork& one : group.network().meshes()) {
    if (!one.gateway().empty()) gateways.push_back(one.gateway());
  }
  return gateways;
}

std::string ForeignAddressOn(AgentHost& host, const jobs::JobTables& tables) {
  for (const auto& [id, network] : host.networks().networks()) {
    const jobs::Allocation* row = tables.FindAllocation(id.allocation);
    if (row != nullptr &&
        network.mesh.gateways != MeshGatewaysOf(tables.GroupOf(*row)))
      return id.allocation + " has the wrong gateways";
    if (row != nullptr && row->mesh_address() == network.mesh.address) continue;
    return absl::StrCat(id.allocation, " uses the mesh address \"",
                        network.mesh.address, "\", which is not its own");
  }
  return "";
}

}  // namespace

void MeshRules::OnEntry(const jobs::JobTables& tables) {
  CheckMeshAddresses(tables, world_.findings());
  order_.OnEntry(tables);
  views_.OnEntry(tables, world_.now());
}

void MeshRules::OnAnswered(const std::string& host_id, Instant sent) {
  for (const auto& host : hosts_) {
    // A node that has left the mesh gets no view, even before its row says so.
    if (host->host_id() != host_id || !host->facts().has_mesh()) continue;
    views_.OnAnswered(host_id, AppliedViewOf(*host), sent, world_.now());
  }
}

std::string MeshRules::WhyNotConverged(const jobs::JobTables& tables) {
  std::string why = MissingSubnet(tables);
  for (const auto& host : hosts_) {
    if (why.empty()) why = ForeignAddressOn(*host, tables);
    if (why.empty())
      why = views_.Mismatch(host->host_id(), AppliedViewOf(*host));
  }
  return why;
}

}  // namespace jaco::sim
