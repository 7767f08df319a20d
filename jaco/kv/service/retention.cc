#include "jaco/kv/service/retention.h"

#include <algorithm>
#include <cstdint>

#include "jaco/base/crc32c.h"
#include "jaco/kv/service/revision_ages.pb.h"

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
  if (seen_.empty() || (seen_.back().revision < revision &&
                        now - seen_.back().at >= Interval())) {
    seen_.push_back({revision, now});
  }
  const Instant old = now - options_.time;
  while (seen_.size() > 1 && seen_[1].at <= old) seen_.pop_front();
  if (seen_.front().at > old) return 0;
  // After a restart, the store may still be behind a restored sample.
  return std::min(seen_.front().revision, revision);
}

std::string Retention::Encode(absl::string_view history, Instant now) const {
  RevisionAges ages;
  for (const Seen& seen : seen_) {
    RevisionAges::Sample* sample = ages.add_samples();
    sample->set_revision(seen.revision);
    sample->set_age_nanoseconds((now - seen.at).nanoseconds());
  }
  ages.set_checksum(Crc32c(ages.SerializeAsString(), Crc32c(history)));
  return ages.SerializeAsString();
}

void Retention::Restore(absl::string_view bytes, absl::string_view history,
                        Instant now) {
  RevisionAges ages;
  if (!ages.ParseFromString(std::string(bytes))) return;
  const uint32_t checksum = ages.checksum();
  ages.clear_checksum();
  if (checksum != Crc32c(ages.SerializeAsString(), Crc32c(history))) return;
  seen_.clear();
  for (const RevisionAges::Sample& sample : ages.samples()) {
    seen_.push_back(
        {sample.revision(), now - Nanoseconds(sample.age_nanoseconds())});
  }
}

}  // namespace jaco::server
