#include "jaco/ops/cli/import_source.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <random>
#include <set>
#include <string>
#include <system_error>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/base/error.h"
#include "jaco/env/file_system.h"
#include "jaco/env/posix/posix_file_system.h"
#include "jaco/kv/cli/command_range.h"
#include "jaco/kv/etcd_snapshot/bolt_reader.h"
#include "jaco/kv/migration/archive_decoder.h"
#include "jaco/kv/migration/sorted_history.h"
#include "jaco/kv/proto/kv.pb.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/server/crypto/parted_archive.h"

namespace jaco::cmd {
namespace {

// Enough to recognize the format of a file.
constexpr size_t kSignatureBytes = 32;

env::FileSystem& LocalFiles() {
  static auto& files = *new env::PosixFileSystem();
  return files;
}

std::string NewTemporaryPath(const CliWorld& world) {
  return absl::StrCat(world.environment("TMPDIR").value_or("/tmp"),
                      "/jaco-import-", std::random_device()());
}

std::unique_ptr<kv::SortedHistory> NewSortedHistory(const CliWorld& world) {
  return std::make_unique<kv::SortedHistory>(&LocalFiles(),
                                             NewTemporaryPath(world));
}

ImportSource SourceOf(std::unique_ptr<kv::EtcdSnapshotReader> snapshot) {
  ImportSource source{.revision = snapshot->summary().revision};
  if (!snapshot->has_checksum()) {
    source.notes +=
        "The file has no checksum, so only its structure was verified. Unless "
        "etcd was stopped cleanly, its database lacks the latest writes.\n";
  }
  source.auth = snapshot->auth();
  source.history = std::move(snapshot);
  return source;
}

// `next` returns the next bytes of the archive, and none at its end.
absl::StatusOr<ImportSource> DecodeArchiveSource(
    const std::string& name,
    absl::FunctionRef<absl::StatusOr<std::string>()> next,
    const CliWorld& world) {
  auto history = NewSortedHistory(world);
  kv::ArchiveDecoder decoder(history.get());
  while (true) {
    const absl::StatusOr<std::string> bytes = next();
    if (!bytes.ok()) return bytes.status();
    const absl::Status status =
        bytes->empty() ? decoder.Finish() : decoder.Add(*bytes);
    if (!status.ok()) return WithFilePath(name, status);
    if (bytes->empty()) break;
  }
  const kv::Revision revision = history->summary().revision;
  return ImportSource{std::move(history), revision};
}

// Reads the latest rows of a running etcd with range requests.
class LatestRows {
 public:
  LatestRows(KvClient* etcd, const CliWorld& world)
      : etcd_(etcd), history_(NewSortedHistory(world)) {}

  absl::StatusOr<ImportSource> Read(const std::string& prefix) {
    absl::Status status =
        SetRange(KeyRange{.key = prefix, .prefix = true}, &request_);
    if (status.ok()) status = ReadPages();
    if (!status.ok()) return status;
    if (prefix.empty()) ListLeases();
    kv::HistorySummary summary;
    if (status = ReadTtls(summary); !status.ok()) return status;
    // A watch may start at the compacted revision, and would miss a deletion.
    summary.revision = revision_ + (MayEndWithDeletion() ? 1 : 0);
    summary.compacted = summary.revision;
    history_->Finish(std::move(summary));
    return ImportSource{std::move(history_), revision_};
  }
  kv::Revision revision() const { return revision_; }

 private:
  absl::Status ReadPages() {
    RangeReader reader(etcd_, request_);
    while (!reader.done()) {
      auto page = reader.Next();
      if (!page.ok()) return page.status();
      revision_ = reader.revision();
      for (mvccpb::KeyValue& kv : *page->mutable_kvs()) {
        if (kv.lease() != 0) leases_.insert(kv.lease());
        if (kv.create_revision() < revision_) ++older_keys_;
        const absl::Status added = history_->AddPut(std::move(kv));
        if (!added.ok()) return added;
      }
    }
    return absl::OkStatus();
  }

  // Adds the leases without keys, if the user may list them.
  void ListLeases() {
    const auto all = etcd_->Ask<etcdserverpb::LeaseLeasesResponse>(
        "/lease/leases", etcdserverpb::LeaseLeasesRequest());
    if (!all.ok()) return;
    for (const auto& lease : all->leases()) leases_.insert(lease.id());
  }

  // Leaves out leases that have expired. Their keys expire right after the
  // import.
  absl::Status ReadTtls(kv::HistorySummary& summary) {
    for (const int64_t id : leases_) {
      etcdserverpb::LeaseTimeToLiveRequest request;
      request.set_id(id);
      const auto lease = etcd_->Ask<etcdserverpb::LeaseTimeToLiveResponse>(
          "/lease/timetolive", request);
      if (!lease.ok()) return lease.status();
      if (lease->ttl() >= 0) summary.leases[id] = lease->grantedttl();
    }
    return absl::OkStatus();
  }

  bool MayEndWithDeletion() {
    etcdserverpb::RangeRequest count = request_;
    count.set_revision(revision_ - 1);
    count.set_count_only(true);
    const auto before =
        etcd_->Ask<etcdserverpb::RangeResponse>("/kv/range", count);
    return !before.ok() || before->count() != older_keys_;
  }

