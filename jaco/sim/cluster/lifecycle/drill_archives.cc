#include "jaco/sim/cluster/lifecycle/drill_archives.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/base/check.h"
#include "jaco/base/endian.h"
#include "jaco/kv/etcd_snapshot/history.h"
#include "jaco/kv/etcd_snapshot/snapshot_reader.h"
#include "jaco/kv/migration/archive_decoder.h"
#include "jaco/kv/migration/sorted_history.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/ops/backup/backup_format.h"
#include "jaco/server/crypto/archive.h"
#include "jaco/server/crypto/parted_archive.h"
#include "jaco/sim/cluster/lifecycle/drill_context.h"
#include "jaco/sim/cluster/lifecycle/drill_data.h"
#include "jaco/sim/cluster/lifecycle/etcd_file.h"
#include "jaco/sim/cluster/lifecycle/key_model.h"
#include "jaco/sim/cluster/lifecycle/site_client.h"
#include "jaco/sim/env/event.h"
#include "jaco/sim/env/sim_file_system.h"

namespace jaco::sim {

namespace {

absl::StatusOr<std::unique_ptr<kv::EtcdSnapshotReader>> ReadEtcdFile(
    DrillContext& drill, const std::string& bytes) {
  auto file =
      drill.operator_files.Open(absl::StrCat("/snapshot", drill.NextNumber()),
                                env::OpenMode::kCreateTruncate);
  JACO_CHECK(file.ok() && (*file)->WriteAt(0, bytes).ok());
  return kv::EtcdSnapshotReader::Open(*std::move(file));
}

// Replaces the body of a gzip file with the stored blocks of RFC 1951.
std::string WithStoredBlocks(absl::string_view gzip) {
  constexpr size_t kHeaderBytes = 10;
  constexpr size_t kTrailerBytes = 8;  // The checksum and size of the contents.
  const absl::string_view trailer = gzip.substr(gzip.size() - kTrailerBytes);
  const std::string contents = server::GunzipPrefix(
      gzip, LoadLittleEndian<uint32_t>(&trailer[sizeof(uint32_t)]));
  std::string result(gzip.substr(0, kHeaderBytes));
  for (absl::string_view rest = contents; !rest.empty();) {
    const absl::string_view block = rest.substr(0, UINT16_MAX);
    rest.remove_prefix(block.size());
    result.push_back(rest.empty() ? '\1' : '\0');
    AppendLittleEndian(static_cast<uint16_t>(block.size()), &result);
    AppendLittleEndian(static_cast<uint16_t>(~block.size()), &result);
    absl::StrAppend(&result, block);
  }
  absl::StrAppend(&result, trailer);
  return result;
}

}  // namespace

std::string WithoutCompression(absl::string_view archive) {
  if (!server::IsPartedArchive(archive)) return WithStoredBlocks(archive);
  server::PartedArchiveWriter writer;
  std::string result;
  const absl::Status status =
      server::PartedArchiveReader().Add(archive, [&](absl::string_view part) {
        result += result.empty() ? writer.Add(WithStoredBlocks(part))
                                 : writer.Add(part);
        return absl::OkStatus();
      });
  JACO_CHECK(status.ok());
  return result + writer.Finish();
}

std::string DownloadArchive(DrillContext& drill, const DrillCluster& cluster,
                            const std::string& route) {
  std::string archive;
  drill.site.Repeat(route + " returns a complete archive", [&] {
    archive =
        drill.client.HttpUntilDone(cluster.servers, {.target = route}).body;
    return server::DecodeBackup(archive).ok();
  });
  return drill.site.ok() ? WithoutCompression(archive) : "";
}

std::string DownloadEtcdSnapshot(DrillContext& drill,
                                 const DrillCluster& cluster) {
  std::string bytes;
  drill.site.Repeat("an etcd snapshot is saved", [&] {
    const NodeNumber server = drill.client.Pick(cluster.servers);
    // As in etcd, a snapshot is only as new as the server that sends it.
    const uint64_t starts = drill.site.at(server).computer().starts();
    if (!drill.client.Etcd(server, "KV/Range", AllKeysRequest()).ok())
      return false;
    SiteStream stream(drill.site, server, "Maintenance/Snapshot",
                      etcdserverpb::SnapshotRequest());
    bytes.clear();
    etcdserverpb::SnapshotResponse response;
    absl::Status status = stream.Read(&response);
    for (; status.ok(); status = stream.Read(&response))
      bytes += response.blob();
    // A server sends jaco's format below feature level 8, and may do so if it
    // has trouble with its disk.
    return absl::IsAborted(status) &&
           server::IsPartedArchive(bytes) ==
               (cluster.setup.feature_level < 8) &&
           starts == drill.site.at(server).computer().starts();
  });
  if (!server::IsPartedArchive(bytes)) return bytes;
  return drill.Expect(server::DecodeBackup(bytes).ok(), "backup_is_whole",
                      "a snapshot of the keys cannot be read")
             ? WithoutCompression(bytes)
             : "";
}

std::string SaveEtcdFile(DrillContext& drill, const DrillCluster& cluster,
                         KeyModel& saved) {
  std::string file = DownloadEtcdSnapshot(drill, cluster);
  if (drill.prng.Chance(1, 2)) return file;
  const auto reader = OpenEtcdFile(drill, file);
  return reader == nullptr ? ""
                           : WriteLikeEtcd(saved, reader->auth(), drill.prng);
}

std::unique_ptr<kv::EtcdSnapshotReader> OpenEtcdFile(DrillContext& drill,
                                                     const std::string& bytes) {
  auto reader = ReadEtcdFile(drill, bytes);
  if (!drill.Expect(
          reader.ok(), "backup_is_whole",
          "an etcd snapshot cannot be read: ", reader.status().message()))
    return nullptr;
  return *std::move(reader);
}

void VerifyEtcdFileReader(DrillContext& drill, KeyModel store) {
  if (!drill.site.ok()) return;
  std::string file = WriteLikeEtcd(store, {}, drill.prng);
  if (drill.prng.Chance(1, 4)) {
    ++file[drill.prng.Below(file.size())];
    drill.Expect(!ReadEtcdFile(drill, file).ok(), "backup_is_whole",
                 "an etcd snapshot is accepted despite a wrong checksum");
    return;
  }
  const auto reader = OpenEtcdFile(drill, file);
  if (reader == nullptr) return;
  const kv::HistorySummary& read = reader->summary();
  drill.Expect(read.revision == store.revision() &&
                   std::max<int64_t>(read.compacted, 1) == store.oldest() &&
                   read.leases == store.leases(),
               "backup_is_whole", "an etcd snapshot of revisions ",
               store.oldest(), " to ", store.revision(), " with ",
               store.leases().size(), " leases is read as ", read.compacted,
               " to ", read.revision, " with ", read.leases.size());
}

absl::StatusOr<std::unique_ptr<kv::History>> ReadArchiveKeys(
    SimFileSystem& files, const std::string& archive) {
  auto history = std::make_unique<kv::SortedHistory>(&files, "/sorted",
                                                     /*buffer_bytes=*/1024);
  kv::ArchiveDecoder decoder(history.get());
  absl::Status status = decoder.Add(archive);
  if (status.ok()) status = decoder.Finish();
  if (!status.ok()) return status;
  return std::unique_ptr<kv::History>(std::move(history));
}

}  // namespace jaco::sim
