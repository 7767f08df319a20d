// Implements `jaco volume import` and `jaco volume export`.

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/cli/command_words.h"
#include "jaco/env/posix/errno_status.h"
#include "jaco/env/posix/program/run_program.h"
#include "jaco/jobs/cli/transfer/import.h"
#include "jaco/jobs/cli/transfer/stream.h"
#include "jaco/jobs/files/lone_database.h"
#include "jaco/jobs/files/project_volume.h"

namespace jaco::jobs::cli {
namespace {

int RunImportCommand(JobClient& client, const VolumeImport& options) {
  VolumeImport request = options;
  request.of_project = IsNamedLikeBind(request.volume);
  if (!ImportVolume(client, request)) return 1;
  return client.Say(cmd::Line("Imported volume: ", request.volume));
}

std::optional<cmd::Json> FindExportedCopy(JobClient& client,
                                          const VolumeImport& options) {
  const auto found = client.Get(VolumeFilesUrl(options.volume));
  if (!found) return std::nullopt;
  std::vector<cmd::Json> copies = (*found)["Copies"].Items();
  std::erase_if(copies, [&](const cmd::Json& copy) {
    return !options.node.empty() && copy["NodeName"].Text() != options.node;
  });
  if (copies.size() == 1) return copies[0];
  if (copies.empty()) {
    client.Fail(ErrorCode::kNotFound,
                absl::StrCat("there is no volume \"", options.volume, "\"",
                             options.node.empty() ? "" : " on that node",
                             "; `jaco volume status` lists them"));
  } else {
    client.Fail(
        ErrorCode::kConflict,
        "several nodes have a volume of this name; choose one with --node");
  }
  return std::nullopt;
}

absl::Status UnpackExport(JobClient& client, const std::string& id,
                          const std::string& draft, const std::string& path) {
  if (mkdir(draft.c_str(), 0700) != 0)
    return env::ErrnoStatus("create", draft, errno);
  TransferBar bar(client.session(), "Receiving", 0);
  absl::Status status =
      StreamArchive(client, id, /*imports=*/false, {"-C", draft}, bar);
  if (!status.ok()) return status;
  const env::Descriptor top = env::OpenDirectoryAt(AT_FDCWD, draft);
  const bool is_file =
      files::IsProjectVolume(top.get()) && env::NamesIn(top.get()).size() == 2;
  const std::string result =
      is_file ? absl::StrCat(draft, "/", files::kContent) : draft;
  if (syncfs(top.get()) == 0 && rename(result.c_str(), path.c_str()) == 0)
    return status;
  return env::ErrnoStatus("create", path, errno);
}

// Only a complete export gets the name `path`.
absl::Status ExportToPath(JobClient& client, const std::string& id,
                          std::string path) {
  while (path.size() > 1 && path.ends_with('/')) path.pop_back();
  const env::Descriptor existing = env::OpenDirectoryAt(AT_FDCWD, path);
  if (existing.ok() ? !env::NamesIn(existing.get()).empty() : errno != ENOENT)
    return MakeError(ErrorCode::kConflict,
                     path + " exists; give a new path or an empty directory");
  std::string pattern = path + ".partial-XXXXXX";
  if (mkdtemp(pattern.data()) == nullptr)
    return env::ErrnoStatus("create", path, errno);
  const auto scratch = ResolveLocalPath(pattern);
  if (!scratch.ok()) return scratch.status();
  absl::Status status = UnpackExport(client, id, *scratch + "/files", path);
  env::RunProgram({"/bin/rm", {"rm", "-rf", *scratch}}).IgnoreError();
  return status;
}

int RunExportCommand(JobClient& client, const VolumeImport& options) {
  const bool is_archive = options.path == "-";
  if (is_archive && client.world().out_is_terminal)
    return client.Fail(ErrorCode::kValidationFailed,
                       "the output is a tar archive; redirect it to a file");
  const auto copy = FindExportedCopy(client, options);
  if (!copy) return 1;
  if ((*copy)["InUse"].IsTrue())
    client.session().Tell(
        "Warning: the volume is in use, so its files may not be from one "
        "instant; stop a database first\n");
  if (!is_archive && geteuid() != 0)
    client.session().Tell(
        "Warning: only root can keep the files' owners; give - as the path for "
        "a tar archive that has them\n");
  const std::string id = (*copy)["ID"].Text();
  TransferBar bar(client.session(), "Receiving", 0);
  const absl::Status status =
      is_archive ? StreamArchive(client, id, /*imports=*/false, {}, bar)
                 : ExportToPath(client, id, options.path);
  if (!status.ok())
    return client.Fail(
        CodeOf(status),
        absl::StrCat("cannot export ", options.volume, ": ", status.message()));
  if (is_archive) return 0;
  if (files::UsesWriteAheadLog(AT_FDCWD, options.path)) {
    client.session().Tell(
        "Warning: this SQLite file lacks the writes that are only in the -wal "
        "file in its container; unless the service has closed it, run `PRAGMA "
        "wal_checkpoint(TRUNCATE)` there and export it again\n");
  } else if (files::IsSqliteDatabase(AT_FDCWD, options.path)) {
    client.session().Tell(
        "Warning: this SQLite file is corrupt if its service was killed during "
        "a commit, because the -journal file is in the container; in that "
        "case, let the service open it, and export it again\n");
  }
  return client.Say(cmd::Line("Exported volume: ", options.volume));
}

}  // namespace

void AddTransferCommands(cmd::CommandLine& line) {
  const auto options = std::make_shared<VolumeImport>();
  AddNamespaced(line, "volume import",
                "Create or replace a volume from local files",
                "volume import shop_orders ./orders",
                WithOptions(options, RunImportCommand))
      .Required("volume", &options->volume, "Name of the volume")
      .Required("path", &options->path,
                "Directory, or - for a tar archive on standard input")
      .Option("--node", &options->node, "Put the volume on this node")
      .Flag("--accept-loss", &options->accepts_loss,
            "Replace the volume's data, which is kept as a retired copy");
  AddNamespaced(line, "volume export",
                "Copy the files of a volume to this machine",
                "volume export shop_orders ./orders",
                WithOptions(options, RunExportCommand))
      .Required("volume", &options->volume, "Name of the volume")
      .Required("path", &options->path,
                "New directory, or - for a tar archive on standard output")
      .Option("--node", &options->node,
              "Read the volume on this node, if several have one");
}

}  // namespace jaco::jobs::cli
