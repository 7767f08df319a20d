// The JSON of the cluster and node routes. See net/api/api_json.h for the
// conventions.

#ifndef JACO_CLUSTER_HTTP_CLUSTER_JSON_H_
#define JACO_CLUSTER_HTTP_CLUSTER_JSON_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/cluster/cluster_api.h"
#include "jaco/cluster/formation/formation_api.h"
#include "jaco/cluster/membership/join_api.h"
#include "jaco/cluster/membership/leave_api.h"
#include "jaco/server/join_messages.h"

namespace jaco::net {

absl::StatusOr<server::InitRequest> DecodeInitRequest(absl::string_view body);
absl::StatusOr<server::IssueJoinTokenRequest> DecodeIssueJoinTokenRequest(
    absl::string_view body);
absl::StatusOr<server::JoinRequest> DecodeJoinRequest(absl::string_view body);
absl::StatusOr<server::AdmitRequest> DecodeAdmitRequest(absl::string_view body);
absl::StatusOr<server::RemoveNodeRequest> DecodeRemoveNodeRequest(
    absl::string_view body);
std::string EncodeRemoveNodeRequest(const server::RemoveNodeRequest& request);
std::string EncodeIssueJoinTokenRequest(
    const server::IssueJoinTokenRequest& request);
std::string EncodeJoinRequest(const server::JoinRequest& request);
std::string EncodeAdmitRequest(const server::AdmitRequest& request);
std::string EncodeInitRequest(const server::InitRequest& request);
std::string EncodeInitResponse(const server::InitResponse& response);
// Writes statuses and suffrages in lower case, and `?` as "unknown".
std::string EncodeStatusResponse(const server::StatusResponse& response);
std::string EncodeIssueJoinTokenResponse(
    const server::IssueJoinTokenResponse& response);
std::string EncodeJoinResponse(const server::JoinResponse& response);
std::string EncodeAdmitResponse(const server::AdmitResponse& response);
std::string EncodeRemoveNodeResponse(
    const server::RemoveNodeResponse& response);
std::string EncodeJoinServersResponse(
    const server::JoinServersResponse& response);
absl::StatusOr<server::InitResponse> DecodeInitResponse(absl::string_view body);
absl::StatusOr<server::StatusResponse> DecodeStatusResponse(
    absl::string_view body);
absl::StatusOr<server::IssueJoinTokenResponse> DecodeIssueJoinTokenResponse(
    absl::string_view body);
absl::StatusOr<server::AdmitResponse> DecodeAdmitResponse(
    absl::string_view body);
absl::StatusOr<server::JoinServersResponse> DecodeJoinServersResponse(
    absl::string_view body);

}  // namespace jaco::net

#endif  // JACO_CLUSTER_HTTP_CLUSTER_JSON_H_
