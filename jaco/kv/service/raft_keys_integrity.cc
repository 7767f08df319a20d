// The operations of ReplicatedKv that scrubs and digest comparisons use.

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/base/check.h"
#include "jaco/base/hash.h"
#include "jaco/kv/service/pending_read.h"
#include "jaco/kv/service/replicated_kv.h"

namespace jaco::server {

bool ReplicatedKv::HasRows() const {
  return phase_ == Phase::kOpen && !adopt_ && !reopen_ && !LacksRows();
}

void ReplicatedKv::DigestAt(raft::LogIndex index,
                            Done<std::optional<Hash128>> done) {
  using Answer = std::optional<Hash128>;
  auto question = MakePendingRead<Answer>(
      [index](ReadContext store,
              int64_t) -> absl::StatusOr<std::optional<Answer>> {
        return std::optional<Answer>(std::in_place, store.digests.At(index));
      },
      std::move(done));
  Scan();
  question->applied = std::min(index, last_command_);
  SubmitRead(std::move(question), /*serializable=*/true);
}

void ReplicatedKv::ListTableFiles(Done<std::vector<std::string>> done) {
  using Paths = std::vector<std::string>;
  SubmitRead(MakePendingRead<Paths>(
                 [](ReadContext store,
                    int64_t) -> absl::StatusOr<std::optional<Paths>> {
                   return store.kept.TableFiles();
                 },
                 std::move(done)),
             /*serializable=*/true);
}

void ReplicatedKv::Rebuild(const absl::Status& reason, bool diverged) {
  JACO_CHECK(HasRows());
  if (!StartOver(reason)) return;
  if (diverged) {
    // The correct store may be at a lower revision.
    diverged_ = true;
    revision_ = kv::kFirstRevision;
    compaction_.Reset();
  }
  MaybeScheduleBatch();
}

}  // namespace jaco::server
