#include "jaco/kv/mvcc/importer.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "google/protobuf/message.h"
#include "jaco/base/check.h"
#include "jaco/base/error.h"
#include "jaco/kv/mvcc/check.h"
#include "jaco/kv/mvcc/machine.h"
#include "jaco/kv/proto/kv.pb.h"

namespace jaco::kv {
namespace {

constexpr char kImportStateName[] = "import/state";
// Leaves room for arithmetic on revisions and versions.
constexpr int64_t kImportedNumberMax = int64_t{1} << 60;
// The approximate size of a revision that consists of renumbered events.
constexpr size_t kRenumberedBytesMax = size_t{1} << 20;
// Old revisions refer to leases that have since ended. Such a lease exists with
// this TTL, which no client can request, for as long as it has keys.
constexpr int64_t kPlaceholderTtlSeconds = 1;
static_assert(kPlaceholderTtlSeconds < kLeaseTtlSecondsMin);

std::string ImportPieceName(int64_t number) {
  return absl::StrCat(kBulkMetadataPrefix, "import/",
                      absl::Dec(number, absl::kZeroPad20));
}

// Parses the metadata record `name`. A record that does not exist is an error
// only if it is `required`.
absl::Status ReadImportRecord(Store& store, absl::string_view name,
                              bool required,
                              google::protobuf::Message* record) {
  bool valid = !required;
  const absl::Status status =
      store.ScanMetadata(name, [&](absl::string_view, absl::string_view value) {
        valid = record->ParseFromArray(value.data(),
                                       static_cast<int>(value.size()));
        return false;
      });
  if (!status.ok() || valid) return status;
  return absl::DataLossError("the key store's staged import is corrupt");
}

bool IsImportable(int64_t number, int64_t min) {
  return number >= min && number <= kImportedNumberMax;
}

bool IsImportable(const mvccpb::Event& event) {
  const mvccpb::KeyValue& kv = event.kv();
  if (kv.key().empty() || !IsImportable(kv.mod_revision(), 1)) return false;
  if (event.type() == mvccpb::Event::DELETE) return true;
  return event.type() == mvccpb::Event::PUT && IsImportable(kv.version(), 1) &&
         kv.create_revision() > 0 && kv.create_revision() <= kv.mod_revision();
}

// Returns true if `row` is the result of an earlier import of `kv`.
bool WasImported(const mvccpb::KeyValue& kv, const Row& row, bool renumber) {
  return row.mod_revision >= kv.mod_revision() &&
         (renumber || row.create_revision == kv.create_revision()) &&
         row.version == kv.version() && row.lease == kv.lease() &&
         row.value.view() == kv.value();
}

// Returns true if an ordinary write would result in the same create revision.
bool HasTrueCreateRevision(const Change& change) {
  if (!change.now.has_value()) return true;
  return change.now->create_revision == (change.before.has_value()
                                             ? change.before->create_revision
                                             : change.now->mod_revision);
}

}  // namespace

bool IsClientWrite(const Command& command) {
  return command.has_put() || command.has_delete_range() || command.has_txn() ||
         command.has_compact() || command.has_lease_grant() ||
         command.has_lease_revoke() || command.has_leases_expired() ||
         command.has_group();
}

absl::Status CheckImportStep(const ImportStep& step) {
  const auto invalid = [](const auto&... problem) {
    return jaco::MakeError(ErrorCode::kValidationFailed,
                           absl::StrCat("invalid import: ", problem...));
  };
  const bool has_action = step.has_piece() || step.has_commit() ||
                          step.abort() || step.follow() != 0;
  if (step.id() == 0 || !has_action) {
    return invalid(
        "an id and one of piece, commit, abort and follow are required");
  }
  if (!IsImportable(step.piece().number(), 0) ||
      !IsImportable(step.commit().revision(), 0) ||
      !IsImportable(step.commit().compact_revision(), 0)) {
    return invalid("a piece number or a revision is out of range");
  }
  if (step.piece().continuations() > 0 && step.piece().events().empty()) {
    return invalid("a piece without events cannot be continued");
  }
  for (const auto& lease : step.piece().leases()) {
    if (lease.id() == 0 || lease.ttl() > kLeaseTtlSecondsMax) {
      return invalid("lease ", lease.id(), " with a TTL of ", lease.ttl(),
                     " s");
    }
  }
  for (const mvccpb::Event& event : step.piece().events()) {
    if (!IsImportable(event)) {
      return invalid("an event of revision ", event.kv().mod_revision(),
                     " lacks a valid key, version or revision");
    }
  }
  return absl::OkStatus();
}

absl::Status Importer::Load() {
  return ReadImportRecord(store_, kImportStateName, /*required=*/false,
                          &state_);
}

absl::StatusOr<ImportWrite> Importer::Apply(const ImportStep& step) {
  JACO_CHECK(!installing() || (step.has_commit() && step.id() == state_.id()));
  ImportWrite write;
  if (!CheckImportStep(step).ok()) return write;
  if (step.id() == state_.installed_id()) {
    write.outcome = step.abort() ? Outcome::kRefused : Outcome::kAccepted;
    return write;
  }
  if (step.has_follow()) {
    if (step.follower() == state_.follower() ||
        step.id() == state_.follower()) {
      write.outcome = Follow(step.id(), step.follow(), write);
    }
  } else if (!step.abort() && step.follower() != state_.follower()) {
    write.outcome = Outcome::kRefused;
  } else if (step.has_piece()) {
    write.outcome = Stage(step.id(), step.piece(), write);
  } else if (step.has_commit()) {
    const absl::StatusOr<Outcome> outcome =
        Commit(step.id(), step.commit(), write);
    if (!outcome.ok()) return outcome.status();
    write.outcome = *outcome;
  } else {
    if (step.id() == state_.id()) DiscardPieces(write);
    write.outcome = Outcome::kAccepted;
  }
  if (write.outcome != Outcome::kRefused) {
    write.notes.push_back({kImportStateName, state_.SerializeAsString()});
  }
  return write;
}

// Discarding the pieces makes any delayed commit fail.
Importer::Outcome Importer::Follow(uint64_t follower, uint64_t source,
                                   ImportWrite& write) {
  const bool is_new = store_.revision() == kFirstRevision &&
                      leases_.leases().empty() && state_.source() == 0;
  if (following() ? source != state_.source() : !is_new) {
    return Outcome::kRefused;
  }
  DiscardPieces(write);
  state_.set_follower(follower);
  state_.set_source(source);
  return Outcome::kAccepted;
}

Importer::Outcome Importer::Stage(uint64_t id, const ImportPiece& piece,
                                  ImportWrite& write) {
  if (id != state_.id()) {
    if (piece.number() != 0) return Outcome::kRefused;
    DiscardPieces(write);
    state_.set_id(id);
  } else if (state_.pieces() == 0 || piece.number() > state_.pieces()) {
    return Outcome::kRefused;
  }
  if (piece.number() == state_.pieces()) {
    write.notes.push_back(
        {ImportPieceName(piece.number()), piece.SerializeAsString()});
    state_.set_pieces(piece.number() + 1);
  }
  return Outcome::kAccepted;
}

void Importer::DiscardPieces(ImportWrite& write) {
  for (int64_t number = 0; number < state_.pieces(); ++number) {
    write.notes.push_back({.name = ImportPieceName(number)});
  }
  state_.set_pieces(0);
}

absl::StatusOr<Importer::Outcome> Importer::Commit(uint64_t id,
                                                   const ImportCommit& commit,
                                                   ImportWrite& write) {
  if (!installing()) {
    const bool is_staged = id == state_.id() && state_.pieces() > 0 &&
                           commit.pieces() == state_.pieces();
    const bool is_expected = commit.expected_revision() == 0 ||
                             commit.expected_revision() == store_.revision();
    if (!is_staged || !is_expected) return Outcome::kRefused;
    state_.set_installing(true);
    renewed_.clear();
  }
  auto events = TakeRevision(commit.renumber(), write);
  if (!events.ok()) return events.status();
  if (events->empty()) {
    FinishCommit(commit, write);
    return Outcome::kInstalled;
  }
  for (mvccpb::Event& event : *events) {
    const absl::Status status = AddChange(std::move(event), commit, write);
    if (!status.ok()) return status;
  }
  // Readable history must look as if clients had written it to this store.
  if (!std::all_of(write.changes.begin(), write.changes.end(),
                   HasTrueCreateRevision)) {
    state_.set_compact_min(write.revision);
  } else if (!write.changes.empty() && write.revision > store_.revision() + 1) {
    state_.set_compact_min(write.revision - 1);
  }
  return Outcome::kInstalling;
}

void Importer::FinishCommit(const ImportCommit& commit, ImportWrite& write) {
  write.compact_revision =
      std::max(commit.compact_revision(), state_.compact_min());
  if (following() && commit.following() == ImportCommit::SWITCH) {
    state_.set_switched_at(store_.revision());
  }
  if (commit.following() != ImportCommit::CONTINUE) state_.clear_follower();
  state_.set_installed_id(state_.id());
  state_.clear_pieces();
  state_.clear_installing();
  state_.clear_next_piece();
  state_.clear_granted_pieces();
  state_.clear_compact_min();
}

// An event keeps its revision unless the store has already used that number. It
// then joins the store's next revision, so no key's revision ever decreases.
absl::StatusOr<std::vector<mvccpb::Event>> Importer::TakeRevision(
    bool renumber, ImportWrite& write) {
  std::vector<mvccpb::Event> events;
  absl::btree_map<std::string, size_t> positions;
  size_t bytes = 0;
  while (true) {
    const absl::StatusOr<mvccpb::Event*> next = PeekEvent(write);
    if (!next.ok()) return next.status();
    if (*next == nullptr) return events;
    const mvccpb::KeyValue& kv = (*next)->kv();
    if (events.empty()) {
      write.revision =
          std::max(renumber ? 0 : kv.mod_revision(), store_.revision() + 1);
    } else if (renumber) {
      // Separate revisions preserve the order of the keys of a lock.
      if (kv.mod_revision() != events[0].kv().mod_revision()) return events;
    } else if (kv.mod_revision() > write.revision ||
               (kv.mod_revision() < write.revision &&
                bytes >= kRenumberedBytesMax)) {
      return events;
    }
    bytes += kv.key().size() + kv.value().size();
    // A key changes only once per revision, so its last event wins.
    const auto [position, is_new] =
        positions.try_emplace(kv.key(), events.size());
    if (is_new) events.emplace_back();
    events[position->second] = std::move(**next);
    state_.set_next_event(state_.next_event() + 1);
  }
}

absl::StatusOr<mvccpb::Event*> Importer::PeekEvent(ImportWrite& write) {
  while (state_.next_piece() < state_.pieces()) {
    if (!piece_.has_value()) {
      if (absl::Status s = LoadPiece(write); !s.ok()) return s;
    }
    if (state_.next_event() < piece_->events_size()) {
      return piece_->mutable_events(state_.next_event());
    }
    write.notes.push_back({.name = ImportPieceName(state_.next_piece())});
    piece_.reset();
    state_.set_next_piece(state_.next_piece() + 1);
    state_.set_next_event(0);
  }
  return nullptr;
}

// After a restart, this runs a second time for the same piece. Its leases are
// granted only the first time, so that all servers end up with the same leases.
absl::Status Importer::LoadPiece(ImportWrite& write) {
  absl::Status status =
      ReadImportRecord(store_, ImportPieceName(state_.next_piece()),
                       /*required=*/true, &piece_.emplace());
  if (status.ok()) status = AppendContinuations();
  if (!status.ok() || state_.granted_pieces() > state_.next_piece()) {
    return status;
  }
  state_.set_granted_pieces(state_.next_piece() + 1);
  for (const auto& lease : piece_->leases()) {
    ImportLease(lease.id(), lease.ttl(), write);
  }
  return absl::OkStatus();
}

absl::Status Importer::AppendContinuations() {
  const int64_t last = std::min(state_.next_piece() + piece_->continuations(),
                                state_.pieces() - 1);
  for (int64_t number = state_.next_piece() + 1; number <= last; ++number) {
    ImportPiece rest;
    const absl::Status status = ReadImportRecord(
        store_, ImportPieceName(number), /*required=*/true, &rest);
    if (!status.ok()) return status;
    mvccpb::Event& event = *piece_->mutable_events()->rbegin();
    event.mutable_kv()->mutable_value()->append(rest.continued_value());
  }
  return absl::OkStatus();
}

void Importer::ImportLease(LeaseId id, int64_t ttl_seconds,
                           ImportWrite& write) {
  const Lease* const known = leases_.Find(id);
  if (following() && ttl_seconds == 0) {
    if (known == nullptr) return;
    if (known->keys.empty()) return leases_.End(id, &write.notes);
    // The deletions of its keys have yet to arrive.
    return leases_.SetTtl(id, kPlaceholderTtlSeconds, &write.notes);
  }
  ttl_seconds = std::max(ttl_seconds, kLeaseTtlSecondsMin);
  renewed_.insert(id);
  if (known == nullptr) {
    leases_.Grant(id, ttl_seconds, &write.notes);
  } else if (following() || known->ttl_seconds == kPlaceholderTtlSeconds) {
    leases_.SetTtl(id, ttl_seconds, &write.notes);
  } else if (known->end_us != 0) {
    leases_.SetTtl(id, known->ttl_seconds, &write.notes);  // Removes that end.
  }
}

absl::Status Importer::AddChange(mvccpb::Event event,
                                 const ImportCommit& commit,
                                 ImportWrite& write) {
  mvccpb::KeyValue& kv = *event.mutable_kv();
  absl::StatusOr<std::optional<Row>> before = store_.Get(kv.key());
  if (!before.ok()) return before.status();
  Change change{.key = kv.key(), .before = *std::move(before)};
  if (event.type() == mvccpb::Event::PUT) {
    if (change.before.has_value() &&
        WasImported(kv, *change.before, commit.renumber())) {
      return absl::OkStatus();
    }
    if (commit.renumber()) {
      kv.set_create_revision(change.before.has_value()
                                 ? change.before->create_revision
                                 : write.revision);
    }
    change.now = Row{.create_revision = kv.create_revision(),
                     .mod_revision = write.revision,
                     .version = kv.version(),
                     .lease = kv.lease(),
                     .value = kv.value()};
  } else if (!change.before.has_value() &&
             write.revision != commit.compact_revision()) {
    // Only at the compacted revision can a watcher see a deletion whose
    // previous value is gone.
    return absl::OkStatus();
  }
  MoveToLease(change, write);
  write.changes.push_back(std::move(change));
  return absl::OkStatus();
}

void Importer::MoveToLease(const Change& change, ImportWrite& write) {
  const LeaseId from = change.before.has_value() ? change.before->lease : 0;
  const LeaseId to = change.now.has_value() ? change.now->lease : 0;
  if (to != 0 && leases_.Find(to) == nullptr) {
    leases_.Grant(to, kPlaceholderTtlSeconds, &write.notes);
  }
  leases_.Take(change, &write.notes);
  const Lease* const left = leases_.Find(from);
  if (left != nullptr && left->keys.empty() &&
      left->ttl_seconds == kPlaceholderTtlSeconds) {
    leases_.End(from, &write.notes);
  }
}

}  // namespace jaco::kv
