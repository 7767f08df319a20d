#include "jaco/jobs/model/restore_event.h"

#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "absl/time/time.h"
#include "jaco/jobs/model/volume_copies.h"

namespace jaco::jobs {
namespace {

// Labels and repositories store these messages, so their form must not change.
constexpr char kRestoreEventPrefix[] = "Restored from backup ";
constexpr char kRestoreTimeFormat[] = "%Y-%m-%dT%H:%M:%SZ";

}  // namespace

std::string DescribeRestore(const VolumeSnapshot& backup,
                            absl::string_view repository) {
  return absl::StrCat(kRestoreEventPrefix,
                      absl::Hex(ShortBackupId(backup.id()), absl::kZeroPad8),
                      " of ",
                      absl::FormatTime(kRestoreTimeFormat,
                                       absl::FromUnixMillis(backup.unix_ms()),
                                       absl::UTCTimeZone()),
                      " in repository ", repository);
}

std::optional<RestoreSource> ParseRestoreEvent(absl::string_view message) {
  if (!absl::ConsumePrefix(&message, kRestoreEventPrefix)) return std::nullopt;
  const std::vector<std::string> words = absl::StrSplit(message, ' ');
  absl::Time time;
  if (words.size() < 3 ||
      !absl::ParseTime(kRestoreTimeFormat, words[2], &time, nullptr))
    return std::nullopt;
  return RestoreSource{words[0], absl::ToUnixMillis(time)};
}

const VolumeEvent* LastRestoreOf(const Volume& copy) {
  for (int i = copy.history_size() - 1; i >= 0; --i) {
    const VolumeEvent& event = copy.history(i);
    if (event.message() == kImportedEvent) break;
    if (ParseRestoreEvent(event.message()).has_value()) return &event;
  }
  return nullptr;
}

std::optional<RestoreSource> RestoreSourceOf(const Volume& copy) {
  const VolumeEvent* event = LastRestoreOf(copy);
  return event == nullptr ? std::nullopt : ParseRestoreEvent(event->message());
}

}  // namespace jaco::jobs
