#include "jaco/cluster/membership/zone_admission.h"

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "jaco/base/error.h"
#include "jaco/cluster/membership/own_zone.h"
#include "jaco/fsm/feature.h"

namespace jaco::server {
namespace {

// Only an error's code and message reach the joining server, so servers of
// other versions compare this text.
constexpr absl::string_view kZoneRequired =
    "the cluster is rack-aware, so each server needs a rack_id or the setting "
    "redundancy_zone; zones in use: [";

}  // namespace

absl::Status CheckZoneAdmission(const fsm::ClusterState& state,
                                const AdmitRequest& request) {
  if (request.non_voter && !state.Has(fsm::Feature::kZones)) {
    return NonvotersUnsupportedError();
  }
  if (!request.zone.empty()) return ValidateZone(request.zone);
  const auto& cluster = state.cluster();
  if (!cluster.has_value() || !cluster->rack_aware()) return absl::OkStatus();
  std::set<std::string> zones;
  for (const auto& [id, node] : state.nodes()) {
    if (!node.zone().empty()) zones.insert(node.zone());
  }
  return ZoneRequiredError({zones.begin(), zones.end()});
}

absl::Status ZoneRequiredError(const std::vector<std::string>& zones) {
  return MakeError(ErrorCode::kConfigMismatch,
                   absl::StrCat(kZoneRequired, absl::StrJoin(zones, " "), "]"));
}

std::optional<std::vector<std::string>> ZonesOfRefusal(
    const absl::Status& refusal) {
  absl::string_view text = refusal.message();
  const size_t start = text.find(kZoneRequired);
  if (start == absl::string_view::npos) return std::nullopt;
  text.remove_prefix(start + kZoneRequired.size());
  std::vector<std::string> zones =
      absl::StrSplit(text.substr(0, text.find(']')), ' ', absl::SkipEmpty());
  return zones;
}

bool IsRefusalOfZoneFields(const absl::Status& refusal) {
  return absl::StrContains(refusal.message(), "unknown field \"zone\"") ||
         absl::StrContains(refusal.message(), "unknown field \"non_voter\"");
}

absl::Status NonvotersUnsupportedError() {
  return MakeError(
      ErrorCode::kConfigMismatch,
      absl::StrCat("non_voting_server needs a cluster at feature level ",
                   static_cast<int>(fsm::Feature::kZones),
                   "; upgrade all of its servers first"));
}

}  // namespace jaco::server
