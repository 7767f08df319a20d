#include "jaco/cluster/http/raft_routes.h"

#include <string>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/base/host_port.h"
#include "jaco/cluster/http/operator_json.h"
#include "jaco/cluster/operator_api.h"
#include "jaco/net/api/nomad_paths.h"
#include "jaco/net/api/region_name.h"

namespace jaco::net {
namespace {

absl::Status Invalid(absl::string_view message) {
  return MakeError(ErrorCode::kValidationFailed, message);
}

// jaco's ids are numbers, whereas Nomad's are UUIDs.
absl::StatusOr<server::PeerSelector> SelectorOfId(const std::string& text) {
  server::PeerSelector selector;
  if (!absl::SimpleAtoi(text, &selector.id) || selector.id == 0) {
    return Invalid(absl::StrCat("id must be a number: \"",
                                absl::CHexEscape(text.substr(0, 128)), "\""));
  }
  return selector;
}

absl::StatusOr<server::PeerSelector> SelectorOfAddress(
    const std::string& text) {
  if (!ParseHostPort(text).ok()) {
    return Invalid(absl::StrCat("address must be in IP:port format: \"",
                                absl::CHexEscape(text.substr(0, 128)), "\""));
  }
  return server::PeerSelector{.address = text};
}

// Reads `?id=` or `?address=`. `none` and `both` are Nomad's error messages for
// a query with neither parameter and for one with both.
absl::StatusOr<server::PeerSelector> ReadSelector(const Query& query,
                                                  absl::string_view none,
                                                  absl::string_view both) {
  const auto& ids = query.All("id");
  const auto& addresses = query.All("address");
  if (ids.empty() && addresses.empty()) return Invalid(none);
  if (!ids.empty() && !addresses.empty()) return Invalid(both);
  const bool by_id = !ids.empty();
  const auto& values = by_id ? ids : addresses;
  const absl::string_view what = by_id ? "id" : "address";
  if (values.size() > 1) {
    return Invalid(absl::StrCat("must specify only one ", what));
  }
  if (values.front().empty()) {
    return Invalid(absl::StrCat(what, " must be non-empty"));
  }
  return by_id ? SelectorOfId(values.front())
               : SelectorOfAddress(values.front());
}

void ListPeers(RouteCall call) {
  call.Get<server::OperatorApi>().ListPeers(
      call.caller, call.stale,
      std::move(call.answer)
          .Then<server::RaftPeers>([region = ShownRegion(call.services())](
                                       const server::RaftPeers& peers) {
            return HttpResponse{.body = EncodeRaftConfiguration(peers, region)};
          }));
}

void RemovePeer(RouteCall call) {
  auto peer = ReadSelector(call.query, "Must specify the peer's ID to remove",
                           "Must specify only one of ?id or ?address");
  if (!peer.ok()) return call.answer.Fail(peer.status());
  call.Get<server::OperatorApi>().RemovePeer(
      call.caller, *std::move(peer),
      std::move(call.answer)
          .Then<server::RaftPeer>(
              [](const server::RaftPeer&) { return HttpResponse(); }));
}

// For an unknown peer, Nomad returns 400 on this route and 500 on the others.
server::Reply<server::TransferResponse> Transferred(Answer answer) {
  return [answer = std::move(answer)](
             absl::StatusOr<server::TransferResponse> response) mutable {
    if (response.ok()) return answer.Send({.body = EncodeTransfer(*response)});
    const absl::Status& status = response.status();
    if (CodeOf(status) == ErrorCode::kNodeNotFound &&
        !answer.asker().wants_json) {
      return answer.Send(PlainText(400, status.message()));
    }
    answer.Fail(status);
  };
}

void TransferLeadership(RouteCall call) {
  auto to = ReadSelector(call.query, "must specify id or address",
                         "must specify either id or address");
  if (!to.ok()) return call.answer.Fail(to.status());
  call.Get<server::OperatorApi>().TransferLeadership(
      call.caller, *std::move(to), Transferred(std::move(call.answer)));
}

void Leader(RouteCall call) {
  const server::AgentInfo info = call.Get<server::OperatorApi>().Agent();
  if (info.leader_address.empty()) {
    return call.answer.Fail(
        MakeError(ErrorCode::kNoLeader, "no leader is known"));
  }
  call.answer.Send({.body = EncodeStatusLeader(info)});
}

void Peers(RouteCall call) {
  call.answer.Send(
      {.body = EncodeStatusPeers(call.Get<server::OperatorApi>().Agent())});
}

constexpr RouteTraits kBeforeCluster = {.before_cluster = true};

constexpr Route kRaftRoutes[] = {
    {"GET", "/v1/operator/raft/configuration", Access::kReadCluster,
     ReadFrom::kLeaderUnlessStale, ListPeers, kBeforeCluster},
    {"DELETE",
     "/v1/operator/raft/peer",
     Access::kWriteCluster,
     ReadFrom::kNothing,
     RemovePeer,
     {.before_cluster = true, .wrong_method = 404}},
    {"PUT", "/v1/operator/raft/transfer-leadership", Access::kWriteCluster,
     ReadFrom::kNothing, TransferLeadership, kBeforeCluster},
    {"POST", "/v1/operator/raft/transfer-leadership", Access::kWriteCluster,
     ReadFrom::kNothing, TransferLeadership, kBeforeCluster},
    {"GET", "/v1/status/leader", Access::kAnyToken, ReadFrom::kThisServer,
     Leader, kBeforeCluster},
    {"GET", "/v1/status/peers", Access::kAnyToken, ReadFrom::kThisServer, Peers,
     kBeforeCluster},
};

}  // namespace

RouteList RaftRoutes() { return {&kNomadPaths, kRaftRoutes}; }

}  // namespace jaco::net
