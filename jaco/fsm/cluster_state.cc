#include "jaco/fsm/cluster_state.h"

#include <algorithm>
#include <bitset>
#include <cstdint>
#include <iterator>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/base/check.h"
#include "jaco/base/error.h"
#include "jaco/fsm/cluster_tables.h"
#include "jaco/fsm/command.pb.h"
#include "jaco/fsm/keys_command.h"
#include "jaco/fsm/snapshot.h"
#include "jaco/fsm/state_machine.h"
#include "jaco/fsm/validate.h"
#include "jaco/raft/types.h"

namespace jaco::fsm {
namespace {

absl::Status Unknown(raft::LogIndex index, absl::string_view why) {
  return absl::FailedPreconditionError(
      absl::StrCat("unknown command at index ", index.value(), " (", why,
                   "), this build cannot apply it"));
}

absl::Status CheckAuthorities(
    const google::protobuf::RepeatedPtrField<Authority>& authorities) {
  constexpr int kAuthoritiesMax = 8;
  constexpr size_t kAuthorityBytesMax = 16 << 10;
  const bool fit =
      authorities.size() <= kAuthoritiesMax &&
      std::all_of(authorities.begin(), authorities.end(),
                  [](const Authority& authority) {
                    return !authority.certificate().empty() &&
                           authority.ByteSizeLong() <= kAuthorityBytesMax;
                  });
  return fit ? absl::OkStatus()
             : MakeError(ErrorCode::kValidationFailed,
                         absl::StrCat("certificate authorities: at most ",
                                      kAuthoritiesMax, " of at most ",
                                      kAuthorityBytesMax, " bytes each"));
}

// For the audit log: what was set, in the order of the fields.
std::string DescribeAutopilot(const AutopilotConfig& config) {
  return absl::StrCat(
      "CleanupDeadServers=", config.cleanup_dead_servers() ? "true" : "false",
      " LastContactThreshold=", config.last_contact_threshold_ns(),
      "ns MaxTrailingLogs=", config.max_trailing_logs(),
      " ServerStabilizationTime=", config.server_stabilization_time_ns(),
      "ns MinQuorum=", config.min_quorum());
}

// A certificate authority that is not valid yet by the others' clocks must not
// get into the log. `made_unix_ms` is 0 where none is made.
absl::Status CheckDated(int64_t made_unix_ms, int64_t now_unix_ms) {
  if (made_unix_ms == 0) return absl::OkStatus();
  const auto made = static_cast<uint64_t>(made_unix_ms);
  const auto now = static_cast<uint64_t>(now_unix_ms);
  const bool ahead = made_unix_ms > now_unix_ms;
  const uint64_t difference_ms = ahead ? made - now : now - made;
  if (difference_ms <= ClusterState::kAuthorityClockErrorMaxMs) {
    return absl::OkStatus();
  }
  return MakeError(
      ErrorCode::kConflict,
      absl::StrCat("the clock of this server, which sets the validity of the "
                   "new certificate authority, is ",
                   difference_ms / 1000, " s ", ahead ? "ahead of" : "behind",
                   " the leader's: synchronize the clocks first"));
}

absl::Status NameTaken(absl::string_view name) {
  return MakeError(ErrorCode::kNodeAlreadyMember,
                   absl::StrCat("node \"", name, "\" is a member already"));
}

}  // namespace

AutopilotConfig DefaultAutopilotConfig() {
  constexpr int64_t kMillisecond = 1'000'000;  // in nanoseconds
  AutopilotConfig config;
  config.set_cleanup_dead_servers(true);
  config.set_last_contact_threshold_ns(200 * kMillisecond);
  config.set_max_trailing_logs(250);
  config.set_server_stabilization_time_ns(10'000 * kMillisecond);
  return config;
}

bool SnapshotUsesKeys(absl::string_view snapshot) {
  const absl::StatusOr<SnapshotContent> content = DecodeSnapshot(snapshot);
  if (!content.ok()) return false;
  for (const KeyValue& row : content->rows) {
    if (row.first != RowTraits<Cluster>::kPrefix) continue;
    Cluster cluster;
    return ParseRow(row, &cluster).ok() && cluster.keys_since() != 0;
  }
  return false;
}

absl::StatusOr<ApplyResult> ClusterState::Apply(raft::LogIndex index,
                                                absl::string_view command) {
  JACO_CHECK_MSG(index > applied_, "apply ", index.value(), " after ",
                 applied_.value());
  if (KeysPayload(command).has_value()) {
    PassOnKeys(index);
    return ApplyResult{.passed_on = true};
  }
  if (absl::Status status =
          tables_.commands().Read(command, &command_, &foreign_payload_);
      !status.ok()) {
    return Unknown(index, status.message());
  }
  const size_t changes = tables_.rows().changes().size();
  absl::StatusOr<std::string> reply = Execute(index);
  if (absl::IsUnimplemented(reply.status())) {
    return Unknown(index, reply.status().message());
  }
  applied_ = index;
  NotifyWatchers(changes);
  if (!reply.ok()) return ApplyResult{.status = reply.status()};
  return ApplyResult{.reply = *std::move(reply)};
}

ClusterState::ClusterState(Limits limits, ResourceList resources)
    : limits_(limits), tables_(std::move(resources), limits) {}

ClusterState ClusterState::MakeEmpty() const {
  return ClusterState(limits_, tables_.resource_list());
}

absl::StatusOr<std::string> ClusterState::Prepare(absl::string_view command,
                                                  int64_t time_unix_ms) const {
  if (KeysPayload(command).has_value()) {
    if (Has(Feature::kKeys)) return std::string(command);
    return MakeError(ErrorCode::kConfigMismatch,
                     absl::StrCat("the key store needs feature level ",
                                  static_cast<uint32_t>(Feature::kKeys),
                                  ", the cluster is at ", feature_level(),
                                  ": upgrade all servers"));
  }
  const auto refuse = [](const absl::Status& why) {
    return MakeError(
        ErrorCode::kConfigMismatch,
        absl::StrCat("the leader's build does not support this command (",
                     why.message(), ")"));
  };
  Command prepared;
  std::unique_ptr<google::protobuf::Message> payload;
  if (absl::Status status =
          tables_.commands().Read(command, &prepared, &payload);
      !status.ok()) {
    return refuse(status);
  }
  if (prepared.has_state_restore()) {
    const absl::Status status =
        Restored(prepared.state_restore().piece()).status();
    if (absl::IsUnimplemented(status)) return refuse(status);
    if (!status.ok()) return status;
  }
  if (prepared.has_authorities_replace()) {
    const absl::Status status =
        CheckDated(prepared.time_unix_ms(), time_unix_ms);
    if (!status.ok()) return status;
  }
  prepared.set_time_unix_ms(time_unix_ms);
  return prepared.SerializeAsString();
}

void ClusterState::AdvanceTo(raft::LogIndex index) {
  JACO_CHECK_MSG(index >= applied_, "advance to ", index.value(), " after ",
                 applied_.value());
  applied_ = index;
}

absl::Status ClusterState::Load(const std::vector<KeyValue>& rows,
                                raft::LogIndex applied) {
  ClusterTables tables(tables_.resource_list(), limits_);
  if (absl::Status status = tables.Load(rows); !status.ok()) return status;
  tables_ = std::move(tables);
  applied_ = taken_at_ = applied;
  return absl::OkStatus();
}

StateMachine::Snapshot ClusterState::TakeSnapshot() const {
  return [applied = applied_, view = tables_.rows().TakeView()] {
    return EncodeSnapshotOfView(applied, view);
  };
}

StateMachine::Rows ClusterState::TakeRows() const {
  return [view = tables_.rows().TakeView()] {
    const std::vector<SharedRow> rows = view.Rows();
    std::vector<KeyValue> copies;
    copies.reserve(rows.size());
    for (const SharedRow& row : rows) copies.push_back(*row);
    return copies;
  };
}

absl::Status ClusterState::RestoreSnapshot(absl::string_view snapshot) {
  absl::StatusOr<SnapshotContent> content = DecodeSnapshot(snapshot);
  if (!content.ok()) return content.status();
  ClusterTables tables(tables_.resource_list(), limits_);
  if (absl::Status status = tables.Load(std::move(content->rows));
      !status.ok()) {
    return status;
  }
  const size_t changes = tables_.rows().changes().size();
  tables_.ReplaceBy(std::move(tables));
  applied_ = taken_at_ = content->applied;
  NotifyWatchers(changes);
  return absl::OkStatus();
}

// The first one leaves a mark: who has that but not the keys lacks something.
void ClusterState::PassOnKeys(raft::LogIndex index) {
  applied_ = index;
  if (keys_since().value() != 0 || !tables_.cluster().has_value()) return;
  const size_t changes = tables_.rows().changes().size();
  Cluster cluster = *tables_.cluster();
  cluster.set_keys_since(index.value());
  tables_.PutCluster(std::move(cluster));
  NotifyWatchers(changes);
}

raft::LogIndex ClusterState::keys_since() const {
  const std::optional<Cluster>& cluster = tables_.cluster();
  return raft::LogIndex(cluster.has_value() ? cluster->keys_since() : 0);
}

absl::StatusOr<std::string> ClusterState::Execute(raft::LogIndex index) {
  if (absl::Status status =
          ValidateName("identity of the caller", command_.identity());
      !status.ok()) {
    return status;
  }
  if (command_.needs_level() > feature_level()) {
    return MakeError(
        ErrorCode::kConfigMismatch,
        absl::StrCat("this needs feature level ", command_.needs_level(),
                     ", the cluster is at ", feature_level()));
  }
  switch (command_.payload_case()) {
    case Command::kClusterInit:
      return InitCluster(index);
    case Command::kNodeUpsert:
      return UpsertNode(index);
    case Command::kNodeRemove:
      return RemoveNode(index);
    case Command::kNodeLeave:
      return LeaveNode(index);
    case Command::kAuthoritiesReplace:
      return ReplaceAuthorities(index);
    case Command::kJoinTokenIssue:
      return IssueJoinToken(index);
    case Command::kNodeJoin:
      return JoinNode(index);
    case Command::kNodeStatusSet:
      return SetNodeStatus(index);
    case Command::kAutopilotSet:
      return SetAutopilot(index);
    case Command::kStateRestore:
      return RestoreState(index);
    case Command::kArchiveTake:
      return TakeArchive(index);
    case Command::kNodeAnnounce:
      return AnnounceNode(index);
    case Command::kMemberChange:
      return ChangeMember(index);
    case Command::kLeadershipTransfer:
      return NoteTransfer(index);
    default:
      return tables_.commands().Run(ContextAt(index), command_,
                                    foreign_payload_.get());
  }
}

CommandContext ClusterState::ContextAt(raft::LogIndex index) {
  return {.index = index,
          .time_unix_ms = command_.time_unix_ms(),
          .identity = command_.identity(),
          .has_cluster = tables_.cluster().has_value(),
          .feature_level = feature_level(),
          .audit = tables_.audit_table(),
          .first_level = tables_.cluster().has_value()
                             ? tables_.cluster()->first_level()
                             : 0};
}

void ClusterState::OnChange(std::string prefix, ChangeWatcher watcher) {
  watches_.push_back({std::move(prefix), std::move(watcher)});
}

void ClusterState::NotifyWatchers(size_t first) const {
  if (watches_.empty()) return;
  const absl::Span<const RowChange> all(tables_.rows().changes());
  std::bitset<256> initials;
  for (const RowChange& change : all.subspan(first)) {
    initials.set(static_cast<uint8_t>(change.key()[0]));
  }
  for (const Watch& watch : watches_) {
    if (!watch.prefix.empty() &&
        !initials.test(static_cast<uint8_t>(watch.prefix[0]))) {
      continue;
    }
    const auto is_seen = [&watch](const RowChange& change) {
      // Most keys differ in the first byte, which is cheaper to compare.
      return watch.prefix.empty() ||
             (change.key()[0] == watch.prefix[0] &&
              absl::StartsWith(change.key(), watch.prefix));
    };
    absl::Span<const RowChange> seen = all.subspan(first);
    std::vector<RowChange> some;
    if (!std::all_of(seen.begin(), seen.end(), is_seen)) {
      some.reserve(seen.size());
      std::copy_if(seen.begin(), seen.end(), std::back_inserter(some), is_seen);
      seen = some;
    }
    if (!seen.empty()) watch.watcher(applied_, seen);
  }
}

absl::StatusOr<std::string> ClusterState::InitCluster(raft::LogIndex index) {
  const ClusterInit& init = command_.cluster_init();
  if (tables_.cluster().has_value()) {
    return MakeError(ErrorCode::kClusterAlreadyInitialized,
                     absl::StrCat("cluster \"", tables_.cluster()->id(),
                                  "\" is initialized already"));
  }
  const CommandContext context = ContextAt(index);
  if (absl::Status status = CheckInit(context, init); !status.ok()) {
    return status;
  }
  for (const Node& node : init.nodes()) PutNode(index, node);
  for (const auto& resource : tables_.resources()) {
    resource->Found(context, init);
  }
  Cluster cluster;
  cluster.set_id(init.cluster_id());
  cluster.set_name(init.cluster_name());
  cluster.set_created_at_unix_ms(command_.time_unix_ms());
  cluster.set_create_index(index.value());
  *cluster.mutable_authorities() = init.authorities();
  cluster.set_rack_aware(init.rack_aware());
  tables_.PutCluster(std::move(cluster));
  RaiseFeatureLevel();
  Audit(index, AUDIT_TYPE_NODE_JOIN, "cluster_id", init.cluster_id());
  return tables_.cluster()->SerializeAsString();
}

absl::Status ClusterState::CheckInit(const CommandContext& context,
                                     const ClusterInit& init) const {
  if (absl::Status status = ValidateName("cluster id", init.cluster_id());
      !status.ok()) {
    return status;
  }
  if (!init.cluster_name().empty()) {
    if (absl::Status status = ValidateName("cluster name", init.cluster_name());
        !status.ok()) {
      return status;
    }
  }
  std::set<uint64_t> ids;
  std::set<absl::string_view> names;
  for (const Node& node : init.nodes()) {
    if (absl::Status status = CheckNode(node); !status.ok()) return status;
    if (!ids.insert(node.id()).second || !names.insert(node.name()).second) {
      return NameTaken(node.name());
    }
  }
  if (absl::Status status = CheckAuthorities(init.authorities());
      !status.ok()) {
    return status;
  }
  for (const auto& resource : tables_.resources()) {
    if (absl::Status status = resource->CheckClusterInit(context, init);
        !status.ok()) {
      return status;
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<std::string> ClusterState::ReplaceAuthorities(
    raft::LogIndex index) {
  const AuthoritiesReplace& replace = command_.authorities_replace();
  if (!tables_.cluster().has_value()) {
    return MakeError(ErrorCode::kClusterUninitialized,
                     "cannot replace the CAs: the cluster is not initialized");
  }
  if (replace.authorities().empty()) {
    return MakeError(ErrorCode::kValidationFailed,
                     "a cluster needs a certificate authority");
  }
  if (absl::Status status = CheckAuthorities(replace.authorities());
      !status.ok()) {
    return status;
  }
  Cluster cluster = *tables_.cluster();
  if (replace.expected_modify_index() != cluster.modify_index()) {
    return MakeError(
        ErrorCode::kConflict,
        "the certificate authorities were changed concurrently; try again");
  }
  *cluster.mutable_authorities() = replace.authorities();
  cluster.set_modify_index(index.value());
  std::string reply = tables_.PutCluster(std::move(cluster));
  Audit(index, AUDIT_TYPE_CERTIFICATE_ISSUED, "authorities",
        absl::StrCat(replace.authorities().size()));
  return reply;
}

absl::StatusOr<std::string> ClusterState::UpsertNode(raft::LogIndex index) {
  const Node& node = command_.node_upsert().node();
  if (absl::Status status = CheckNode(node); !status.ok()) return status;
  const bool joins = tables_.FindNode(node.id()) == nullptr;
  std::string reply = PutNode(index, node);
  if (joins) Audit(index, AUDIT_TYPE_NODE_JOIN, "hostname", node.name());
  return reply;
}

absl::Status ClusterState::CheckNode(const Node& node) const {
  if (node.id() == 0) {
    return MakeError(ErrorCode::kValidationFailed, "node id is 0");
  }
  if (absl::Status status = ValidateName("node name", node.name());
      !status.ok()) {
    return status;
  }
  absl::Status status = ValidateAddress(node.address());
  if (status.ok()) status = ValidateVersion(node.version());
  if (!status.ok()) return status;
  const Node* namesake = tables_.FindNodeByName(node.name());
  if (namesake != nullptr && namesake->id() != node.id()) {
    return NameTaken(node.name());
  }
  return absl::OkStatus();
}

std::string ClusterState::PutNode(raft::LogIndex index, Node node) {
  const Node* known = tables_.FindNode(node.id());
  node.set_joined_at_unix_ms(known != nullptr ? known->joined_at_unix_ms()
                                              : command_.time_unix_ms());
  node.set_create_index(known != nullptr ? known->create_index()
                                         : index.value());
  node.set_modify_index(index.value());
  node.set_leaving(known != nullptr ? known->leaving() : NODE_LEAVING_NO);
  if (tables_.removed().contains(node.id())) tables_.ForgetRemoved(node.id());
  return tables_.PutNode(std::move(node));
}

absl::StatusOr<std::string> ClusterState::SetNodeStatus(raft::LogIndex index) {
  const NodeStatusSet& set = command_.node_status_set();
  if (set.status() == NODE_STATUS_UNSPECIFIED) {
    return MakeError(ErrorCode::kValidationFailed, "no node status is given");
  }
  const Node* node = tables_.FindNode(set.id());
  if (node == nullptr) {
    return MakeError(ErrorCode::kNodeNotFound,
                     absl::StrCat("no node ", set.id()));
  }
  if (node->status() == set.status()) return node->SerializeAsString();
  Node changed = *node;
  changed.set_status(set.status());
  return PutNode(index, std::move(changed));
}

absl::StatusOr<std::string> ClusterState::SetAutopilot(raft::LogIndex index) {
  const AutopilotSet& set = command_.autopilot_set();
  if (absl::Status status = ValidateAutopilot(set.config()); !status.ok()) {
    return status;
  }
  const std::optional<AutopilotConfig>& known = tables_.autopilot();
  const uint64_t modified = known.has_value() ? known->modify_index() : 0;
  if (set.check_index() && set.modify_index() != modified) {
    return MakeError(
        ErrorCode::kConflict,
        absl::StrCat("the autopilot configuration was modified at index ",
                     modified, ", not ", set.modify_index()));
  }
  AutopilotConfig config = set.config();
  config.set_create_index(known.has_value() ? known->create_index()
                                            : index.value());
  config.set_modify_index(index.value());
  std::string reply = tables_.PutAutopilot(std::move(config));
  if (Has(Feature::kAutopilotAudit)) {
    Audit(index, AUDIT_TYPE_AUTOPILOT_SET, "settings",
          DescribeAutopilot(set.config()));
  }
  return reply;
}

void ClusterState::Audit(raft::LogIndex index, AuditType type,
                         absl::string_view key, const std::string& value) {
  ContextAt(index).Audit(type, key, value);
}

}  // namespace jaco::fsm
