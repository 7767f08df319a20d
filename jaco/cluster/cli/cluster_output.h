// The output of `jaco cluster`, `jaco node` and `jaco server`. Scripts parse
// it, so it must stay as documented.

#ifndef JACO_CLUSTER_CLI_CLUSTER_OUTPUT_H_
#define JACO_CLUSTER_CLI_CLUSTER_OUTPUT_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/cluster/cluster_api.h"
#include "jaco/cluster/formation/formation_api.h"
#include "jaco/server/join_messages.h"

namespace jaco::cmd {

std::string FormatInit(const server::InitResponse& response);
std::string FormatStatus(const server::StatusResponse& response);
std::string FormatJoinToken(absl::string_view peer,
                            const server::IssueJoinTokenResponse& response);
std::string FormatNodes(const server::StatusResponse& response);
// These match the output of `nomad server join` and `nomad server members`.
std::string FormatJoinedServers(const server::JoinServersResponse& response);
std::string FormatServers(const server::StatusResponse& response);
// Formats a response of /v1/agent/members. `leader` leads the server's region.
absl::StatusOr<std::string> FormatServersOfRegions(absl::string_view members,
                                                   absl::string_view leader);

}  // namespace jaco::cmd

#endif  // JACO_CLUSTER_CLI_CLUSTER_OUTPUT_H_
