#include "jaco/cluster/formation/admission.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/cluster/membership/etcd_urls.h"
#include "jaco/fsm/peer_url.h"

namespace jaco::server {
namespace {

// Older builds send only the address of their peer port.
std::vector<std::string> SenderUrls(const HelloRequest& request) {
  std::vector<std::string> urls = {request.peer_urls().begin(),
                                   request.peer_urls().end()};
  urls.push_back(request.address());
  return urls;
}

}  // namespace

bool MustBeListed(const BootstrapOptions& options, const Caller& caller) {
  return options.listed_only || caller.identity == kPeerCertificateIdentity;
}

bool IsInitialPeer(const BootstrapOptions& options,
                   const HelloRequest& request) {
  return std::ranges::any_of(SenderUrls(request), [&](const std::string& url) {
    return std::ranges::count(options.retry_join,
                              fsm::CanonicalPeerAddress(url),
                              fsm::CanonicalPeerAddress) > 0;
  });
}

absl::Status CheckInitialClusterToken(const BootstrapOptions& options,
                                      const HelloRequest& request) {
  const std::string& ours = options.initial_cluster_token;
  const std::string& theirs = request.initial_cluster_token();
  if (ours.empty() || theirs.empty() || ours == theirs) return absl::OkStatus();
  return MakeError(
      ErrorCode::kConfigMismatch,
      absl::StrCat("its --initial-cluster-token differs from that of ",
                   request.node_name(),
                   "; all members of a new cluster need the same token"));
}

absl::Status CheckSameRegion(const NodeOptions& options, absl::string_view name,
                             absl::string_view region) {
  const std::string& own = options.region.name;
  if (region == own) return absl::OkStatus();
  const auto has = [](absl::string_view server, absl::string_view setting) {
    constexpr size_t kShownBytesMax = 128;
    return absl::CHexEscape(absl::StrCat(
        server.substr(0, kShownBytesMax),
        setting.empty() ? " has no region setting" : " is in region ",
        setting.substr(0, kShownBytesMax)));
  };
  return MakeError(
      ErrorCode::kConfigMismatch,
      absl::StrCat(has(name, region), " and ", has(options.node_name, own),
                   ", but the servers of a cluster need the same region",
                   kFederationAdvice));
}

absl::StatusOr<uint64_t> ChooseJoiningNode(const fsm::ClusterState& state,
                                           const BootstrapOptions& options,
                                           const Caller& caller,
                                           const HelloRequest& request) {
  const bool must_be_listed = MustBeListed(options, caller);
  const auto has_name = [&request](const auto& row) {
    return row.second.name() == request.node_name();
  };
  if (must_be_listed && std::ranges::any_of(state.nodes(), has_name)) {
    return MakeError(
        ErrorCode::kNodeAlreadyMember,
        absl::StrCat("member ", request.node_name(),
                     " has already been bootstrapped; if it lost its data, run "
                     "`etcdctl member remove` and `etcdctl member add`"));
  }
  const EtcdUrls urls = {.peers = SenderUrls(request)};
  for (const auto& [id, node] : state.nodes()) {
    if (!IsPlaceholder(node, urls)) continue;
    if (node.unstarted() && !request.peer_urls().empty()) return id;
    if (!node.unstarted() || !must_be_listed) return 0;
    return MakeError(ErrorCode::kConfigMismatch,
                     absl::StrCat(request.node_name(),
                                  " sent no peer URLs: it needs a newer jacod "
                                  "that serves etcd clients"));
  }
  if (!must_be_listed) return 0;
  // The initial cluster lets each of its members in only once.
  const bool was_member =
      std::ranges::any_of(state.removed(), [&](const auto& row) {
        return has_name(row) ||
               std::ranges::count(
                   urls.peers, fsm::CanonicalPeerAddress(row.second.address()),
                   fsm::CanonicalPeerAddress) > 0;
      });
  // Once all initial members have joined, the list admits no server.
  const bool is_complete =
      std::ranges::count_if(
          state.nodes(),
          [](const auto& row) { return !row.second.unstarted(); }) +
          state.removed().size() >=
      options.expect;
  if (!is_complete && !was_member && IsInitialPeer(options, request)) return 0;
  return MakeError(
      ErrorCode::kPermissionDenied,
      absl::StrCat("no member with the peer URL ", urls.peers.front(),
                   " is waiting to start; run `etcdctl member add` first"));
}

}  // namespace jaco::server
