// Serves the keys in an archive through the KvClient interface, so that they
// can be copied into a cluster.

#ifndef JACO_OPS_CLI_ARCHIVE_KV_CLIENT_H_
#define JACO_OPS_CLI_ARCHIVE_KV_CLIENT_H_

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/kv/cli/kv_client.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/kv/rocksdb/export_verifier.h"
#include "jaco/ops/cli/archive_file.h"
#include "jaco/server/crypto/parted_archive.h"

namespace jaco::cmd {

// Supports range requests in ascending key order, which is how RangeReader
// issues them, and lease TTL requests.
class ArchiveKvClient final : public KvClient {
 public:
  // Opens the archive at `path`. The file is read twice, so that all of it is
  // verified before anything is copied; therefore it cannot be a pipe. Returns
  // the errors of ArchiveInput, or validation_failed if the archive has no
  // keys.
  static absl::StatusOr<std::unique_ptr<ArchiveKvClient>> Open(
      const std::string& path, const PassphraseOptions& seal,
      const CliWorld& world);

 private:
  explicit ArchiveKvClient(std::unique_ptr<ArchiveInput> archive)
      : archive_(std::move(archive)) {}

  absl::StatusOr<std::string> Post(absl::string_view path,
                                   const std::string& json) override;
  absl::StatusOr<etcdserverpb::RangeResponse> Range(
      const etcdserverpb::RangeRequest& request);
  etcdserverpb::LeaseTimeToLiveResponse TimeToLive(int64_t lease) const;
  absl::Status Count();
  absl::Status ReadNextChunk();
  absl::Status Take(absl::string_view part);

  std::unique_ptr<ArchiveInput> archive_;
  server::PartedArchiveReader reader_;
  kv::BackupVerifier verifier_;
  bool ended_ = false;
  // Keys that were read but not yet returned.
  std::deque<mvccpb::KeyValue> waiting_;
  std::map<int64_t, int64_t> leases_;  // The TTL in seconds, by lease ID.
  int64_t revision_ = 0;
  int64_t count_ = 0;  // The total number of keys.
};

}  // namespace jaco::cmd

#endif  // JACO_OPS_CLI_ARCHIVE_KV_CLIENT_H_
