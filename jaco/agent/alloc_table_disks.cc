// Hands out and deletes the files of finished allocations.

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/time/time.h"
#include "jaco/agent/alloc_table.h"
#include "jaco/base/error.h"
#include "jaco/base/rare.h"
#include "jaco/jobs/model/disk_chunk.h"
#include "jaco/jobs/model/dry_run_result.h"
#include "jaco/jobs/model/mounts.h"

namespace jaco::agent {
namespace {

// How long a sticky disk is kept for a replacement that the agent does not know
// yet. This is twice the longest default reschedule delay.
constexpr Duration kStickyDiskGrace = Seconds(2 * 3600);
// Logs stay readable for this long, unless the usage is at least critical.
constexpr Duration kLogGrace = Seconds(60);
constexpr uint32_t kCriticalPercent = 90;

// Each task takes over its predecessors' files before it starts.
bool HasStartedAllTasks(const AllocRunner& runner) {
  return absl::c_all_of(
      runner.assignment().job().groups(0).tasks(), [&](const jobs::Task& task) {
        const jobs::TaskState* state = runner.FindTask(task.name());
        return state != nullptr && state->start_unix_ms() != 0;
      });
}

bool AreOfOneReplica(const jobs::Assignment& a, const jobs::Assignment& b) {
  return a.hostname() == b.hostname() && a.job().id() == b.job().id() &&
         a.job().groups(0).name() == b.job().groups(0).name();
}

// Names something that `next` must not write before `previous` has stopped, or
// returns an empty string. Jobs may share paths of the node on purpose.
std::string PlaceHandedOver(const jobs::Assignment& previous,
                            const jobs::Assignment& next) {
  for (const jobs::VolumeBinding& wanted : next.volumes()) {
    if (wanted.read_only() || wanted.mount_source().empty()) continue;
    for (const jobs::VolumeBinding& held : previous.volumes()) {
      if (!held.read_only() && held.id() == wanted.id())
        return "volume " + wanted.name();
    }
  }
  // The job of an assignment has only the allocation's group.
  const jobs::Group& from = previous.job().groups(0);
  const jobs::Group& to = next.job().groups(0);
  if (previous.job().id() != next.job().id() || from.name() == to.name())
    return "";
  std::set<std::string> given_up = jobs::WrittenDataPaths(from);
  for (const jobs::Assignment::SharedPath& kept : next.shared_paths()) {
    if (kept.group() == from.name()) given_up.erase(kept.path());
  }
  for (const std::string& path : jobs::WrittenDataPaths(to)) {
    if (jobs::HasOverlap(given_up, path)) return "a path of the node";
  }
  return "";
}

}  // namespace

int64_t AllocTable::WallMs() const {
  return absl::ToUnixMillis(context_.outside.clock->WallNow());
}

// A record that cannot be saved must not keep a full disk from being freed.
bool AllocTable::IsCollectable(const Entry& entry) {
  const AllocRunner& runner = *entry.runner;
  return !entry.listed && !entry.unreported && !entry.exporting &&
         !entry.discarding && runner.IsOver() &&
         (!runner.is_saving() || runner.is_unsaved());
}

bool AllocTable::IsAwaited(const std::string& id) const {
  for (const auto& [other, entry] : entries_) {
    if (entry.runner->IsOver()) continue;
    for (const auto& one : entry.runner->assignment().predecessors()) {
      if (one.allocation_id() == id && !HasStartedAllTasks(*entry.runner))
        return true;
    }
    if (!entry.runner->AwaitsDisk()) continue;
    for (const auto& source : entry.runner->assignment().disk_sources()) {
      if (source.allocation_id() == id) return true;
    }
  }
  return false;
}

// Returns the allocations that may have the files of a durable replica. Only
// the servers can release them, by purging them.
std::set<std::string> AllocTable::KeptReplicas() const {
  std::set<std::string> kept, superseded;
  for (const auto& [id, entry] : entries_) {
    const jobs::Assignment& assignment = entry.runner->assignment();
    if (!assignment.job().groups(0).durable()) continue;
    kept.insert(id);
    auto& ids = HasStartedAllTasks(*entry.runner) ? superseded : kept;
    for (const auto& one : assignment.predecessors())
      ids.insert(one.allocation_id());
  }
  for (const std::string& id : superseded) kept.erase(id);
  return kept;
}

void AllocTable::DescribeReplicas(jobs::Poll* poll) const {
  if (poll->ended().empty()) return;
  const std::set<std::string> kept = KeptReplicas();
  std::set<std::string> running;  // These replicas have their containers.
  for (const auto& [id, entry] : entries_) {
    const std::string& name = entry.runner->assignment().hostname();
    if (!name.empty() && !entry.runner->IsOver() &&
        HasStartedAllTasks(*entry.runner))
      running.insert(name);
  }
  for (const std::string& id : poll->ended()) {
    const jobs::Assignment& assignment = entries_.at(id).runner->assignment();
    if (!kept.contains(id) || assignment.hostname().empty() ||
        running.contains(assignment.hostname()))
      continue;
    jobs::Poll::Replica& replica = *poll->add_replicas();
    replica.set_allocation_id(id);
    replica.set_hostname(assignment.hostname());
    replica.set_version_index(assignment.version_index());
  }
}

// Restored servers may name a predecessor that has passed its containers on.
// An allocation that has run gets no more, or it would supersede its successor.
void AllocTable::AddForgottenPredecessors(const std::set<std::string>& kept,
                                          jobs::Assignment& assignment) const {
  if (assignment.predecessors().empty() || assignment.has_run()) return;
  if (const auto own = entries_.find(assignment.id());
      own != entries_.end() &&
      (own->second.runner->IsOver() || HasStartedAllTasks(*own->second.runner)))
    return;
  std::set<std::string> named = {assignment.id()};
  for (const auto& one : assignment.predecessors())
    named.insert(one.allocation_id());
  const uint64_t oldest = assignment.predecessors(0).job_create_index();
  const bool keeps_containers =
      absl::c_any_of(assignment.predecessors(),
                     [](const auto& one) { return one.same_tasks(); });
  for (const auto& [id, entry] : entries_) {
    const jobs::Assignment& other = entry.runner->assignment();
    if (!AreOfOneReplica(assignment, other) || other.version_index() < oldest ||
        !kept.contains(id) || named.contains(id))
      continue;
    const jobs::Group& group = other.job().groups(0);
    jobs::Predecessor& added = *assignment.add_predecessors();
    added.set_allocation_id(id);
    added.set_same_tasks(
        keeps_containers &&
        jobs::HasSameContainers(other.job(), assignment.job(), group.name()));
    for (const jobs::Task& task : group.tasks())
      added.add_tasks()->set_name(task.name());
  }
}

// Returns the allocations whose files may be deleted, oldest first.
std::vector<std::string> AllocTable::Garbage() const {
  std::set<std::string> taken_over;
  for (const auto& [id, entry] : entries_) {
    if (entry.runner->AwaitsDisk()) continue;
    for (const auto& source : entry.runner->assignment().disk_sources()) {
      taken_over.insert(source.allocation_id());
    }
  }
  const std::set<std::string> kept = KeptReplicas();
  std::set<std::pair<int64_t, std::string>> ended;
  for (const auto& [id, entry] : entries_) {
    if (!IsCollectable(entry) || kept.contains(id)) continue;
    const jobs::Group& group = entry.runner->assignment().job().groups(0);
    const int64_t used_ms =
        std::max(entry.runner->ended_unix_ms(), entry.exported_unix_ms);
    if ((group.sticky_disk() || group.migrate_disk()) &&
        !taken_over.contains(id) &&
        WallMs() - used_ms < kStickyDiskGrace.milliseconds()) {
      continue;
    }
    if (!IsAwaited(id)) ended.emplace(used_ms, id);
  }
  std::vector<std::string> ids;
  ids.reserve(ended.size());
  for (const auto& [time, id] : ended) ids.push_back(id);
  return ids;
}

void AllocTable::CollectGarbage(const jobs::Work& work) {
  for (const std::string& id : work.purged()) {
    const auto entry = entries_.find(id);
    if (entry != entries_.end() && IsCollectable(entry->second) &&
        !IsAwaited(id)) {
      Remove(id);
    }
  }
  const std::vector<std::string> garbage = Garbage();
  for (size_t i = 0; i + context_.options.ended_kept < garbage.size(); ++i) {
    Remove(garbage[i]);
  }
  if (!garbage.empty()) RelieveDisk();
}

// Deletes the oldest allocation if the disk is too full. Each deletion is
// followed by another measurement.
void AllocTable::RelieveDisk() {
  if (removals_ > 0 || std::exchange(measuring_, true)) return;
  context_.outside.storage->Usage(
      [this](const absl::StatusOr<DiskUsage>& usage) {
        measuring_ = false;
        if (!usage.ok() ||
            (usage->bytes_percent <= context_.options.gc_disk_percent &&
             usage->inodes_percent <= context_.options.gc_inode_percent)) {
          return;
        }
        const std::vector<std::string> garbage = Garbage();
        if (garbage.empty()) return;
        const int64_t age_ms = WallMs() - Find(garbage[0])->ended_unix_ms();
        if (age_ms < kLogGrace.milliseconds() &&
            std::max(usage->bytes_percent, usage->inodes_percent) <
                kCriticalPercent) {
          return;
        }
        JACO_RARE("agent: a full disk evicts a finished allocation");
        Remove(garbage[0]);
      });
}

// The record is emptied first. Otherwise, after a crash, the agent would serve
// what is left of the logs and the disk as if it were complete. A failure to
// empty the record must not keep a full disk from being freed.
void AllocTable::Remove(const std::string& id) {
  entries_.at(id).discarding = true;
  ++removals_;
  context_.files.Discard(id, [this, id](const absl::Status& /*emptied*/) {
    --removals_;
    Entry& entry = entries_.at(id);
    entry.discarding = false;
    if (IsCollectable(entry) && !IsAwaited(id)) DeleteFiles(id);
  });
}

// The record is deleted last, so that no task files are left without a record.
void AllocTable::DeleteFiles(const std::string& id) {
  entries_.erase(id);
  ++removals_;
  context_.outside.processes->Remove(id, [this, id] {
    --removals_;
    if (!entries_.contains(id)) context_.files.Remove(id);
    RelieveDisk();
  });
}

bool AllocTable::UsesVolume(const std::string& id) const {
  return absl::c_any_of(entries_, [&](const auto& entry) {
    const AllocRunner& runner = *entry.second.runner;
    return !runner.IsOver() &&
           absl::c_any_of(runner.assignment().volumes(),
                          [&](const auto& one) { return one.id() == id; });
  });
}

std::optional<PreviousWriter> AllocTable::FindPreviousWriter(
    const jobs::Assignment& next) const {
  for (const auto& [id, entry] : entries_) {
    const AllocRunner& runner = *entry.runner;
    if (!runner.is_stopping() || runner.IsOver()) continue;
    std::string place = PlaceHandedOver(runner.assignment(), next);
    if (!place.empty()) return PreviousWriter{id, std::move(place)};
  }
  return std::nullopt;
}

void AllocTable::ExportDisk(const std::string& id, const jobs::DiskRead& read,
                            TaskStorage::Result<DiskChunk> done) {
  Entry& entry = entries_.at(id);
  if (!entry.runner->IsOver() || entry.exporting) {
    return done(MakeError(ErrorCode::kConflict,
                          entry.exporting ? "its disk is still being archived"
                                          : "its tasks are still running"));
  }
  entry.exporting = true;
  context_.outside.storage->Export(
      id, TaskNamesOf(entry.runner->assignment()), read.offset(),
      std::min(read.bytes_max(), jobs::kDiskChunkBytesMax),
      [this, &entry,
       done = std::move(done)](absl::StatusOr<DiskChunk> chunk) mutable {
        entry.exporting = false;
        entry.exported_unix_ms = WallMs();
        if (chunk.ok()) return done(std::move(chunk));
        done(MakeError(absl::IsNotFound(chunk.status()) ? ErrorCode::kNotFound
                                                        : ErrorCode::kConflict,
                       chunk.status().message()));
      });
}

}  // namespace jaco::agent
