// Adds the rare situations (jaco/base/rare.h) that a run reaches to its trace.

#ifndef JACO_SIM_REPORT_SITUATION_LOG_H_
#define JACO_SIM_REPORT_SITUATION_LOG_H_

#include <cstdint>
#include <utility>
#include <vector>

#include "jaco/base/rare.h"
#include "jaco/sim/env/event.h"
#include "jaco/sim/observer.h"

namespace jaco::sim {

inline constexpr char kSituationPrefix[] = "rare: ";

// Forwards a trace, and inserts a log line into each event that reached a
// situation. Hits after the last line are ignored, because they may come from
// the shutdown of the run.
class SituationLog final : public Observer {
 public:
  // `next` must outlive this object.
  explicit SituationLog(Observer& next);

  void OnLine(const TraceLine& line) override;
  void OnStanding(NodeNumber node, const Standing& now) override;

 private:
  void LogNewHits();

  Observer& next_;
  std::vector<std::pair<const RareSituation*, uint64_t>> logged_hits_;
  // A log line of the current event, without its text.
  TraceLine blank_{.label = {EventKind::kLog}};
};

}  // namespace jaco::sim

#endif  // JACO_SIM_REPORT_SITUATION_LOG_H_
