#include "jaco/jobs/service/copies/skipped_hooks.h"

#include <string>

#include "absl/algorithm/container.h"
#include "jaco/jobs/model/limits.h"
#include "jaco/jobs/scheduler/volume_moves.h"

namespace jaco::jobs {

void WarnOfSkippedHooks(const JobTables& tables, VolumeResult& result) {
  const VolumeOperation* backup = tables.FindOperation(result.operation_id());
  if (backup == nullptr || backup->kind() != COPY_KIND_BACKUP ||
      !result.finished() || !result.error().empty())
    return;
  const auto lacks_dump = [&](const VolumeOperation::Item& item) {
    const Volume* volume = tables.FindVolume(item.source_id());
    return volume != nullptr && tables.UsersOf(*volume).empty() &&
           HasPreBackupAction(tables, *volume);
  };
  if (absl::c_none_of(backup->items(), lacks_dump)) return;
  std::string text =
      "pre_backup did not run, because its service has no replica, so any "
      "dump in this backup is old";
  const std::string more = "; " + result.warning();
  if (!result.warning().empty() && text.size() + more.size() <= kEventBytesMax)
    text += more;
  result.set_warning(text);
}

}  // namespace jaco::jobs
