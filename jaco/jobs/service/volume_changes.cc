#include "jaco/jobs/service/volume_changes.h"

#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/jobs/model/facts.h"

namespace jaco::jobs {
namespace {

void CreateVolumeDirectory(Jobs& jobs, const std::string& id,
                           server::Reply<Volume> reply) {
  const Volume* const row = jobs.tables().FindVolume(id);
  if (row == nullptr) {
    return reply(MakeError(ErrorCode::kNotFound,
                           "another client has deleted the volume"));
  }
  AgentRequest request;
  request.set_host_id(row->host_id());
  VolumeBinding& binding = *request.mutable_create_volume();
  binding.set_id(DirectoryOf(*row));
  binding.set_name(row->name());
  *binding.mutable_owner() = row->owner();
  jobs.Send(std::move(request),
            [row = *row, reply = std::move(reply)](
                const auto& /*created*/) mutable { reply(std::move(row)); });
}

Command VolumeDeletion(const std::string& id, bool forget) {
  Command command;
  command.mutable_volume_delete()->set_id(id);
  command.mutable_volume_delete()->set_forget(forget);
  return command;
}

void DeleteVolumeData(Jobs& jobs, const server::Caller& caller,
                      const Volume& volume, bool force,
                      server::Reply<Outcome> reply) {
  AgentRequest request;
  request.set_host_id(volume.host_id());
  request.set_delete_volume(DirectoryOf(volume));
  jobs.Send(
      std::move(request),
      [&jobs, caller, id = volume.id(), force, reply = std::move(reply)](
          const absl::StatusOr<AgentRequestResult>& deleted) mutable {
        if (deleted.ok() || force) {
          return jobs.Change(caller, VolumeDeletion(id, /*forget=*/true),
                             std::move(reply));
        }
        reply(MakeError(
            CodeOf(deleted.status()),
            absl::StrCat("the volume's data is not completely deleted: ",
                         deleted.status().message(), "; repeat the request")));
      });
}

}  // namespace

void PutVolume(Jobs& jobs, const server::Caller& caller, const Volume& volume,
               server::Reply<Volume> reply) {
  Command command;
  *command.mutable_volume_put()->mutable_volume() = volume;
  jobs.Change(
      caller, std::move(command),
      [&jobs, reply = std::move(reply)](
          const absl::StatusOr<Outcome>& outcome) mutable {
        if (!outcome.ok()) return reply(outcome.status());
        // A follower may not have applied the command yet.
        jobs.Await(
            {}, 0, Duration(), /*stale=*/false,
            [&jobs, id = outcome->volume_id(), reply = std::move(reply)](
                const absl::StatusOr<uint64_t>& read) mutable {
              if (read.ok())
                return CreateVolumeDirectory(jobs, id, std::move(reply));
              // Clients take no_leader to mean that nothing has happened.
              reply(MakeError(ErrorCode::kTimeout,
                              absl::StrCat("the volume ", id,
                                           " is stored, but cannot be read: ",
                                           read.status().message())));
            });
      });
}

void RemoveVolume(Jobs& jobs, const server::Caller& caller,
                  const Volume& volume, VolumeRemoval removal,
                  server::Reply<Outcome> reply) {
  const Host* const host = jobs.tables().FindHost(volume.host_id());
  const bool forget = removal.force && (host == nullptr || !IsReady(*host));
  Command command = VolumeDeletion(volume.id(), forget);
  command.mutable_volume_delete()->set_purge(removal.purge);
  if (forget) return jobs.Change(caller, std::move(command), std::move(reply));
  jobs.Change(
      caller, std::move(command),
      [&jobs, caller, volume, force = removal.force, reply = std::move(reply)](
          const absl::StatusOr<Outcome>& marked) mutable {
        if (!marked.ok() || !marked->volume_id().empty()) return reply(marked);
        DeleteVolumeData(jobs, caller, volume, force, std::move(reply));
      });
}

}  // namespace jaco::jobs