  KvClient* const etcd_;
  std::unique_ptr<kv::SortedHistory> history_;
  etcdserverpb::RangeRequest request_;
  kv::Revision revision_ = 0;
  int64_t older_keys_ = 0;  // Keys that were created before `revision_`.
  std::set<int64_t> leases_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<env::File>> NewImportFile(
    const CliWorld& world) {
  return kv::OpenTemporaryFile(LocalFiles(), NewTemporaryPath(world));
}

absl::StatusOr<ImportSource> DownloadSource(
    absl::FunctionRef<absl::Status(EtcdClient::TakeBytes)> download,
    const CliWorld& world) {
  auto file = NewImportFile(world);
  if (!file.ok()) return file.status();
  uint64_t size = 0;
  const absl::Status status = download([&](absl::string_view bytes) {
    return (*file)->WriteAt(std::exchange(size, size + bytes.size()), bytes);
  });
  if (!status.ok()) return status;
  const auto begin = kv::bolt::ReadExactly(**file, 0, kSignatureBytes);
  if (!begin.ok()) return begin.status();
  if (server::IsPartedArchive(*begin)) {  // From an older version of jaco.
    uint64_t at = 0;
    const auto next = [&] {
      const uint64_t bytes = std::min<uint64_t>(size - at, 1 << 20);
      return kv::bolt::ReadExactly(**file, std::exchange(at, at + bytes),
                                   bytes);
    };
    return DecodeArchiveSource("the snapshot", next, world);
  }
  auto snapshot = kv::EtcdSnapshotReader::Open(*std::move(file));
  if (!snapshot.ok()) return snapshot.status();
  if (!(*snapshot)->has_checksum()) {
    return MakeError(ErrorCode::kDataLoss, "the snapshot is truncated");
  }
  return SourceOf(*std::move(snapshot));
}

absl::StatusOr<std::unique_ptr<kv::EtcdSnapshotReader>> OpenEtcdSnapshot(
    const std::string& path) {
  std::error_code error;
  if (path == "-" || !std::filesystem::is_regular_file(path, error)) {
    return nullptr;
  }
  auto file = LocalFiles().Open(path, env::OpenMode::kRead);
  if (!file.ok()) return file.status();
  const auto begin = kv::bolt::ReadExactly(**file, 0, kSignatureBytes);
  if (!begin.ok() || !kv::bolt::HasMagic(*begin)) return nullptr;
  auto snapshot = kv::EtcdSnapshotReader::Open(*std::move(file));
  if (!snapshot.ok()) return WithFilePath(path, snapshot.status());
  return snapshot;
}

absl::StatusOr<ImportSource> ReadFileSource(const std::string& path,
                                            const PassphraseOptions& passphrase,
                                            const CliWorld& world) {
  auto snapshot = OpenEtcdSnapshot(path);
  if (!snapshot.ok()) return snapshot.status();
  if (*snapshot != nullptr) return SourceOf(*std::move(snapshot));
  const auto archive = ArchiveInput::Open(path, passphrase, world);
  if (!archive.ok()) return archive.status();
  if (!(*archive)->has_keys()) {
    return MakeError(ErrorCode::kValidationFailed,
                     absl::StrCat(path, " has no keys"));
  }
  return DecodeArchiveSource(
      path, [&] { return (*archive)->Next(); }, world);
}

absl::StatusOr<ImportSource> ReadEtcdSource(EtcdClient& etcd,
                                            const std::string& prefix,
                                            const CliWorld& world) {
  constexpr int kAttemptsMax = 5;
  // After this linearizable read, the member's snapshot has every acknowledged
  // write.
  const absl::StatusOr<kv::Revision> revision = ReadRevision(etcd, prefix);
  if (!revision.ok()) return revision.status();
  std::string notes;
  if (prefix.empty()) {
    absl::StatusOr<ImportSource> source = DownloadSource(
        [&](auto take) { return etcd.DownloadSnapshot(take); }, world);
    if (source.ok()) return source;
    notes = absl::StrCat(
        "Old revisions, users and roles were not imported, because downloading "
        "a snapshot "
        "failed: ",
        source.status().message(), "\n");
  }
  for (int attempt = 1;; ++attempt) {
    LatestRows rows(&etcd, world);
    absl::StatusOr<ImportSource> source = rows.Read(prefix);
    if (source.ok()) source->notes = notes;
    if (attempt == kAttemptsMax ||
        !absl::StrContains(source.status().message(), "has been compacted")) {
      return source;
    }
    absl::StrAppend(&notes, "The source has compacted revision ",
                    rows.revision(), ", so its keys were read again.\n");
  }
}

absl::StatusOr<kv::Revision> ReadRevision(KvClient& client,
                                          const std::string& prefix) {
  etcdserverpb::RangeRequest request;
  request.set_key(prefix.empty() ? std::string(1, '\0') : prefix);
  request.set_count_only(true);
  const auto range =
      client.Ask<etcdserverpb::RangeResponse>("/kv/range", request);
  if (!range.ok()) return range.status();
  return range->header().revision();
}

}  // namespace jaco::cmd
