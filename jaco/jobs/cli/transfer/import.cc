#include "jaco/jobs/cli/transfer/import.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <optional>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "jaco/cli/command_words.h"
#include "jaco/env/posix/errno_status.h"
#include "jaco/env/posix/program/run_program.h"
#include "jaco/jobs/cli/transfer/stream.h"
#include "jaco/jobs/files/tree.h"

namespace jaco::jobs::cli {
namespace {

void MarkFilesInGit(const std::string& directory, files::Manifest& manifest) {
  for (const absl::string_view name : absl::StrSplit(
           AskGit(directory, {"ls-files", "-z"}), '\0', absl::SkipEmpty())) {
    for (std::string path = files::ScopeOf(name); path != files::kContent;
         path.resize(path.rfind('/'))) {
      if (manifest.contains(path)) manifest[path].in_git = true;
    }
  }
}

class VolumeImporter {
 public:
  VolumeImporter(JobClient& client, const VolumeImport& request)
      : client_(client),
        request_(request),
        url_(VolumeFilesUrl(request.volume)) {}
  ~VolumeImporter() {
    if (scratch_.empty()) return;
    for (const std::string& name : env::NamesIn(state_.get()))
      unlinkat(state_.get(), name.c_str(), 0);
    rmdir(absl::StrCat(scratch_, "/", files::kStateDirectory).c_str());
    rmdir(scratch_.c_str());
  }

  bool Run() {
    if (!is_archive() && !Report(Prepare())) return false;
    const auto started = client_.Put(
        url_, absl::StrCat(R"({"Node":)", cmd::JsonString(request_.node),
                           R"(,"AcceptLoss":)",
                           request_.accepts_loss ? "true" : "false",
                           R"(,"Job":)", request_.job, "}"));
    if (!started) return false;
    id_ = (*started)["ID"].Text();
    const auto target = Await(/*done=*/false);
    if (!target || !Report(Send(*target))) {
      client_.Call({"PUT", url_,
                    absl::StrCat(R"({"Cancel":)", cmd::JsonString(id_), "}")});
      return false;
    }
    return client_.Put(url_, absl::StrCat(R"({"Finish":)", cmd::JsonString(id_),
                                          "}")) &&
           Await(/*done=*/true);
  }

 private:
  bool is_archive() const { return request_.path == "-"; }

  bool Report(const absl::Status& status) {
    if (status.ok()) return true;
    client_.Fail(
        id_.empty() ? ErrorCode::kValidationFailed : CodeOf(status),
        absl::StrCat("cannot import ", request_.path, ": ", status.message(),
                     geteuid() != 0 && absl::StrContains(status.message(),
                                                         env::ErrnoText(EACCES))
                         ? "; run the command as root"
                         : ""));
    return false;
  }

  absl::Status Prepare() {
    const auto path = ResolveLocalPath(request_.path);
    if (!path.ok()) return path.status();
    tree_ = {AT_FDCWD, *path, files::kContent, request_.skipped};
    const auto summary = files::Summarize(tree_);
    if (!summary.ok()) return summary.status();
    summary_ = *summary;
    if (env::OpenDirectoryAt(AT_FDCWD, *path).ok()) {
      arguments_ = {"--anchored", "--no-wildcards"};
      for (const std::string& one : request_.skipped)
        arguments_.push_back(absl::StrCat(
            "--exclude=.", absl::StripPrefix(one, files::kContent)));
      arguments_.insert(arguments_.end(), {"-C", *path, "."});
      return request_.of_project ? AddState(R"(s,^\.\(/\|$\),content\1,S)")
                                 : absl::OkStatus();
    }
    if (!request_.of_project ||
        !env::OpenRegularAt(AT_FDCWD, *path, O_RDONLY).ok())
      return absl::InvalidArgumentError(
          "it is not a directory; give - to read a tar archive from standard "
          "input");
    arguments_ = {"-C", "/", "." + *path};
    return AddState(R"(s,^\./.*,content,S)");
  }

  // Gives the archive the layout of a project volume.
  absl::Status AddState(absl::string_view renaming) {
    const auto parent = ResolveLocalPath(
        client_.world().environment("TMPDIR").value_or("/var/tmp"));
    if (!parent.ok()) return parent.status();
    std::string scratch = *parent + "/jaco-XXXXXX";
    if (mkdtemp(scratch.data()) == nullptr)
      return env::ErrnoStatus("create", scratch, errno);
    scratch_ = scratch;
    const std::string state =
        absl::StrCat(scratch_, "/", files::kStateDirectory);
    mkdir(state.c_str(), 0700);
    state_ = env::OpenDirectoryAt(AT_FDCWD, state);
    arguments_.insert(arguments_.begin(),
                      absl::StrCat("--transform=", renaming));
    arguments_.insert(arguments_.end(),
                      {"-C", scratch_, files::kStateDirectory});
    absl::Status status = WriteState(files::kProjectFile, request_.project);
    if (status.ok() && summary_.entries <= files::kTrackedFilesMax)
      status = AddManifest();
    return status;
  }

