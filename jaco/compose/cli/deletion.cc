#include "jaco/compose/cli/deletion.h"

#include <algorithm>
#include <set>

#include "jaco/cli/command_words.h"
#include "jaco/compose/cli/binds/bind_mount.h"
#include "jaco/compose/cli/compose_commands.h"
#include "jaco/compose/cli/deployed_job.h"
#include "jaco/compose/cli/secret_store.h"
#include "jaco/compose/cli/services/service_jobs.h"
#include "jaco/jobs/cli/output/command_monitor.h"
#include "jaco/net/api/query.h"

namespace jaco::compose::cli {
namespace {

constexpr char kHostVolumes[] = "/v1/volumes?type=host";

// Returns false after printing an error.
bool DeleteStackVolume(jobs::cli::JobClient& client, const cmd::Json& volume) {
  if (!client.Delete(jobs::cli::PathOf("volume/host", volume["ID"].Text())))
    return false;
  const std::string name = volume["Name"].Text();
  client.Say(
      cmd::Line("Deleted volume: ", name, " on ", volume["NodeName"].Text()));
  for (const cmd::Json& copy :
       client
           .GetIfAllowed("/v1/volumes/copies?name=" + net::PercentEncode(name))
           .Items()) {
    if (copy["ID"].Text() != volume["ID"].Text() ||
        copy["Copy"].Text() != "deleted")
      continue;
    client.Say(cmd::Line("  `jaco volume undelete ", name,
                         "` brings it back until ",
                         cmd::Moment(copy["ExpireTime"])));
  }
  return true;
}

bool IsDeletable(const cmd::Json& volume,
                 const std::set<std::string>& sources) {
  return volume["Named"].IsTrue() && !volume["Deleting"].IsTrue() &&
         NamesVolume(sources, volume["Name"].Text());
}

// Names the volumes of all revisions, and with `deletes`, removes those of
// `doomed`. Returns false after printing an error.
bool SettleVolumes(jobs::cli::JobClient& client, const cmd::Json& job,
                   bool deletes, const std::set<std::string>& doomed) {
  std::set<std::string> sources = NamedVolumesOf(job);
  sources.insert(doomed.begin(), doomed.end());
  const cmd::Json history = client.GetIfAllowed(
      jobs::cli::PathOf("job", job["ID"].Text(), "/versions"));
  for (const cmd::Json& version : history["Versions"].Items())
    sources.merge(NamedVolumesOf(version));
  if (sources.empty()) return true;
  const auto volumes =
      deletes ? client.Get(kHostVolumes) : client.GetIfAllowed(kHostVolumes);
  if (!volumes) return false;
  const std::set<std::string> binds = BindVolumesOf(job);
  bool ok = true;
  for (const cmd::Json& volume : volumes->Items()) {
    const std::string name = volume["Name"].Text();
    if (!NamesVolume(sources, name) || volume["Deleting"].IsTrue()) continue;
    const bool is_bind = NamesVolume(binds, name);
    if (!deletes || is_bind || !IsDeletable(volume, doomed)) {
      client.Say(
          cmd::Line("Kept volume: ", name, " on ", volume["NodeName"].Text(),
                    deletes && is_bind
                        ? " (a bind mount; `jaco volume delete` removes it)"
                        : ""));
    } else {
      ok = DeleteStackVolume(client, volume) && ok;
    }
  }
  return ok;
}

}  // namespace

std::set<std::string> DataVolumesOf(const cmd::Json& job) {
  std::set<std::string> sources = NamedVolumesOf(job);
  for (const std::string& bind : BindVolumesOf(job)) sources.erase(bind);
  return sources;
}

bool MayDeleteVolumes(jobs::cli::JobClient& client,
                      const std::set<std::string>& sources) {
  if (sources.empty()) return true;
  const auto volumes = client.Get(kHostVolumes);
  if (!volumes) return false;
  if (std::ranges::none_of(volumes->Items(), [&](const cmd::Json& volume) {
        return IsDeletable(volume, sources);
      }))
    return true;
  // The servers check the permission before they look for the volume.
  const auto outcome = client.Repeat(
      {"DELETE", "/v1/volume/host/00000000-0000-0000-0000-000000000000"});
  if (!jobs::cli::HasCode(outcome, ErrorCode::kPermissionDenied)) return true;
  client.Fail(ErrorCode::kPermissionDenied,
              "cannot delete the volumes, so nothing was stopped: " +
                  outcome.error->message);
  return false;
}

bool DeleteVolumes(jobs::cli::JobClient& client,
                   const std::set<std::string>& sources) {
  const auto volumes = sources.empty() ? cmd::Json() : client.Get(kHostVolumes);
  bool ok = volumes.has_value();
  for (const cmd::Json& volume : volumes.value_or(cmd::Json()).Items()) {
    if (IsDeletable(volume, sources))
      ok = DeleteStackVolume(client, volume) && ok;
  }
  return ok;
}

int DeleteComposed(jobs::cli::JobClient& client, const DeleteOptions& options) {
  const std::string& id = options.deployment;
  const auto remove = [&](absl::string_view query) {
    return client.Read(
        client.Repeat({"DELETE", jobs::cli::PathOf("job", id, query)}));
  };
  const auto job = FindComposed(client, id);
  SecretStore secrets(&client, id);
  if (!job || !secrets.LoadRevisions(*job)) return 1;
  // A volume of an earlier revision may now hold another deployment's data.
  const std::set<std::string> doomed =
      options.sources.value_or(DataVolumesOf(*job));
  if ((options.volumes && !MayDeleteVolumes(client, doomed)) ||
      (HasContainers(*job) && !RemoveServiceJobs(client, id, {})))
    return 1;
  const bool waits = options.wait || options.volumes;
  const bool stops_first = waits || HasContainers(*job);
  if (stops_first && !remove("")) return 1;
  if (waits && jobs::cli::FollowStop(client, id) != 0) return 1;
  // The job goes last, so that the command can be repeated after an error.
  if (!SettleVolumes(client, *job, options.volumes, doomed) ||
      !secrets.DeleteAll() || !remove("?purge=true")) {
    if (!stops_first) return 1;
    client.session().Tell(
        cmd::Line("Deployment \"", id, "\" is stopped, but not deleted."));
    return 1;
  }
  return client.Say(cmd::Line("Deleted deployment: ", id));
}

}  // namespace jaco::compose::cli
