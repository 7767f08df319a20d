// Automatic compaction of the key store. The leader compacts history that is
// outside the retention limit, and each server reclaims its own disk space.

#ifndef JACO_KV_SERVICE_AUTO_COMPACTION_H_
#define JACO_KV_SERVICE_AUTO_COMPACTION_H_

#include <optional>
#include <string>

#include "absl/functional/any_invocable.h"
#include "jaco/base/time.h"
#include "jaco/env/environment.h"
#include "jaco/kv/service/retention.h"
#include "jaco/kv/store/store.h"

namespace jaco::server {

// Runs on the event loop thread. Every server samples the revision with its own
// monotonic clock, so that a new leader knows the age of the history. The
// samples are saved in a file, so history ages for as long as the server runs,
// however often it restarts. Losing the file only keeps history for longer.
class AutoCompaction {
 public:
  // Later writes normally reclaim the space of compacted history. If the store
  // is idle for this long and nothing is left to compact, it is defragmented
  // once.
  static constexpr Duration kDefragmentAfter = Seconds(3600);
  // The first check comes at most this long after the start. The delay then
  // doubles up to the retention's interval.
  static constexpr Duration kFirstCheckAfter = Seconds(60);

  struct Hooks {
    // Returns true if this server is the leader and no corruption alarm is
    // active.
    absl::AnyInvocable<bool()> may_compact;
    // Proposes a compaction. If that fails, the next periodic check retries.
    absl::AnyInvocable<void(kv::Revision)> compact;
    absl::AnyInvocable<void()> defragment;
    // Returns the ID of the store's history.
    absl::AnyInvocable<std::string()> history;
  };

  AutoCompaction(const env::Environment& environment, std::string data_dir,
                 Hooks hooks);
  ~AutoCompaction();
  AutoCompaction(const AutoCompaction&) = delete;
  AutoCompaction& operator=(const AutoCompaction&) = delete;

  // Sets the retention limit. All history is kept until the first call.
  void SetRetention(const RetentionOptions& options);

  // Reports that this server's store is at `revision` and has no history below
  // `compacted`.
  void OnRows(kv::Revision revision, kv::Revision compacted);

  // Discards all samples, because the next store belongs to another cluster.
  void Reset();

 private:
  // Returns true if some history can be compacted now or once it is old enough.
  bool HasHistoryToCompact() const;
  void Arm();
  void LoadSamplesAndLook();
  void Look();
  void SaveSamples(Instant now);
  void Defragment(Instant now);

  const env::Environment env_;
  const std::string data_dir_;
  Hooks hooks_;
  // The time from which saved samples continue to age. nullopt once the file
  // has been read or is obsolete.
  std::optional<Instant> started_;
  Duration delay_ = kFirstCheckAfter;
  RetentionOptions options_;
  Retention retention_;
  kv::Revision revision_ = 0;
  kv::Revision compacted_ = 0;
  Instant changed_;  // When `revision_` or `compacted_` last changed.
  bool needs_defragment_ =
      false;  // True if history was compacted since the last defragmentation.
  env::TimerId timer_ = 0;
};

}  // namespace jaco::server

#endif  // JACO_KV_SERVICE_AUTO_COMPACTION_H_
