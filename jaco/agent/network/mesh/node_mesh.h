#ifndef JACO_AGENT_NETWORK_MESH_NODE_MESH_H_
#define JACO_AGENT_NETWORK_MESH_NODE_MESH_H_

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "jaco/agent/env/task_networks.h"
#include "jaco/agent/network/bridge/network_record.h"
#include "jaco/agent/network/mesh/client_paths.h"
#include "jaco/agent/network/mesh/former_addresses.h"
#include "jaco/agent/network/mesh/mesh_layout.h"
#include "jaco/agent/network/mesh/mesh_prober.h"
#include "jaco/agent/network/mesh/mesh_resolvers.h"
#include "jaco/agent/network/mesh/mesh_rules.h"
#include "jaco/agent/network/mesh/mesh_tunnel.h"
#include "jaco/agent/network/network_options.h"

namespace jaco::agent {

// A node's part of the mesh. Everything in the kernel and every process follows
// from the view and the members' records, so the same code serves a start, a
// crash and drift. All methods block.
class NodeMesh {
 public:
  using NamespacePaths = MeshProber::NamespacePaths;

  // `options` must outlive this object.
  NodeMesh(const NetworkOptions& options, NamespacePaths paths);

  // These take effect with the next `Commit`. Until there is a view, the rules
  // and the tunnel of an earlier agent stay as they are.
  void SetView(MeshView view);
  void set_service_hosts(std::string hosts) {
    service_hosts_ = std::move(hosts);
  }

  // Fills in the address and the link of a new member.
  absl::Status Place(NetworkRecord& record);

  // Brings the node up to date, or removes it from the mesh if that is unused.
  // Visits only the members that the changes since the last call affect.
  void Commit(NetworkRecords members);
  // Retries what has failed, and undoes the changes of other programs. Checks
  // routing rules, iptables and the peers only if `is_thorough`. Also probes
  // the paths. Returns true if the nftables table had been changed.
  bool Repair(bool is_thorough);

  // Returns why the node as a whole does not match the view. Nothing that a
  // task does in its namespace affects this.
  const absl::Status& status() const { return status_; }
  // Returns that, or why one member is not connected.
  absl::Status StatusOf(const NetworkId& id) const;
  // Returns any of the current errors.
  absl::Status AnyError() const;
  const MeshHealth& health() const { return health_; }
  bool NeedsRepairs() const { return layout_.has_value() || !status_.ok(); }
  // Returns an empty string unless the node has members.
  std::string Gateway() const;

 private:
  void Sync();
  absl::Status SyncNode(const NetworkRecords& admitted);
  absl::Status Join();
  void SyncClientLink();
  void Probe(bool is_thorough);
  void SyncMembers(const NetworkRecords& admitted);
  absl::Status SyncMember(const NetworkRecord& member, bool has_route) const;
  NetworkRecords AdmittedMembers() const;
  void RemoveRoutes();
  void Remove();

  const NamespacePaths paths_;
  const std::string name_;
  const std::string directory_;
  MeshFirewall firewall_;
  FormerAddresses former_;
  MeshTunnel tunnel_;
  ClientLink client_link_;
  MeshResolvers resolvers_;
  MeshProber prober_;
  const int port_;
  std::vector<Subnet> client_peers_;
  MeshHealth health_;
  // Whether the last view had a subnet, or nullopt before the first view.
  std::optional<bool> is_wanted_;
  MeshView view_;  // The last one that had a subnet.
  std::optional<MeshLayout> layout_;
  NetworkRecords members_;
  std::string service_hosts_;
  bool is_view_committed_ = false;
  bool have_links_prefix_ = false;
  bool is_guarded_ = false;
  bool is_client_link_checked_ = false;
  absl::Status status_, standby_status_, client_status_;
  // Has no entry for a member that may be out of date.
  std::map<NetworkId, absl::Status> member_statuses_;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_NETWORK_MESH_NODE_MESH_H_
