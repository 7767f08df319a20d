#include "jaco/agent/alloc_table.h"

#include <algorithm>
#include <set>
#include <utility>

#include "jaco/agent/env/task_networks.h"
#include "jaco/base/uuid.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/limits.h"

namespace jaco::agent {
namespace {

// The size at which the agent stops adding reports to one call.
constexpr size_t kReportBytesPerCall = 256 << 10;
constexpr int kReportsPerCall = jobs::kChangesPerCommand / 4;

// Returns true if the assignment is well formed. Its ID and task names are used
// as file names, so they must be safe.
bool IsUsable(const jobs::Assignment& assignment) {
  if (!IsUuid(assignment.id()) || assignment.job().groups_size() != 1) {
    return false;
  }
  for (const jobs::DiskSource& source : assignment.disk_sources()) {
    if (!IsUuid(source.allocation_id())) return false;
  }
  for (const jobs::Predecessor& one : assignment.predecessors()) {
    if (!IsUuid(one.allocation_id())) return false;
  }
  const auto& tasks = assignment.job().groups(0).tasks();
  return !tasks.empty() &&
         std::all_of(tasks.begin(), tasks.end(), [](const jobs::Task& task) {
           const std::string& name = task.name();
           return !name.empty() && name != "." && name != ".." &&
                  name.find('/') == name.npos;
         });
}

}  // namespace

uint64_t AllocTable::NextRevision() {
  return context_.identity.start_count() << 32 | ++revisions_;
}

void AllocTable::MarkChanged(Entry& entry) {
  entry.revision = NextRevision();
  entry.unreported = true;
  has_updates_();
}

AllocTable::Entry& AllocTable::Add(const std::string& id) {
  Entry& entry = entries_[id];
  entry.revision = NextRevision();
  entry.runner = std::make_unique<AllocRunner>(
      context_, [this, &entry] { MarkChanged(entry); });
  return entry;
}

void AllocTable::Restore(std::vector<AllocationRecord> records) {
  std::set<std::string> unfinished;
  for (const AllocationRecord& record : records) {
    if (!AreAllDead(record)) unfinished.insert(record.assignment().id());
  }
  context_.outside.networks->Sweep(std::move(unfinished));
  for (AllocationRecord& record : records) {
    Entry& entry = Add(record.assignment().id());
    entry.runner->Restore(std::move(record));
  }
}

void AllocTable::Describe(jobs::Poll* poll) const {
  for (const auto& [id, entry] : entries_) {
    if (entry.listed) poll->add_marks(entry.runner->assignment().mark());
    if (IsCollectable(entry)) poll->add_ended(id);
    // No task can start while records cannot be saved, so refuse new tasks.
    // Otherwise this node would always be the emptiest, and would attract more
    // and more allocations.
    if (entry.runner->is_unsaved())
      jobs::WithdrawDrivers(poll->mutable_facts());
  }
  DescribeReplicas(poll);
  // The servers list only durable replicas for a node that is down.
  poll->set_empty(is_down_ ? !HasUnlistedTasks() : IsEmpty());
}

void AllocTable::Take(jobs::Work& work, Instant asked) {
  if (!work.unchanged()) TakeList(work);
  const bool was_down = std::exchange(is_down_, work.down_index() != 0);
  for (auto& [id, entry] : entries_) {
    // The servers have ignored the replica's reports while the node was down.
    if (was_down && !is_down_ && entry.listed) MarkChanged(entry);
    if (!entry.listed) entry.runner->Abandon();
    entry.runner->SaveAgain();
  }
  // The servers assume that the names and ports of unlisted tasks are free, so
  // start nothing new while such tasks run.
  const bool has_strays = HasUnlistedTasks();
  for (auto& [id, entry] : entries_) {
    if (!entry.listed || (has_strays && !entry.runner->is_confirmed()))
      continue;
    entry.runner->Confirm(asked);
  }
  CollectGarbage(work);
}

void AllocTable::TakeList(jobs::Work& work) {
  const std::set<std::string> kept = KeptReplicas();
  for (jobs::Assignment& assignment : *work.mutable_assignments()) {
    if (!IsUsable(assignment)) continue;
    AddForgottenPredecessors(kept, assignment);
    AllocRunner* runner = Find(assignment.id());
    if (runner == nullptr) runner = Add(assignment.id()).runner.get();
    runner->Assign(std::move(assignment));
  }
  for (auto& [id, entry] : entries_) entry.listed = false;
  for (const jobs::Listed& listed : work.listed()) {
    const auto entry = entries_.find(listed.id());
    if (entry == entries_.end()) continue;
    entry->second.listed = true;
    if (listed.report_revision() >= entry->second.revision) continue;
    entry->second.unreported = true;
    has_updates_();
  }
}

void AllocTable::AbandonAll() {
  for (auto& [id, entry] : entries_) {
    entry.listed = false;
    entry.runner->Abandon();
  }
}

void AllocTable::OnFacts() {
  for (auto& [id, entry] : entries_) entry.runner->OnFacts();
}

void AllocTable::OnView() {
  for (auto& [id, entry] : entries_) entry.runner->OnView();
}

jobs::Reports AllocTable::NextReports() const {
  jobs::Reports reports;
  size_t bytes = 0;
  for (const auto& [id, entry] : entries_) {
    if (!entry.unreported) continue;
    jobs::Report& report = *reports.add_reports();
    report = entry.runner->MakeReport();
    report.set_revision(entry.revision);
    bytes += report.ByteSizeLong();
    if (bytes >= kReportBytesPerCall) break;
    if (reports.reports_size() == kReportsPerCall) break;
  }
  return reports;
}

void AllocTable::OnReported(const jobs::Reports& reports) {
  for (const jobs::Report& report : reports.reports()) {
    const auto entry = entries_.find(report.id());
    if (entry != entries_.end() &&
        entry->second.revision == report.revision()) {
      entry->second.unreported = false;
    }
  }
}

jobs::InputNames AllocTable::WantedInputs() const {
  jobs::InputNames names;
  for (const auto& [id, entry] : entries_)
    names.merge(entry.runner->WantedInputs());
  return names;
}

void AllocTable::OnInputs(const jobs::InputNames& changed) {
  for (auto& [id, entry] : entries_) {
    const jobs::InputNames wanted = entry.runner->WantedInputs();
    if (std::any_of(wanted.begin(), wanted.end(), [&changed](const auto& name) {
          return changed.contains(name);
        })) {
      entry.runner->OnInputs();
    }
  }
}

AllocRunner* AllocTable::Find(const std::string& id) {
  const auto entry = entries_.find(id);
  return entry == entries_.end() ? nullptr : entry->second.runner.get();
}

bool AllocTable::IsEmpty() const {
  return std::all_of(entries_.begin(), entries_.end(), [](const auto& entry) {
    return entry.second.runner->IsOver();
  });
}

bool AllocTable::HasUnlistedTasks() const {
  return std::any_of(entries_.begin(), entries_.end(), [](const auto& entry) {
    return !entry.second.listed && !entry.second.runner->IsOver();
  });
}

std::optional<Duration> AllocTable::ShortestLease() const {
  std::optional<Duration> shortest;
  for (const auto& [id, entry] : entries_) {
    const Duration lease = entry.runner->stop_after();
    if (lease == Duration() || entry.runner->IsOver()) continue;
    shortest = std::min(shortest.value_or(lease), lease);
  }
  return shortest;
}

}  // namespace jaco::agent
