// The URLs that this server advertises to etcd clients.

#ifndef JACO_CLUSTER_MEMBERSHIP_ETCD_URLS_H_
#define JACO_CLUSTER_MEMBERSHIP_ETCD_URLS_H_

#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/server/node/node.h"
#include "jaco/server/options.h"

namespace jaco::server {

// Returns `url` with a wildcard host, as in http://0.0.0.0:2379, replaced by
// the host of `address`. Other URLs are returned unchanged.
std::string UrlAt(absl::string_view url, absl::string_view address);

// Returns Node::etcd_urls with wildcard hosts replaced by the node's current
// address.
EtcdUrls EtcdUrlsOf(const Node& node);

// Returns true if etcd's MemberAdd created `node` as a placeholder for the
// server with `urls`. That server has since joined as a different node.
bool IsPlaceholder(const fsm::Node& node, const EtcdUrls& urls);

// Below Feature::kEtcdMembers, a placeholder has the address of its peer URL,
// and members refuse a server whose Raft address is the same text. A server
// that shares its peer port with Raft therefore joins with another spelling of
// its address, and announces the usual one afterwards.
bool IsPlaceholderConflict(const absl::Status& refusal);
std::string RespelledAddress(const std::string& address);

}  // namespace jaco::server

#endif  // JACO_CLUSTER_MEMBERSHIP_ETCD_URLS_H_
