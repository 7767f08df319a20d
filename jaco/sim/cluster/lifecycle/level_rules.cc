// The numbers are those of docs/internals/formats.md and of released builds.
// They are repeated here so that a wrong change to the production tables is
// noticed.

#include "jaco/sim/cluster/lifecycle/level_rules.h"

#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "google/protobuf/unknown_field_set.h"
#include "jaco/auth/acl/acl_state.pb.h"
#include "jaco/auth/role/role_state.pb.h"
#include "jaco/base/version.h"
#include "jaco/fsm/command.pb.h"
#include "jaco/fsm/keys_command.h"
#include "jaco/jobs/model/command.pb.h"
#include "jaco/kv/alarm/alarm_state.h"
#include "jaco/kv/proto/command.pb.h"
#include "jaco/raft/types.h"
#include "jaco/sim/checkers/findings.h"

namespace jaco::sim {
namespace {

uint32_t LevelOfKeyCommand(absl::string_view payload) {
  kv::Command command;
  command.ParseFromString(std::string(payload));
  if (command.has_lease_times()) return 10;
  if (command.has_group()) return 9;
  return command.has_import_step() || command.has_skip_lost_revisions() ||
                 command.unlimited_operations()
             ? 8
             : 4;
}

uint32_t LevelOfAccessChange(const std::string& payload) {
  fsm::KeyAccessChange change;
  change.ParseFromString(payload);
  const auto is_bcrypt = [](const fsm::User& user) {
    return user.stored_key().size() == 60;
  };
  return change.has_replace_all() || is_bcrypt(change.add_user()) ||
                 is_bcrypt(change.set_password())
             ? 8
             : 4;
}

uint32_t LevelOfPolicyChange(const std::string& payload) {
  fsm::PolicyChange change;
  change.ParseFromString(payload);
  if (change.has_expected_index()) return 10;
  if (change.change_case() > 2 || change.put().has_workload()) return 9;
  for (const fsm::NamespaceBlock& block : change.put().namespaces()) {
    if (!block.jobs().empty() || block.granted() > UINT32_MAX) return 9;
  }
  return change.put().namespaces().empty() ? 6 : 8;
}

bool HasLevel9JobFields(const jobs::Command& command) {
  for (const jobs::Plan& plan : command.plans().plans()) {
    for (const jobs::Placement& placement : plan.placements()) {
      if (placement.has_scores()) return true;
    }
  }
  return command.has_job_tag() || command.has_host_meta() ||
         command.job_stop().no_shutdown_delay() ||
         command.allocation_stop().no_shutdown_delay();
}

bool HasLevel10JobFields(const jobs::Command& command) {
  for (const jobs::Group& group : command.job_register().job().groups()) {
    if (group.durable() || group.waits_for_node() ||
        group.rerun_for_dependents())
      return true;
    for (const jobs::Task& task : group.tasks()) {
      if (!task.container().image_digest().empty()) return true;
    }
  }
  for (const jobs::Report& report : command.reports().reports()) {
    for (const jobs::CheckState& check : report.checks()) {
      if (check.failed_after_passing()) return true;
    }
  }
  return command.job_register().stop() || command.has_expected_index() ||
         command.pool_put().node_identity_ttl_ns() != 0 ||
         command.has_volume() || command.volume_delete().purge() ||
         command.host_drain().moves_volumes();
}

uint32_t LevelOfFeatureField(int number, const std::string& payload) {
  if (number == 1001) return LevelOfAccessChange(payload);
  if (number == 1002) {
    fsm::KeyAlarmSet set;
    return set.ParseFromString(payload) && set.alarm().low_disk() ? 8 : 4;
  }
  if (number == 1003) {
    jobs::Command command;
    command.ParseFromString(payload);
    if (HasLevel10JobFields(command)) return 10;
    if (HasLevel9JobFields(command)) return 9;
    return command.has_job_register() || command.change_case() >= 15 ||
                   command.host_drain().ignore_system_jobs()
               ? 7
               : 5;
  }
  if (number == 1004) return LevelOfPolicyChange(payload);
  if (number == 1006 || number == 1007) return 8;
  if (number == 1008) return 9;
  return number == 1005 ? 6 : kFeatureLevel;
}

}  // namespace

uint32_t LevelOfCommand(const std::string& command) {
  if (const auto payload = fsm::KeysPayload(command))
    return LevelOfKeyCommand(*payload);
  fsm::Command parsed;
  parsed.ParseFromString(command);
  const google::protobuf::UnknownFieldSet& fields =
      parsed.GetReflection()->GetUnknownFields(parsed);
  if (!fields.empty())
    return LevelOfFeatureField(fields.field(0).number(),
                               fields.field(0).length_delimited());
  if (parsed.has_member_change() || parsed.join_token_issue().node_id() != 0)
    return 8;
  const fsm::TokenIssue& token = parsed.token_issue();
  if (!token.scope().role_ids().empty() ||
      !parsed.token_update().scope().role_ids().empty())
    return 9;
  if (parsed.has_token_rotate() || parsed.has_token_update() ||
      token.has_scope() || token.has_label())
    return 6;
  if (token.agent()) return 5;
  return token.replaces() != 0 || token.expires_at_unix_ms() != 0 ||
                 token.read_only()
             ? 3
             : 0;
}

void LevelRules::Apply(const raft::Entry& entry, BestLevel best_level,
                       Findings& findings) {
  if (entry.kind != raft::EntryKind::kCommand)
    return state_.AdvanceTo(entry.id.index);
  const auto report = [&](const auto&... what) {
    findings.Report("feature_level",
                    absl::StrCat("entry ", entry.id.index.value(), what...));
  };
  const uint32_t before = level();
  if (const uint32_t needed = LevelOfCommand(entry.data); needed > before) {
    report(" needs feature level ", needed, ", but the cluster is at ", before);
  }
  // StateDigest reports an entry that cannot be applied.
  state_.Apply(entry.id.index, entry.data).IgnoreError();
  state_.DiscardRowEdits();
  if (level() < before) report(" lowers the feature level to ", level());
  if (level() <= before) return;
  for (const auto& [id, node] : state_.nodes()) {
    if (best_level(raft::NodeId(id)) < level()) {
      report(" raises the feature level to ", level(), ", which ", node.name(),
             " has never supported");
    }
  }
}

}  // namespace jaco::sim
