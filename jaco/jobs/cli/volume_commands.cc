#include "jaco/jobs/cli/volume_commands.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "jaco/cli/command_words.h"
#include "jaco/cli/io/input_file.h"
#include "jaco/jobs/cli/output/command_tables.h"
#include "jaco/jobs/cli/output/command_usage.h"
#include "jaco/jobs/cli/volume_spec.h"
#include "jaco/jobs/client/command_client.h"

namespace jaco::jobs::cli {
namespace {

constexpr size_t kVolumeSpecBytesMax = 64 << 10;
// A shorter ID prefix could be a mistyped name, such as "db", and select the
// wrong volume for deletion.
constexpr size_t kIdPrefixMin = 8;

struct VolumeOptions {
  std::string argument;  // A file, a name or an ID prefix.
  bool force = false;
};

std::string StateOfVolume(const cmd::Json& volume) {
  return volume["Deleting"].IsTrue() ? "deleting" : volume["State"].Text();
}

std::string FormatVolumes(const std::vector<cmd::Json>& volumes) {
  cmd::Rows rows = {{"NAME", "ID", "NODE", "KIND", "STATE", "CREATED"}};
  for (const cmd::Json& one : volumes) {
    rows.push_back(
        {one["Name"].Text(), cmd::ShortId(one["ID"]), one["NodeName"].Text(),
         one["Named"].IsTrue() ? "named" : "dynamic", StateOfVolume(one),
         cmd::Ago(one["CreateTime"], absl::Now())});
  }
  AddNamespaceColumn(volumes, rows);
  std::sort(rows.begin() + 1, rows.end());
  return cmd::Columns(rows);
}

std::string FormatClaims(const std::vector<cmd::Json>& claims) {
  cmd::Rows rows = {{"ID", "JOB", "GROUP", "SLOT", "VOLUME", "NODE"}};
  for (const cmd::Json& one : claims) {
    rows.push_back({cmd::ShortId(one["ID"]), one["JobID"].Text(),
                    one["TaskGroupName"].Text(),
                    absl::StrCat(one["Slot"].Number()),
                    one["VolumeName"].Text(), cmd::ShortId(one["NodeID"])});
  }
  AddNamespaceColumn(claims, rows);
  return cmd::Columns(rows);
}

// Describes the list of volumes or the list of claims.
struct VolumeList {
  const char* path;
  const char* kind;
  const char* command;
  std::string (*format)(const std::vector<cmd::Json>&);
};
constexpr VolumeList kVolumeList = {"/v1/volumes?type=host", "volume",
                                    "volume status", FormatVolumes};
constexpr VolumeList kClaimList = {"/v1/volumes/claims", "claim",
                                   "volume claim list", FormatClaims};

int PrintVolumeList(JobClient& client, const VolumeList& list) {
  const auto all = client.Get(list.path);
  if (!all) return 1;
  if (!client.wants_table())
    return client.session().PrintBody(all->Serialize());
  return client.Say(all->Items().empty() ? cmd::Line("No ", list.kind, "s.")
                                         : list.format(all->Items()));
}

// Returns the only entry with this name or ID prefix, or nullopt after printing
// an error.
std::optional<cmd::Json> FindInVolumeList(JobClient& client,
                                          const VolumeList& list,
                                          const std::string& name) {
  const auto all = client.Get(list.path);
  if (!all) return std::nullopt;
  std::vector<cmd::Json> found = all->Items();
  std::erase_if(found, [&name](const cmd::Json& one) {
    return name.empty() || (one["Name"].Text() != name &&
                            (name.size() < kIdPrefixMin ||
                             !one["ID"].Text().starts_with(name)));
  });
  if (found.size() == 1) return found[0];
  if (found.empty()) {
    client.Fail(ErrorCode::kNotFound,
                absl::StrCat("there is no ", list.kind, " \"", name,
                             "\"; `jaco ", list.command, "` lists them"));
  } else {
    client.Fail(ErrorCode::kValidationFailed,
                absl::StrCat("\"", name, "\" matches several ", list.kind,
                             "s; select one by its ID:\n", list.format(found)));
  }
  return std::nullopt;
}

std::string VolumeLabel(const cmd::Json& volume) {
  const std::string node = volume["NodeName"].Text();
  return absl::StrCat("volume \"", volume["Name"].Text(), "\" (",
                      cmd::ShortId(volume["ID"]), ") on ",
                      node.empty() ? cmd::ShortId(volume["NodeID"]) : node);
}

int CreateVolume(JobClient& client, const VolumeOptions& options) {
  auto spec =
      cmd::ReadInput(options.argument, kVolumeSpecBytesMax, client.world().in);
  if (spec.ok()) spec = VolumeSpecToJson(options.argument, *spec);
  if (!spec.ok())
    return client.Fail(CodeOf(spec.status()), spec.status().message());
  const auto answer = client.PutOnce("/v1/volume/host/create",
                                     absl::StrCat(R"({"Volume":)", *spec, "}"));
  if (!answer) return 1;
  const std::string warning = (*answer)["Warnings"].Text();
  if (!warning.empty()) client.session().Tell(cmd::Line("Warning: ", warning));
  const cmd::Json volume = (*answer)["Volume"];
  if (!client.wants_table())
    return client.session().PrintBody(volume.Serialize());
  const bool is_new =
      volume["CreateIndex"].Number() == volume["ModifyIndex"].Number();
  return client.Say(
      cmd::Line(is_new ? "Created " : "Updated ", VolumeLabel(volume)));
}

int ShowVolumes(JobClient& client, const VolumeOptions& options) {
  if (options.argument.empty()) return PrintVolumeList(client, kVolumeList);
  auto found = FindInVolumeList(client, kVolumeList, options.argument);
  if (found) found = client.Get(PathOf("volume/host", (*found)["ID"].Text()));
  if (!found) return 1;
  const cmd::Json& volume = *found;
  if (!client.wants_table())
    return client.session().PrintBody(volume.Serialize());
  cmd::Rows rows = {
      {"Name:", volume["Name"].Text()},
      {"ID:", volume["ID"].Text()},
      {"Namespace:", volume["Namespace"].Text()},
      {"Node:", absl::StrCat(volume["NodeName"].Text(), " (",
                             cmd::ShortId(volume["NodeID"]), ")")},
      {"Path:", volume["HostPath"].Text()},
      {"State:", StateOfVolume(volume)},
      {"Created:", cmd::Moment(volume["CreateTime"])}};
  for (const cmd::Json& capability : volume["RequestedCapabilities"].Items()) {
    rows.push_back({"Access mode:", capability["AccessMode"].Text()});
  }
  return client.Say(
      cmd::Columns(rows) +
      Section("Measured usage", FetchVolumeUsage(client, volume)) +
      Section("Allocations",
              FormatAllocations(volume["Allocations"], absl::Now())));
}

int DeleteVolume(JobClient& client, const VolumeOptions& options) {
  const auto volume = FindInVolumeList(client, kVolumeList, options.argument);
  if (!volume || !client.Delete(PathOf("volume/host", (*volume)["ID"].Text(),
                                       options.force ? "?force=true" : ""))) {
    return 1;
  }
  return client.Say(cmd::Line("Deleted ", VolumeLabel(*volume)));
}

int DeleteClaim(JobClient& client, const VolumeOptions& options) {
  const auto claim = FindInVolumeList(client, kClaimList, options.argument);
  if (!claim ||
      !client.Delete(PathOf("volumes/claim", (*claim)["ID"].Text()))) {
    return 1;
  }
  return client.Say(cmd::Line("Deleted claim ", cmd::ShortId((*claim)["ID"]),
                              ". The volume and its data remain."));
}

}  // namespace

void AddVolumeCommands(cmd::CommandLine& line) {
  constexpr char kHelp[] = "Volume name, or at least 8 characters of its ID";
  const auto options = std::make_shared<VolumeOptions>();
  line.Group("volume", "Manage dynamic host volumes and named volumes");
  AddNamespaced(line, "volume create", "Create or update a dynamic host volume",
                "volume create data.hcl", WithOptions(options, CreateVolume))
      .Required("file", &options->argument,
                "Volume specification in HCL, or - for standard input")
      .Output();
  AddNamespaced(line, "volume status",
                "List the volumes, or show one and its allocations",
                "volume status data", WithOptions(options, ShowVolumes))
      .Option("volume", &options->argument, kHelp)
      .Output();
  AddNamespaced(line, "volume delete",
                "Delete a volume and its data permanently",
                "volume delete data", WithOptions(options, DeleteVolume))
      .Required("volume", &options->argument, kHelp)
      .Flag("--force", &options->force,
            "Remove the volume even if its node cannot delete the data");
  line.Group("volume claim",
             "Manage the claims that tie jobs to their sticky volumes");
  AddNamespaced(
      line, "volume claim list", "List the claims on sticky volumes",
      "volume claim list",
      [](JobClient& client) { return PrintVolumeList(client, kClaimList); })
      .Output();
  AddNamespaced(
      line, "volume claim delete",
      "Delete a claim, so that the job may use a volume on another node",
      "volume claim delete 5c1a77e0", WithOptions(options, DeleteClaim))
      .Required("id", &options->argument,
                "At least 8 characters of the claim's ID");
}

}  // namespace jaco::jobs::cli
