#include "jaco/jobs/service/job_metrics.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/jobs/model/job_key.h"

namespace jaco::jobs {
namespace {

constexpr size_t kSummariesMax = 2'000;

struct Summary {
  Metric::Labels labels;
  const GroupIndex* group;
  uint32_t queued;
};

uint32_t QueuedIn(const JobIndex& job, const std::string& group) {
  uint32_t queued = 0;
  for (const auto& [key, evaluation] : job.open) {
    for (const Unplaced& unplaced : evaluation->unplaced()) {
      if (unplaced.group() == group) queued = unplaced.count();
    }
  }
  return queued;
}

void CollectSummaries(const JobTables& tables, Metrics* metrics) {
  std::vector<Summary> summaries;
  size_t omitted = 0;
  for (const auto& [id, record] : tables.jobs()) {
    const Job& job = tables.FindCurrent(id)->job();
    if (summaries.size() >= kSummariesMax) {
      omitted += job.groups_size();
      continue;
    }
    for (const Group& group : job.groups()) {
      summaries.push_back({{{"job", std::string(JobIdOf(id))},
                            {"namespace", std::string(NamespaceOf(id))},
                            {"task_group", group.name()}},
                           &tables.IndexOfGroup(id, group.name()),
                           QueuedIn(tables.IndexOfJob(id), group.name())});
    }
  }
  AddGauge("jaco_job_summaries_omitted",
           "Task groups that the job_summary metrics leave out.", omitted,
           metrics);
  for (const Summary& summary : summaries) {
    AddGauge("nomad_nomad_job_summary_queued",
             "Allocations that are waiting to be placed.", summary.queued,
             metrics, summary.labels);
  }
  const std::pair<const char*, ClientStatus> statuses[] = {
      {"starting", CLIENT_STATUS_PENDING},
      {"running", CLIENT_STATUS_RUNNING},
      {"complete", CLIENT_STATUS_COMPLETE},
      {"failed", CLIENT_STATUS_FAILED},
      {"lost", CLIENT_STATUS_LOST}};
  for (const auto& [word, status] : statuses) {
    for (const Summary& summary : summaries) {
      AddGauge(absl::StrCat("nomad_nomad_job_summary_", word),
               absl::StrCat("Allocations with the status ", word,
                            " that have not been garbage-collected."),
               summary.group->by_status[status], metrics, summary.labels);
    }
  }
}

}  // namespace

void CollectJobMetrics(const JobTables& tables, Metrics* metrics) {
  std::array<size_t, 3> by_status = {};
  for (const auto& [id, record] : tables.jobs())
    ++by_status.at(static_cast<size_t>(tables.StatusOf(id)));
  AddGauge("nomad_nomad_job_status_pending",
           "Jobs that are waiting to be scheduled.", by_status[0], metrics);
  AddGauge("nomad_nomad_job_status_running", "Jobs that are running.",
           by_status[1], metrics);
  AddGauge("nomad_nomad_job_status_dead",
           "Jobs that have finished or were stopped.", by_status[2], metrics);
  const Index& index = tables.index();
  AddGauge("nomad_nomad_broker_total_ready",
           "Evaluations that are ready to be processed.", index.due.size(),
           metrics);
  AddGauge("nomad_nomad_broker_total_waiting",
           "Evaluations that are delayed until a later time.",
           index.delayed.size(), metrics);
  AddGauge("nomad_nomad_blocked_evals_total_blocked",
           "Evaluations that are blocked until capacity is available.",
           index.blocked.size(), metrics);
  const auto down = static_cast<size_t>(std::ranges::count_if(
      tables.hosts(),
      [](const auto& host) { return host.second.down_index() != 0; }));
  AddGauge("nomad_nomad_heartbeat_active",
           "Nodes whose agents are sending heartbeats.",
           tables.hosts().size() - down, metrics);
  AddGauge("jaco_hosts_down",
           "Nodes that are down because their agents missed heartbeats.", down,
           metrics);
  AddGauge("jaco_allocations",
           "Allocations that have not been garbage-collected.",
           tables.allocations().size(), metrics);
  CollectSummaries(tables, metrics);
}

}  // namespace jaco::jobs