  absl::Status AddManifest() {
    TransferBar bar(client_.session(), "Reading", summary_.disk_bytes);
    auto manifest = files::Scan(tree_, {.on_read = [&bar](uint64_t bytes) {
                                  bar.Add(bytes);
                                  return absl::OkStatus();
                                }});
    if (!manifest.ok()) return manifest.status();
    if (files::Entry& top = (*manifest)[files::kContent];
        top.kind == files::Entry::kDirectory) {
      top.stamp = files::StampOfDirectory(AT_FDCWD, tree_.name);
      MarkFilesInGit(tree_.name, *manifest);
    }
    const std::string text = files::Encode(*manifest);
    absl::Status status = WriteState(files::kImportedFile, text);
    status.Update(WriteState(files::kImportIdFile, files::HashText(text)));
    return status;
  }

  absl::Status WriteState(const char* name, absl::string_view text) const {
    const env::Descriptor file =
        env::OpenRegularAt(state_.get(), name, O_WRONLY | O_CREAT);
    if (file.ok() && env::WriteAll(file.get(), text)) return absl::OkStatus();
    return env::ErrnoStatus("write to", scratch_, errno);
  }

  // Returns the new copy once it is ready for the files, or once it is in use.
  std::optional<cmd::Json> Await(bool done) {
    for (PollBackoff backoff(client_.world());; backoff.Pause()) {
      const auto state = client_.Get(absl::StrCat(url_, "&import=", id_));
      if (!state) return std::nullopt;
      const cmd::Json target = (*state)["Target"];
      if (target["Ready"].IsTrue() && (!done || (*state)["Done"].IsTrue()))
        return target;
      if (done && (*state)["Done"].IsTrue() &&
          backoff.waited() > absl::Minutes(1))
        return target;
      const std::string error = (*state)["Error"].Text();
      if (error.empty() && !target.IsNull()) continue;
      Report(MakeError(ErrorCode::kConflict,
                       error.empty() ? "the volume was deleted" : error));
      return std::nullopt;
    }
  }

  absl::Status Send(const cmd::Json& target) {
    client_.session().Tell(cmd::Line("Importing ", request_.path,
                                     " into volume ", request_.volume, " on ",
                                     target["NodeName"].Text()));
    TransferBar bar(client_.session(), "Sending", summary_.disk_bytes);
    absl::Status status = StreamArchive(client_, target["ID"].Text(),
                                        /*imports=*/true, arguments_, bar);
    if (is_archive() ||
        files::Summarize(tree_).value_or(files::TreeSummary()).stamp ==
            summary_.stamp)
      return status;
    return MakeError(
        ErrorCode::kConflict,
        "the files changed meanwhile; stop the programs that write to them");
  }

  JobClient& client_;
  const VolumeImport& request_;
  const std::string url_;
  std::string id_;  // Of the operation.
  files::Tree tree_ = {};
  files::TreeSummary summary_;
  std::vector<std::string> arguments_;  // For tar.
  std::string scratch_;
  env::Descriptor state_;  // In `scratch_`.
};

}  // namespace

bool ImportVolume(JobClient& client, const VolumeImport& request) {
  return VolumeImporter(client, request).Run();
}

bool IsNamedLikeBind(absl::string_view name) {
  const size_t dash = name.find_last_not_of("0123456789abcdef");
  return absl::StrContains(name, '_') && name[dash] == '-' &&
         name.size() - dash == 9;
}

std::string AskGit(const std::string& directory,
                   const std::vector<std::string>& arguments,
                   const std::string& input) {
  // A service may have written the repository's settings.
  env::Program git{
      .path = "git",
      .arguments = {"git", "-c", "core.fsmonitor=", "-C", directory},
      .input = input,
      .output_bytes_max = files::kManifestBytesMax,
      .in_foreground = true};
  git.arguments.insert(git.arguments.end(), arguments.begin(), arguments.end());
  const auto result = env::RunProgram(git);
  return result.ok() && result->succeeded ? result->output : "";
}

}  // namespace jaco::jobs::cli
