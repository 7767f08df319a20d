#include "jaco/kv/mvcc/lost_revisions.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/base/endian.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {
namespace {

constexpr char kEpochName[] = "epoch";

}  // namespace

Revision RevisionAfterLoss(Revision revision, int64_t time_unix_us) {
  // From September 2020 to the largest integer that a double holds exactly.
  constexpr int64_t kTimeMin = 1'600'000'000'000'000;
  constexpr int64_t kTimeMax = int64_t{1} << 53;
  constexpr Revision kFallbackJump = 1'000'000'000;
  const bool has_time =
      time_unix_us > std::max(revision, kTimeMin) && time_unix_us < kTimeMax;
  return has_time ? time_unix_us : revision + kFallbackJump;
}

MetadataEdit EpochMetadata(uint64_t epoch) {
  std::string value;
  AppendLittleEndian(epoch, &value);
  return {.name = kEpochName, .value = std::move(value)};
}

absl::StatusOr<bool> MustSkipRevisions(Store& store, uint64_t epoch) {
  uint64_t skipped = 0;
  const absl::Status status = store.ScanMetadata(
      kEpochName, [&](absl::string_view, absl::string_view value) {
        skipped = ByteReader(value).Read<uint64_t>();
        return false;
      });
  if (!status.ok()) return status;
  // Older releases skipped revisions in a restore without recording the epoch.
  // Upgrading such a cluster must not discard its history.
  const bool is_old_restore = skipped == 0 && epoch % kEpochsPerRestore == 0 &&
                              store.revision() > kFirstRevision;
  return skipped < epoch && !is_old_restore;
}

}  // namespace jaco::kv
