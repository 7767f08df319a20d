#include "jaco/fsm/plain_machine.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/base/endian.h"
#include "jaco/base/hash.h"

namespace jaco::fsm {
namespace {

constexpr char kRow[] = "state";
// A snapshot consists of a version, the index, the state, and a hash of all
// three.
constexpr uint64_t kPlainVersion = 1;
constexpr size_t kHeadBytes = 2 * sizeof(uint64_t);
constexpr size_t kHashBytes = sizeof(uint64_t);

}  // namespace

absl::StatusOr<std::string> PlainMachine::Prepare(
    absl::string_view command, int64_t /*time_unix_ms*/) const {
  return std::string(command);
}

absl::StatusOr<ApplyResult> PlainMachine::Apply(raft::LogIndex index,
                                                absl::string_view command) {
  applied_ = index;
  absl::StatusOr<std::string> reply = Execute(command);
  if (!reply.ok()) return ApplyResult{.status = reply.status()};
  saved_ = false;
  edited_ = true;
  return ApplyResult{.reply = *std::move(reply)};
}

const std::string& PlainMachine::bytes() const {
  if (!saved_) bytes_ = Save();
  saved_ = true;
  return bytes_;
}

Digest PlainMachine::digest() const {
  const Hash128 hash = Murmur3(bytes());
  return {hash.high, hash.low};
}

std::vector<RowEdit> PlainMachine::TakeRowEdits() {
  if (!std::exchange(edited_, false)) return {};
  return {{kRow, bytes()}};
}

absl::Status PlainMachine::Load(const std::vector<KeyValue>& rows,
                                raft::LogIndex applied) {
  saved_ = edited_ = false;
  const bool known =
      rows.empty() || (rows.size() == 1 && rows[0].first == kRow);
  if (!known || !Restore(rows.empty() ? "" : rows[0].second)) {
    return absl::DataLossError(
        "the stored rows do not belong to this state machine");
  }
  applied_ = applied;
  return absl::OkStatus();
}

StateMachine::Snapshot PlainMachine::TakeSnapshot() const {
  std::string text;
  AppendLittleEndian(kPlainVersion, &text);
  AppendLittleEndian(applied_.value(), &text);
  text += bytes();
  AppendLittleEndian(Murmur3(text).low, &text);
  return [text = std::move(text)] { return text; };
}

absl::Status PlainMachine::RestoreSnapshot(absl::string_view snapshot) {
  if (snapshot.size() < kHeadBytes + kHashBytes) {
    return absl::DataLossError("the snapshot is too short");
  }
  const absl::string_view text =
      snapshot.substr(0, snapshot.size() - kHashBytes);
  if (LoadLittleEndian<uint64_t>(text.data() + text.size()) !=
      Murmur3(text).low) {
    return absl::DataLossError("the snapshot is corrupt");
  }
  const auto version = LoadLittleEndian<uint64_t>(text.data());
  if (version != kPlainVersion) {
    return absl::FailedPreconditionError(
        absl::StrCat("the snapshot has version ", version));
  }
  if (!Restore(text.substr(kHeadBytes))) {
    return absl::DataLossError(
        "the snapshot does not belong to this state machine");
  }
  applied_ = raft::LogIndex(
      LoadLittleEndian<uint64_t>(text.data() + sizeof(uint64_t)));
  saved_ = false;
  edited_ = true;
  return absl::OkStatus();
}

}  // namespace jaco::fsm
