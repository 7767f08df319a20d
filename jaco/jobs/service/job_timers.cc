#include "jaco/jobs/service/job_timers.h"

#include <algorithm>
#include <utility>

#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/limits.h"
#include "jaco/jobs/state/free_capacity.h"
#include "jaco/jobs/state/rollout.h"

namespace jaco::jobs {
namespace {

// Returns how long ago `key` was first seen, and records it if it is new.
template <typename Key>
Duration AgeOf(std::map<Key, Instant>& seen, const Key& key, Instant now) {
  return now - seen.try_emplace(key, now).first->second;
}

int64_t ChangesOn(const HostIndex& host) {
  return 1 + 2 * static_cast<int64_t>(host.unfinished.size());
}

}  // namespace

JobTimers::JobTimers(const server::JobOptions& options, Instant now)
    : options_(options), last_look_(now), listening_since_(now) {}

Duration JobTimers::TickOf(const server::JobOptions& options) {
  return std::min(options.heartbeat_ttl / 8, Milliseconds(500));
}

JobTimers::Due JobTimers::TakeDue(const JobTables& tables, Instant now,
                                  int64_t wall_ms) {
  Due due;
  if (now < next_look_) return due;
  // If this server was stalled, restart the grace period. The missed heartbeats
  // are not the nodes' fault.
  if (now - last_look_ > options_.heartbeat_ttl) listening_since_ = now;
  last_look_ = now;
  changes_left_ = kChangesPerCommand;
  FindMissedHeartbeats(tables, now, due);
  FindFences(tables, now, due);
  FindDrains(tables, now, wall_ms, due);
  FindStalls(tables, now, due);
  FindRipe(tables, now, wall_ms, due);
  next_look_ = changes_left_ > 0 ? now + TickOf(options_) / 2 : now;
  return due;
}

// Finds nodes that missed their heartbeats. After an election, agents get extra
// time to find a server that knows the new leader.
void JobTimers::FindMissedHeartbeats(const JobTables& tables, Instant now,
                                     Due& due) {
  const Duration timeout = options_.heartbeat_ttl + options_.heartbeat_grace;
  const bool patient =
      now - listening_since_ < timeout + options_.heartbeat_ttl;
  auto heard = heard_.begin();
  for (const auto& [id, host] : tables.hosts()) {
    while (heard != heard_.end() && heard->first < id) {
      heard = heard_.erase(heard);
    }
    heard = heard_.try_emplace(heard, id, now);
    const Duration silence = now - (heard++)->second;
    if (patient || silence < timeout || !IsReady(host)) continue;
    if (changes_left_ <= 0) return;
    due.expiries.add_silent_hosts(id);
    changes_left_ -= ChangesOn(tables.IndexOfHost(id));
  }
  heard_.erase(heard, heard_.end());
}

void JobTimers::FindFences(const JobTables& tables, Instant now, Due& due) {
  const AllocationList& fenced = tables.index().fenced;
  std::erase_if(fences_,
                [&](const auto& seen) { return !fenced.contains(seen.first); });
  for (const auto& [serial, allocation] : fenced) {
    const Duration age = AgeOf(fences_, serial, now);
    if (age < Nanoseconds(allocation->fence_ns()) || changes_left_ <= 0) {
      continue;
    }
    due.expiries.add_fences(allocation->id());
    changes_left_ -= 2;
  }
}

void JobTimers::FindDrains(const JobTables& tables, Instant now,
                           int64_t wall_ms, Due& due) {
  const auto& draining = tables.index().draining;
  std::erase_if(drains_, [&](const auto& seen) {
    return !draining.contains(seen.first);
  });
  for (const auto& [index, host] : draining) {
    const Drain& drain = host->drain();
    const HostIndex& rows = tables.IndexOfHost(host->id());
    const bool waits = drain.forced() || drain.deadline_ns() == 0;
    const bool is_over =
        RemainderOfDrain(tables, rows) == DrainRemainder::kNothing;
    if (waits && !is_over) continue;
    const Duration deadline = Nanoseconds(drain.deadline_ns());
    const bool passed =
        is_over || AgeOf(drains_, index, now) >= deadline ||
        wall_ms >= drain.start_unix_ms() + deadline.milliseconds();
    if (!passed || changes_left_ <= 0) continue;
    due.expiries.add_drains(index);
    changes_left_ -= ChangesOn(rows);
  }
}

// Does not use the wall clock, because a wrong clock would fail and revert all
// deployments.
void JobTimers::FindStalls(const JobTables& tables, Instant now, Due& due) {
  constexpr int64_t kChangesOfStall = 16;
  decltype(stages_) owing;
  for (const auto& [version, deployment] : tables.index().running) {
    for (int i = 0; i < deployment->groups_size(); ++i) {
      const GroupDeployment& stage = deployment->groups(i);
      if (!NeedsProgress(stage) || stage.waits()) continue;
      const bool has_deadline = stage.update().progress_deadline_ns() != 0;
      bool stalls = !has_deadline && stage.unhealthy() > 0;
      if (has_deadline || HasRegressed(tables, *deployment, stage)) {
        const std::tuple key(version, i, stage.progress_index());
        stalls |=
            AgeOf(stages_, key, now) >=
            Nanoseconds(has_deadline ? stage.update().progress_deadline_ns()
                                     : stage.update().healthy_deadline_ns());
        owing.insert(owing.end(), stages_.extract(key));
      }
      if (!stalls || changes_left_ <= 0) continue;
      Stall& stall = *due.expiries.add_stalls();
      stall.set_deployment_id(deployment->id());
      stall.set_group(stage.name());
      stall.set_progress_index(stage.progress_index());
      changes_left_ -= kChangesOfStall;
    }
  }
  stages_ = std::move(owing);
}

void JobTimers::FindRipe(const JobTables& tables, Instant now, int64_t wall_ms,
                         Due& due) {
  std::erase_if(delayed_, [&tables](const auto& seen) {
    const Evaluation* evaluation = tables.FindEvaluation(seen.first);
    return evaluation == nullptr || !IsOpen(*evaluation);
  });
  for (const Evaluation* evaluation : tables.index().delayed) {
    const int64_t until_ms = evaluation->wait_until_unix_ms();
    if (wall_ms >= until_ms ||
        AgeOf(delayed_, evaluation->id(), now).milliseconds() >=
            until_ms - evaluation->create_unix_ms()) {
      due.evaluations.push_back(evaluation->id());
    }
  }
}

}  // namespace jaco::jobs
