#include "jaco/jobs/service/copies/skipped_hooks.h"

#include "jaco/jobs/scheduler/volume_moves.h"

namespace jaco::jobs {

void WarnOfSkippedHooks(const JobTables& tables, VolumeResult& result) {
  const VolumeOperation* backup = tables.FindOperation(result.operation_id());
  if (backup == nullptr || backup->kind() != COPY_KIND_BACKUP ||
      !result.finished() || !result.error().empty())
    return;
  for (const VolumeOperation::Item& item : backup->items()) {
    const Volume* volume = tables.FindVolume(item.source_id());
    if (volume != nullptr && tables.UsersOf(*volume).empty() &&
        HasPreBackupAction(tables, *volume))
      return result.set_warning(
          "pre_backup did not run, because its service has no replica, so any "
          "dump in this backup is old");
  }
}

}  // namespace jaco::jobs
