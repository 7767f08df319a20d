#include "jaco/app/config/settings_regions.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "jaco/app/config/setting_values.h"
#include "jaco/fsm/validate.h"

namespace jaco::cmd {
namespace {

// Regions and zones are named by the same rule as nodes.
template <std::string Config::*kField>
absl::Status SetPlaceName(const std::string& value, Config* config) {
  if (ParseNodeName(value, &(config->*kField)).ok()) return absl::OkStatus();
  return InvalidValue(absl::StrCat(QuotedValue(value), " is not a name: 1 to ",
                                   fsm::kNameBytesMax,
                                   " letters, digits, dashes, dots and "
                                   "underscores"));
}

absl::Status SetNonVotingServer(const std::string& value, Config* config) {
  return ParseBool(value, &config->non_voting_server);
}

constexpr Setting kRegionSettings[] = {
    {.key = "region",
     .parse = SetPlaceName<&Config::region>,
     .example = "east",
     .help = "The name of this cluster among federated regions. Set it alike "
             "on all servers. Without it, the cluster serves requests for any "
             "region itself"},
    {.key = "authoritative_region",
     .parse = SetPlaceName<&Config::authoritative_region>,
     .fallback = "this region",
     .example = "east",
     .help = "The region from which policies, roles, global tokens, namespaces "
             "and node pools are copied. Needs `region`"},
    {.key = "redundancy_zone",
     .parse = SetPlaceName<&Config::redundancy_zone>,
     .example = "rack-1",
     .help = "The rack or other failure domain of this host. Voters, replicas "
             "and standby copies are spread over zones"},
    {.key = "non_voting_server",
     .parse = SetNonVotingServer,
     .fallback = "`false`",
     .help = "Whether this server only replicates the log, and never votes"},
};

}  // namespace

absl::Span<const Setting> RegionSettings() { return kRegionSettings; }

}  // namespace jaco::cmd
