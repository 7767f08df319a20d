#include "jaco/sim/cluster/jobs/uploads/upload_workload.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/service/jobs.h"
#include "jaco/jobs/state/job_state.h"
#include "jaco/sim/cluster/jobs/random_jobs.h"

namespace jaco::sim {
namespace {

constexpr char kUploadingJob[] = "web-files";

// No two chunks are equal, and some blobs end at a chunk boundary.
std::string DrawBlobContent(Prng& prng) {
  const uint64_t kind = prng.Between(1, 6);
  std::string content;
  for (uint64_t i = 0; i < kind * kind; ++i) {
    absl::StrAppend(&content, kind * 1000 + i);
  }
  return content;
}

jobs::Command DrawUploadingJob(const std::string& digest, Prng& prng) {
  jobs::Command command;
  jobs::Job& job = *command.mutable_job_register()->mutable_job();
  job = DrawJob(kUploadingJob, /*with_keys=*/false, prng);
  for (jobs::Task& task : *job.mutable_groups(0)->mutable_tasks()) {
    jobs::Upload& upload = *task.add_uploads();
    upload.add_digests(digest);
    upload.set_destination("uploads/0");
  }
  return command;
}

}  // namespace

void CheckUploadsAreKept(const jobs::JobTables& tables, Findings& findings) {
  for (const auto& [index, version] : tables.versions()) {
    for (const auto& upload : version.job().groups(0).tasks(0).uploads()) {
      const jobs::Blob* blob =
          tables.blobs().FindBlob("default", upload.digests(0));
      if (blob != nullptr && blob->complete()) continue;
      findings.Report(
          "upload_lost",
          absl::StrCat("version ", version.number(), " of ", version.job().id(),
                       " lacks its blob ", upload.digests(0)));
    }
  }
}

void CheckUploadsAreInstalled(const jobs::JobTables& tables,
                              const agent::ProcessId& id,
                              const AllocationFiles& files,
                              Findings& findings) {
  const jobs::Allocation* allocation = tables.FindAllocation(id.allocation);
  if (allocation == nullptr) return;
  const jobs::Task* task = jobs::FindTask(tables.GroupOf(*allocation), id.task);
  for (const jobs::Upload& upload : task->uploads()) {
    auto installed = files.artifacts;
    if (installed[id.task][upload.destination()] == upload.digests(0)) continue;
    findings.Report("task_upload",
                    absl::StrCat("allocation ", id.allocation,
                                 " starts without ", upload.digests(0)));
  }
}

UploadWorkload::UploadWorkload(World& world, fsm::ClusterState& state)
    : world_(world), client_(world) {
  if (!world.options().containers) return;
  for (const char* prefix : {"blob/", "job/v/"}) {
    state.OnChange(prefix, [&world, &state](raft::LogIndex, const auto&) {
      CheckUploadsAreKept(state.Get<jobs::JobState>().tables(),
                          world.findings());
    });
  }
}

void UploadWorkload::Do(uint64_t draw) {
  // The key-value checkers assume that their clients are the only writers.
  if (world_.options().keys) return;
  Prng prng(draw);
  if (prng.Chance(1, 6)) {
    jobs::Command stop;
    stop.mutable_job_stop()->set_job_id(kUploadingJob);
    stop.mutable_job_stop()->set_purge(true);
    return Submit(Duration(), stop);
  }
  UploadClient::Upload upload;
  upload.content = DrawBlobContent(prng);
  upload.digest = DigestOfBlob(upload.content);
  if (prng.Chance(1, 5)) upload.content.back() = '?';
  upload.rounds = prng.Chance(1, 6) ? 1 : 20;
  const Duration delay =
      prng.Chance(1, 4) ? prng.Between(Seconds(1), Seconds(5)) : Duration();
  upload.done = [this, delay, command = DrawUploadingJob(upload.digest, prng)](
                    const absl::Status& /*status*/) { Submit(delay, command); };
  client_.Start(std::move(upload));
}

void UploadWorkload::Submit(Duration delay, const jobs::Command& command) {
  client_.Call(delay, [command](server::Server& up) {
    up.Get<jobs::Jobs>().Change(server::Caller::Local(), command,
                                [](const auto&) {});
  });
}

}  // namespace jaco::sim
