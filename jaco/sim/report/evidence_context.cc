#include "jaco/sim/report/evidence_context.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/time.h"
#include "jaco/sim/env/event.h"
#include "jaco/sim/env/sim_computer.h"
#include "jaco/sim/report/situation_log.h"

namespace jaco::sim {
namespace {

// Each kind has its own limit, so that a verbose log cannot hide a crash.
enum class ContextKind { kCrash, kDataLoss, kSituation, kLog };
constexpr size_t kContextLinesPerKind = 2;

std::set<NodeNumber> ServersOfEvidence(const std::vector<Evidence>& evidence,
                                       const RunRecord& record) {
  std::set<NodeNumber> servers;
  for (const RecordedLine& line : record.lines) {
    if (line.track.empty() || line.label.node == kWorld) continue;
    for (const Evidence& item : evidence) {
      if (line.track == item.track &&
          (line.at == item.from || line.at == item.until)) {
        servers.insert(line.label.node);
      }
    }
  }
  return servers;
}

std::optional<ContextKind> ContextKindOf(const RecordedLine& line,
                                         const std::set<NodeNumber>& servers) {
  if (line.label.kind == EventKind::kCrash) return ContextKind::kCrash;
  if (line.label.kind != EventKind::kLog) return std::nullopt;
  if (absl::StartsWith(line.text, "fault: ")) return ContextKind::kDataLoss;
  if (!servers.contains(line.label.node)) return std::nullopt;
  return absl::StartsWith(line.text, kSituationPrefix) ? ContextKind::kSituation
                                                       : ContextKind::kLog;
}

std::string ContextText(const RecordedLine& line) {
  if (line.label.kind != EventKind::kCrash) return line.text;
  return static_cast<StopKind>(line.label.amount) == StopKind::kPowerLoss
             ? "loses power"
             : "stops";
}

}  // namespace

std::vector<Evidence> ContextOfEvidence(const std::vector<Evidence>& evidence,
                                        const RunRecord& record) {
  const std::set<NodeNumber> servers = ServersOfEvidence(evidence, record);
  if (servers.empty()) return {};
  Instant begin = Instant::Never();
  Instant end;
  for (const Evidence& item : evidence) {
    begin = std::min(begin, item.from);
    end = std::max(end, item.until.value_or(item.from));
  }
  std::vector<Evidence> context;
  std::map<ContextKind, std::set<std::string>> selected;
  for (size_t i = record.lines.size(); i > 0; --i) {
    const RecordedLine& line = record.lines[i - 1];
    if (line.at < begin || line.at > end) continue;
    const auto kind = ContextKindOf(line, servers);
    if (!kind || selected[*kind].size() == kContextLinesPerKind) continue;
    const Evidence item{absl::StrCat("node ", line.label.node), line.at,
                        line.at, ContextText(line)};
    if (selected[*kind].insert(item.track + item.text).second) {
      context.push_back(item);
    }
  }
  std::ranges::reverse(context);
  return context;
}

}  // namespace jaco::sim
