#include "jaco/compose/cli/services/service_jobs.h"

#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "jaco/cli/command_words.h"
#include "jaco/compose/cli/binds/bind_mount.h"
#include "jaco/compose/cli/deployed_job.h"
#include "jaco/compose/cli/stack_update.h"
#include "jaco/compose/mesh/bind_sources.h"
#include "jaco/jobs/cli/output/command_monitor.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/service_labels.h"
#include "jaco/net/api/query.h"

namespace jaco::compose::cli {
namespace {

// Copies what a container of the service needs, but nothing that would make it
// answer for the service.
void CopyForOneRun(const jobs::Group& service, jobs::Group& group) {
  group.set_name(service.name());
  group.set_count(1);
  group.set_disk_mb(service.disk_mb());
  *group.mutable_constraints() = service.constraints();
  *group.mutable_affinities() = service.affinities();
  *group.mutable_volumes() = service.volumes();
  if (service.has_network()) {
    jobs::Network& network = *group.mutable_network() = service.network();
    if (network.hostname() == service.name()) network.clear_hostname();
    for (jobs::MeshNetwork& mesh : *network.mutable_meshes())
      mesh.clear_aliases();
  }
  jobs::Task& task = *group.add_tasks() = service.tasks(0);
  task.mutable_restart()->set_attempts(0);
  task.mutable_restart()->set_waits(false);
  *group.mutable_restart() = task.restart();
  group.mutable_reschedule();  // A failed run is not repeated.
  // A later revision may remove the secrets that this one names.
  for (jobs::Template& file : *task.mutable_templates()) file.set_once(true);
  task.clear_actions();
  jobs::Container& container = *task.mutable_container();
  container.clear_labels();
  if (container.image_user().empty()) container.set_image_user("root");
}

jobs::Job BatchJobOfService(const jobs::Job& stack, const jobs::Group& service,
                            const std::string& suffix) {
  jobs::Job job;
  job.set_id(stack.id() + suffix);
  job.set_name(job.id());
  job.set_type(jobs::JOB_TYPE_BATCH);
  job.set_priority(stack.priority());
  job.set_node_pool(stack.node_pool());
  *job.mutable_datacenters() = stack.datacenters();
  jobs::SetValue(jobs::kStackMeta, stack.id(), job.mutable_meta());
  jobs::SetValue(kServiceMeta, service.name(), job.mutable_meta());
  CopyForOneRun(service, *job.add_groups());
  return job;
}

// The agent treats an inner volume without a mount like a VOLUME of the image,
// which lasts only as long as the allocation.
void RenewAnonymousVolumes(const std::string& stack, jobs::Task& task) {
  jobs::Container& container = *task.mutable_container();
  const auto mounts = std::exchange(*container.mutable_mounts(), {});
  for (const jobs::Mount& mount : mounts) {
    const std::string& target = mount.target();
    if (mount.source() !=
        absl::StrCat(VolumeNameFor(stack, task.name() + target), "-",
                     kSlotVariable)) {
      *container.add_mounts() = mount;
    } else if (!absl::c_linear_search(container.inner_volumes(), target)) {
      container.add_inner_volumes(target);
    }
  }
}

std::vector<jobs::Job> ScheduleJobsOf(const jobs::Job& stack) {
  std::vector<jobs::Job> all;
  for (const jobs::Group& group : stack.groups()) {
    if (jobs::IsScheduled(group) && !jobs::IsStopped(group))
      all.push_back(ScheduleJobOf(stack, group));
  }
  return all;
}

// Stops the listed jobs, and waits for their containers.
bool EndListedJobs(jobs::cli::JobClient& client,
                   const std::vector<cmd::Json>& entries, bool purges_runs) {
  const auto send = [&](const cmd::Json& entry, absl::string_view query) {
    const auto outcome = client.Repeat(
        {"DELETE", jobs::cli::PathOf("job", entry["ID"].Text(), query)});
    return client.Read(outcome).has_value();
  };
  const auto is_active = [](const cmd::Json& entry) {
    return entry["Status"].Text() != "dead";
  };
  for (const cmd::Json& entry : entries) {
    if (!is_active(entry)) continue;
    if (!entry["Periodic"].IsTrue())
      client.session().Tell(cmd::Line("Stopping the run ", entry["ID"].Text()));
    if (!send(entry, "")) return false;
  }
  return absl::c_all_of(entries, [&](const cmd::Json& entry) {
    return (!is_active(entry) ||
            jobs::cli::FollowStop(client, entry["ID"].Text()) == 0) &&
           ((!purges_runs && !entry["Periodic"].IsTrue()) ||
            send(entry, "?purge=true"));
  });
}

}  // namespace

bool MentionsSchedule(const cmd::Json& job) {
  for (const cmd::Json& task : ServiceTasksOf(job)) {
    for (const cmd::Json& labels : task["Config"]["labels"].Items()) {
      if (!labels[jobs::kScheduleLabel].IsNull()) return true;
    }
  }
  return false;
}

jobs::Job RunJobOf(const jobs::Job& stack, const jobs::Group& group,
                   const std::string& suffix) {
  jobs::Job job = BatchJobOfService(
      stack, group, absl::StrCat("/run-", group.name(), "-", suffix));
  jobs::SetValue(jobs::kAtMostOnceMeta, "true", job.mutable_meta());
  RenewAnonymousVolumes(stack.id(), *job.mutable_groups(0)->mutable_tasks(0));
  return job;
}

jobs::Job ScheduleJobOf(const jobs::Job& stack, const jobs::Group& group) {
  jobs::Job job =
      BatchJobOfService(stack, group, jobs::kScheduleInfix + group.name());
  jobs::Periodic& periodic = *job.mutable_periodic();
  periodic.add_crons(jobs::LabelOf(group, jobs::kScheduleLabel));
  periodic.set_time_zone(jobs::LabelOf(group, jobs::kTimeZoneLabel));
  periodic.set_prohibit_overlap(true);
  return job;
}

std::optional<std::vector<cmd::Json>> ListServiceJobs(
    jobs::cli::JobClient& client, const std::string& stack,
    const GroupNames& groups) {
  const auto outcome = client.Repeat(
      {"GET", "/v1/jobs?meta=true&prefix=" + net::PercentEncode(stack + "/")});
  if (jobs::cli::HasCode(outcome, ErrorCode::kPermissionDenied) ||
      jobs::cli::HasCode(outcome, ErrorCode::kNotFound))
    return std::vector<cmd::Json>();
  const auto list = client.Read(outcome);
  if (!list) return std::nullopt;
  std::vector<cmd::Json> entries = list->Items();
  std::erase_if(entries, [&](const cmd::Json& entry) {
    const cmd::Json meta = entry["Meta"];
    return meta[jobs::kStackMeta].Text() != stack ||
           (!groups.empty() && !groups.contains(meta[kServiceMeta].Text()));
  });
  return entries;
}

bool RemoveServiceJobs(jobs::cli::JobClient& client, const std::string& stack,
                       const GroupNames& groups) {
  // A schedule may have launched another run before it was stopped.
  for (int round = 0; round < 2; ++round) {
    const auto entries = ListServiceJobs(client, stack, groups);
    if (!entries || !EndListedJobs(client, *entries, /*purges_runs=*/true))
      return false;
    if (entries->empty()) break;
  }
  return true;
}

bool CheckSchedules(jobs::cli::JobClient& client, const jobs::Job& stack) {
  return absl::c_none_of(ScheduleJobsOf(stack), [&](const jobs::Job& job) {
    return IsRefused(client, job);
  });
}

bool UpdateSchedules(jobs::cli::JobClient& client, const cmd::Json& was,
                     const cmd::Json& is) {
  if (!MentionsSchedule(was) && !MentionsSchedule(is)) {
    // A revert by the servers leaves the schedules of a later revision.
    if (was["Version"].Number() < 2) return true;
    const auto entries = ListServiceJobs(client, is["ID"].Text(), {});
    if (!entries || entries->empty()) return entries.has_value();
  }
  const auto stack = client.Take(StackOfJson(is));
  if (!stack) return false;
  std::set<std::string> active;
  for (const jobs::Job& job : ScheduleJobsOf(*stack)) {
    if (!client.Put("/v1/jobs", absl::StrCat("{", JobMember(job), "}")))
      return false;
    active.insert(job.id());
  }
  const auto end_others = [&] {
    auto entries = ListServiceJobs(client, stack->id(), {});
    if (!entries) return false;
    std::erase_if(*entries, [&](const cmd::Json& entry) {
      const std::string schedule =
          entry[entry["Periodic"].IsTrue() ? "ID" : "ParentID"].Text();
      return schedule.empty() || active.contains(schedule);
    });
    return EndListedJobs(client, *entries, /*purges_runs=*/false);
  };
  // A schedule may launch another run before it is stopped.
  if (!end_others()) return false;
  return end_others();
}

}  // namespace jaco::compose::cli
