#include "jaco/jobs/cli/volumes/copy_commands.h"

#include <boost/json.hpp>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "jaco/cli/command_words.h"
#include "jaco/jobs/cli/output/command_tables.h"
#include "jaco/jobs/cli/output/command_usage.h"
#include "jaco/jobs/cli/volumes/operation_runner.h"

namespace jaco::jobs::cli {
namespace {

constexpr char kCopyVolumeHelp[] =
    "Volume name, or at least 8 characters of a copy's ID";
constexpr char kCopyNodeHelp[] =
    "Name or ID of the node (default: a node that can run the service)";
constexpr char kRepositoryHelp[] = "Repository to use (default: the only one)";
constexpr char kAloneHelp[] = "Leave the service's other volumes as they are";
constexpr char kAcceptLossHelp[] =
    "Replace the volume by older or different data; the replaced copy is kept";

struct CopyOptions {
  std::string volume;
  std::string node;
  std::string repository;
  std::string backup;
  std::string name;
  std::string every = "0";
  bool all = false;
  bool alone = false;
  bool off = false;
  bool accept_loss = false;
  bool detach = false;
};

// Returns the namespaces that a command covers, or none after printing an
// error.
std::vector<std::string> NamespacesOfCopies(JobClient& client,
                                            const CopyOptions& options) {
  if (!client.spans_namespaces()) return {client.name_space()};
  std::vector<std::string> names;
  if (!options.volume.empty()) {
    client.Fail(ErrorCode::kValidationFailed,
                "give the volume's own namespace instead of *");
  } else if (const auto all = client.Get("/v1/namespaces")) {
    for (const cmd::Json& one : all->Items())
      names.push_back(one["Name"].Text());
  }
  return names;
}

// Returns the namespaces whose volumes are only in a repository. "*" means that
// there may be others.
std::set<std::string> UnrestoredNamespaces(JobClient& client,
                                           const CopyOptions& options) {
  std::set<std::string> names;
  for (const cmd::Json& one :
       client.GetIfAllowed("/v1/volumes/repositories").Items()) {
    if (!options.repository.empty() && options.repository != one["Name"].Text())
      continue;
    std::set<std::string> own;
    bool names_all = false;
    for (const cmd::Json& entry : one["Unrestored"].Items()) {
      const std::string volume = entry.Text();
      own.insert(volume.substr(0, volume.find('/')));
      // The servers add "NAMESPACE/*" only if they know every namespace.
      names_all |= volume.ends_with("/*") && volume != "*/*";
    }
    if (names_all) own.erase("*");
    names.merge(own);
  }
  return names;
}

// Creates the namespaces that a new cluster lacks, or names those that the
// command leaves out. Returns false after printing an error.
bool PrepareFullRestore(JobClient& client, const CopyOptions& options,
                        OperationRunner& runner) {
  for (const std::string& name : UnrestoredNamespaces(client, options)) {
    if (name == "*") {
      if (client.spans_namespaces())
        runner.Fail(ErrorCode::kTooLarge,
                    "the list is incomplete, because the repository has too "
                    "many namespaces; create the namespaces that `restic "
                    "snapshots` shows, and restore each");
      continue;
    }
    if (name == (client.name_space().empty() ? "default" : client.name_space()))
      continue;
    if (!client.spans_namespaces()) {
      runner.Note(absl::StrCat(
          "Namespace ", name,
          " also has backups; --namespace '*' restores all namespaces."));
      continue;
    }
    const auto known = client.GetIfAny(PathOf("namespace", name));
    if (!known ||
        (known->IsNull() &&
         !client.Put("/v1/namespace",
                     absl::StrCat(R"({"Name":)", cmd::JsonString(name), "}"))))
      return false;
  }
  return true;
}

// The volumes of a page go to the nodes that the earlier pages have chosen, so
// even --detach waits for all pages but the last.
void RestoreInNamespace(OperationRunner& runner, boost::json::object request,
                        bool all) {
  request["Paged"] = all;
  auto page = runner.List(request);
  while (page) {
    request["Listing"] = (*page)["ID"].Text();
    if (!all || !(*page)["More"].IsTrue()) return runner.Run(request);
    runner.Run(request, /*always_waits=*/true);
    page = runner.List(request);
  }
}

int RunCopyCommand(JobClient& client, const std::string& kind,
                   const CopyOptions& options) {
  if (options.all != options.volume.empty())
    return client.Fail(ErrorCode::kValidationFailed,
                       "give either a volume or --all");
  const auto interval = client.Take(ParseCopyInterval(options.every));
  OperationRunner runner(&client, options.detach);
  if (!interval || (kind == "restore" && options.all &&
                    !PrepareFullRestore(client, options, runner)))
    return 1;
  boost::json::object request{{"Kind", kind},
                              {"Volume", options.volume},
                              {"Node", options.node},
                              {"Repository", options.repository},
                              {"Backup", options.backup},
                              {"Name", options.name},
                              {"Interval", *interval},
                              {"All", options.all},
                              {"Alone", options.alone},
                              {"Off", options.off},
                              {"AcceptLoss", options.accept_loss}};
  const std::vector<std::string> namespaces =
      NamespacesOfCopies(client, options);
  for (const std::string& name : namespaces) {
    client.UseNamespace(name);
    if (kind == "restore") {
      RestoreInNamespace(runner, request, options.all);
    } else {
      runner.Run(request);
    }
  }
  return namespaces.empty() ? 1 : runner.Finish();
}

int PrintBackups(JobClient& client, const std::vector<cmd::Json>& backups) {
  cmd::Rows rows = {{"ID", "VOLUME", "NODE", "TIME", "AGE", "SIZE"}};
  const auto follows_restore = [](const cmd::Json& one) {
    return !one["RestoredFrom"].Text().empty();
  };
  const bool has_restores = absl::c_any_of(backups, follows_restore);
  if (has_restores) rows[0].emplace_back("RESTORED FROM");
  std::vector<std::string> objects;
  for (const cmd::Json& one : backups) {
    rows.push_back({cmd::ShortId(one["ID"]), one["Name"].Text(),
                    one["NodeName"].Text(), cmd::Moment(one["Time"]),
                    cmd::Roughly(absl::Now() - cmd::TimeOf(one["Time"])),
                    BinarySize(one["Bytes"].Number())});
    if (has_restores)
      rows.back().push_back(
          follows_restore(one)
              ? absl::StrCat(one["RestoredFrom"].Text(), " of ",
                             cmd::Moment(one["RestoredFromTime"]))
              : "");
    objects.push_back(one.Serialize());
  }
  if (!client.wants_table())
    return client.session().PrintBody(
        absl::StrCat("[", absl::StrJoin(objects, ","), "]"));
  AddNamespaceColumn(backups, rows);
  return client.Say(backups.empty() ? "No backups.\n" : cmd::Columns(rows));
}

int ListBackups(JobClient& client, const CopyOptions& options) {
  OperationRunner runner(&client, /*detach=*/false);
  std::vector<cmd::Json> backups;
  const std::vector<std::string> namespaces =
      NamespacesOfCopies(client, options);
  for (const std::string& name : namespaces) {
    client.UseNamespace(name);
    const auto listing = runner.List({{"Volume", options.volume},
                                      {"Repository", options.repository},
                                      {"Alone", true}});
    if (!listing) return 1;
    if (const std::string text = (*listing)["Warning"].Text(); !text.empty())
      client.session().Tell(cmd::Line("Warning: ", text));
    for (const cmd::Json& one : (*listing)["Backups"].Items())
      backups.push_back(one);
  }
  return namespaces.empty() ? 1 : PrintBackups(client, backups);
}

int CancelCopy(JobClient& client, const CopyOptions& options) {
  const auto all = client.Get("/v1/volumes/operations");
  if (!all) return 1;
  const std::string& name = options.volume;
  std::vector<cmd::Json> found = all->Items();
  std::erase_if(found, [&](const cmd::Json& one) {
    if (name == one["ID"].Text() || name == cmd::ShortId(one["ID"]))
      return false;
    return !IsOperationActive(one) || one["Kind"].Text() == "list" ||
           absl::c_none_of(one["Items"].Items(), [&](const cmd::Json& item) {
             return item["Name"].Text() == name;
           });
  });
  if (found.size() != 1) {
    return client.Fail(
        found.empty() ? ErrorCode::kNotFound : ErrorCode::kValidationFailed,
        absl::StrCat(
            "\"", name, "\" matches ", found.size(),
            " operations in progress; `jaco volume status` lists them"));
  }
  if (!client.Delete(PathOf("volumes/operation", found[0]["ID"].Text())))
    return 1;
  return client.Say(cmd::Line("Cancelled the ", OperationLabel(found[0]), "."));
}

cmd::Command AddCopyCommand(cmd::CommandLine& line,
                            const std::shared_ptr<CopyOptions>& options,
                            const std::string& kind, const std::string& help,
                            const std::string& arguments) {
  cmd::Command command =
      AddNamespaced(line, "volume " + kind, help,
                    absl::StrCat("volume ", kind, " ", arguments),
                    [options, kind](JobClient& client) {
                      return RunCopyCommand(client, kind, *options);
                    });
  if (kind == "restore" || kind == "adopt") {
    command.Option("volume", &options->volume, kCopyVolumeHelp);
  } else {
    command.Required("volume", &options->volume, kCopyVolumeHelp);
  }
  command
      .Flag("--detach", &options->detach,
            "Do not wait for the operation to finish")
      .Output();
  return command;
}

void AddVolumeBackupCommands(cmd::CommandLine& line,
                             const std::shared_ptr<CopyOptions>& options) {
  AddCopyCommand(line, options, "backup",
                 "Back up a volume and the other volumes of its service now",
                 "data")
      .Option("--repository", &options->repository, kRepositoryHelp);
  AddNamespaced(line, "volume backups",
                "List the backups of volumes, newest first",
                "volume backups data", WithOptions(options, ListBackups))
      .Option("volume", &options->volume, "Volume name")
      .Option("--repository", &options->repository, kRepositoryHelp)
      .Output();
  AddCopyCommand(
      line, options, "restore",
      "Restore a volume and the other volumes of its service from a backup",
      "data --accept-loss")
      .Flag("--all", &options->all,
            "Restore every volume that is absent, or whose node is down")
      .Flag("--alone", &options->alone, kAloneHelp)
      .Option("--repository", &options->repository, kRepositoryHelp)
      .Option("--backup", &options->backup,
              "ID of the backup (default: the newest)")
      .Option("--node", &options->node, kCopyNodeHelp)
      .Flag("--accept-loss", &options->accept_loss, kAcceptLossHelp);
}

}  // namespace

void AddCopyCommands(cmd::CommandLine& line) {
  const auto options = std::make_shared<CopyOptions>();
  AddVolumeBackupCommands(line, options);
  AddCopyCommand(line, options, "move",
                 "Move a volume and its service to another node",
                 "data --node node-2")
      .Option("--node", &options->node, kCopyNodeHelp);
  AddCopyCommand(line, options, "standby",
                 "Keep a regularly refreshed copy of a volume on another node",
                 "data --node node-2 --every 5m")
      .Option("--node", &options->node, kCopyNodeHelp)
      .Option("--every", &options->every,
              "Time between refreshes (default: 5m)")
      .Flag("--off", &options->off,
            "Stop the refreshes and erase the standby copy");
  AddCopyCommand(line, options, "promote",
                 "Fail over to the standby copy of a volume",
                 "data --accept-loss")
      .Flag("--accept-loss", &options->accept_loss, kAcceptLossHelp);
  AddCopyCommand(
      line, options, "adopt",
      "Use data that was found on a node, or any other copy of a volume",
      "data")
      .Flag("--all", &options->all,
            "Adopt all found data whose volume is not in use")
      .Flag("--alone", &options->alone, kAloneHelp)
      .Option("--name", &options->name, "Name for found data that has none")
      .Flag("--accept-loss", &options->accept_loss, kAcceptLossHelp);
  AddCopyCommand(line, options, "undelete",
                 "Bring back a volume that was deleted in the last seven days",
                 "data")
      .Flag("--accept-loss", &options->accept_loss, kAcceptLossHelp);
  AddNamespaced(line, "volume cancel",
                "Cancel a backup, restore, move or import of a volume",
                "volume cancel data", WithOptions(options, CancelCopy))
      .Required("volume", &options->volume,
                "Volume name, or the ID of an operation");
}

}  // namespace jaco::jobs::cli
