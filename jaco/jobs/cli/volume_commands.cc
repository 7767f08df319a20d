#include "jaco/jobs/cli/volume_commands.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "jaco/cli/command_words.h"
#include "jaco/cli/io/input_file.h"
#include "jaco/jobs/cli/output/command_tables.h"
#include "jaco/jobs/cli/output/command_usage.h"
#include "jaco/jobs/cli/volume_spec.h"
#include "jaco/jobs/cli/volumes/copy_commands.h"
#include "jaco/jobs/cli/volumes/copy_tables.h"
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
  bool purge = false;
  bool copies = false;
};

std::string StateOfVolume(const cmd::Json& volume) {
  if (volume["Missing"].IsTrue()) return "missing";
  return volume["Deleting"].IsTrue() ? "deleting" : volume["State"].Text();
}

std::string FormatVolumes(const std::vector<cmd::Json>& volumes) {
  cmd::Rows rows = {
      {"NAME", "ID", "NODE", "KIND", "STATE", "CREATED", "LAST BACKUP"}};
  for (const cmd::Json& one : volumes) {
    rows.push_back(
        {one["Name"].Text(), cmd::ShortId(one["ID"]), NodeOfCopy(one),
         one["Named"].IsTrue() ? "named" : "dynamic", StateOfVolume(one),
         cmd::Ago(one["CreateTime"], absl::Now()), LastBackupOf(one)});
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
constexpr VolumeList kCopyList = {"/v1/volumes/copies", "volume",
                                  "volume status", FormatCopies};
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

// Returns the copies in every state. Older servers have only current ones.
std::optional<cmd::Json> FetchCopies(JobClient& client) {
  const auto outcome = client.Repeat({"GET", kCopyList.path});
  return HasCode(outcome, ErrorCode::kNotFound) ? client.Get(kVolumeList.path)
                                                : client.Read(outcome);
}

bool IsOtherCopy(const cmd::Json& copy) {
  return !copy["Copy"].IsNull() && copy["Copy"].Text() != "current";
}

// Returns the entries with this name or ID prefix. A current volume hides the
// other copies.
std::vector<cmd::Json> EntriesNamed(const cmd::Json& all,
                                    const std::string& name) {
  std::vector<cmd::Json> found = all.Items();
  std::erase_if(found, [&name](const cmd::Json& one) {
    return name.empty() || (one["Name"].Text() != name &&
                            (name.size() < kIdPrefixMin ||
                             !one["ID"].Text().starts_with(name)));
  });
  if (!absl::c_all_of(found, IsOtherCopy)) std::erase_if(found, IsOtherCopy);
  return found;
}

// Returns the only entry of `found`, or nullopt after printing an error.
std::optional<cmd::Json> OnlyEntry(JobClient& client, const VolumeList& list,
                                   const std::string& name,
                                   const std::vector<cmd::Json>& found) {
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
  return absl::StrCat("volume \"", volume["Name"].Text(), "\" (",
                      cmd::ShortId(volume["ID"]), ") on ", NodeOfCopy(volume));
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

std::string OperationsSection(JobClient& client, const std::string& name) {
  return Section("Operations",
                 FormatActiveOperations(
                     client.GetIfAllowed("/v1/volumes/operations"), name));
}

int ListVolumesAndCopies(JobClient& client, const std::vector<cmd::Json>& all) {
  std::vector<cmd::Json> current, others;
  for (const cmd::Json& one : all)
    (IsOtherCopy(one) ? others : current).push_back(one);
  const char* const none =
      others.empty() ? "No volumes.\n" : "No volumes in use.\n";
  return client.Say((current.empty() ? none : FormatVolumes(current)) +
                    Section("Other copies", FormatCopies(others)) +
                    OperationsSection(client, ""));
}

std::string FormatVolume(const cmd::Json& volume) {
  cmd::Rows rows = {
      {"Name:", volume["Name"].Text()},
      {"ID:", volume["ID"].Text()},
      {"Namespace:", volume["Namespace"].Text()},
      {"Node:", absl::StrCat(volume["NodeName"].Text(), " (",
                             cmd::ShortId(volume["NodeID"]), ")")},
      {"Path:", volume["HostPath"].Text()},
      {"State:",
       IsOtherCopy(volume) ? volume["Copy"].Text() : StateOfVolume(volume)},
      {"Created:", cmd::Moment(volume["CreateTime"])}};
  if (volume["DataTime"].Nanoseconds() != 0)
    rows.push_back({"Data from:", cmd::Moment(volume["DataTime"])});
  if (volume["ExpireTime"].Nanoseconds() != 0)
    rows.push_back({"Kept until:", cmd::Moment(volume["ExpireTime"])});
  for (const cmd::Json& capability : volume["RequestedCapabilities"].Items()) {
    rows.push_back({"Access mode:", capability["AccessMode"].Text()});
  }
  if (const cmd::Json standby = volume["Standby"]; !standby.IsNull()) {
    rows.push_back(
        {"Standby:", absl::StrCat(standby["NodeName"].Text(), ", every ",
                                  absl::FormatDuration(absl::Nanoseconds(
                                      standby["Interval"].Nanoseconds())))});
  }
  AddCopyStatusRows(volume, rows);
  return cmd::Columns(rows);
}

int ShowVolume(JobClient& client, const cmd::Json& copy,
               std::vector<cmd::Json> others) {
  const auto volume =
      IsOtherCopy(copy) ? copy
                        : client.Get(PathOf("volume/host", copy["ID"].Text()));
  if (!volume) return 1;
  if (!client.wants_table())
    return client.session().PrintBody(volume->Serialize());
  std::erase_if(others, [&](const cmd::Json& one) {
    return !IsOtherCopy(one) || one["ID"].Text() == copy["ID"].Text() ||
           one["Name"].Text() != copy["Name"].Text() ||
           one["Namespace"].Text() != copy["Namespace"].Text();
  });
  const bool is_measured =
      !IsOtherCopy(copy) && copy["State"].Text() == "ready";
  return client.Say(
      FormatVolume(copy) +
      Section("Measured usage",
              is_measured ? FetchVolumeUsage(client, copy) : "") +
      Section("Allocations",
              FormatAllocations((*volume)["Allocations"], absl::Now())) +
      Section("Other copies", FormatCopies(others)) +
      OperationsSection(client, copy["Name"].Text()) +
      Section("History", FormatCopyHistory(copy)));
}

int ShowVolumes(JobClient& client, const VolumeOptions& options) {
  const std::string& name = options.argument;
  if (options.copies && !name.empty())
    return client.Fail(ErrorCode::kValidationFailed,
                       "give either a volume or --copies");
  if (options.copies) return PrintVolumeList(client, kCopyList);
  if (name.empty() && !client.wants_table())
    return PrintVolumeList(client, kVolumeList);
  const auto all = FetchCopies(client);
  if (!all) return 1;
  if (name.empty()) return ListVolumesAndCopies(client, all->Items());
  const std::vector<cmd::Json> found = EntriesNamed(*all, name);
  // Scripts use the exit code to learn whether a volume exists.
  if (!found.empty() && IsOtherCopy(found[0]) &&
      found[0]["Name"].Text() == name) {
    if (client.wants_table())
      client.Say(FormatCopies(found) + OperationsSection(client, name));
    return client.Fail(
        ErrorCode::kNotFound,
        absl::StrCat("no copy of volume \"", name,
                     "\" is in use; `jaco volume adopt ID` puts one into use"));
  }
  const auto copy = OnlyEntry(client, kVolumeList, name, found);
  return copy ? ShowVolume(client, *copy, all->Items()) : 1;
}

int DeleteCopy(JobClient& client, const cmd::Json& copy,
               const VolumeOptions& options) {
  std::string query = options.force ? "?force=true" : "";
  if (options.purge) query += options.force ? "&purge=true" : "?purge=true";
  const auto outcome = client.Repeat(
      {"DELETE", PathOf(IsOtherCopy(copy) ? "volumes/copy" : "volume/host",
                        copy["ID"].Text(), query)});
  const bool is_gone =
      client.repeated() && HasCode(outcome, ErrorCode::kNotFound);
  const auto response = is_gone ? cmd::Json() : client.Read(outcome);
  if (!response) return 1;
  std::string text =
      cmd::Line(options.purge ? "Purged " : "Deleted ",
                IsOtherCopy(copy) ? "a copy of " : "", VolumeLabel(copy));
  if ((*response)["Kept"].IsTrue()) {
    text += cmd::Line(
        "Its data is kept for seven days: `jaco volume undelete ",
        IsOtherCopy(copy) ? cmd::ShortId(copy["ID"]) : copy["Name"].Text(),
        "` brings it back, and --purge erases it now.");
  } else if (!options.purge && !is_gone) {
    text += "It cannot be undeleted.\n";
  }
  return client.Say(text);
}

// A name never selects found or retired data, which a repeated command would
// otherwise delete.
int DeleteVolume(JobClient& client, const VolumeOptions& options) {
  const auto all = FetchCopies(client);
  if (!all) return 1;
  const std::string& name = options.argument;
  const std::vector<cmd::Json> found = EntriesNamed(*all, name);
  if (found.empty() || !IsOtherCopy(found[0]) ||
      found[0]["Name"].Text() != name) {
    const auto copy = OnlyEntry(client, kVolumeList, name, found);
    return copy ? DeleteCopy(client, *copy, options) : 1;
  }
  const auto is_deleted = [](const cmd::Json& one) {
    return one["Copy"].Text() == "deleted";
  };
  if (!options.purge || client.spans_namespaces() ||
      !absl::c_all_of(found, is_deleted)) {
    return client.Fail(
        ErrorCode::kNotFound,
        absl::StrCat("no copy of volume \"", name,
                     "\" is in use; to delete one of these, give its ID:\n",
                     FormatCopies(found)));
  }
  for (const cmd::Json& copy : found) {
    if (DeleteCopy(client, copy, options) != 0) return 1;
  }
  return 0;
}

int DeleteClaim(JobClient& client, const VolumeOptions& options) {
  const auto all = client.Get(kClaimList.path);
  if (!all) return 1;
  const auto claim = OnlyEntry(client, kClaimList, options.argument,
                               EntriesNamed(*all, options.argument));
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
  constexpr char kCopiesHelp[] =
      "List the copies of all volumes, also with -o json";
  const auto options = std::make_shared<VolumeOptions>();
  line.Group("volume", "Manage, back up and move volumes");
  AddNamespaced(line, "volume create", "Create or update a dynamic host volume",
                "volume create data.hcl", WithOptions(options, CreateVolume))
      .Required("file", &options->argument,
                "Volume specification in HCL, or - for standard input")
      .Output();
  AddNamespaced(line, "volume list", "List the volumes and their copies",
                "volume list", WithOptions(options, ShowVolumes))
      .Flag("--copies", &options->copies, kCopiesHelp)
      .Output();
  AddNamespaced(
      line, "volume status",
      "List the volumes, or show one with its copies, backups and history",
      "volume status data", WithOptions(options, ShowVolumes))
      .Option("volume", &options->argument, kHelp)
      .Flag("--copies", &options->copies, kCopiesHelp)
      .Output();
  AddNamespaced(
      line, "volume delete",
      "Delete a volume or one of its copies; the data is kept for seven days",
      "volume delete data", WithOptions(options, DeleteVolume))
      .Required("volume", &options->argument, kHelp)
      .Flag("--force", &options->force,
            "Remove the volume even if its node is down")
      .Flag("--purge", &options->purge,
            "Erase the data now; this cannot be undone");
  AddCopyCommands(line);
  AddRepositoryCommands(line);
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
