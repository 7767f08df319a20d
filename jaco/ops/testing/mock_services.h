// Mocks of this feature's services, for tests of routes and commands.

#ifndef JACO_OPS_TESTING_MOCK_SERVICES_H_
#define JACO_OPS_TESTING_MOCK_SERVICES_H_

#include "absl/status/status.h"
#include "gmock/gmock.h"
#include "jaco/ops/audit/audit_api.h"
#include "jaco/ops/backup/backup_api.h"
#include "jaco/ops/redis/bootstrap_api.h"
#include "jaco/server/api.h"

namespace jaco::server {

class MockAuditApi : public AuditApi {
 public:
  MOCK_METHOD(void, ListEvents,
              (const Caller&, ListAuditRequest, Reply<ListAuditResponse>),
              (override));
};

class MockBackupApi : public BackupApi {
 public:
  MOCK_METHOD(void, Backup, (const Caller&, Reply<ArchiveResponse>),
              (override));
  MOCK_METHOD(void, SaveSnapshot, (const Caller&, bool, Reply<ArchiveResponse>),
              (override));
  MOCK_METHOD(void, Restore,
              (const Caller&, RestoreRequest, Reply<RestoreResponse>),
              (override));
  MOCK_METHOD(void, RestoreSnapshot,
              (const Caller&, RestoreRequest, Reply<RestoreSnapshotResponse>),
              (override));
};

class MockBootstrapApi : public BootstrapApi {
 public:
  MOCK_METHOD(bool, IsOpen, (), (const, override));
  MOCK_METHOD(void, Report, (Reply<BootstrapReport>), (override));
  MOCK_METHOD(absl::Status, CheckMayBegin,
              (const Caller&, const BootstrapRequest&), (const, override));
  MOCK_METHOD(absl::Status, Begin, (const Caller&, BootstrapRequest),
              (override));
  MOCK_METHOD(void, Validate, (BootstrapRequest, Done), (override));
};

}  // namespace jaco::server

#endif  // JACO_OPS_TESTING_MOCK_SERVICES_H_
