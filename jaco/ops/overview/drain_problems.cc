#include "jaco/ops/overview/drain_problems.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "jaco/jobs/health/health_sweep.h"
#include "jaco/jobs/health/volume_health.h"
#include "jaco/jobs/state/copies/copy_queries.h"
#include "jaco/ops/overview/volume_problems.h"

namespace jaco::server {
namespace {

constexpr int64_t kMovesStuckAfterMs = 120'000;
constexpr int64_t kDrainStuckAfterMs = 3'600'000;

// Drains move one set of volumes at a time, so any move is progress.
bool AreVolumesMoving(const jobs::JobTables& tables, const jobs::Drain& drain,
                      int64_t now_ms) {
  const int64_t since_ms = now_ms - kMovesStuckAfterMs;
  return drain.start_unix_ms() > since_ms ||
         absl::c_any_of(tables.operations(), [&](const auto& entry) {
           const jobs::VolumeOperation& one = entry.second;
           return one.kind() == jobs::COPY_KIND_MOVE &&
                  (jobs::IsActive(one) || one.modify_unix_ms() > since_ms);
         });
}

void AddIfBlocking(const jobs::JobTables& tables, const jobs::Volume& volume,
                   const jobs::Drain& drain, bool is_moving,
                   std::vector<Problem>& problems) {
  const jobs::CopyStatus& move =
      jobs::StatusOf(volume.statuses(), jobs::COPY_KIND_MOVE);
  const jobs::VolumeOperation* busy =
      tables.copies().OperationOn(volume.name_space(), volume.name());
  if (move.failure_unix_ms() >= drain.start_unix_ms()) {
    problems.push_back(VolumeProblem(
        tables, volume, "drain_stuck", "move",
        "blocks the node's drain, because its move failed: " + move.error()));
  } else if (!is_moving && busy != nullptr &&
             busy->kind() == jobs::COPY_KIND_IMPORT) {
    problems.push_back(VolumeProblem(
        tables, volume, "drain_stuck", "cancel",
        "blocks the node's drain, because its import has not ended"));
  } else if (!is_moving && busy == nullptr) {
    Problem problem =
        VolumeProblem(tables, volume, "drain_stuck", "move",
                      "blocks the node's drain, because it cannot move");
    problem.next += " shows the reason";
    problems.push_back(std::move(problem));
  }
}

}  // namespace

std::vector<Problem> DrainProblems(const jobs::JobTables& tables,
                                   const jobs::Host& host, int64_t now_ms) {
  std::vector<Problem> problems;
  if (!host.has_drain()) return problems;
  const jobs::Drain& drain = host.drain();
  const auto volumes = jobs::VolumesToDrain(tables, host);
  const bool is_moving = AreVolumesMoving(tables, drain, now_ms);
  for (const jobs::Volume* volume : volumes)
    AddIfBlocking(tables, *volume, drain, is_moving, problems);
  const int64_t deadline_ms =
      std::max<int64_t>(0, Nanoseconds(drain.deadline_ns()).milliseconds());
  if (!volumes.empty() ||
      now_ms - drain.start_unix_ms() < deadline_ms + kDrainStuckAfterMs)
    return problems;
  const std::string& name = host.facts().name();
  problems.push_back(
      {Problem::Severity::kWarning, "drain_stuck",
       absl::StrCat("the drain of node ", name, " has not finished after ",
                    jobs::CopyAgeText(drain.start_unix_ms(), now_ms)),
       absl::StrCat("`jaco node status ", jobs::WordForShell(name),
                    "` shows what remains; services with volumes need a "
                    "drain with --move-volumes"),
       jobs::NodeLink(host.id()), name});
  return problems;
}

}  // namespace jaco::server
