#include "jaco/jobs/service/job_waiters.h"

#include <algorithm>
#include <optional>
#include <vector>

#include "absl/strings/match.h"
#include "jaco/jobs/service/job_log.h"

namespace jaco::jobs {
namespace {

using Kind = JobTopic::Kind;

template <typename Row>
bool IsRowOf(absl::string_view key) {
  return absl::StartsWith(key, fsm::RowTraits<Row>::kPrefix);
}

// Versions and the scheduler configuration count as changes to jobs.
Kind KindOf(absl::string_view key) {
  if (IsRowOf<Allocation>(key)) return Kind::kAllocation;
  if (IsRowOf<Evaluation>(key)) return Kind::kEvaluation;
  if (IsRowOf<Deployment>(key)) return Kind::kDeployment;
  return IsRowOf<Host>(key) ? Kind::kHost : Kind::kJob;
}

// Returns `found`. If the row has been deleted, parses its last value into
// `gone` and returns that.
template <typename Row>
const Row& RowOf(const Row* found, const fsm::RowChange& change,
                 std::optional<Row>& gone) {
  if (found != nullptr) return *found;
  gone.emplace().ParseFromString(
      (change.before != nullptr ? change.before : change.after)->second);
  return *gone;
}

}  // namespace

ChangedRow Describe(const JobTables& tables, const fsm::RowChange& change) {
  const std::string& key = change.key();
  ChangedRow row{
      .topic = {KindOf(key), key.substr(fsm::RowTraits<Host>::kPrefix.size())}};
  const std::string& id = row.topic.id;
  if (row.topic.kind == Kind::kHost) {
    row.host_id = id;
  } else if (IsRowOf<Volume>(key)) {
    std::optional<Volume> gone;
    row.host_id = RowOf(tables.FindVolume(id), change, gone).host_id();
  } else if (row.topic.kind == Kind::kEvaluation) {
    std::optional<Evaluation> gone;
    row.job_id = RowOf(tables.FindEvaluation(id), change, gone).job_id();
  } else if (row.topic.kind == Kind::kDeployment) {
    std::optional<Deployment> gone;
    row.job_id = RowOf(tables.FindDeployment(id), change, gone).job_id();
  } else if (row.topic.kind == Kind::kAllocation) {
    std::optional<Allocation> gone;
    const auto& allocation = RowOf(tables.FindAllocation(id), change, gone);
    row.job_id = allocation.job_id();
    row.host_id = allocation.host_id();
    row.services.assign(allocation.services().begin(),
                        allocation.services().end());
  }
  return row;
}

// Returns the log index of the last change to any row of this kind. If this
// server has seen no such change since it started, uses its applied index at
// the time of the first query.
uint64_t JobWaiters::FindOfAll(Kind kind) {
  uint64_t& changed = changed_[static_cast<size_t>(kind)];
  const uint64_t applied = node_->state().applied().value();
  if (changed == 0 || changed > applied) changed = applied;
  return changed;
}

uint64_t JobWaiters::Find(const JobTopic& topic) {
  const JobTables& tables = JobTablesOf(*node_);
  const std::string& id = topic.id;
  // Indexes start over when the server joins another cluster.
  if (deleted_ > node_->state().applied().value()) deleted_ = 0;
  // A state that was loaded at startup does not say when rows were deleted.
  deleted_ = std::max(deleted_, node_->state().taken_at().value());
  if (topic.kind == Kind::kJob) {
    if (const JobRecord* job = tables.FindJob(id)) {
      uint64_t index = std::max(
          {job->modify_index(), tables.IndexOfJob(id).changed, deleted_});
      for (const std::string& child : tables.ChildrenOf(id)) {
        index = std::max({index, tables.FindJob(child)->modify_index(),
                          tables.IndexOfJob(child).changed});
      }
      return index;
    }
  } else if (topic.kind == Kind::kEvaluation) {
    if (const Evaluation* evaluation = tables.FindEvaluation(id)) {
      return std::max(tables.IndexOfJob(evaluation->job_id()).changed,
                      deleted_);
    }
  } else if (topic.kind == Kind::kDeployment) {
    if (const Deployment* deployment = tables.FindDeployment(id)) {
      return std::max(tables.IndexOfJob(deployment->job_id()).changed,
                      deleted_);
    }
  } else if (topic.kind == Kind::kService) {
    const auto service = tables.index().service_changes.find(id);
    // A snapshot does not say when an allocation gave up the service.
    if (service != tables.index().service_changes.end())
      return std::max(service->second.second,
                      node_->state().taken_at().value());
  } else if (topic.kind == Kind::kAllocation) {
    if (const Allocation* allocation = tables.FindAllocation(id)) {
      return allocation->modify_index();
    }
  } else if (!id.empty()) {
    // The allocations of a purged node can still be listed.
    const Host* const host = tables.FindHost(id);
    uint64_t index =
        std::max(host != nullptr ? host->modify_index() : FindOfAll(topic.kind),
                 deleted_);
    for (const auto& [serial, allocation] : tables.IndexOfHost(id).all) {
      index = std::max(index, allocation->modify_index());
    }
    return index;
  }
  return FindOfAll(topic.kind);
}

// The job list includes summaries of allocations and evaluations, so their
// changes count as changes to jobs.
void JobWaiters::OnChange(raft::LogIndex index, const fsm::RowChange& change) {
  const Kind kind = KindOf(change.key());
  changed_[static_cast<size_t>(kind)] = index.value();
  if (kind != Kind::kHost) {
    changed_[static_cast<size_t>(Kind::kJob)] = index.value();
  }
  if (kind == Kind::kAllocation) {
    changed_[static_cast<size_t>(Kind::kService)] = index.value();
    if (size() > 0 && change.before != nullptr) WakeFormerOwners(index, change);
  }
  if (change.after == nullptr) deleted_ = index.value();
  // A job's summary counts its children.
  if (size() > 0 && IsRowOf<JobRecord>(change.key())) {
    std::optional<JobRecord> job;
    Wake({Kind::kJob, RowOf<JobRecord>(nullptr, change, job).parent_id()});
  }
}

void JobWaiters::WakeFormerOwners(raft::LogIndex index,
                                  const fsm::RowChange& change) {
  const JobTables& tables = JobTablesOf(*node_);
  const Allocation* const now = tables.FindAllocation(
      change.key().substr(fsm::RowTraits<Allocation>::kPrefix.size()));
  // Most changes are reports from agents, which move nothing.
  if (now != nullptr && now->order_index() != index.value() &&
      index != node_->state().taken_at()) {
    return;
  }
  Allocation before;
  before.ParseFromString(change.before->second);
  Wake({Kind::kEvaluation, before.evaluation_id()});
  Wake({Kind::kDeployment, before.deployment_id()});
  for (const std::string& name : before.services()) {
    Wake({Kind::kService, name});
  }
  if (!before.services().empty()) Wake({Kind::kService});
}

void JobWaiters::WakeAllOf(const ChangedRow& row) {
  Wake(row.topic);
  Wake({row.topic.kind});
  if (!row.host_id.empty()) Wake({Kind::kHost, row.host_id});
  for (const std::string& name : row.services) Wake({Kind::kService, name});
  if (!row.services.empty()) Wake({Kind::kService});
  if (row.job_id.empty()) return;
  Wake({Kind::kJob, row.job_id});
  Wake({Kind::kJob});
  const JobTables& tables = JobTablesOf(*node_);
  if (const JobRecord* job = tables.FindJob(row.job_id)) {
    Wake({Kind::kJob, job->parent_id()});
  }
  if (row.topic.kind != Kind::kAllocation) return;
  if (const auto* allocation = tables.FindAllocation(row.topic.id)) {
    Wake({Kind::kEvaluation, allocation->evaluation_id()});
    if (allocation->deployment_id().empty()) return;
    Wake({Kind::kDeployment, allocation->deployment_id()});
  }
}

}  // namespace jaco::jobs
