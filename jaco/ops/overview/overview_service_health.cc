// Gathers the health of jobs and resources for the overview and the metrics.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <iterator>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "jaco/fsm/feature.h"
#include "jaco/jobs/certificates/ingress_state.h"
#include "jaco/jobs/health/network_health.h"
#include "jaco/jobs/health/schedule_health.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/service/jobs.h"
#include "jaco/jobs/service/launcher.h"
#include "jaco/ops/overview/access_notes.h"
#include "jaco/ops/overview/authority_problems.h"
#include "jaco/ops/overview/overview_service.h"
#include "jaco/ops/overview/resource_problems.h"
#include "jaco/ops/overview/volume_problems.h"
#include "jaco/ops/overview/zone_problems.h"

namespace jaco::server {
namespace {

int64_t LastRestoreTime(const std::deque<fsm::AuditEvent>& audit) {
  const auto last = std::find_if(audit.rbegin(), audit.rend(), jobs::IsRestore);
  return last == audit.rend() ? 0 : last->time_unix_ms();
}

void AddIfAny(std::optional<Problem> problem, std::vector<Problem>& problems) {
  if (problem) problems.push_back(*std::move(problem));
}

// A node orders one certificate at a time, so the others may wait for this.
int64_t LastFirstOrderTime(const jobs::IngressState& state) {
  int64_t unix_ms = 0;
  for (const auto& [domain, order] : state.orders().rows()) {
    if (order.failures() == 0) unix_ms = std::max(unix_ms, order.unix_ms());
  }
  return unix_ms;
}

void AddCertificateProblems(const Node& node, const jobs::JobTables& tables,
                            jobs::HttpsDomains domains,
                            std::vector<Problem>& problems) {
  const auto& state = node.state().Get<jobs::IngressState>();
  std::optional<int64_t> busy_ms;
  for (auto& [domain, use] : domains) {
    const ingress::Certificate* const certificate =
        state.CertificateFor(domain);
    if (certificate == nullptr && !busy_ms) busy_ms = LastFirstOrderTime(state);
    use.since_unix_ms = std::max(
        busy_ms.value_or(0), tables.FindCurrent(use.job_id)->submit_unix_ms());
    AddIfAny(
        IngressProblem(domain, use, certificate, state.orders().Find(domain),
                       node.env().clock->WallNow()),
        problems);
  }
}

// Adds one series for each distinct set of labels.
void AddProblemGauges(const char* name, const char* help,
                      const std::vector<Problem>& problems, Metrics* metrics) {
  std::set<Metric::Labels> series;
  for (const Problem& problem : problems) {
    if (problem.severity == Problem::Severity::kNote) continue;
    Metric::Labels labels = {
        {"code", problem.code},
        {"level", std::string(SeverityName(problem.severity))},
        {"job", problem.job},
        {"namespace", problem.name_space},
        {"subject", problem.subject},
        {"path", problem.link}};
    std::erase_if(labels, [](const auto& one) { return one.second.empty(); });
    series.insert(std::move(labels));
  }
  for (const Metric::Labels& labels : series)
    AddGauge(name, help, 1, metrics, labels);
}

void CollectJobHealth(const jobs::HealthSummary& summary, Metrics* metrics) {
  Metrics desired;
  for (const auto& [key, name, count] : summary.services) {
    const Metric::Labels labels = {
        {"job", std::string(jobs::JobIdOf(key))},
        {"namespace", std::string(jobs::NamespaceOf(key))},
        {"service", name}};
    AddGauge("jaco_service_instances_healthy",
             "Instances of the service that run and pass their checks.",
             count.healthy, metrics, labels);
    AddGauge("jaco_service_instances_desired",
             "Instances that the service should have.", count.desired, &desired,
             labels);
  }
  std::ranges::move(desired, std::back_inserter(*metrics));
  for (size_t i = 0; i < summary.by_health.size(); ++i) {
    AddGauge(
        "jaco_jobs", "Jobs by health, not counting child jobs.",
        summary.by_health[i], metrics,
        {{"health", std::string(HealthName(static_cast<jobs::Health>(i)))}});
  }
  AddProblemGauges("jaco_job_problem", "1 while the job has the problem.",
                   summary.problems, metrics);
  AddGauge("jaco_job_problems_omitted",
           "Problems that jaco_job_problem leaves out.",
           summary.omitted_problems, metrics);
  AddGauge("jaco_services_omitted",
           "Services that the service_instances metrics leave out.",
           summary.omitted_services, metrics);
}

}  // namespace

jobs::JobHealth OverviewService::HealthOf(
    const jobs::JobRecord& job, std::vector<jobs::ReplicaHealth>* replicas) {
  const jobs::JobTables& tables = parts_.job_service->tables();
  const int64_t now = absl::ToUnixMillis(parts_.node->env().clock->WallNow());
  jobs::JobHealth health = replicas == nullptr
                               ? job_health_.cache().Assess(tables, job, now)
                               : jobs::AssessJob(tables, job, now, replicas);
  jobs::AddScheduleProblems(tables, job, *parts_.node->env().clock, health);
  if (!tables.index().publishing.contains(job.id())) return health;
  std::vector<Problem> problems;
  AddCertificateProblems(
      *parts_.node, tables,
      jobs::HttpsDomainsOf(tables.FindCurrent(job.id())->job()), problems);
  for (Problem& problem : problems) {
    const bool is_broken = problem.severity == Problem::Severity::kBroken;
    if (health.health != jobs::Health::kFailing)
      health.health =
          is_broken ? jobs::Health::kFailing : jobs::Health::kDegraded;
    health.problems.insert(
        is_broken ? health.problems.begin() : health.problems.end(),
        std::move(problem));
  }
  return health;
}

std::vector<Problem> OverviewService::LocalProblems() const {
  const Node& node = *parts_.node;
  if (node.raft() == nullptr) return {};
  const absl::Time now = node.env().clock->WallNow();
  const std::string name = node.NameOf(node.raft()->id());
  const auto& browser = parts_.daemon->browser();
  std::vector<Problem> problems;
  AddIfAny(BackupProblem(name, parts_.daemon->backup(), now), problems);
  AddIfAny(BrowserCertificateProblem(name, browser.expiry, browser.error, now),
           problems);
  if (node.HasCaughtUp() && !node.state().Has(fsm::Feature::kZones)) {
    AddIfAny(
        PendingZoneProblem(name, parts_.zone->name(), node.options().non_voter),
        problems);
  }
  AddIfAny(AuthoritySettingProblem(node), problems);
  if (parts_.keys->cannot_flush()) {
    problems.push_back(
        {Problem::Severity::kBroken, "keys_disk_full",
         "the key store of " + name + " lacks the disk space for its changes",
         "free or add disk space on " + name + "; never delete jacod's files"});
  } else if (parts_.keys->has_partial_revision()) {
    problems.push_back(
        {Problem::Severity::kWarning, "keys_busy",
         name + " is applying a large change, and its requests for keys wait",
         "wait until it has finished"});
  }
  for (const jobs::FullDisk& disk : parts_.job_service->KnownFullDisks())
    AddIfAny(VolumeProblem(parts_.job_service->tables(), disk), problems);
  return problems;
}

void OverviewService::AddNodeAndIngressProblems(
    std::vector<Problem>& problems) const {
  const jobs::JobTables& tables = parts_.job_service->tables();
  std::optional<int64_t> restore_ms;  // Finding it parses the audit log.
  for (const auto& [id, host] : tables.hosts()) {
    AddIfAny(DrainedNodeProblem(tables, host), problems);
    if (jobs::IsReady(host)) continue;
    if (!restore_ms) restore_ms = LastRestoreTime(parts_.node->state().audit());
    AddIfAny(NodeProblem(host, *restore_ms), problems);
  }
  std::ranges::move(jobs::NetworkProblemsOfNodes(tables),
                    std::back_inserter(problems));
  std::ranges::move(AccessNotes(parts_.node->state()),
                    std::back_inserter(problems));
  std::ranges::move(AuthorityProblems(*parts_.node, *parts_.regions),
                    std::back_inserter(problems));
  AddCertificateProblems(*parts_.node, tables, jobs::HttpsDomainsOf(tables),
                         problems);
}

void OverviewService::FillWorkloads(const jobs::HealthSummary& summary,
                                    ClusterView& view) const {
  const jobs::JobTables& tables = parts_.job_service->tables();
  view.jobs = tables.jobs().size();
  view.hosts = tables.hosts().size();
  AddNodeAndIngressProblems(view.workload_problems);
  if (!tables.hosts().empty()) {
    AddIfAny(RestoreProblem(LastRestoreTime(parts_.node->state().audit()),
                            parts_.node->env().clock->WallNow()),
             view.workload_problems);
  }
  view.workload_problems.insert(view.workload_problems.end(),
                                summary.problems.begin(),
                                summary.problems.end());
  VolumeSafety safety = AssessVolumeSafety(
      tables, absl::ToUnixMillis(parts_.node->env().clock->WallNow()));
  std::ranges::move(safety.problems,
                    std::back_inserter(view.workload_problems));
  view.omitted_problems = summary.omitted_problems + safety.omitted_problems;
}

// Only the leader reports what is replicated, so that each alert fires once.
void OverviewService::CollectHealth(Metrics* metrics) {
  std::vector<Problem> problems = LocalProblems();
  if (parts_.node->raft()->leader() == parts_.node->raft()->id()) {
    AddNodeAndIngressProblems(problems);
    const jobs::JobTables& tables = parts_.job_service->tables();
    VolumeSafety safety = AssessVolumeSafety(
        tables, absl::ToUnixMillis(parts_.node->env().clock->WallNow()));
    CollectVolumeSafety(tables, safety, metrics);
    std::ranges::move(safety.problems, std::back_inserter(problems));
    if (const jobs::HealthSummary* summary = job_health_.Read())
      CollectJobHealth(*summary, metrics);
  }
  AddProblemGauges(
      "jaco_problem",
      "1 while a node, volume, certificate or backup has the problem.",
      problems, metrics);
}

}  // namespace jaco::server
