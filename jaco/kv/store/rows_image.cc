#include "jaco/kv/store/rows_image.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/base/crc32c.h"
#include "jaco/base/endian.h"
#include "jaco/kv/store/memory_store.h"
#include "jaco/kv/store/rows_image.pb.h"
#include "jaco/kv/store/store.h"
#include "jaco/raft/types.h"
#include "jaco/storage/damage.h"

namespace jaco::kv {
namespace {

// Rows ordered by revision, then by key.
using OldRows = std::map<std::pair<Revision, std::string>, Row>;

ImageRow ImageOf(const Row& row) {
  ImageRow image;
  image.set_create_revision(row.create_revision);
  image.set_version(row.version);
  image.set_lease(row.lease);
  image.mutable_value()->assign(row.value.data(), row.value.size());
  return image;
}

Row RowOf(const ImageRow& image, Revision revision) {
  return {.create_revision = image.create_revision(),
          .mod_revision = revision,
          .version = image.version(),
          .lease = image.lease(),
          .value = image.value()};
}

// Appends a change to `image`. Starts a new ImageRevision unless the last one
// is for `revision`.
void Add(Revision revision, const std::string& key,
         const std::optional<Row>& row, RowsImage* image) {
  const int count = image->revisions_size();
  if (count == 0 || image->revisions(count - 1).revision() != revision) {
    image->add_revisions()->set_revision(revision);
  }
  ImageChange* change =
      image->mutable_revisions(image->revisions_size() - 1)->add_changes();
  change->set_key(key);
  if (row.has_value()) *change->mutable_row() = ImageOf(*row);
}

// Collects the rows that are older than the compacted revision but still
// readable: the rows that are live at that revision, and the previous rows of
// the keys that it changed.
absl::Status FindOldRows(Store& rows, OldRows* old) {
  const Revision compacted = rows.compacted();
  if (compacted == 0) return absl::OkStatus();
  const auto take = [&](const std::string& key, const Row& row) {
    if (row.mod_revision < compacted) (*old)[{row.mod_revision, key}] = row;
  };
  const absl::Status scanned = rows.Scan(
      {.begin = ""}, compacted, [&](absl::string_view key, const Row& row) {
        take(std::string(key), row);
        return true;
      });
  if (!scanned.ok()) return scanned;
  return rows.Replay(compacted, [&](Revision revision, const Change& change) {
    if (revision != compacted) return false;
    if (change.before.has_value()) take(change.key, *change.before);
    return true;
  });
}

Batch BatchOf(const ImageRevision& revision) {
  Batch batch{.revision = revision.revision()};
  for (const ImageChange& image : revision.changes()) {
    Change change{.key = image.key()};
    if (image.has_row()) change.now = RowOf(image.row(), batch.revision);
    batch.changes.push_back(std::move(change));
  }
  return batch;
}

absl::Status Fill(const RowsImage& image, MemoryStore& rows) {
  absl::Status status;
  for (const ImageRevision& revision : image.revisions()) {
    status.Update(rows.Write(BatchOf(revision)));
  }
  const raft::LogIndex applied(image.applied());
  const bool compacted = image.compacted() != 0;
  Batch rest{.applied = compacted ? rows.applied() : applied,
             .revision = rows.revision()};
  for (const ImageNote& note : image.notes()) {
    rest.notes.push_back({.name = note.name(), .value = note.value()});
  }
  status.Update(rows.Write(std::move(rest)));
  if (image.compacted() > rows.revision()) {
    // The store was last modified by SkipTo.
    status.Update(rows.SkipTo(applied, image.compacted()));
  } else if (compacted) {
    status.Update(rows.Compact(applied, image.compacted()));
  }
  return status;
}

}  // namespace

absl::StatusOr<std::string> EncodeRows(Store& rows) {
  RowsImage image;
  image.set_applied(rows.applied().value());
  image.set_compacted(rows.compacted());
  OldRows old;
  absl::Status status = FindOldRows(rows, &old);
  for (const auto& [place, row] : old) {
    Add(place.first, place.second, row, &image);
  }
  if (status.ok()) {
    const Revision from = std::max(rows.compacted(), Revision{1});
    status = rows.Replay(from, [&](Revision revision, const Change& change) {
      Add(revision, change.key, change.now, &image);
      return true;
    });
  }
  if (status.ok()) {
    status = rows.ScanMetadata(
        "", [&](absl::string_view name, absl::string_view value) {
          ImageNote* note = image.add_notes();
          note->set_name(std::string(name));
          note->set_value(std::string(value));
          return true;
        });
  }
  if (!status.ok()) return status;
  std::string bytes = image.SerializeAsString();
  AppendLittleEndian(Crc32c(bytes), &bytes);
  return bytes;
}

absl::StatusOr<std::unique_ptr<MemoryStore>> DecodeRows(
    absl::string_view bytes) {
  constexpr size_t kCrcBytes = sizeof(uint32_t);
  const absl::Status damage =
      storage::DamageError("the rows of the key store are corrupt");
  if (bytes.size() < kCrcBytes) return damage;
  const absl::string_view body = bytes.substr(0, bytes.size() - kCrcBytes);
  RowsImage image;
  const bool sound =
      Crc32c(body) == LoadLittleEndian<uint32_t>(body.data() + body.size()) &&
      body.size() <= std::numeric_limits<int>::max() &&
      image.ParseFromArray(body.data(), static_cast<int>(body.size()));
  if (!sound) return damage;
  auto rows = std::make_unique<MemoryStore>();
  if (absl::Status status = Fill(image, *rows); !status.ok()) return status;
  return rows;
}

}  // namespace jaco::kv
