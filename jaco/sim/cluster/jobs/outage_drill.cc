#include "jaco/sim/cluster/jobs/outage_drill.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/jobs/model/rows.pb.h"
#include "jaco/sim/cluster/world/job_times.h"

namespace jaco::sim {

std::string OutageDrill::WhyNotDone() {
  if (done_) return "";
  const jobs::Host* row = tables_.FindHost(host_.host_id());
  if (row == nullptr || row->down_index() != 0) {
    done_ = true;
    host_.route().Heal();
    return "";
  }
  host_.route().Cut(Seconds(60), /*one_way=*/false);
  const CommittedLog& log = world_.checkers().committed();
  const raft::Term term = log.At(log.last()).entry->id.term;
  if (std::exchange(term_, term) != term || world_.Leader() == kWorld)
    since_ = world_.now();
  // A new leader waits for one more TTL, and its clock may be slow.
  const server::JobOptions times = JobOptionsOf(world_.options());
  if (world_.now() - since_ >
      (times.heartbeat_ttl * 2 + times.heartbeat_grace) * 5 / 4 + Seconds(3)) {
    world_.findings().Report(
        "job_deadline", absl::StrCat("node ", row->id(), " is still ready ",
                                     (world_.now() - since_).milliseconds(),
                                     " ms after its last heartbeat"));
  }
  return absl::StrCat("node ", row->id(), " is cut off but not down");
}

}  // namespace jaco::sim
