#include "jaco/agent/network/mesh/node_mesh.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <set>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/agent/network/bridge/host_firewall.h"
#include "jaco/agent/network/bridge/node_links.h"
#include "jaco/agent/network/mesh/mesh_hosts.h"
#include "jaco/agent/network/mesh/mesh_routes.h"
#include "jaco/env/posix/posix_clock.h"

namespace jaco::agent {
namespace {

// Names the pool that may have routing rules.
constexpr char kMeshPoolFile[] = "/pool";

absl::Status MakeSearchableDirectory(const std::string& path) {
  absl::Status status = MakePrivateDirectory(path);
  if (status.ok()) chmod(path.c_str(), 0711);
  return status;
}

bool IsSameMember(const NetworkRecord& a, const NetworkRecord& b) {
  return a.inode == b.inode && a.spec.mesh == b.spec.mesh &&
         a.spec.ports == b.spec.ports;
}

}  // namespace

NodeMesh::NodeMesh(const NetworkOptions& options, NamespacePaths paths)
    : paths_(std::move(paths)),
      name_(MeshNameOf(options.root)),
      directory_(absl::StrCat(options.run_directory, "-mesh/", name_)),
      firewall_(name_),
      former_(directory_ + "/addresses"),
      tunnel_(options, directory_),
      client_link_(name_),
      resolvers_(options, directory_),
      prober_(paths_, options.dns_domain, directory_),
      port_(options.mesh_port) {}

void NodeMesh::SetView(MeshView view) {
  if (is_wanted_.value_or(false) && view == view_) return;
  is_view_committed_ = false;
  if (view.pool != view_.pool || view.subnet != view_.subnet)
    member_statuses_.clear();
  const std::set<std::string> changed =
      ChangedNetworks(view_.members, view.members);
  for (const auto& [id, member] : members_) {
    for (const std::string& network : member.spec.mesh.networks) {
      if (changed.contains(network)) member_statuses_.erase(id);
    }
  }
  const auto pool = ParseSubnet(view.pool), subnet = ParseSubnet(view.subnet);
  is_wanted_ = pool && subnet && pool->Contains(subnet->first);
  if (*is_wanted_) {
    layout_ = {name_, *pool, *subnet};
    view_ = std::move(view);
  } else {
    view_.members.clear();  // Their addresses may be given out again.
  }
}

absl::Status NodeMesh::Place(NetworkRecord& record) {
  const std::string& text = record.spec.mesh.address;
  const uint32_t address = ParseIpv4(text).value_or(0);
  if (!layout_ || address <= layout_->subnet.gateway() ||
      !layout_->subnet.Contains(address + 1)) {
    return absl::FailedPreconditionError(absl::StrCat(
        "the mesh address ", text, " is not in this node's subnet (",
        layout_ ? layout_->subnet.Cidr() : "none", ")"));
  }
  const std::string link = MemberLinkOf(name_, address);
  for (const auto& [id, member] : members_) {
    if (member.link != link || id == record.id) continue;
    return absl::FailedPreconditionError(
        absl::StrCat("the mesh address ", text,
                     " is still in use by allocation ", id.allocation));
  }
  DeleteLink(link);  // It would lead to a namespace whose record was lost.
  member_statuses_.erase(record.id);
  record.address = address;
  record.link = link;
  return absl::OkStatus();
}

void NodeMesh::Commit(NetworkRecords members) {
  std::erase_if(member_statuses_, [&](const auto& entry) {
    const auto next = members.find(entry.first);
    return next == members.end() ||
           !IsSameMember(next->second, members_.at(entry.first));
  });
  const bool is_unchanged = std::exchange(is_view_committed_, true) &&
                            members.size() == members_.size() &&
                            members.size() == member_statuses_.size();
  if (is_unchanged && AnyError().ok()) return;
  members_ = std::move(members);
  resolvers_.KeepOnly(members_);
  Sync();
}

bool NodeMesh::Repair(bool is_thorough) {
  const bool has_drifted = firewall_.DetectDrift();
  if (is_thorough || has_drifted) is_guarded_ = false;
  if (is_thorough) tunnel_.DetectDrift();
  if (is_thorough) is_client_link_checked_ = false;
  for (const auto& [id, member] : members_) {
    if (!resolvers_.IsRunning(member)) member_statuses_.erase(id);
  }
  Sync();
  Probe(is_thorough);
  return has_drifted;
}

void NodeMesh::Probe(bool is_thorough) {
  health_ = {};
  if (!layout_) return;
  if (status_.ok()) {
    health_ = prober_.Run({*layout_, view_, AdmittedMembers(), client_peers_,
                           env::PosixClock().Now()});
  } else {
    AddFault(health_.faults, NetworkFault::KIND_REPLICAS,
             std::string(status_.message()));
  }
  if (!client_status_.ok()) {
    AddFault(health_.faults, NetworkFault::KIND_REPLICAS,
             absl::StrCat("published ports cannot reach other nodes without "
                          "VXLAN: ",
                          client_status_.message()));
  }
  if (!is_thorough) return;
  for (const std::string& key : prober_.silent_peers())
    tunnel_.TryOtherEndpoint(key);
}

absl::Status NodeMesh::StatusOf(const NetworkId& id) const {
  if (!status_.ok()) return status_;
  const auto found = member_statuses_.find(id);
  if (found != member_statuses_.end()) return found->second;
  return absl::FailedPreconditionError(
      "the servers have given the mesh address to another allocation");
}

absl::Status NodeMesh::AnyError() const {
  absl::Status error = status_;
  for (const auto& [id, status] : member_statuses_) error.Update(status);
  error.Update(standby_status_);
  if (!health_.faults.empty())
    error.Update(absl::UnavailableError(health_.faults.front().text()));
  return error;
}

std::string NodeMesh::Gateway() const {
  return layout_ && !members_.empty() ? layout_->Gateway() : "";
}

void NodeMesh::Sync() {
  standby_status_ = absl::OkStatus();
  if (!is_wanted_.value_or(true) && members_.empty()) Remove();
  // A node without WireGuard stays unavailable after its allocations have left.
  status_ = tunnel_.CheckPrograms();
  if (!layout_) return;
  const NetworkRecords admitted = AdmittedMembers();
  std::erase_if(member_statuses_, [&](const auto& entry) {
    return !admitted.contains(entry.first);
  });
  const std::vector<MeshPeer> remote = tunnel_.RemotePeers(view_.peers);
  client_peers_.clear();
  for (const MeshPeer& peer : remote) {
    const Subnet subnet = ParseSubnet(peer.subnet).value_or(Subnet());
    if (view_.keeps_client_addresses && layout_->pool.Contains(subnet.first))
      client_peers_.push_back(subnet);
  }
  status_ = SyncNode(admitted);
  if (!status_.ok()) return;
  status_ = tunnel_.Sync(*layout_, remote);
  SyncClientLink();
  SyncMembers(admitted);
}

void NodeMesh::SyncClientLink() {
  client_status_ = absl::OkStatus();
  if (client_peers_.empty() || !status_.ok()) return client_link_.Remove();
  client_status_ = client_link_.Sync(
      *layout_, tunnel_.mtu(), !std::exchange(is_client_link_checked_, true));
  if (!client_status_.ok()) client_peers_.clear();
}

absl::Status NodeMesh::SyncNode(const NetworkRecords& admitted) {
  absl::Status status;
  if (!HasRoute(ReadNodeRoutes(), name_, layout_->subnet) ||
      ReadOrEmpty(directory_ + kMeshPoolFile) != layout_->pool.Cidr()) {
    status = Join();
  }
  if (status.ok() && !is_guarded_) {
    status = GuardPool(layout_->pool);
    is_guarded_ = status.ok();
    PassHostFirewall(name_ + "+", port_);
  }
  if (status.ok()) {
    status = firewall_.Write(MeshRulesOf(
        *layout_, view_, admitted, former_.Update(view_.members, admitted),
        ClientPathRulesOf(*layout_, view_, client_peers_)));
  }
  if (status.ok()) former_.ResetFlows(layout_->subnet);
  // Outdated rules could admit an address that another job has by now.
  if (!status.ok()) tunnel_.Remove();
  return status;
}

absl::Status NodeMesh::Join() {
  absl::Status status = CheckPoolIsFree(*layout_, view_.peers);
  if (status.ok())
    status =
        MakeSearchableDirectory(directory_.substr(0, directory_.rfind('/')));
  if (status.ok()) status = MakeSearchableDirectory(directory_);
  if (!status.ok()) return status;
  RemoveRoutes();
  status = ReplaceContents(directory_ + kMeshPoolFile, layout_->pool.Cidr());
  return status.ok() ? CreateGatewayLink(*layout_) : status;
}

void NodeMesh::SyncMembers(const NetworkRecords& admitted) {
  if (admitted.empty()) return;
  const std::vector<NodeRoute> routes = ReadNodeRoutes();
  std::vector<std::string> adopted;
  for (const auto& [id, member] : admitted) {
    const bool has_route = HasRoute(routes, member.link, {member.address, 32});
    if (has_route && !have_links_prefix_) adopted.push_back(member.link);
    const auto [entry, is_new] = member_statuses_.try_emplace(id);
    if (is_new || !entry->second.ok() || !has_route) {
      entry->second = SyncMember(member, has_route);
    }
  }
  // Links from release 0.3.0 lack the prefix, which few hosts need.
  have_links_prefix_ = AddGatewayPrefix(*layout_, adopted).ok();
  standby_status_ = resolvers_.SyncStandby(*layout_, service_hosts_);
}

absl::Status NodeMesh::SyncMember(const NetworkRecord& member,
                                  bool has_route) const {
  const std::string path = paths_(member.id);
  absl::Status status;
  if (!has_route) status = ConnectMember(*layout_, path, member.address);
  if (status.ok()) {
    status = SetNetworkParameter(
        "ipv4/conf/" + member.link + "/route_localnet",
        std::ranges::any_of(member.spec.ports, IsOnLoopback) ? "1" : "0");
  }
  if (!status.ok()) return status;
  return resolvers_.SyncMember(*layout_, member, path,
                               MeshHostsOf(member.spec.mesh, view_.members));
}

// After a restore, the servers may give away the address or the whole subnet of
// an allocation that is still running.
NetworkRecords NodeMesh::AdmittedMembers() const {
  std::map<absl::string_view, absl::string_view> owners;
  for (const MeshMember& member : view_.members)
    owners[member.address] = member.allocation;
  NetworkRecords admitted;
  for (const auto& [id, member] : members_) {
    const absl::string_view owner = owners[member.spec.mesh.address];
    if (layout_->subnet.Contains(member.address) &&
        (owner.empty() || owner == id.allocation)) {
      admitted.emplace(id, member);
    }
  }
  return admitted;
}

void NodeMesh::RemoveRoutes() {
  client_link_.Remove();
  tunnel_.Remove();
  for (const NodeRoute& route : ReadNodeRoutes()) {
    if (route.interface.starts_with(name_)) DeleteLink(route.interface);
  }
  DeleteLink(name_);
  if (const auto pool = ParseSubnet(ReadOrEmpty(directory_ + kMeshPoolFile)))
    UnguardPool(*pool);
  is_guarded_ = false;
}

// The directory goes last, because it tells the next agent that rules may
// exist.
void NodeMesh::Remove() {
  layout_.reset();
  health_ = {};
  view_ = {};
  if (access(directory_.c_str(), F_OK) != 0 && !HasLink(name_)) return;
  RemoveRoutes();
  firewall_.Remove();
  LeaveHostFirewall(name_ + "+");
  RemoveTree(directory_);
}

}  // namespace jaco::agent
