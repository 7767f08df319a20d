#include "jaco/kv/etcd_snapshot/snapshot_reader.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/memory/memory.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "google/protobuf/message.h"
#include "jaco/base/error.h"
#include "jaco/env/file_system.h"
#include "jaco/kv/etcd_snapshot/records.pb.h"
#include "jaco/kv/proto/kv.pb.h"
#include "jaco/server/crypto/sha256.h"

namespace jaco::kv {
namespace {

// A database is a multiple of the block size. A snapshot has a checksum after
// the database.
constexpr uint64_t kBlockBytes = 512;
constexpr uint64_t kChecksumBytes = 32;

bool ParseRecord(absl::string_view bytes, google::protobuf::Message* record) {
  return record->ParseFromArray(bytes.data(), static_cast<int>(bytes.size()));
}

absl::Status BadRecord(absl::string_view bucket, absl::string_view key) {
  constexpr size_t kShownBytes = 32;
  return bolt::CorruptionError(absl::StrCat(
      "record ", absl::BytesToHexString(key.substr(0, kShownBytes)),
      " of bucket \"", bucket, "\" is invalid"));
}

// Decodes a record of the key bucket. The event has no key if the record only
// raises the revision, as after `etcdutl snapshot restore --bump-revision`.
bool DecodeEvent(absl::string_view key, absl::string_view value,
                 mvccpb::Event* event) {
  const auto place = schema::DecodeRevisionKey(key);
  mvccpb::KeyValue& kv = *event->mutable_kv();
  if (!place.has_value() || !ParseRecord(value, &kv)) return false;
  event->set_type(place->is_tombstone ? mvccpb::Event::DELETE
                                      : mvccpb::Event::PUT);
  if (value.empty() || place->is_tombstone)
    kv.set_mod_revision(place->revision);
  if (value.empty()) return true;
  if (kv.key().empty() || place->revision <= kFirstRevision) return false;
  return place->is_tombstone || (kv.mod_revision() == place->revision &&
                                 kv.version() > 0 && kv.create_revision() > 0 &&
                                 kv.create_revision() <= kv.mod_revision());
}

}  // namespace

absl::StatusOr<std::unique_ptr<EtcdSnapshotReader>> EtcdSnapshotReader::Open(
    std::unique_ptr<env::File> file) {
  const absl::StatusOr<bolt::Meta> meta = bolt::ReadMeta(*file);
  if (!meta.ok()) return meta.status();
  auto reader =
      absl::WrapUnique(new EtcdSnapshotReader(std::move(file), *meta));
  absl::Status status = reader->VerifyChecksum();
  if (status.ok()) status = reader->ReadBuckets();
  if (status.ok()) status = reader->ReadCompactedRevision();
  if (status.ok()) status = reader->ReadDescription();
  if (status.ok()) status = reader->ReadLeases();
  if (status.ok()) status = reader->ReadAuth();
  if (status.ok()) status = reader->VerifyKeys();
  // A concurrent write can look like corruption, so report it first.
  if (absl::Status s = reader->CheckUnchanged(); !s.ok()) return s;
  if (!status.ok()) return status;
  reader->Rewind();
  return reader;
}

absl::Status EtcdSnapshotReader::VerifyChecksum() {
  constexpr uint64_t kReadBytes = 1 << 20;
  const absl::StatusOr<uint64_t> size = file_->Size();
  if (!size.ok() || *size % kBlockBytes == 0) return size.status();
  if (*size % kBlockBytes != kChecksumBytes) {
    return MakeError(
        ErrorCode::kDataLoss,
        absl::StrCat("the file is truncated or has extra data: ", *size,
                     " bytes is not a valid size for an etcd snapshot"));
  }
  const uint64_t end = *size - kChecksumBytes;
  server::Sha256 digest;
  for (uint64_t at = 0; at < end; at += kReadBytes) {
    const auto bytes =
        bolt::ReadExactly(*file_, at, std::min(kReadBytes, end - at));
    if (!bytes.ok()) return bytes.status();
    digest.Add(*bytes);
  }
  const auto stored = bolt::ReadExactly(*file_, end, kChecksumBytes);
  if (!stored.ok()) return stored.status();
  if (*stored != digest.Finish()) {
    return bolt::CorruptionError("it does not match its SHA-256 checksum");
  }
  has_checksum_ = true;
  return absl::OkStatus();
}

absl::Status EtcdSnapshotReader::RequireChecksum() const {
  if (has_checksum_) return absl::OkStatus();
  return MakeError(ErrorCode::kDataLoss,
                   "the etcd snapshot has no checksum: it is truncated, or is "
                   "a copy of member/snap/db, which `jaco kv import` can read");
}

absl::Status EtcdSnapshotReader::ReadBuckets() {
  auto buckets = bolt::ReadBuckets(*file_, meta_);
  if (!buckets.ok()) return buckets.status();
  buckets_ = *std::move(buckets);
  for (const char* name :
       {schema::kKeyBucket, schema::kMetaBucket, schema::kLeaseBucket}) {
    if (buckets_.contains(name)) continue;
    return MakeError(ErrorCode::kValidationFailed,
                     absl::StrCat("the file is a bbolt database, but not an "
                                  "etcd snapshot: it has no bucket \"",
                                  name, "\""));
  }
  return absl::OkStatus();
}

// A compaction that is only scheduled may already have deleted some history.
absl::Status EtcdSnapshotReader::ReadCompactedRevision() {
  return Scan(schema::kMetaBucket, [this](const std::string& key,
                                          absl::string_view value) {
    if (key != schema::kFinishedCompaction &&
        key != schema::kScheduledCompaction) {
      return true;
    }
    const auto place = schema::DecodeRevisionKey(value);
    if (!place.has_value()) return false;
    summary_.compacted = std::max(summary_.compacted, place->revision);
    return true;
  });
}

// etcd keeps the record, so its later snapshots have an outdated description.
// Only etcd writes the consistent index, which sorts first.
absl::Status EtcdSnapshotReader::ReadDescription() {
  bool is_from_etcd = false;
  return Scan(schema::kMetaBucket,
              [&](const std::string& key, absl::string_view value) {
                is_from_etcd |= key == schema::kConsistentIndex;
                if (key == schema::kDescription && !is_from_etcd) {
                  description_ = std::string(value);
                }
                return true;
              });
}

absl::Status EtcdSnapshotReader::ReadLeases() {
  return Scan(schema::kLeaseBucket, [this](const std::string& key,
                                           absl::string_view value) {
    EtcdLease lease;
    if (!ParseRecord(value, &lease)) return false;
    summary_.leases[lease.id()] = lease.ttl();
    return lease.id() != 0 && key == schema::EncodeNumber(lease.id());
  });
}

absl::Status EtcdSnapshotReader::ReadAuth() {
  const auto setting = [this](const std::string& key, absl::string_view value) {
    if (key == schema::kAuthEnabled) auth_.enabled = value == "\1";
    if (key != schema::kAuthRevision) return true;
    const std::optional<uint64_t> revision = schema::DecodeNumber(value);
    auth_.revision = revision.value_or(0);
    return revision.has_value();
  };
  const auto user = [this](const std::string& name, absl::string_view value) {
    EtcdUser& record = auth_.users[name];
    return ParseRecord(value, &record) && record.name() == name;
  };
  const auto role = [this](const std::string& name, absl::string_view value) {
    EtcdRole& record = auth_.roles[name];
    return ParseRecord(value, &record) && record.name() == name;
  };
  absl::Status status = Scan(schema::kAuthBucket, setting);
  if (status.ok()) status = Scan(schema::kUserBucket, user);
  return status.ok() ? Scan(schema::kRoleBucket, role) : status;
}

// Every revision after the compacted one must have a change.
absl::Status EtcdSnapshotReader::VerifyKeys() {
  Revision& latest = summary_.revision;
  latest = std::max(kFirstRevision, summary_.compacted);
  bool has_gap = false;
  mvccpb::Event event;
  const auto verify = [&](const std::string& key, absl::string_view value) {
    if (!DecodeEvent(key, value, &event)) return false;
    const Revision revision = event.kv().mod_revision();
    if (revision <= latest) return true;
    has_gap = revision > latest + 1 || event.kv().key().empty();
    if (!has_gap) latest = revision;
    return !has_gap;
  };
  const absl::Status status = Scan(schema::kKeyBucket, verify);
  if (!has_gap) return status;
  return bolt::CorruptionError(absl::StrCat(
      "revision ", latest + 1, " is missing, but was not compacted"));
}

absl::StatusOr<std::string> EtcdSnapshotReader::HashContents() {
  server::Sha256 digest;
  const auto add = [&digest](absl::string_view key, absl::string_view value) {
    digest.Add(absl::StrCat(key.size(), " ", value.size(), " ", key));
    digest.Add(value);
    return true;
  };
  add(schema::EncodeNumber(summary_.revision), auth_.enabled ? "auth" : "");
  for (const char* bucket : {schema::kKeyBucket, schema::kLeaseBucket,
                             schema::kUserBucket, schema::kRoleBucket}) {
    add("", bucket);
    if (absl::Status s = Scan(bucket, add); !s.ok()) return s;
  }
  return digest.Finish();
}

absl::Status EtcdSnapshotReader::CheckUnchanged() {
  const absl::StatusOr<bolt::Meta> meta = bolt::ReadMeta(*file_);
  if (!meta.ok() || *meta == meta_) return meta.status();
  return MakeError(ErrorCode::kConflict,
                   "the file changed while it was being read: stop etcd, or "
                   "use `etcdctl snapshot save`");
}

absl::Status EtcdSnapshotReader::Scan(const std::string& bucket, Visit visit) {
  if (!buckets_.contains(bucket)) return absl::OkStatus();
  bolt::Cursor cursor(file_.get(), meta_, buckets_.at(bucket));
  while (true) {
    const absl::StatusOr<bool> found = cursor.Next();
    if (!found.ok() || !*found) return found.status();
    if (cursor.is_bucket() || !visit(cursor.key(), cursor.value())) {
      return BadRecord(bucket, cursor.key());
    }
  }
}

absl::StatusOr<bool> EtcdSnapshotReader::Next(mvccpb::Event* event) {
  while (true) {
    const absl::StatusOr<bool> found = keys_->Next();
    if (!found.ok() || !*found) {
      if (absl::Status s = CheckUnchanged(); !s.ok()) return s;
      return found;
    }
    if (!DecodeEvent(keys_->key(), keys_->value(), event)) {
      return BadRecord(schema::kKeyBucket, keys_->key());
    }
    if (!event->kv().key().empty()) return true;
  }
}

void EtcdSnapshotReader::Rewind() {
  keys_.emplace(file_.get(), meta_, buckets_.at(schema::kKeyBucket));
}

}  // namespace jaco::kv
