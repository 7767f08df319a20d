#include "jaco/sim/cluster/jobs/job_tracks.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job.pb.h"
#include "jaco/jobs/model/rows.pb.h"
#include "jaco/jobs/model/volume_copies.h"

namespace jaco::sim {
namespace {

constexpr size_t kChangesPerObject = 4;

// Turns "STOP_REASON_NOT_NEEDED" into "not_needed".
std::string EnumWord(absl::string_view name, absl::string_view prefix) {
  return absl::AsciiStrToLower(absl::StripPrefix(name, prefix));
}

std::string AllocationStatusText(const jobs::JobTables& tables,
                                 const jobs::Allocation& one) {
  const bool stopped = one.stop() != jobs::STOP_REASON_NONE;
  std::string text =
      EnumWord(jobs::ClientStatus_Name(one.status()), "CLIENT_STATUS_");
  if (one.healthy()) text = "healthy";
  if (one.held()) text = "held";
  if (stopped && !jobs::IsFinished(one)) text = "stopping";
  const jobs::Host* host = tables.FindHost(one.host_id());
  absl::StrAppend(
      &text, " on ", host == nullptr ? "a purged node" : host->facts().name(),
      ", version ", tables.VersionOf(one).number(),
      one.canary() ? ", canary" : "",
      one.verdict() == jobs::VERDICT_UNHEALTHY ? ", marked unhealthy" : "",
      one.fence_ns() > 0 ? ", fenced" : "");
  if (stopped)
    absl::StrAppend(
        &text, ", reason: ",
        EnumWord(jobs::StopReason_Name(one.stop()), "STOP_REASON_"));
  return text;
}

std::string HostStatusText(const jobs::Host& host) {
  if (!jobs::IsReady(host)) return "down";
  if (host.drain().forced()) return "draining past its deadline";
  if (host.has_drain()) return "draining";
  return host.ineligible() ? "ineligible" : "ready";
}

std::string DeploymentStatusText(const jobs::Deployment& deployment) {
  std::string text = absl::StrCat(jobs::StatusName(deployment.status()), " (",
                                  deployment.description(), ")");
  for (const jobs::GroupDeployment& group : deployment.groups()) {
    absl::StrAppend(&text, ", ", group.name(), ": ", group.healthy(), " of ",
                    group.desired_total(), " healthy");
  }
  return text;
}

std::string VolumeStatusText(const jobs::JobTables& tables,
                             const jobs::Volume& row) {
  std::string text = jobs::StateName(row.state());
  if (row.missing()) text = "missing";
  if (row.deleting()) text = "erasing";
  const jobs::Host* host = tables.FindHost(row.host_id());
  return absl::StrCat(text, " on ",
                      host == nullptr ? "a purged node" : host->facts().name());
}

}  // namespace

void JobTracks::OnChanges(absl::Span<const JobRowChange> changes) {
  for (const JobRowChange& change : changes) {
    if (change.Is<jobs::JobRecord>() || change.Is<jobs::JobVersion>()) continue;
    if (change.Is<jobs::Evaluation>() && !world_.trace().watched()) continue;
    OnRow(std::string(change.id()));
  }
}

void JobTracks::OnRow(const std::string& id) {
  if (const jobs::Allocation* one = tables_.FindAllocation(id)) {
    Object& object = Find(id, EventKind::kAllocation, jobs::NameOf(*one));
    object.host_id = one->host_id();
    SetStatus(object, AllocationStatusText(tables_, *one));
  } else if (const jobs::Host* host = tables_.FindHost(id)) {
    SetStatus(Find(id, EventKind::kHost, host->facts().name()),
              HostStatusText(*host));
  } else if (const jobs::Deployment* deployment = tables_.FindDeployment(id)) {
    SetStatus(Find(id, EventKind::kDeployment,
                   absl::StrCat(deployment->job_id(), " v",
                                deployment->version_number())),
              DeploymentStatusText(*deployment));
  } else if (const jobs::Volume* row = tables_.FindVolume(id)) {
    const std::string& directory = directories_[id] = jobs::DirectoryOf(*row);
    Object& object = Find(directory, EventKind::kVolume, row->name());
    object.host_id = row->host_id();
    SetStatus(object, VolumeStatusText(tables_, *row));
  } else if (const auto directory = directories_.extract(id)) {
    SetStatus(objects_.at(directory.mapped()), "removed");
  } else if (const jobs::Evaluation* evaluation = tables_.FindEvaluation(id)) {
    world_.trace().Show(
        {EventKind::kLog},
        absl::StrCat("jobs: ", evaluation->job_id(), " ", evaluation->trigger(),
                     " ", id, " ",
                     jobs::EvaluationStatus_Name(evaluation->status())));
  } else if (const auto known = objects_.find(id); known != objects_.end()) {
    SetStatus(known->second, "removed");
  }
}

JobTracks::Object& JobTracks::Find(const std::string& id, EventKind kind,
                                   const std::string& name) {
  Object& object = objects_[id];
  if (!object.track.empty()) return object;
  object.kind = kind;
  object.name = name;
  object.track =
      absl::StrCat(EventKindName(kind), " ", name, " ", id.substr(0, 8));
  return object;
}

void JobTracks::SetStatus(Object& object, std::string status) {
  if (status == object.status) return;
  object.status = status;
  Add(object, std::move(status));
}

void JobTracks::Add(Object& object, std::string text) {
  world_.trace().ShowOn(object.track, object.kind, kWorld, text);
  object.latest.emplace_back(world_.now(), std::move(text));
  if (object.latest.size() > kChangesPerObject) object.latest.pop_front();
}

void JobTracks::Note(const std::string& id, absl::string_view text) {
  const auto known = objects_.find(id);
  if (known == objects_.end()) return;
  const std::string& status = known->second.status;
  Add(known->second,
      absl::StrCat(status.substr(0, status.find(' ')), " (", text, ")"));
}

size_t JobTracks::Invoke(NodeNumber server, absl::string_view text) {
  const auto handle = static_cast<size_t>(absl::c_find(busy_operators_, false) -
                                          busy_operators_.begin());
  if (handle == busy_operators_.size()) busy_operators_.push_back(false);
  busy_operators_[handle] = true;
  world_.trace().ShowOn(absl::StrCat("operator ", handle + 1),
                        EventKind::kInvoke, server, text);
  return handle;
}

void JobTracks::Return(size_t handle, NodeNumber server,
                       absl::string_view text) {
  busy_operators_[handle] = false;
  world_.trace().ShowOn(absl::StrCat("operator ", handle + 1),
                        EventKind::kReturn, server, text);
}

std::vector<Evidence> JobTracks::EvidenceFor(absl::string_view detail) const {
  return SelectJobEvidence(objects_, detail, world_.now());
}

std::string DescribeJobCommand(const jobs::Command& command) {
  if (!command.has_job_register())
    return command.ShortDebugString().substr(0, 200);
  const jobs::Job& job = command.job_register().job();
  std::string text =
      absl::StrCat("run ", jobs::TypeName(job.type()), " job ", job.id());
  for (const jobs::Group& group : job.groups())
    absl::StrAppend(&text, ", ", group.count(), " of ", group.name());
  return text;
}

}  // namespace jaco::sim
