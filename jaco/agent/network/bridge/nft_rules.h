#ifndef JACO_AGENT_NETWORK_BRIDGE_NFT_RULES_H_
#define JACO_AGENT_NETWORK_BRIDGE_NFT_RULES_H_

#include <cstdint>
#include <string>

#include "jaco/agent/network/bridge/network_record.h"
#include "jaco/agent/network/bridge/subnet.h"

namespace jaco::agent {

// The resolver listens on this port of the bridge, and a rule redirects port 53
// to it. A DNS server on the node can therefore bind port 53 on all addresses.
// The port is privileged, so that no task takes it while the agent is down.
inline constexpr uint16_t kResolverPort = 653;

// Returns the elements of an nftables map that leads to the resolver, and from
// each published port to its target.
std::string NftPortMapOf(const Subnet& subnet, const NetworkRecords& records);

// Returns an nftables script that atomically replaces all rules of a bridge.
// They are in two tables with the bridge's name. No text of a job enters it.
std::string NftRulesOf(const std::string& bridge, const Subnet& subnet,
                       const NetworkRecords& records);

}  // namespace jaco::agent

#endif  // JACO_AGENT_NETWORK_BRIDGE_NFT_RULES_H_
