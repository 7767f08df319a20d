#include "jaco/sim/cluster/kv/corruption.h"

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"
#include "jaco/base/prng.h"
#include "jaco/kv/mvcc/content_digest.h"
#include "jaco/kv/mvcc/lease_table.h"
#include "jaco/kv/mvcc/machine.h"
#include "jaco/kv/rocksdb/rocksdb_store.h"
#include "jaco/kv/store/store.h"
#include "jaco/sim/env/sim_file_system.h"
#include "jaco/storage/file_scrub.h"

namespace jaco::sim {
namespace {

kv::Batch ExtraLease(const kv::Store& rows, int id) {
  constexpr int64_t kYearSeconds = int64_t{365} * 24 * 3600;
  kv::Batch batch{.applied = rows.applied(), .revision = rows.revision()};
  kv::LeaseTable().Grant(-id, kYearSeconds, &batch.notes);
  return batch;
}

kv::Batch ExtraKey(kv::Store& rows, int id) {
  const kv::Revision revision = rows.revision() + 1;
  kv::Change change{
      .key = absl::StrCat("extra", id),
      .now = kv::Row{
          .create_revision = revision, .mod_revision = revision, .version = 1}};
  kv::ContentDigest content = (*kv::Machine::Open(rows))->content();
  content.Take(change);
  return {.applied = rows.applied(),
          .revision = revision,
          .changes = {std::move(change)},
          .notes = {{std::string(kv::kContentMetadataName),
                     content.Encode() + '\0'}}};
}

}  // namespace

std::string FlipBitInTable(SimFileSystem& files, const std::string& directory,
                           Prng& prng) {
  // List a copy of the disk, because listing the original would count as one of
  // the server's file operations.
  std::vector<std::string> tables =
      *storage::ListPaths(*files.Clone(), directory, ".sst");
  std::erase_if(tables, [&files](const std::string& path) {
    return files.Contents(path).empty();
  });
  if (tables.empty()) return "";
  const std::string& path = tables[prng.Below(tables.size())];
  uint64_t offset = prng.Below(files.Contents(path).size());
  // A scan reads the first block as it moves on from the previous file, where
  // an error is easily lost.
  if (offset % 3 == 0) offset %= 256;
  files.FlipBit(path, offset, static_cast<int>(prng.Below(8)));
  return path;
}

absl::Status VerifyTables(const SimFileSystem& files,
                          const std::string& directory) {
  const std::unique_ptr<SimFileSystem> copy = files.Clone();
  const auto tables = storage::ListPaths(*copy, directory, ".sst");
  if (!tables.ok()) return tables.status();
  absl::Status status;
  for (const std::string& path : *tables) {
    status.Update(storage::ScrubTableFile(*copy, path));
  }
  return status;
}

bool DivergeKeys(SimFileSystem& files, const std::string& directory,
                 Divergence divergence, int id) {
  const auto opened = kv::RocksDbStore::Open(files, directory, {});
  if (!opened.ok() || (*opened)->applied().value() == 0) return false;
  kv::RocksDbStore& rows = **opened;
  absl::Status status =
      rows.Write(divergence == Divergence::kExtraLease ? ExtraLease(rows, id)
                                                       : ExtraKey(rows, id));
  if (status.ok()) status = rows.EndFlush(rows.BeginFlush()());
  JACO_CHECK_MSG(status.ok(), status.ToString());
  return true;
}

}  // namespace jaco::sim
