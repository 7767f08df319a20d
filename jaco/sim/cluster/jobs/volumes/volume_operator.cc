#include "jaco/sim/cluster/jobs/volumes/volume_operator.h"

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/string_view.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/volume_copies.h"
#include "jaco/jobs/service/jobs.h"
#include "jaco/sim/cluster/jobs/compose_files.h"
#include "jaco/sim/cluster/jobs/state_rollback.h"

namespace jaco::sim {
namespace {

constexpr char kSimRepository[] = "backups";

void FillVolumeTask(const std::vector<std::string>& volumes, jobs::Task& task) {
  task.set_name("main");
  task.set_driver("docker");
  task.set_image("registry.test/app:1");
  task.set_command("serve");
  task.set_cpu_mhz(50);
  task.set_memory_mb(50);
  task.set_logs_disabled(true);
  task.set_kill_timeout_ns((NodeContact::kTimeToObey / 2).nanoseconds());
  jobs::RestartPolicy& restart = *task.mutable_restart();
  restart.set_attempts(2);
  restart.set_interval_ns(Seconds(5).nanoseconds());
  restart.set_delay_ns(Milliseconds(200).nanoseconds());
  jobs::Container& container = *task.mutable_container();
  for (const std::string& name : volumes) {
    jobs::Mount& mount = *container.add_mounts();
    mount.set_kind(jobs::Mount::KIND_VOLUME);
    mount.set_source(name);
    mount.set_target("/" + name);
  }
}

VolumeService DrawVolumeService(const std::string& id,
                                std::vector<std::string> volumes, Prng& prng) {
  jobs::Job job;
  job.set_id(id);
  job.set_name(id);
  job.set_type(jobs::JOB_TYPE_SERVICE);
  job.set_priority(50);
  job.add_datacenters("*");
  jobs::Group& group = *job.add_groups();
  group.set_name(id);
  group.set_count(1);
  group.set_disk_mb(10);
  group.set_durable(volumes.empty() || prng.Chance(2, 3));
  group.set_waits_for_node(group.durable() && prng.Chance(1, 2));
  group.mutable_update()->set_max_parallel(1);
  group.mutable_migrate()->set_max_parallel(1);
  jobs::ReschedulePolicy& policy = *group.mutable_reschedule();
  policy.set_unlimited(true);
  policy.set_delay_ns(Seconds(1).nanoseconds());
  policy.set_max_delay_ns(Seconds(2).nanoseconds());
  FillVolumeTask(volumes, *group.add_tasks());
  return {std::move(job), std::move(volumes), prng.Chance(1, 2)};
}

// Returns a lone server as Compose has it. Its updates change only a file, so
// it must keep its containers in spite of its canaries.
VolumeService DrawLoneServer(Prng& prng) {
  VolumeService service = DrawVolumeService("site", {}, prng);
  service.pins_image = false;
  jobs::Group& group = *service.job.mutable_groups(0);
  jobs::Rolling& update = *group.mutable_update();
  update.set_canaries(1);
  update.set_auto_promote(true);
  update.set_healthy_deadline_ns(Seconds(600).nanoseconds());
  update.set_progress_deadline_ns(Seconds(660).nanoseconds());
  jobs::Template& file = *group.mutable_tasks(0)->add_templates();
  file.set_destination("local/page");
  file.set_text("first");
  return service;
}

jobs::VolumeStart StartWithRows(const std::vector<const jobs::Volume*>& rows) {
  jobs::VolumeStart start;
  for (const jobs::Volume* row : rows) start.add_items()->set_id(row->id());
  return start;
}

}  // namespace

VolumeOperator::VolumeOperator(VolumeSite& site, Prng prng)
    : site_(site), tables_(site.tables), prng_(prng) {
  std::vector<std::string> names = {"data"};
  if (prng_.Chance(1, 4)) names.emplace_back("wal");
  services_.push_back(DrawVolumeService("db", names, prng_));
  if (prng_.Chance(1, 5))
    services_.push_back(DrawVolumeService("wiki", {"pages"}, prng_));
  if (prng_.Chance(1, 4))
    services_.push_back(DrawVolumeService("cache", {}, prng_));
  for (VolumeService& service : services_) {
    if (!prng_.Chance(1, 3)) continue;
    service.job = JobOfComposeFile(
        ComposeFileWithVolumes(service.job.id(), service.volumes),
        /*keeps_data=*/true, site.world.findings());
  }
  if (prng_.Chance(1, 8)) services_.push_back(DrawLoneServer(prng_));
}

void VolumeOperator::Submit(const jobs::Command& command) {
  Trace& trace = site_.world.trace();
  if (trace.watched())
    trace.Show({EventKind::kCall}, command.ShortDebugString());
  AtLeader(site_.world, [&trace, command](server::Server& leader) {
    leader.Get<jobs::Jobs>().Change(
        server::Caller::Local(), command, [&trace](const auto& outcome) {
          if (!outcome.ok())
            trace.Show({EventKind::kReply}, outcome.status().message());
        });
  });
}

void VolumeOperator::Submit(jobs::VolumeStart start, jobs::CopyKind kind) {
  if (start.items().empty() && kind != jobs::COPY_KIND_OPEN) return;
  start.set_kind(kind);
  start.set_name_space("default");
  if (jobs::UsesRepository(kind)) start.set_repository(kSimRepository);
  jobs::Command command;
  *command.mutable_volume()->mutable_start() = std::move(start);
  Submit(command);
}

VolumeOperator::Rows VolumeOperator::CopiesOf(
    const std::vector<std::string>& names,
    std::optional<jobs::VolumeState> state) const {
  Rows rows;
  for (const auto& [id, row] : tables_.volumes()) {
    if (absl::c_linear_search(names, row.name()) && !row.deleting() &&
        (state.has_value() ? row.state() == *state : !jobs::IsCurrent(row)))
      rows.push_back(&row);
  }
  return rows;
}

std::string VolumeOperator::DrawNode(const Rows& avoided) {
  for (;;) {
    AgentHost& host = site_.nodes[prng_.Below(site_.nodes.size())]->host();
    std::string id = host.host_id();
    const bool is_good = !id.empty() && !host.route().IsCut() &&
                         (avoided.empty() || avoided[0]->host_id() != id);
    if (is_good || prng_.Chance(1, 12)) return id;
  }
}

// ---- Requests.

void VolumeOperator::Do(absl::string_view what, Prng prng) {
  prng_ = prng;
  const VolumeService& service = services_[prng_.Below(services_.size())];
  const std::vector<std::string>& names = service.volumes;
  const Rows current = CopiesOf(names, jobs::VOLUME_STATE_CURRENT);
  const Rows others = CopiesOf(names);
  const bool insists = prng_.Chance(2, 3);
  if (what == "volume-apply") return Apply(service);
  if (what == "volume-stop") return Stop(service);
  if (what == "volume-move") return Move(current, DrawNode(current));
  if (what == "volume-standby") return SetStandby(current);
  if (what == "volume-restore") return Restore(names, insists);
  if (what == "volume-promote")
    return Adopt(CopiesOf(names, jobs::VOLUME_STATE_STANDBY), insists);
  if (what == "volume-undelete")
    return Adopt(CopiesOf(names, jobs::VOLUME_STATE_DELETED), !insists);
  if (what == "volume-adopt") {
    const Rows found = CopiesOf(names, jobs::VOLUME_STATE_FOUND);
    Adopt(found.empty() || prng_.Chance(1, 4) ? others : found, !insists);
  } else if (what == "volume-backup") {
    AddRepository();
    Submit(StartWithRows(current), jobs::COPY_KIND_BACKUP);
  } else if (what == "volume-delete") {
    const Rows& rows = prng_.Chance(1, 2) ? others : current;
    if (rows.empty()) return;
    const jobs::Volume& row = *rows[prng_.Below(rows.size())];
    if (jobs::IsCurrent(row) && prng_.Chance(1, 2)) Stop(service);
    site_.world.queue().Schedule(site_.world.now() + Milliseconds(500),
                                 kWorldOwner, {EventKind::kClient},
                                 [this, row, insists] {
                                   if (!site_.is_healed) Delete(row, insists);
                                 });
  } else {
    ChangeCluster(what);
  }
}

void VolumeOperator::ChangeCluster(absl::string_view what) {
  jobs::Command command;
  if (what == "volume-undrain") return EndDrains();
  if (what == "volume-drain") {
    jobs::HostDrain& drain = *command.mutable_host_drain();
    drain.set_host_id(DrawNode());
    drain.set_enable(true);
    drain.set_moves_volumes(true);
    if (prng_.Chance(1, 3)) drain.set_deadline_ns(Seconds(1).nanoseconds());
  } else if (what == "volume-cancel") {
    for (const auto& [id, operation] : tables_.copies().active)
      command.mutable_volume()->set_cancel(id);
  } else {
    for (const auto& [id, host] : tables_.hosts()) {
      if (!jobs::IsReady(host)) command.mutable_host_purge()->set_host_id(id);
    }
  }
  if (command.change_case() != jobs::Command::CHANGE_NOT_SET) Submit(command);
}

void VolumeOperator::Apply(const VolumeService& service) {
  jobs::Command command;
  jobs::Job& job = *command.mutable_job_register()->mutable_job() = service.job;
  jobs::Task& task = *job.mutable_groups(0)->mutable_tasks(0);
  if (!task.templates().empty()) {
    if (prng_.Chance(1, 2)) task.mutable_templates(0)->set_text("changed");
  } else if (prng_.Chance(1, 4)) {
    task.add_args("changed");
  }
  if (service.pins_image) {
    // Without a registry, or without --pull, a job keeps its image.
    const jobs::JobVersion* last = tables_.FindCurrent(job.id());
    auto& container = *task.mutable_container();
    if (last != nullptr && HasImage(last->job()) &&
        (!site_.registry.is_up || prng_.Chance(1, 2))) {
      container = last->job().groups(0).tasks(0).container();
    } else if (site_.registry.is_up || site_.is_healed) {
      container.set_image_digest(site_.registry.Digest());
      site_.nodes[prng_.Below(site_.nodes.size())]->images().Store(
          PinnedImageOf(job));
    } else {
      return;
    }
  }
  Submit(command);
}

bool VolumeOperator::HasImage(const jobs::Job& job) const {
  const std::string& digest = job.groups(0).tasks(0).container().image_digest();
  return digest.empty() || site_.registry.Serves(digest) ||
         absl::c_any_of(site_.nodes, [&](const auto& node) {
           return node->images().Has(PinnedImageOf(job));
         });
}

void VolumeOperator::Stop(const VolumeService& service) {
  jobs::Command command;
  command.mutable_job_stop()->set_job_id(service.job.id());
  command.mutable_job_stop()->set_purge(prng_.Chance(1, 3));
  Submit(command);
}

// After a failed deployment, replacements have the earlier version.
bool VolumeOperator::RunsVersionWithoutImage(
    const jobs::JobVersion& current) const {
  return absl::c_any_of(tables_.AllocationsOf(current.job().id()),
                        [this](const jobs::Allocation* one) {
                          return jobs::IsLive(*one) &&
                                 !HasImage(tables_.VersionOf(*one).job());
                        });
}

void VolumeOperator::StartServices() {
  for (const VolumeService& service : services_) {
    const jobs::JobVersion* version = tables_.FindCurrent(service.job.id());
    if (version == nullptr || version->stop() || !HasImage(version->job()) ||
        RunsVersionWithoutImage(*version))
      Apply(service);
  }
}

void VolumeOperator::AddRepository() {
  if (!tables_.repositories().empty()) return;
  jobs::Command command;
  auto& repository = *command.mutable_volume()->mutable_repository_put();
  repository.set_name(kSimRepository);
  repository.set_secrets("passphrase");
  prng_.Chance(1, 3) ? repository.set_host_id(DrawNode())
                     : repository.set_location("s3:store.test/backups");
  if (prng_.Chance(1, 2)) repository.set_interval_ns(Seconds(5).nanoseconds());
  Submit(command);
  jobs::VolumeStart start;
  start.set_host_id(DrawNode());
  Submit(start, jobs::COPY_KIND_OPEN);
}

void VolumeOperator::EndDrains() {
  for (const auto& [id, host] : tables_.hosts()) {
    if (!host.has_drain() && !host.ineligible()) continue;
    jobs::Command command;
    command.mutable_host_drain()->set_host_id(id);
    command.mutable_host_drain()->set_mark_eligible(true);
    Submit(command);
  }
}

void VolumeOperator::Move(const Rows& rows, const std::string& host_id) {
  jobs::VolumeStart start = StartWithRows(rows);
  start.set_host_id(host_id);
  Submit(start, jobs::COPY_KIND_MOVE);
}

void VolumeOperator::Restore(const std::vector<std::string>& names,
                             bool accepts_loss) {
  jobs::VolumeStart start;
  start.set_host_id(DrawNode());
  start.set_accepts_loss(accepts_loss);
  for (const std::string& name : names) {
    jobs::VolumeStart::Item item;
    for (const VolumeBackup& backup : site_.backups) {
      if (backup.snapshot.volume().name() != name) continue;
      *item.mutable_volume() = backup.snapshot.volume();
      if (prng_.Chance(1, 8)) item.set_snapshot(backup.snapshot.id());
    }
    for (const auto* row : CopiesOf({name}, jobs::VOLUME_STATE_CURRENT))
      item.set_id(row->id());
    if (item.has_volume()) *start.add_items() = item;
  }
  Submit(start, jobs::COPY_KIND_RESTORE);
}

// Adopts a random copy, and one of the service's other volume on the same node.
void VolumeOperator::Adopt(const Rows& rows, bool accepts_loss) {
  if (rows.empty()) return;
  Rows chosen = {rows[prng_.Below(rows.size())]};
  const auto other = absl::c_find_if(rows, [&](const jobs::Volume* row) {
    return row->name() != chosen[0]->name() &&
           row->host_id() == chosen[0]->host_id();
  });
  if (other != rows.end()) chosen.push_back(*other);
  jobs::VolumeStart start = StartWithRows(chosen);
  start.set_accepts_loss(accepts_loss);
  Submit(start, jobs::COPY_KIND_ADOPT);
}

void VolumeOperator::SetStandby(const Rows& rows) {
  jobs::Command command;
  auto& request = *command.mutable_volume()->mutable_set_standby();
  for (const jobs::Volume* row : rows) request.add_ids(row->id());
  if (!prng_.Chance(1, 6)) {
    request.mutable_standby()->set_host_id(DrawNode(rows));
    request.mutable_standby()->set_interval_ns(Seconds(4).nanoseconds());
  }
  if (!rows.empty()) Submit(command);
}

void VolumeOperator::Delete(const jobs::Volume& row, bool force) {
  jobs::Command command;
  command.mutable_volume_delete()->set_id(row.id());
  command.mutable_volume_delete()->set_forget(force);
  command.mutable_volume_delete()->set_purge(prng_.Chance(1, 4));
  Submit(command);
}

// ---- Repairs.

bool VolumeOperator::IsUsable(const jobs::Volume& row) const {
  const VolumeNode* node = site_.FindNode(row.host_id());
  return node != nullptr && node->Has(jobs::DirectoryOf(row)) &&
         row.state() != jobs::VOLUME_STATE_INCOMING;
}

void VolumeOperator::Repair() {
  for (const auto& [id, one] : tables_.allocations()) {
    if (one.node_down() && one.volumes().empty())
      ChangeCluster("volume-purge-node");
  }
  for (const VolumeService& service : services_) {
    for (const std::string& name : service.volumes) Repair(service, name);
  }
}

void VolumeOperator::ReuniteVolumes() {
  for (const VolumeService& service : services_) {
    const Rows rows = CopiesOf(service.volumes, jobs::VOLUME_STATE_CURRENT);
    if (rows.size() != 2 || rows[0]->host_id() == rows[1]->host_id()) continue;
    const size_t moved = IsUsable(*rows[0]) ? 0 : 1;
    Move({rows[moved]}, rows[1 - moved]->host_id());
  }
}

// Prefers the copy that lacks the fewest writes, then a backup, and then an
// empty volume.
void VolumeOperator::Repair(const VolumeService& service,
                            const std::string& name) {
  const auto loss = [&](const jobs::Volume* row) {
    return site_.ledger.Lacks(site_.ledger.At(jobs::DirectoryOf(*row)).data,
                              name);
  };
  Rows rows = CopiesOf({name}, jobs::VOLUME_STATE_CURRENT);
  for (const auto* other : CopiesOf({name})) rows.push_back(other);
  const jobs::Volume* best = nullptr;
  for (const jobs::Volume* row : rows) {
    if (!IsUsable(*row)) continue;
    if (jobs::IsCurrent(*row)) return;
    if (best == nullptr || loss(row) < loss(best)) best = row;
  }
  const auto* repository = tables_.FindRepository(kSimRepository);
  if (best != nullptr) {
    Adopt({best}, /*accepts_loss=*/true);
  } else if (repository != nullptr && !repository->host_id().empty() &&
             site_.FindNode(repository->host_id()) == nullptr) {
    jobs::Command command;
    command.mutable_volume()->set_repository_delete(kSimRepository);
    Submit(command);
  } else if (absl::c_any_of(site_.backups, [&](const VolumeBackup& one) {
               return one.snapshot.volume().name() == name;
             })) {
    AddRepository();
    Restore({name}, /*accepts_loss=*/true);
  } else {
    for (const jobs::Volume* row : rows) {
      // A rollback can bring back the row of a volume that has been erased.
      const bool is_erased = row->missing() && row->has_labelled_event();
      if (row->state() == jobs::VOLUME_STATE_DELETED ||
          (jobs::IsCurrent(*row) && !is_erased &&
           site_.FindNode(row->host_id()) != nullptr))
        continue;
      tables_.UsersOf(*row).empty() ? Delete(*row, /*force=*/true)
                                    : Stop(service);
    }
  }
}

}  // namespace jaco::sim
