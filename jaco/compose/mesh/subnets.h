// Reads `ipam` and `ipv4_address`.

#ifndef JACO_COMPOSE_MESH_SUBNETS_H_
#define JACO_COMPOSE_MESH_SUBNETS_H_

#include <map>
#include <string>

#include "jaco/compose/mesh/stack.h"

namespace jaco::compose {

struct NetworkAddresses {
  std::string gateway;  // As in MeshNetwork.
  std::map<std::string, std::string> of_service;
};
using AddressPlan = std::map<std::string, NetworkAddresses>;  // By network key.

// Returns the fixed addresses in each network that a service joins. In a
// network with a subnet, every service has one, because programs may admit
// their clients by that subnet.
AddressPlan PlanAddresses(const Stack& stack);

}  // namespace jaco::compose

#endif  // JACO_COMPOSE_MESH_SUBNETS_H_
