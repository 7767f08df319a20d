#include "jaco/compose/cli/deletion.h"

#include <set>

#include "jaco/cli/command_words.h"
#include "jaco/compose/cli/binds/bind_mount.h"
#include "jaco/compose/cli/compose_commands.h"
#include "jaco/compose/cli/deployed_job.h"
#include "jaco/compose/cli/secret_store.h"
#include "jaco/jobs/cli/output/command_monitor.h"
#include "jaco/net/api/query.h"

namespace jaco::compose::cli {
namespace {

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

// Names the volumes of all revisions. With `deletes`, removes those of the
// current one that a placement created, but not those of bind mounts. Returns
// false after printing an error.
bool SettleVolumes(jobs::cli::JobClient& client, const cmd::Json& job,
                   bool deletes) {
  const std::set<std::string> current = NamedVolumesOf(job);
  std::set<std::string> sources = current;
  const cmd::Json history = client.GetIfAllowed(
      jobs::cli::PathOf("job", job["ID"].Text(), "/versions"));
  for (const cmd::Json& version : history["Versions"].Items())
    sources.merge(NamedVolumesOf(version));
  if (sources.empty()) return true;
  const std::string list = "/v1/volumes?type=host";
  const auto volumes = deletes ? client.Get(list) : client.GetIfAllowed(list);
  if (!volumes) return false;
  const std::set<std::string> binds = BindVolumesOf(job);
  bool ok = true;
  for (const cmd::Json& volume : volumes->Items()) {
    const std::string name = volume["Name"].Text();
    if (!NamesVolume(sources, name) || volume["Deleting"].IsTrue()) continue;
    // A volume of an earlier revision may now hold another deployment's data.
    const bool keeps =
        !deletes || !volume["Named"].IsTrue() || !NamesVolume(current, name);
    const bool is_bind = NamesVolume(binds, name);
    if (keeps || is_bind) {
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

int DeleteComposed(jobs::cli::JobClient& client, const DeleteOptions& options) {
  const std::string& id = options.deployment;
  const auto remove = [&](absl::string_view query) {
    return client.Read(
        client.Repeat({"DELETE", jobs::cli::PathOf("job", id, query)}));
  };
  const auto job = FindComposed(client, id);
  SecretStore secrets(&client, id);
  if (!job || !secrets.LoadRevisions(*job)) return 1;
  const bool waits = options.wait || options.volumes;
  const bool stops_first = waits || HasContainers(*job);
  if (stops_first && !remove("")) return 1;
  if (waits && jobs::cli::FollowStop(client, id) != 0) return 1;
  // The job goes last, so that the command can be repeated after an error.
  if (!SettleVolumes(client, *job, options.volumes) || !secrets.DeleteAll() ||
      !remove("?purge=true")) {
    if (!stops_first) return 1;
    client.session().Tell(
        cmd::Line("Deployment \"", id, "\" is stopped, but not deleted."));
    return 1;
  }
  return client.Say(cmd::Line("Deleted deployment: ", id));
}

}  // namespace jaco::compose::cli
