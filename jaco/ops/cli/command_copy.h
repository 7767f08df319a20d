// Copies the keys of one cluster into another one.

#ifndef JACO_OPS_CLI_COMMAND_COPY_H_
#define JACO_OPS_CLI_COMMAND_COPY_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/kv/cli/kv_client.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/ops/cli/command_copy_leases.h"

namespace jaco::cmd {

// The progress of a copy: all keys up to `last` have been copied as of
// `revision` or later.
struct CopyPosition {
  int64_t revision = 0;
  std::string last;
};
// Formats `place` as "1234.Zm9v", which is safe on a command line for any key,
// or as "1234" before the first key.
std::string ShowPlace(const CopyPosition& place);
// Parses the result of ShowPlace. Returns validation_failed for other input.
absl::StatusOr<CopyPosition> ParsePlace(absl::string_view text);

class KeyCopy {
 public:
  struct Progress {
    int64_t copied = 0;
    int64_t all = 0;  // total number of keys to copy
  };
  // Returning an error stops the copy.
  using OnProgress = std::function<absl::Status(Progress)>;

  // `from` and `to` must outlive this object.
  KeyCopy(KvClient* from, KvClient* to, OnProgress on_progress)
      : from_(from),
        to_(to),
        on_progress_(std::move(on_progress)),
        leases_(from, to) {}

  // Copies the keys with `prefix`, all as of one revision, and their leases
  // with the same IDs and TTLs. Versions and revisions are not preserved. After
  // an error, place() returns the position to resume from.
  //
  // If the source compacts that revision during the copy, the copy continues at
  // the current revision and then copies again the keys that have changed. See
  // source_compacted().
  absl::Status Run(const std::string& prefix, CopyPosition begin);

  // Makes the copy also delete target keys that the source lacks. The source
  // must not change during the copy.
  void ReplaceAll() { gap_ = ""; }

  const CopyPosition& place() const { return place_; }
  const Progress& progress() const { return progress_; }
  size_t leases() const { return leases_.size(); }
  // Returns true if the source compacted the revision at which the copy began.
  // Keys deleted from the source since then may still exist in the target.
  bool source_compacted() const { return is_changes_; }
  // Returns the newest revision that was read.
  int64_t reached() const { return reached_; }

 private:
  // Limits for one transaction. etcd accepts up to 128 operations and 1.5 MiB.
  static constexpr int kWritesMax = 128;
  static constexpr size_t kWriteBytesMax = 512 << 10;

  absl::Status CopyRange(etcdserverpb::RangeRequest* request);
  absl::Status CopyPages(etcdserverpb::RangeRequest request);
  absl::Status CopyPage(const etcdserverpb::RangeResponse& page);
  void AddPut(const mvccpb::KeyValue& kv, etcdserverpb::TxnRequest* writes);
  absl::Status DeleteRest();
  absl::Status Write(const etcdserverpb::TxnRequest& writes);

  KvClient* const from_;
  KvClient* const to_;
  const OnProgress on_progress_;
  CopiedLeases leases_;
  // If set, target keys from this key up to the next copied key are deleted.
  std::optional<std::string> gap_;
  CopyPosition place_;
  int64_t begun_ = 0;  // the revision at which this pass began
  int64_t reached_ = 0;
  // True once the full pass is done and only changed keys are being copied.
  bool is_changes_ = false;
  // The last key copied in the current pass over changed keys.
  std::string last_change_;
  Progress progress_;
};

}  // namespace jaco::cmd

#endif  // JACO_OPS_CLI_COMMAND_COPY_H_
