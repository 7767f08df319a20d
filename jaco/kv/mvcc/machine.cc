#include "jaco/kv/mvcc/machine.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/memory/memory.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/base/check.h"
#include "jaco/base/endian.h"
#include "jaco/base/hash.h"
#include "jaco/base/rare.h"
#include "jaco/kv/mvcc/check.h"
#include "jaco/kv/mvcc/complete_revisions.h"
#include "jaco/kv/mvcc/content_digest.h"
#include "jaco/kv/mvcc/importer.h"
#include "jaco/kv/mvcc/key_range.h"
#include "jaco/kv/mvcc/lease_table.h"
#include "jaco/kv/mvcc/lost_revisions.h"
#include "jaco/kv/mvcc/operations.h"
#include "jaco/kv/mvcc/range_answer.h"
#include "jaco/kv/mvcc/txn.h"
#include "jaco/kv/mvcc/write_txn.h"
#include "jaco/kv/proto/command.pb.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/kv/store/store.h"
#include "jaco/raft/types.h"

namespace jaco::kv {
namespace {

using etcd::Error;
using etcd::MakeError;

// The metadata record with the term and index of the entry whose revision is
// partly written.
constexpr absl::string_view kPartialEntryName = "partial_entry";

absl::Status UnknownCommandError() {
  return absl::UnimplementedError(
      "the log has a command that this version does not know");
}

template <typename Answer>
MachineStep Done(SharedEvents events, Answer answer) {
  return {.events = std::move(events),
          .apply_result = ApplyResult{.response = std::move(answer)}};
}

template <typename Answer>
absl::StatusOr<Response> AsResponse(absl::StatusOr<Answer> answer) {
  if (!answer.ok()) return answer.status();
  return Response(*std::move(answer));
}

template <typename Answer>
ApplyResult ResultOf(Answer&& response, const AnswerSize& size) {
  if (!size.is_kept()) return {.status = MakeError(Error::kAnswerDropped)};
  return {.response = std::forward<Answer>(response)};
}

}  // namespace

absl::StatusOr<std::unique_ptr<Machine>> Machine::Open(Store& rows) {
  auto machine = absl::WrapUnique(new Machine(rows));
  if (absl::Status s = machine->Load(); !s.ok()) return s;
  return machine;
}

absl::Status Machine::Load() {
  bool sound = true;
  const auto load_content = [&](absl::string_view, absl::string_view value) {
    const size_t digest_bytes = ContentDigest::kEncodedBytes;
    const auto content = ContentDigest::Decode(value.substr(0, digest_bytes));
    sound = content.has_value() && value.size() == digest_bytes + 1;
    if (!sound) return false;
    content_ = *content;
    between_entries_ = value.back() != 0;
    return true;
  };
  const absl::Status read =
      rows_.ScanMetadata(kContentMetadataName, load_content);
  if (!read.ok()) return read;
  if (!sound) return absl::DataLossError("the key store's digest is corrupt");
  const absl::Status found = rows_.ScanMetadata(
      kPartialEntryName, [this](absl::string_view, absl::string_view value) {
        ByteReader reader(value);
        partial_entry_.term = raft::Term(reader.Read<uint64_t>());
        partial_entry_.index = raft::LogIndex(reader.Read<uint64_t>());
        return false;
      });
  if (!found.ok()) return found;
  if (absl::Status s = importer_.Load(); !s.ok()) return s;
  return leases_.Load(rows_);
}

void Machine::Begin(raft::LogIndex index, raft::Term term, Command command) {
  JACO_CHECK(!command_.has_value());
  JACO_CHECK_MSG(index > applied(), "entry ", index.value());
  JACO_CHECK(!installing() || command.has_import_step());
  command_ = std::move(command);
  index_ = index;
  term_ = term;
  NewAnswer();
  next_expired_ = 0;
}

absl::StatusOr<MachineStep> Machine::Step(int64_t rows_max) {
  JACO_CHECK(command_.has_value() && rows_max > 0);
  absl::StatusOr<MachineStep> step = Run(*command_, rows_max);
  if (!step.ok() && etcd::ErrorOf(step.status()).has_value()) {
    const absl::Status passed = AdvanceTo(index_);
    if (!passed.ok()) return passed;
    step = MachineStep{.apply_result = ApplyResult{.status = step.status()}};
  }
  if (step.ok() && step->apply_result.has_value()) command_.reset();
  return step;
}

absl::Status Machine::ApplyGroup(raft::LogIndex index, CommandGroup group,
                                 absl::FunctionRef<void(MachineStep&)> take) {
  JACO_CHECK(!command_.has_value() && !installing() &&
             !has_partial_revision() && index > applied());
  index_ = index;
  in_group_ = true;
  for (Command& command : *group.mutable_commands()) {
    if (!command.has_put() && !command.has_txn() &&
        !command.has_delete_range()) {
      return UnknownCommandError();
    }
    absl::StatusOr<MachineStep> step = MachineStep();
    while (step.ok() && !step->apply_result.has_value()) {
      step = Run(command, /*rows_max=*/INT64_MAX);
    }
    if (!step.ok()) {
      if (!etcd::ErrorOf(step.status()).has_value()) return step.status();
      JACO_RARE("kv: one write of a group is rejected");
      step = MachineStep{.apply_result = ApplyResult{.status = step.status()}};
    }
    take(*step);
  }
  const absl::Status status = Write({}, {}, Part::kLast).status();
  in_group_ = false;
  return status;
}

absl::Status Machine::AdvanceTo(raft::LogIndex index) {
  JACO_CHECK(!has_partial_revision());
  return rows_.Write({.applied = index, .revision = rows_.revision()});
}

absl::StatusOr<ApplyResult> Machine::Read(
    const etcdserverpb::TxnRequest& request, AnswerSize* answer) {
  JACO_CHECK(IsReadOnly(request));
  AnswerSize unlimited;
  WriteTxn txn(rows_);
  absl::StatusOr<etcdserverpb::TxnResponse> response = RunTxn(
      request, leases_, rows_, txn, answer != nullptr ? *answer : unlimited);
  if (response.ok()) return ApplyResult{.response = *std::move(response)};
  if (!etcd::ErrorOf(response.status()).has_value()) return response.status();
  return ApplyResult{.status = response.status()};
}

std::optional<Hash128> Machine::digest() const {
  if (between_entries_) return std::nullopt;
  char revision[sizeof(Revision)];
  StoreLittleEndian(rows_.revision(), revision);
  Hash128 digest = Murmur3({revision, sizeof(revision)}, content_.value());
  const Hash128 leases = leases_.digest();
  digest.high += leases.high;
  digest.low += leases.low;
  return digest;
}

absl::StatusOr<MachineStep> Machine::Run(const Command& command,
                                         int64_t rows_max) {
  if (absl::Status s = Check(command); !s.ok()) return s;
  if (importer_.following() && IsClientWrite(command)) {
    return MakeError(Error::kFollowing);
  }
  switch (command.payload_case()) {
    case Command::kPut:
      return Put(command.put());
    case Command::kDeleteRange:
      return DeleteRange(command.delete_range(), rows_max);
    case Command::kTxn:
      return Transact(
          [&](Store& rows, WriteTxn& txn, AnswerSize& size) {
            return AsResponse(RunTxn(command.txn(), leases_, rows, txn, size));
          },
          rows_max);
    case Command::kCompact:
      return Compact(command.compact());
    case Command::kLeaseGrant:
      return Grant(command.lease_grant());
    case Command::kLeaseRevoke:
      return Revoke(command.lease_revoke().id(), rows_max);
    case Command::kLeasesExpired:
      return Expire(command.leases_expired(), rows_max);
    case Command::kLeaseTimes:
      return SetLeaseTimes(command.lease_times());
    case Command::kImportStep:
      return Import(command.import_step());
    case Command::kSkipLostRevisions:
      return Skip(command.skip_lost_revisions());
    case Command::kGroup:
    case Command::PAYLOAD_NOT_SET:
      break;
  }
  return UnknownCommandError();
}

absl::StatusOr<MachineStep> Machine::Put(
    const etcdserverpb::PutRequest& request) {
  WriteTxn txn(rows_);
  AnswerSize& size = NewAnswer();
  Operations operations(txn, leases_, size);
  absl::Status status = operations.CheckLease(request);
  if (status.ok()) status = operations.CheckKept(request);
  if (!status.ok()) return status;
  auto response = operations.Put(request);
  if (!response.ok()) return response.status();
  auto events = WriteChanges(txn.TakeChanges());
  if (!events.ok()) return events.status();
  return MachineStep{*std::move(events), ResultOf(*std::move(response), size)};
}

// Only a response with the previous rows can make a deletion fail. Any other
// deletion can start without reading its range first.
absl::StatusOr<MachineStep> Machine::DeleteRange(
    const etcdserverpb::DeleteRangeRequest& request, int64_t rows_max) {
  if (request.prev_kv() || request.range_end().empty()) {
    return Transact(
        [&](Store&, WriteTxn& txn, AnswerSize& size) {
          return AsResponse(
              Operations(txn, leases_, size).DeleteRange(request));
        },
        rows_max);
  }
  if (!pending_.has_value()) {
    pending_.emplace().AddDeletion(RangeOf(request.key(), request.range_end()));
  }
  auto events = WritePending(rows_max, LastPart());
  if (!events.ok()) return events.status();
  if (pending_.has_value()) return MachineStep();
  etcdserverpb::DeleteRangeResponse response;
  response.mutable_header()->set_revision(rows_.revision());
  response.set_deleted(written_changes_);
  return Done(*std::move(events), std::move(response));
}

// Most transactions are small and take one step. One that turns out to be large
// is executed again, and so is one that was partly written before a restart.
absl::StatusOr<MachineStep> Machine::Transact(Execute execute,
                                              int64_t rows_max) {
  if (!pending_.has_value() && !has_partial_revision()) {
    WriteTxn txn(rows_, PartBytes());
    AnswerSize& size = NewAnswer();
    absl::StatusOr<Response> response = execute(rows_, txn, size);
    if (!txn.is_too_large()) {
      if (!response.ok()) return response.status();
      auto events = WriteChanges(txn.TakeChanges());
      if (!events.ok()) return events.status();
      return MachineStep{*std::move(events),
                         ResultOf(*std::move(response), size)};
    }
  }
  if (!pending_.has_value()) {
    CompleteRevisions rows(rows_);
    PendingChanges pending;
    WriteTxn txn(rows, &pending);
    AnswerSize& size = NewAnswer();
    absl::StatusOr<Response> response = execute(rows, txn, size);
    if (!response.ok()) return response.status();
    pending_ = std::move(pending);
    pending_result_ = ResultOf(*std::move(response), size);
  }
  auto events = WritePending(rows_max, Part::kLast);
  if (!events.ok()) return events.status();
  if (pending_.has_value()) return MachineStep();
  return MachineStep{*std::move(events), std::exchange(pending_result_, {})};
}

absl::StatusOr<MachineStep> Machine::Compact(
    const etcdserverpb::CompactionRequest& request) {
  const Revision revision = request.revision();
  const bool is_first = rows_.compacted() == 0;
  if (revision < 0 || (revision <= rows_.compacted() && !is_first)) {
    return MakeError(Error::kCompacted);
  }
  if (revision > rows_.revision()) return MakeError(Error::kFutureRevision);
  const absl::Status compacted =
      revision == 0 ? AdvanceTo(index_) : rows_.Compact(index_, revision);
  if (!compacted.ok()) return compacted;
  etcdserverpb::CompactionResponse response;
  response.mutable_header()->set_revision(rows_.revision());
  return Done(nullptr, std::move(response));
}

absl::StatusOr<MachineStep> Machine::Grant(
    const etcdserverpb::LeaseGrantRequest& request) {
  // An ID of 0 is invalid here, because services choose the lease ID before
  // they propose the command.
  if (request.id() == 0) return MakeError(Error::kLeaseNotFound);
  if (leases_.Find(request.id()) != nullptr) {
    return MakeError(Error::kLeaseExists);
  }
  const int64_t ttl = std::max(request.ttl(), kLeaseTtlSecondsMin);
  std::vector<MetadataEdit> notes;
  leases_.Grant(request.id(), ttl, &notes);
  const auto written = Write({}, std::move(notes), Part::kLast);
  if (!written.ok()) return written.status();
  etcdserverpb::LeaseGrantResponse response;
  response.mutable_header()->set_revision(rows_.revision());
  response.set_id(request.id());
  response.set_ttl(ttl);
  return Done(nullptr, std::move(response));
}

absl::StatusOr<MachineStep> Machine::Revoke(LeaseId id, int64_t rows_max) {
  if (leases_.Find(id) == nullptr) return MakeError(Error::kLeaseNotFound);
  auto events = EndLease(id, rows_max, Part::kLast);
  if (!events.ok()) return events.status();
  if (pending_.has_value()) return MachineStep();
  etcdserverpb::LeaseRevokeResponse response;
  response.mutable_header()->set_revision(rows_.revision());
  return Done(*std::move(events), std::move(response));
}

// Removes each lease in its own revision. Skips leases that are already gone,
// for example because part of this command was applied before a crash.
absl::StatusOr<MachineStep> Machine::Expire(const LeasesExpired& expired,
                                            int64_t rows_max) {
  const bool is_valid = expired.term() == term_.value();
  while (is_valid && next_expired_ < expired.ids_size()) {
    const LeaseId id = expired.ids(next_expired_);
    if (leases_.Find(id) == nullptr) {
      ++next_expired_;
      continue;
    }
    auto events = EndLease(id, rows_max, Part::kOther);
    if (!events.ok()) return events.status();
    return MachineStep{.events = *std::move(events)};
  }
  const auto written = Write({}, {}, Part::kLast);
  if (!written.ok()) return written.status();
  return Done(nullptr, std::monostate());
}

absl::StatusOr<MachineStep> Machine::SetLeaseTimes(const LeaseTimes& times) {
  std::vector<MetadataEdit> notes;
  if (times.term() == term_.value()) leases_.SetTimes(times, &notes);
  const auto written = Write({}, std::move(notes), Part::kLast);
  if (!written.ok()) return written.status();
  return Done(nullptr, std::monostate());
}

absl::StatusOr<MachineStep> Machine::Import(const ImportStep& step) {
  using Outcome = ImportWrite::Outcome;
  absl::StatusOr<ImportWrite> write = importer_.Apply(step);
  if (!write.ok()) return write.status();
  const bool has_more = write->outcome == Outcome::kInstalling;
  const auto written =
      Write(std::move(write->changes), std::move(write->notes),
            has_more ? Part::kOther : Part::kBeforeJump, write->revision);
  if (!written.ok()) return written.status();
  if (has_more) return MachineStep();
  const absl::Status status =
      write->outcome == Outcome::kInstalled
          ? JumpTo(step.commit().revision(), write->compact_revision)
          : AdvanceTo(index_);
  if (!status.ok()) return status;
  etcdserverpb::TxnResponse response;
  response.mutable_header()->set_revision(rows_.revision());
  response.set_succeeded(write->outcome != Outcome::kRefused);
  return Done(nullptr, std::move(response));
}

absl::StatusOr<MachineStep> Machine::Skip(const SkipLostRevisions& skip) {
  const absl::StatusOr<bool> needed = MustSkipRevisions(rows_, skip.epoch());
  if (!needed.ok()) return needed.status();
  Revision revision = rows_.revision();
  if (*needed) {
    std::vector<MetadataEdit> notes = {EpochMetadata(skip.epoch())};
    leases_.RemoveEnds(&notes);
    const auto written = Write({}, std::move(notes), Part::kBeforeJump);
    if (!written.ok()) return written.status();
    revision = RevisionAfterLoss(revision, skip.time_unix_us());
  }
  if (absl::Status s = JumpTo(revision, /*compacted=*/0); !s.ok()) return s;
  return Done(nullptr, std::monostate());
}

absl::Status Machine::JumpTo(Revision revision, Revision compacted) {
  if (revision > rows_.revision()) return rows_.SkipTo(index_, revision);
  compacted = std::min(compacted, rows_.revision());
  return compacted > rows_.compacted() ? rows_.Compact(index_, compacted)
                                       : AdvanceTo(index_);
}

absl::StatusOr<SharedEvents> Machine::EndLease(LeaseId id, int64_t rows_max,
                                               Part part) {
  if (!pending_.has_value()) pending_.emplace().AddDeletionOfKeys(id);
  return WritePending(rows_max, part, id);
}

absl::StatusOr<SharedEvents> Machine::WritePending(int64_t rows_max, Part part,
                                                   LeaseId ended) {
  JACO_CHECK(pending_.has_value());
  const absl::StatusOr<bool> all =
      pending_->Collect(rows_, leases_, rows_max, PartBytes());
  if (!all.ok()) return all.status();
  if (!*all && pending_->bytes() < PartBytes()) return nullptr;
  std::vector<Change> changes = pending_->Take();
  std::vector<MetadataEdit> notes;
  for (const Change& change : changes) leases_.Take(change, &notes);
  if (!*all) {
    JACO_RARE("kv: a revision is written in parts");
    partial_entry_ = {term_, index_};
    std::string entry;
    AppendLittleEndian(term_.value(), &entry);
    AppendLittleEndian(index_.value(), &entry);
    notes.push_back({std::string(kPartialEntryName), std::move(entry)});
    return Write(std::move(changes), std::move(notes), Part::kPartial);
  }
  pending_.reset();
  if (has_partial_revision())
    notes.push_back({.name = std::string(kPartialEntryName)});
  written_changes_ = rows_.partial_changes() + std::ssize(changes);
  if (ended != 0) leases_.End(ended, &notes);
  return Write(std::move(changes), std::move(notes), part);
}

absl::StatusOr<SharedEvents> Machine::WriteChanges(
    std::vector<Change> changes) {
  std::vector<MetadataEdit> notes;
  for (const Change& change : changes) leases_.Take(change, &notes);
  return Write(std::move(changes), std::move(notes), LastPart());
}

absl::StatusOr<SharedEvents> Machine::Write(std::vector<Change> changes,
                                            std::vector<MetadataEdit> notes,
                                            Part part, Revision revision_min) {
  const bool continues = has_partial_revision();
  JACO_CHECK(!continues || !changes.empty());
  const bool was_between = std::exchange(
      between_entries_, part != Part::kLast && part != Part::kBeforeJump);
  size_t replaced_bytes = 0;
  for (const Change& change : changes) {
    content_.Take(change);
    if (change.before) replaced_bytes += change.before->value.memory_bytes();
  }
  peak_replaced_bytes_ = std::max(peak_replaced_bytes_, replaced_bytes);
  if (part != Part::kInGroup &&
      (!changes.empty() || was_between != between_entries_)) {
    std::string value = content_.Encode();
    value.push_back(between_entries_ ? 1 : 0);
    notes.push_back(
        {.name = std::string(kContentMetadataName), .value = std::move(value)});
  }
  Batch batch{.applied = part == Part::kLast ? index_ : rows_.applied(),
              .revision = changes.empty() || continues
                              ? rows_.revision()
                              : std::max(rows_.revision() + 1, revision_min),
              .notes = std::move(notes),
              .in_group = in_group_,
              .is_partial = part == Part::kPartial};
  SharedEvents events;
  if (!changes.empty() && !continues && !batch.is_partial) {
    Events made{.revision = batch.revision};
    if (reports_changes_) made.changes = changes;
    events = std::make_shared<const Events>(std::move(made));
  }
  batch.changes = std::move(changes);
  if (absl::Status s = rows_.Write(std::move(batch)); !s.ok()) return s;
  return events;
}

}  // namespace jaco::kv
