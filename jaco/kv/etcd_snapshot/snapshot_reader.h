#ifndef JACO_KV_ETCD_SNAPSHOT_SNAPSHOT_READER_H_
#define JACO_KV_ETCD_SNAPSHOT_SNAPSHOT_READER_H_

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/env/file_system.h"
#include "jaco/kv/etcd_snapshot/bolt_reader.h"
#include "jaco/kv/etcd_snapshot/history.h"
#include "jaco/kv/etcd_snapshot/snapshot_schema.h"
#include "jaco/kv/proto/kv.pb.h"

namespace jaco::kv {

// Reads the file of `etcdctl snapshot save`, or the file member/snap/db of a
// stopped etcd. Never writes to the file. Only the leases, users and roles are
// kept in memory.
class EtcdSnapshotReader final : public History {
 public:
  // Verifies the whole file. Returns data_loss if it is corrupt or truncated,
  // validation_failed if it is another kind of file, and file errors. Both this
  // and `Next` return conflict if a running etcd has changed the file.
  static absl::StatusOr<std::unique_ptr<EtcdSnapshotReader>> Open(
      std::unique_ptr<env::File> file);

  const HistorySummary& summary() const override { return summary_; }
  absl::StatusOr<bool> Next(mvccpb::Event* event) override;
  void Rewind() override;

  const EtcdAuth& auth() const { return auth_; }
  // Returns false for a bare database, in which corrupt values go unnoticed.
  bool has_checksum() const { return has_checksum_; }
  // Returns data_loss for a bare database, which may be a truncated snapshot.
  absl::Status RequireChecksum() const;
  // Returns the description that was given to EtcdSnapshotWriter. It is empty
  // if etcd has written to the database.
  const std::string& description() const { return description_; }
  // Returns a SHA-256 of the keys, history, leases, users and roles, which does
  // not depend on the members or the page layout.
  absl::StatusOr<std::string> HashContents();

 private:
  // Returns false if the record is invalid.
  using Visit =
      absl::FunctionRef<bool(const std::string& key, absl::string_view value)>;

  EtcdSnapshotReader(std::unique_ptr<env::File> file, const bolt::Meta& meta)
      : file_(std::move(file)), meta_(meta) {}

  absl::Status VerifyChecksum();
  absl::Status ReadBuckets();
  absl::Status ReadCompactedRevision();
  absl::Status ReadDescription();
  absl::Status ReadLeases();
  absl::Status ReadAuth();
  absl::Status VerifyKeys();
  absl::Status CheckUnchanged();
  absl::Status Scan(const std::string& bucket, Visit visit);

  const std::unique_ptr<env::File> file_;
  const bolt::Meta meta_;
  std::map<std::string, bolt::Bucket> buckets_;
  bool has_checksum_ = false;
  HistorySummary summary_;
  EtcdAuth auth_;
  std::string description_;
  std::optional<bolt::Cursor> keys_;
};

}  // namespace jaco::kv

#endif  // JACO_KV_ETCD_SNAPSHOT_SNAPSHOT_READER_H_
