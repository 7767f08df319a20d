#ifndef JACO_OPS_CLI_HISTORY_KV_CLIENT_H_
#define JACO_OPS_CLI_HISTORY_KV_CLIENT_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/container/btree_map.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/cli/cli_world.h"
#include "jaco/env/file_system.h"
#include "jaco/kv/cli/kv_client.h"
#include "jaco/kv/etcd_snapshot/history.h"
#include "jaco/kv/proto/rpc.pb.h"

namespace jaco::cmd {

// Serves the latest rows of a History to an incremental copy, which needs only
// ranges and the TTLs of leases. The rows are kept in a temporary file.
class HistoryKvClient final : public KvClient {
 public:
  // Must be the first call. Propagates errors from the history and the file.
  absl::Status Load(kv::History& history, const CliWorld& world);

 private:
  struct Extent {
    uint64_t offset = 0;
    size_t size = 0;
  };

  absl::StatusOr<std::string> Post(absl::string_view path,
                                   const std::string& json) override;
  absl::Status Range(const etcdserverpb::RangeRequest& request,
                     etcdserverpb::RangeResponse& response);

  kv::HistorySummary summary_;
  std::unique_ptr<env::File> file_;
  absl::btree_map<std::string, Extent> rows_;
};

}  // namespace jaco::cmd

#endif  // JACO_OPS_CLI_HISTORY_KV_CLIENT_H_
