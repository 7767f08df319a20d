// The rules for servers that join with a zone or as explicit nonvoters.

#ifndef JACO_JACO_CLUSTER_MEMBERSHIP_ZONE_ADMISSION_H_
#define JACO_JACO_CLUSTER_MEMBERSHIP_ZONE_ADMISSION_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/server/join_messages.h"

namespace jaco::server {

// Returns OK if a member with this state may admit the server. Fails with
// validation_failed for an invalid zone. Fails with config_mismatch if the
// cluster is rack-aware and the server has no zone, or if the cluster cannot
// keep an explicit nonvoter from voting.
absl::Status CheckZoneAdmission(const fsm::ClusterState& state,
                                const AdmitRequest& request);

// Returns the error for a server without a zone in a rack-aware cluster whose
// members are in `zones`.
absl::Status ZoneRequiredError(const std::vector<std::string>& zones);
// Returns the argument of ZoneRequiredError, also after another server has
// passed the error on. Returns nullopt for any other status.
std::optional<std::vector<std::string>> ZonesOfRefusal(
    const absl::Status& refusal);

// Returns true if a member has refused a request because its release has no
// zones.
bool IsRefusalOfZoneFields(const absl::Status& refusal);
absl::Status NonvotersUnsupportedError();

}  // namespace jaco::server

#endif  // JACO_JACO_CLUSTER_MEMBERSHIP_ZONE_ADMISSION_H_
