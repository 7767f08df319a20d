#ifndef JACO_AGENT_NETWORK_MESH_MESH_TUNNEL_H_
#define JACO_AGENT_NETWORK_MESH_MESH_TUNNEL_H_

#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "jaco/agent/env/task_networks.h"
#include "jaco/agent/network/detached_program.h"
#include "jaco/agent/network/mesh/mesh_layout.h"
#include "jaco/agent/network/network_options.h"

namespace jaco::agent {

// The WireGuard interface, which exists while a peer is on another machine. It
// is the kernel's if possible, and otherwise wireguard-go's. All methods block.
class MeshTunnel {
 public:
  // `options` must outlive this object.
  MeshTunnel(const NetworkOptions& options, const std::string& directory);

  // Creates, adopts, updates or removes the interface. Unchanged peers keep
  // their sessions, and malformed ones are skipped.
  absl::Status Sync(const MeshLayout& layout,
                    const std::vector<MeshPeer>& peers);
  // Makes the next `Sync` undo the changes of other programs to the peers.
  void DetectDrift();
  void Remove();

  // Fails until a program that `Sync` has missed is installed.
  absl::Status CheckPrograms() const;

  // Looks for peers that have members in `view`, but no WireGuard session.
  // Other peers may have no tunnel. Calls must be over 5 s apart.
  void CheckSessions(const MeshView& view);
  // Returns an error if a peer had no session in both of the last two checks.
  const absl::Status& sessions_status() const { return sessions_status_; }

 private:
  absl::Status Create();
  absl::Status Configure(const MeshLayout& layout, int mtu,
                         const std::string& configuration);
  std::string List() const;
  std::string SocketPath() const;

  const NetworkOptions& options_;
  const std::string link_;
  const DetachedProgram program_;
  bool needs_tools_ = false;
  bool needs_program_ = false;
  std::string configuration_;  // Empty if the interface's is unknown.
  std::string listing_;
  std::set<std::string> silent_;  // Public keys.
  absl::Status sessions_status_;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_NETWORK_MESH_MESH_TUNNEL_H_
