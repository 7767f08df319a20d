#include "jaco/kv/etcd_snapshot/snapshot_writer.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "jaco/base/check.h"
#include "jaco/base/error.h"
#include "jaco/kv/etcd_snapshot/records.pb.h"
#include "jaco/kv/proto/kv.pb.h"

namespace jaco::kv {

EtcdSnapshotWriter::EtcdSnapshotWriter(History* history, EtcdAuth auth,
                                       std::string description)
    : history_(history),
      auth_(std::move(auth)),
      description_(std::move(description)) {
  history_->Rewind();
}

absl::StatusOr<std::string> EtcdSnapshotWriter::Step() {
  constexpr size_t kStepBytes = 1 << 20;
  JACO_CHECK(!done_);
  mvccpb::Event event;
  while (writer_.waiting_bytes() < kStepBytes) {
    const absl::StatusOr<bool> found = history_->Next(&event);
    if (!found.ok()) return found.status();
    if (!*found) return EndPass();
    AddEvent(event);
  }
  std::string pages = writer_.TakePages();
  if (head_.empty()) pages.clear();
  return pages;
}

void EtcdSnapshotWriter::AddEvent(const mvccpb::Event& event) {
  const Revision revision = event.kv().mod_revision();
  last_ = {.revision = revision,
           .order = revision == last_.revision ? last_.order + 1 : 0,
           .is_tombstone = event.type() == mvccpb::Event::DELETE};
  mvccpb::KeyValue tombstone;
  if (last_.is_tombstone) tombstone.set_key(event.kv().key());
  writer_.Add(
      schema::EncodeRevisionKey(last_),
      (last_.is_tombstone ? tombstone : event.kv()).SerializeAsString());
}

absl::StatusOr<std::string> EtcdSnapshotWriter::EndPass() {
  // etcdutl takes the revision from the last record. If no change has that
  // revision, add the empty record that its own --bump-revision writes.
  const Revision revision = history_->summary().revision;
  if (revision > std::max(last_.revision, kFirstRevision)) {
    writer_.Add(schema::EncodeRevisionKey({.revision = revision}), "");
  }
  writer_.EndBucket(schema::kKeyBucket);
  AddMetadata();
  AddAuth();
  std::string head = writer_.Finish();
  if (head_.empty()) {
    head_ = head;
    writer_ = {};
    last_ = {};
    history_->Rewind();
    return head;
  }
  if (head != head_) {
    return MakeError(ErrorCode::kDataLoss,
                     "the keys changed while the snapshot was being written");
  }
  done_ = true;
  return writer_.TakePages();
}

void EtcdSnapshotWriter::AddMetadata() {
  const HistorySummary& summary = history_->summary();
  const bool is_compacted = summary.compacted > 0;
  const std::string compacted =
      schema::EncodeRevisionKey({.revision = summary.compacted});
  if (is_compacted) writer_.Add(schema::kFinishedCompaction, compacted);
  if (!description_.empty()) writer_.Add(schema::kDescription, description_);
  if (is_compacted) writer_.Add(schema::kScheduledCompaction, compacted);
  writer_.EndBucket(schema::kMetaBucket);
  // Negative IDs sort last in the bucket.
  const std::map<uint64_t, int64_t> leases(summary.leases.begin(),
                                           summary.leases.end());
  for (const auto& [id, ttl] : leases) {
    EtcdLease lease;
    lease.set_id(static_cast<int64_t>(id));
    lease.set_ttl(ttl);
    writer_.Add(schema::EncodeNumber(id), lease.SerializeAsString());
  }
  writer_.EndBucket(schema::kLeaseBucket);
  // A restore expects these buckets, and fills in the new members.
  for (const char* name : {"alarm", "cluster", "members", "members_removed"}) {
    writer_.EndBucket(name);
  }
}

void EtcdSnapshotWriter::AddAuth() {
  writer_.Add(schema::kAuthEnabled,
              std::string(1, auth_.enabled ? '\1' : '\0'));
  writer_.Add(schema::kAuthRevision, schema::EncodeNumber(auth_.revision));
  writer_.EndBucket(schema::kAuthBucket);
  for (const auto& [name, user] : auth_.users) {
    writer_.Add(name, user.SerializeAsString());
  }
  writer_.EndBucket(schema::kUserBucket);
  for (const auto& [name, role] : auth_.roles) {
    writer_.Add(name, role.SerializeAsString());
  }
  writer_.EndBucket(schema::kRoleBucket);
}

}  // namespace jaco::kv
