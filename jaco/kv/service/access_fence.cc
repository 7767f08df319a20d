#include "jaco/kv/service/access_fence.h"

#include <cstdint>

#include "absl/strings/string_view.h"
#include "google/protobuf/io/coded_stream.h"
#include "google/protobuf/wire_format_lite.h"
#include "jaco/base/rare.h"
#include "jaco/fsm/keys_command.h"
#include "jaco/kv/proto/command.pb.h"
#include "jaco/raft/raft.h"
#include "jaco/raft/types.h"

namespace jaco::server {
namespace {

using google::protobuf::internal::WireFormatLite;

// Returns `authorized_at` of a serialized kv::Command without parsing its keys
// and values.
raft::LogIndex AuthorizedAt(absl::string_view payload) {
  constexpr uint32_t kTag = WireFormatLite::MakeTag(
      kv::Command::kAuthorizedAtFieldNumber, WireFormatLite::WIRETYPE_VARINT);
  google::protobuf::io::CodedInputStream input(
      reinterpret_cast<const uint8_t*>(payload.data()),
      static_cast<int>(payload.size()));
  uint64_t authorized_at = 0;
  while (const uint32_t tag = input.ReadTag()) {
    const bool sound = tag == kTag ? input.ReadVarint64(&authorized_at)
                                   : WireFormatLite::SkipField(&input, tag);
    if (!sound) break;
  }
  return raft::LogIndex(authorized_at);
}

}  // namespace

bool AccessFence::Passes(const raft::Raft& raft, absl::string_view payload) {
  const raft::LogIndex authorized_at = AuthorizedAt(payload);
  if (authorized_at.value() == 0) return true;
  Look(raft);
  return authorized_at >= changed_;
}

// Scans new log entries for cluster state commands. Starts over in each term,
// because other leaders may have replaced the entries scanned earlier.
void AccessFence::Look(const raft::Raft& raft) {
  if (term_ != raft.term()) {
    term_ = raft.term();
    seen_ = changed_ = raft.applied();
  }
  // Entries that were compacted before the scan may have changed permissions.
  if (seen_ < raft.log().start().index) {
    JACO_RARE("auth: the log is compacted past the last scan");
    seen_ = changed_ = raft.log().start().index;
  }
  while (seen_ < raft.last().index) {
    seen_ = seen_.Next();
    const raft::Entry& entry = *raft.log().At(seen_);
    if (entry.kind == raft::EntryKind::kCommand &&
        !fsm::KeysPayload(entry.data).has_value()) {
      changed_ = seen_;
    }
  }
}

}  // namespace jaco::server
