#include "jaco/sim/report/situation_log.h"

#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"

namespace jaco::sim {

SituationLog::SituationLog(Observer& next) : next_(next) {
  for (const auto* one = RareSituation::first(); one != nullptr;
       one = one->next()) {
    logged_hits_.emplace_back(one, one->hits());
  }
  std::ranges::sort(logged_hits_, {}, [](const auto& entry) {
    return absl::string_view(entry.first->name());
  });
}

void SituationLog::OnLine(const TraceLine& line) {
  const bool new_event = line.event != blank_.event;
  if (new_event || !line.track.empty()) LogNewHits();
  if (new_event) {
    blank_.event = line.event;
    blank_.at = line.at;
    blank_.label.node = line.label.node;
  }
  next_.OnLine(line);
}

void SituationLog::OnStanding(NodeNumber node, const Standing& now) {
  next_.OnStanding(node, now);
}

void SituationLog::LogNewHits() {
  for (auto& [situation, hits] : logged_hits_) {
    if (hits == situation->hits()) continue;
    hits = situation->hits();
    const std::string text = absl::StrCat(kSituationPrefix, situation->name());
    TraceLine line = blank_;
    line.text = text;
    next_.OnLine(line);
  }
}

}  // namespace jaco::sim
