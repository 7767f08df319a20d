#ifndef JACO_OPS_BACKUP_IMPORT_SERVICE_H_
#define JACO_OPS_BACKUP_IMPORT_SERVICE_H_

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/auth/role/role_state.pb.h"
#include "jaco/base/time.h"
#include "jaco/env/event_loop.h"
#include "jaco/kv/proto/command.pb.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/kv/service/replicated_kv.h"
#include "jaco/server/api.h"
#include "jaco/server/node_handle.h"
#include "jaco/server/service.h"

namespace jaco::server {

// Proposes the steps of `jaco kv import`. Must be used on the event loop
// thread.
class ImportService final : public Service {
 public:
  static constexpr absl::string_view kName = "import";
  // The leader looks at the staged pieces at this interval, and aborts an
  // import that has made no progress.
  static constexpr Duration kIdleTimeout = Seconds(600);

  // Both arguments must outlive the service.
  ImportService(NodeHandle* node, ReplicatedKv* keys)
      : node_(node), keys_(keys) {}
  ~ImportService() override { node_->env().loop->Cancel(idle_timer_); }

  ImportService(const ImportService&) = delete;
  ImportService& operator=(const ImportService&) = delete;

  void Start() override;

  void ReadStatus(Reply<kv::ImportStatus> reply);
  // Applies `step`. Fails with validation_failed, with config_mismatch if a
  // server is too old, with disk_full above the quota, with data_loss during a
  // corruption alarm, or with the errors of any write.
  void Apply(kv::ImportStep step, Reply<etcdserverpb::TxnResponse> reply);
  // Replaces all users and roles of the key store atomically. Fails with
  // validation_failed, config_mismatch or the errors of any write.
  void ReplaceUsers(const Caller& caller, fsm::KeyAccessSet users,
                    Reply<etcdserverpb::TxnResponse> reply);

 private:
  absl::Status CheckLevel() const;
  absl::Status CheckStep(const kv::ImportStep& step) const;
  void AbortIfIdle(const kv::ImportState& state);

  NodeHandle* const node_;
  ReplicatedKv* const keys_;
  env::TimerId idle_timer_ = 0;
  kv::ImportState last_seen_;
};

}  // namespace jaco::server

#endif  // JACO_OPS_BACKUP_IMPORT_SERVICE_H_
