// Each function registers one service of the etcd API and is defined in
// <service>_methods.cc.

#ifndef JACO_KV_ETCD_METHODS_METHODS_H_
#define JACO_KV_ETCD_METHODS_METHODS_H_

#include "jaco/kv/etcd/method_table.h"

namespace jaco::server {

void AddKvMethods(MethodTable* table);
void AddWatchMethods(MethodTable* table);
void AddLeaseMethods(MethodTable* table);
void AddLockMethods(MethodTable* table);
void AddElectionMethods(MethodTable* table);
void AddClusterMethods(MethodTable* table);
void AddMaintenanceMethods(MethodTable* table);
void AddAuthMethods(MethodTable* table);
void AddHealthMethods(MethodTable* table);

}  // namespace jaco::server

#endif  // JACO_KV_ETCD_METHODS_METHODS_H_
