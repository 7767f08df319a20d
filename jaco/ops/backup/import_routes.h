// The handlers of the routes that `jaco kv import` uses. BackupRoutes lists
// them.

#ifndef JACO_OPS_BACKUP_IMPORT_ROUTES_H_
#define JACO_OPS_BACKUP_IMPORT_ROUTES_H_

#include "jaco/net/api/route.h"

namespace jaco::net {

void ImportKeys(RouteCall call);
void ImportUsers(RouteCall call);
void ReadImportStatus(RouteCall call);

}  // namespace jaco::net

#endif  // JACO_OPS_BACKUP_IMPORT_ROUTES_H_
