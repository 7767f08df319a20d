// The retention policy for key history, which decides which revisions may be
// compacted. It has no clock and no side effects; AutoCompaction acts on it.

#ifndef JACO_KV_SERVICE_RETENTION_H_
#define JACO_KV_SERVICE_RETENTION_H_

#include <deque>
#include <string>

#include "absl/strings/string_view.h"
#include "jaco/base/time.h"
#include "jaco/kv/store/store.h"

namespace jaco::server {

struct RetentionOptions {
  // How long old revisions stay readable. 0 keeps them until a client compacts.
  Duration time;
  // If nonzero, this many latest revisions stay readable regardless of their
  // age, and `time` is ignored.
  kv::Revision revisions = 0;
};

class Retention {
 public:
  Retention() = default;
  explicit Retention(const RetentionOptions& options) : options_(options) {}

  bool KeepsAll() const {
    return options_.time == Duration() && options_.revisions == 0;
  }
  // Returns how often to call `Look` while there is history to compact.
  Duration Interval() const;

  // Records that the store is at `revision` at time `now`. Returns the oldest
  // revision that must stay readable, or 0 to keep all. The result is based
  // only on earlier samples, so it errs on the side of keeping history. `now`
  // must come from one monotonic clock, and neither argument may decrease.
  kv::Revision Look(kv::Revision revision, Instant now);

  // Returns the samples with their ages at `now`. `history` identifies the
  // store that the revisions belong to.
  std::string Encode(absl::string_view history, Instant now) const;
  // Replaces the samples with encoded ones, as if they were encoded at `now`.
  // Ignores `bytes` if they are corrupt or belong to another history.
  void Restore(absl::string_view bytes, absl::string_view history, Instant now);

 private:
  struct Seen {
    kv::Revision revision;
    Instant at;
  };

  RetentionOptions options_;
  // Revision samples, oldest first. Of the samples that are at least
  // `options_.time` old, Look() keeps only the newest.
  std::deque<Seen> seen_;
};

}  // namespace jaco::server

#endif  // JACO_KV_SERVICE_RETENTION_H_
