#include "jaco/sim/shrink/settings.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"

namespace jaco::sim {
namespace {

// The lowest ratio of election timeout to heartbeat interval that seeds
// generate. With a lower ratio, followers could time out on a healthy leader.
constexpr int64_t kHeartbeatsInTimeout = 4;
// If hosts change their addresses, a server that is unreachable for a long time
// must not be removed from the cluster.
constexpr Duration kNeverRemoved = Seconds(1000);

// Returns the groups of options that change together. The first option of each
// group gives the setting its name.
const std::vector<std::vector<absl::string_view>>& Together() {
  static const auto& rows = *new std::vector<std::vector<absl::string_view>>{
      {"election_timeout_us", "heartbeat_interval_us"},
      {"snapshot_entries", "snapshot_trailing", "snapshot_log_bytes"},
      {"late_ppm", "late_by_us"},
      {"servers"},
      {"spares"},
      {"fault_time_us"},
      {"liveness_time_us"}};
  return rows;
}

bool StandsInARow(absl::string_view name) {
  return std::any_of(
      Together().begin(), Together().end(), [name](const auto& row) {
        return std::find(row.begin(), row.end(), name) != row.end();
      });
}

std::vector<Setting> AllFieldSettings() {
  std::vector<Setting> settings;
  for (const auto& row : Together()) {
    if (row.size() < 2) continue;
    Setting setting{.name = std::string(row.front())};
    for (const absl::string_view name : row) {
      setting.fields.push_back(FindOptionField(name));
      JACO_CHECK(setting.fields.back() != nullptr);
    }
    settings.push_back(std::move(setting));
  }
  for (const OptionField& field : OptionFields()) {
    if (StandsInARow(field.name)) continue;
    settings.push_back({.name = std::string(field.name), .fields = {&field}});
  }
  return settings;
}

bool IsCalm(const Setting& setting, const SwarmOptions& options) {
  return std::all_of(setting.fields.begin(), setting.fields.end(),
                     [&options](const OptionField* field) {
                       return field->get(options) == field->calm;
                     });
}

bool IsPossible(const Fault& fault, const SwarmOptions& options) {
  switch (fault.kind) {
    case FaultKind::kReconfigure:
      return options.MembersChange();
    case FaultKind::kLeave:
      return options.MembersChange() && options.voter_policy;
    case FaultKind::kReaddress:
      return options.HostsMove();
    default:
      return true;
  }
}

}  // namespace

void Setting::Calm(SwarmOptions& options) const {
  if (custom) {
    options.custom.erase(name);
    return;
  }
  for (const OptionField* field : fields) field->set(options, field->calm);
  if (fields.empty()) options.FaultsOf(rate) = {};
}

std::vector<Setting> SettingsOf(const SwarmOptions& options) {
  std::vector<Setting> settings;
  for (Setting& setting : AllFieldSettings()) {
    if (!IsCalm(setting, options)) settings.push_back(std::move(setting));
  }
  for (int i = 0; i < kFaultKinds; ++i) {
    if (options.faults[static_cast<size_t>(i)].interval == Duration()) continue;
    const auto kind = static_cast<FaultKind>(i);
    settings.push_back(
        {.name = absl::StrCat("rate ", FaultKindName(kind)), .rate = kind});
  }
  for (const auto& [name, value] : options.custom) {
    settings.push_back({.name = name, .custom = true});
  }
  return settings;
}

bool IsFair(const Scenario& scenario) {
  const SwarmOptions& options = scenario.options;
  if (options.election_timeout <
      options.heartbeat_interval * kHeartbeatsInTimeout) {
    return false;
  }
  const Duration answer = options.link.delay_base * 2 + options.disk.job_base;
  if (options.liveness_time < options.election_timeout ||
      std::min({options.election_timeout, options.propose_timeout,
                options.client_timeout}) < answer * 2) {
    return false;
  }
  if (options.snapshot_trailing > options.snapshot_entries) return false;
  if (options.servers < options.regions) return false;
  if (options.walk && !(options.voter_policy && options.MembersChange())) {
    return false;
  }
  if (options.HostsMove() &&
      !(options.voter_policy && options.remove_dead_after >= kNeverRemoved)) {
    return false;
  }
  return std::all_of(
      scenario.faults.begin(), scenario.faults.end(),
      [&options](const Fault& fault) { return IsPossible(fault, options); });
}

}  // namespace jaco::sim
