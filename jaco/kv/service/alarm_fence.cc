#include "jaco/kv/service/alarm_fence.h"

#include <algorithm>

#include "absl/strings/string_view.h"
#include "google/protobuf/unknown_field_set.h"
#include "jaco/fsm/keys_command.h"
#include "jaco/kv/alarm/alarm_state.h"
#include "jaco/kv/mvcc/importer.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/kv/proto/command.pb.h"

namespace jaco::server {
namespace {

bool RaisesCorruptAlarm(const raft::Entry& entry) {
  google::protobuf::UnknownFieldSet fields;
  if (entry.kind != raft::EntryKind::kCommand ||
      fsm::KeysPayload(entry.data).has_value() ||
      !fields.ParseFromArray(entry.data.data(),
                             static_cast<int>(entry.data.size()))) {
    return false;
  }
  for (int i = 0; i < fields.field_count(); ++i) {
    const google::protobuf::UnknownField& field = fields.field(i);
    if (field.number() != fsm::AlarmState::kCommand) continue;
    fsm::KeyAlarmSet set;
    return field.type() ==
               google::protobuf::UnknownField::TYPE_LENGTH_DELIMITED &&
           set.ParseFromString(field.length_delimited()) && set.raised() &&
           set.alarm().type() == etcdserverpb::CORRUPT;
  }
  return false;
}

}  // namespace

bool AlarmFence::Passes(const raft::Raft& raft, bool has_alarm,
                        absl::string_view payload) {
  // Another leader may have replaced the entries scanned in an earlier term.
  if (term_ != raft.term() || seen_ > raft.last().index) *this = AlarmFence();
  term_ = raft.term();
  seen_ = std::max({seen_, raft.applied(), raft.log().start().index});
  while (seen_ < raft.last().index) {
    seen_ = seen_.Next();
    if (RaisesCorruptAlarm(*raft.log().At(seen_))) raised_ = seen_;
  }
  if (!has_alarm && raised_ <= raft.applied()) return true;
  kv::Command command;
  return command.ParseFromArray(payload.data(),
                                static_cast<int>(payload.size())) &&
         !kv::IsClientWrite(command);
}

}  // namespace jaco::server
