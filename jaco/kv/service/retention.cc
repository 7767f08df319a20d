#include "jaco/kv/service/retention.h"

#include <algorithm>

namespace jaco::server {
namespace {

// The maximum interval between revision samples, and the minimum number of
// samples per retention period. Both follow etcd, which compacts at least once
// an hour and samples ten times per period.
constexpr Duration kTimeIntervalMax = Seconds(360);
constexpr int64_t kLooksMin = 10;
// The maximum number of samples per retention period. For long periods it
// overrides kTimeIntervalMax.
constexpr int64_t kLooksMax = 1000;
// The interval between checks when retention is a number of revisions. etcd
// uses the same interval.
constexpr Duration kRevisionsInterval = Seconds(300);

}  // namespace

Duration Retention::Interval() const {
  if (options_.revisions != 0) return kRevisionsInterval;
  return std::max(std::min(options_.time / kLooksMin, kTimeIntervalMax),
                  options_.time / kLooksMax);
}

kv::Revision Retention::Look(kv::Revision revision, Instant now) {
  if (KeepsAll()) return 0;
  if (options_.revisions != 0) {
    return std::max<kv::Revision>(revision - options_.revisions, 0);
  }
  if (seen_.empty() || seen_.back().revision < revision) {
    seen_.push_back({revision, now});
  }
  const Instant old = now - options_.time;
  while (seen_.size() > 1 && seen_[1].at <= old) seen_.pop_front();
  return seen_.front().at <= old ? seen_.front().revision : 0;
}

}  // namespace jaco::server
