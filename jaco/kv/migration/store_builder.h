#ifndef JACO_KV_MIGRATION_STORE_BUILDER_H_
#define JACO_KV_MIGRATION_STORE_BUILDER_H_

#include <memory>
#include <optional>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/env/file_system.h"
#include "jaco/kv/etcd_snapshot/history.h"
#include "jaco/kv/migration/import_plan.h"
#include "jaco/kv/mvcc/machine.h"
#include "jaco/kv/store/backend.h"

namespace jaco::kv {

// Imports a History into an empty store that no server is using. Propagates
// errors from the history and the store, after which the builder is unusable.
class StoreBuilder {
 public:
  // `history` must outlive the builder.
  StoreBuilder(History* history, std::unique_ptr<Backend> backend)
      : history_(history), backend_(std::move(backend)) {}

  // Does a part of the work. Returns true once the store is complete and
  // durable, after which it must not be called again.
  absl::StatusOr<bool> Step(env::FileSystem& fs);

 private:
  absl::Status Open();
  absl::Status BeginCommand();
  absl::Status Flush(env::FileSystem& fs);

  History* const history_;
  const std::unique_ptr<Backend> backend_;
  std::unique_ptr<Machine> machine_;
  std::optional<ImportPlan> plan_;
  bool has_command_ = false;
  bool is_committing_ = false;
};

}  // namespace jaco::kv

#endif  // JACO_KV_MIGRATION_STORE_BUILDER_H_
