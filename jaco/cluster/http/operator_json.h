// server::OperatorApi as JSON: with the field names of Nomad's API where the
// path is Nomad's, with ours for the rest. Durations are texts as "200ms", ids
// are decimal texts.

#ifndef JACO_CLUSTER_HTTP_OPERATOR_JSON_H_
#define JACO_CLUSTER_HTTP_OPERATOR_JSON_H_

#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "jaco/cluster/operator_api.h"

namespace jaco::net {

// A server of a federation.
struct RegionMember {
  server::AgentNode node;
  std::string region;
  bool leader = false;  // of its region
};

// Here and below, `region` is the suffix of the servers' names.
std::string EncodeRaftConfiguration(const server::RaftPeers& peers,
                                    absl::string_view region);
absl::StatusOr<server::RaftPeers> DecodeRaftConfiguration(
    absl::string_view body);

std::string EncodeTransfer(const server::TransferResponse& response);

std::string EncodeAutopilot(const server::AutopilotSettings& settings);
// A field that is absent has its default. parse_failed, validation_failed; an
// empty body is refused.
absl::StatusOr<server::AutopilotSettings> DecodeAutopilot(
    absl::string_view body);

std::string EncodeAutopilotHealth(const server::AutopilotHealth& health,
                                  absl::string_view region);
absl::StatusOr<server::AutopilotHealth> DecodeAutopilotHealth(
    absl::string_view body);

std::string EncodeStatusLeader(const server::AgentInfo& info);
std::string EncodeStatusPeers(const server::AgentInfo& info);
// `others` are the servers of other regions.
std::string EncodeAgentMembers(const server::AgentInfo& info,
                               absl::string_view region,
                               const std::vector<RegionMember>& others);
// `host_id` is that of the server's own agent; empty when it has none.
std::string EncodeAgentSelf(const server::AgentInfo& info,
                            absl::string_view host_id, absl::string_view region,
                            size_t known_regions);
std::string EncodeRegions(const std::vector<std::string>& names);
// Nomad's {"server": {"message", "ok"}}.
std::string EncodeAgentHealth(absl::string_view type, bool ok,
                              absl::string_view message);

// Ours.
absl::StatusOr<server::RetireAuthoritiesRequest> DecodeRetireAuthorities(
    absl::string_view body);
std::string EncodeRetireAuthorities(
    const server::RetireAuthoritiesRequest& request);
std::string EncodeAuthorities(const server::AuthoritiesResponse& response);
absl::StatusOr<server::AuthoritiesResponse> DecodeAuthorities(
    absl::string_view body);

}  // namespace jaco::net

#endif  // JACO_CLUSTER_HTTP_OPERATOR_JSON_H_
