#ifndef JACO_AGENT_NETWORK_BRIDGE_BRIDGE_H_
#define JACO_AGENT_NETWORK_BRIDGE_BRIDGE_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "jaco/agent/network/bridge/network_record.h"
#include "jaco/agent/network/bridge/subnet.h"
#include "jaco/agent/network/network_options.h"

namespace jaco::agent {

// An agent's Linux bridge and its firewall rules. All methods block.
class Bridge {
 public:
  // `options` must outlive this object.
  explicit Bridge(const NetworkOptions& options);

  const std::string& name() const { return name_; }
  // Returns nullopt while there is no bridge.
  const std::optional<Subnet>& subnet() const { return subnet_; }
  // Returns the subnet that the bridge has on the node, or else would get now.
  absl::StatusOr<Subnet> ExpectedSubnet() const;

  // Takes over the bridge of an earlier agent, if there is one.
  void Adopt();
  // Creates the bridge, without rules.
  absl::Status Create();
  // Removes whatever exists of the bridge and its rules.
  void Remove();

  // The remaining methods require a bridge.

  absl::Status WriteRules(const NetworkRecords& records) const;
  // Returns false if another program has deleted the rules.
  bool HasRules() const;

  // Gives a namespace the interface eth0 on the bridge. Returns the name of the
  // node's end of that link.
  absl::StatusOr<std::string> Connect(const std::string& namespace_path,
                                      uint32_t address) const;

 private:
  const NetworkOptions& options_;
  const std::string name_;
  std::optional<Subnet> subnet_;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_NETWORK_BRIDGE_BRIDGE_H_
