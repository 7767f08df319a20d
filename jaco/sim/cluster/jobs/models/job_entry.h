// A committed job command, as the reference models see it.

#ifndef JACO_SIM_CLUSTER_JOBS_MODELS_JOB_ENTRY_H_
#define JACO_SIM_CLUSTER_JOBS_MODELS_JOB_ENTRY_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "google/protobuf/util/message_differencer.h"
#include "jaco/jobs/model/command.pb.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/rows.pb.h"
#include "jaco/jobs/state/job_tables.h"

namespace jaco::sim {

struct JobEntry {
  const jobs::JobTables& before;
  const jobs::JobTables& after;
  jobs::Command command;
  uint64_t index = 0;
  uint64_t term = 0;
  int64_t unix_ms = 0;  // By the clock of the leader.
  absl::Status status = {};
  jobs::Outcome outcome = {};
  bool changed_rows = false;
};

// Returns true for commands that the leader proposes on its own. It computes
// each of them after it has applied the previous one.
inline bool IsLeaderCommand(const jobs::Command& command) {
  return command.has_plans() || command.has_expiries() ||
         command.has_garbage() || command.has_launch();
}

// Returns the index of the oldest version whose successes count for the group.
inline uint64_t UnchangedSince(const jobs::JobVersion& version,
                               const std::string& group) {
  for (int i = 0; i < version.unchanged_since_size(); ++i) {
    if (version.job().groups(i).name() == group)
      return version.unchanged_since(i);
  }
  return version.index();
}

// The models use these in place of the predicates of the code that they check.
inline bool IsUnfinished(const jobs::Allocation& one) {
  return one.status() == jobs::CLIENT_STATUS_PENDING ||
         one.status() == jobs::CLIENT_STATUS_RUNNING;
}
inline bool ShouldRun(const jobs::Allocation& one) {
  return IsUnfinished(one) && one.stop() == jobs::STOP_REASON_NONE;
}
inline bool SucceededFor(const jobs::Allocation& one,
                         const jobs::JobVersion& version) {
  return one.succeeded() &&
         one.version_index() >= UnchangedSince(version, one.group());
}
inline bool IsInProgress(const jobs::Deployment* one) {
  return one != nullptr && (one->status() == jobs::DEPLOYMENT_STATUS_RUNNING ||
                            one->status() == jobs::DEPLOYMENT_STATUS_PAUSED);
}
inline bool HasUnpromotedCanaries(const jobs::GroupDeployment& group) {
  return group.desired_canaries() > 0 && !group.promoted();
}
inline bool LacksHealthyAllocations(const jobs::GroupDeployment& group) {
  return HasUnpromotedCanaries(group)
             ? group.healthy_canaries() < group.desired_canaries()
             : group.healthy() <
                   group.desired_total() + group.healthy_canaries();
}

// Returns false if the plan must be ignored, because its job or its evaluation
// has moved on.
inline bool PlanApplies(const JobEntry& entry, const jobs::Plan& plan) {
  const jobs::Evaluation* evaluation =
      entry.before.FindEvaluation(plan.evaluation_id());
  const jobs::JobVersion* current = entry.before.FindCurrent(plan.job_id());
  return evaluation != nullptr &&
         evaluation->status() <= jobs::EVALUATION_STATUS_BLOCKED &&
         plan.version_index() == (current == nullptr ? 0 : current->index());
}

// Returns true if the entry has created the allocation.
inline bool WasPlaced(const JobEntry& entry, const std::string& id) {
  const jobs::Allocation* one = entry.after.FindAllocation(id);
  return one != nullptr && one->create_index() == entry.index;
}

// Returns true if an allocation on the node has finished in the entry.
inline bool FinishedAnyOn(const JobEntry& entry, const std::string& host_id) {
  for (const auto& [serial, one] :
       entry.before.IndexOfHost(host_id).unfinished) {
    const jobs::Allocation* after = entry.after.FindAllocation(one->id());
    if (after == nullptr || !IsUnfinished(*after)) return true;
  }
  return false;
}

template <typename Row>
void MarkModified(const JobEntry& entry, Row& row) {
  row.set_modify_index(entry.index);
  row.set_modify_unix_ms(entry.unix_ms);
}

template <typename Row>
void MarkCreated(const JobEntry& entry, Row& row) {
  row.set_create_index(entry.index);
  row.set_create_unix_ms(entry.unix_ms);
  MarkModified(entry, row);
}

// Returns the name and the ID, by which evidence is found.
inline std::string AllocationLabel(const jobs::Allocation& one) {
  return absl::StrCat(jobs::NameOf(one), " (", one.id(), ")");
}

// Returns the fields that differ as "expected -> actual", or an empty string.
inline std::string FieldDifferences(const google::protobuf::Message& expected,
                                    const google::protobuf::Message& actual) {
  std::string text;
  if (expected.SerializeAsString() == actual.SerializeAsString()) return text;
  {
    google::protobuf::util::MessageDifferencer differencer;
    differencer.ReportDifferencesToString(&text);
    differencer.Compare(expected, actual);
  }
  return "expected -> actual: " +
         absl::StrReplaceAll(text.substr(0, 600), {{"\n", "; "}});
}

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_MODELS_JOB_ENTRY_H_
