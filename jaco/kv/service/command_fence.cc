#include "jaco/kv/service/command_fence.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "google/protobuf/io/coded_stream.h"
#include "google/protobuf/wire_format_lite.h"
#include "jaco/auth/role/role_state.h"
#include "jaco/auth/role/role_state.pb.h"
#include "jaco/auth/user/user_state.h"
#include "jaco/base/check.h"
#include "jaco/base/rare.h"
#include "jaco/fsm/keys_command.h"
#include "jaco/kv/alarm/alarm_state.h"
#include "jaco/kv/alarm/alarm_state.pb.h"
#include "jaco/kv/mvcc/importer.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/kv/proto/command.pb.h"

namespace jaco::server {
namespace {

using google::protobuf::internal::WireFormatLite;

// Reads one field of a serialized message without parsing the others. A missing
// field has its default value.
class FieldReader {
 public:
  explicit FieldReader(absl::string_view message)
      : input_(reinterpret_cast<const uint8_t*>(message.data()),
               static_cast<int>(message.size())) {}

  uint64_t ReadInteger(int number) {
    uint64_t value = 0;
    const bool is_present = Seek(number, WireFormatLite::WIRETYPE_VARINT) &&
                            input_.ReadVarint64(&value);
    return is_present ? value : 0;
  }
  template <typename Message>
  Message ReadMessage(int number) {
    Message message;
    if (Seek(number, WireFormatLite::WIRETYPE_LENGTH_DELIMITED) &&
        !WireFormatLite::ReadMessage(&input_, &message)) {
      message.Clear();
    }
    return message;
  }

 private:
  bool Seek(int number, WireFormatLite::WireType type) {
    while (const uint32_t tag = input_.ReadTag()) {
      if (tag == WireFormatLite::MakeTag(number, type)) return true;
      if (!WireFormatLite::SkipField(&input_, tag)) break;
    }
    return false;
  }

  google::protobuf::io::CodedInputStream input_;
};

fsm::KeyAccessChange AccessChangeIn(absl::string_view command) {
  return FieldReader(command).ReadMessage<fsm::KeyAccessChange>(
      fsm::RoleState::kCommand);
}

bool RaisesCorruptAlarm(absl::string_view command) {
  const auto set = FieldReader(command).ReadMessage<fsm::KeyAlarmSet>(
      fsm::AlarmState::kCommand);
  return set.raised() && set.alarm().type() == etcdserverpb::CORRUPT;
}

bool RemovesRoot(const fsm::KeyAccessChange& change) {
  return change.remove_user() == fsm::RoleState::kRootUser ||
         change.remove_role() == fsm::RoleState::kRootRole ||
         (change.revoke_role().user() == fsm::RoleState::kRootUser &&
          change.revoke_role().role() == fsm::RoleState::kRootRole);
}

bool HasRoot(const fsm::ClusterState& state) {
  const std::string name(fsm::RoleState::kRootUser);
  if (state.Get<fsm::UserState>().users().contains(name)) return true;
  const auto& users = state.Get<fsm::RoleState>().users();
  const auto root = users.find(name);
  if (root == users.end()) return false;
  const auto& roles = root->second.roles();
  return std::find(roles.begin(), roles.end(), fsm::RoleState::kRootRole) !=
         roles.end();
}

}  // namespace

std::optional<etcd::Error> CommandFence::CheckKeysCommand(
    const raft::Raft& raft, const fsm::ClusterState& state, bool is_corrupt,
    absl::string_view payload) {
  Scan(raft);
  const uint64_t authorized_at =
      FieldReader(payload).ReadInteger(kv::Command::kAuthorizedAtFieldNumber);
  if (authorized_at == kAuthWasDisabled && MayHaveAuth(raft, state)) {
    JACO_RARE("auth: an unchecked write arrives after AuthEnable");
    return etcd::Error::kAuthRevisionOld;
  }
  if (authorized_at != 0 && authorized_at < state_changed_.value()) {
    return etcd::Error::kAuthRevisionOld;
  }
  if (!is_corrupt && alarm_raised_ <= raft.applied()) return std::nullopt;
  kv::Command command;
  if (command.ParseFromArray(payload.data(),
                             static_cast<int>(payload.size())) &&
      !kv::IsClientWrite(command)) {
    return std::nullopt;
  }
  return etcd::Error::kCorrupt;
}

std::optional<etcd::Error> CommandFence::CheckClusterCommand(
    const raft::Raft& raft, const fsm::ClusterState& state,
    absl::string_view command) {
  const fsm::KeyAccessChange change = AccessChangeIn(command);
  if (!change.enable() && !RemovesRoot(change)) return std::nullopt;
  Scan(raft);
  const bool is_safe = change.enable()
                           ? HasRoot(state) && root_removed_ <= raft.applied()
                           : !MayHaveAuth(raft, state);
  if (is_safe) return std::nullopt;
  JACO_RARE("auth: AuthEnable races with the removal of root");
  return etcd::Error::kAuthRevisionOld;
}

bool CommandFence::MayHaveAuth(const raft::Raft& raft,
                               const fsm::ClusterState& state) const {
  JACO_CHECK(scanned_ == raft.last().index);
  return auth_enabled_ > raft.applied() ||
         state.Get<fsm::RoleState>().enabled();
}

void CommandFence::Scan(const raft::Raft& raft) {
  // Another leader may have replaced the entries scanned in an earlier term.
  if (term_ != raft.term() || scanned_ > raft.last().index) {
    *this = CommandFence();
    term_ = raft.term();
    scanned_ = state_changed_ = raft.applied();
  }
  // Entries that were compacted before the scan may have changed permissions.
  if (scanned_ < raft.log().start().index) {
    JACO_RARE("auth: the log is compacted past the last scan");
    scanned_ = state_changed_ = raft.log().start().index;
  }
  while (scanned_ < raft.last().index) {
    scanned_ = scanned_.Next();
    const raft::Entry& entry = *raft.log().At(scanned_);
    if (entry.kind != raft::EntryKind::kCommand ||
        fsm::KeysPayload(entry.data).has_value()) {
      continue;
    }
    state_changed_ = scanned_;
    if (scanned_ <= raft.applied()) continue;  // The state shows its effect.
    const fsm::KeyAccessChange change = AccessChangeIn(entry.data);
    if (change.enable() || change.replace_all().enabled()) {
      auth_enabled_ = scanned_;
    }
    if (RemovesRoot(change) || change.has_replace_all()) {
      root_removed_ = scanned_;
    }
    if (RaisesCorruptAlarm(entry.data)) alarm_raised_ = scanned_;
  }
}

}  // namespace jaco::server
