// These functions return the routes for backups and for snapshots.

#ifndef JACO_OPS_BACKUP_BACKUP_ROUTES_H_
#define JACO_OPS_BACKUP_BACKUP_ROUTES_H_

#include "jaco/net/api/route.h"

namespace jaco::net {

RouteList BackupRoutes();
RouteList SnapshotRoutes();

}  // namespace jaco::net

#endif  // JACO_OPS_BACKUP_BACKUP_ROUTES_H_
