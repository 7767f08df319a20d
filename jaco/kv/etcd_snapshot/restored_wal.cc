#include "jaco/kv/etcd_snapshot/restored_wal.h"

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "google/protobuf/util/json_util.h"
#include "jaco/base/crc32c.h"
#include "jaco/base/endian.h"
#include "jaco/base/error.h"

namespace jaco::kv {
namespace {

enum WalType {
  kWalEnd,
  kWalMetadata,
  kWalEntry,
  kWalHardState,
  kWalCrc,
  kWalSnapshot
};

// Reads one record ahead.
class WalCursor {
 public:
  explicit WalCursor(absl::string_view bytes) : reader_(bytes) { Advance(); }

  // Consumes the next record and returns its data, if it has this type.
  std::optional<std::string> Take(WalType type) {
    if (!ok_ || next_.type() != type) return std::nullopt;
    std::string data = next_.data();
    if (type != kWalEnd) Advance();
    return data;
  }
  bool ok() const { return ok_; }

 private:
  // A frame starts with 8 bytes: 56 bits of size, then 3 bits of padding size.
  // The unused rest of the file is zeros.
  void Advance() {
    next_.Clear();
    if (reader_.AtEnd()) return;
    const auto frame = reader_.Read<uint64_t>();
    const absl::string_view bytes = reader_.ReadBytes(frame << 8 >> 8);
    reader_.ReadBytes(frame >> 56 & 7);
    ok_ = reader_.ok() && next_.ParseFromString(std::string(bytes));
    crc_ = Crc32c(next_.data(), crc_);
    if (frame != 0) ok_ &= next_.crc() == crc_ && next_.type() != kWalEnd;
  }

  ByteReader reader_;
  EtcdWalRecord next_;
  uint32_t crc_ = 0;
  bool ok_ = true;
};

bool AddRestoredMember(const std::string& data, uint64_t self,
                       RestoredMembers& members) {
  constexpr int kConfChangeEntry = 1;
  EtcdWalEntry entry;
  EtcdConfChange change;
  if (!entry.ParseFromString(data) || entry.type() != kConfChangeEntry ||
      entry.term() != 1 || !change.ParseFromString(entry.data())) {
    return false;
  }
  EtcdMemberRecord& member =
      change.member_id() == self ? members.self : members.others.emplace_back();
  google::protobuf::util::JsonParseOptions options;
  options.ignore_unknown_fields = true;
  return google::protobuf::util::JsonStringToMessage(change.member(), &member,
                                                     options)
             .ok() &&
         !member.peer_urls().empty();
}

// A restore writes one entry per member, commits them and records a snapshot.
// An etcd that starts from the log appends to it before it accepts any write.
bool ReadRestoredMembers(WalCursor& wal, RestoredMembers& members) {
  EtcdWalMetadata metadata;
  if (!wal.Take(kWalCrc) ||
      !metadata.ParseFromString(wal.Take(kWalMetadata).value_or("")) ||
      !wal.Take(kWalSnapshot)) {
    return false;
  }
  while (const auto entry = wal.Take(kWalEntry)) {
    if (!AddRestoredMember(*entry, metadata.member_id(), members)) return false;
  }
  return wal.Take(kWalHardState) && wal.Take(kWalSnapshot) &&
         wal.Take(kWalEnd) && !members.self.peer_urls().empty();
}

}  // namespace

absl::StatusOr<RestoredMembers> ParseRestoredWal(absl::string_view bytes) {
  WalCursor wal(bytes);
  RestoredMembers members;
  if (ReadRestoredMembers(wal, members)) return members;
  return wal.ok()
             ? MakeError(ErrorCode::kConflict,
                         "etcd has run on it, or its restore did not finish")
             : MakeError(ErrorCode::kDataLoss,
                         "its write-ahead log is corrupt");
}

}  // namespace jaco::kv
