#include "jaco/agent/volumes/artifact/fetch.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <optional>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/agent/volumes/artifact/download.h"
#include "jaco/agent/volumes/artifact/git_clone.h"
#include "jaco/agent/volumes/artifact/install.h"
#include "jaco/agent/volumes/artifact/source.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/errno_status.h"

namespace jaco::agent {
namespace {

constexpr char kDownloadName[] = "download";

absl::StatusOr<ArtifactTarget> TargetOf(const std::string& allocation_dir,
                                        const std::string& task,
                                        const ArtifactSpec& spec) {
  auto path = ResolveTaskPath(
      task, spec.destination.empty() ? "local" : spec.destination);
  if (!path.ok()) return path.status();
  if (path->size() > 1 && (*path)[0] == task && (*path)[1] == "secrets") {
    return absl::InvalidArgumentError(
        "the destination cannot be in secrets/, because downloads are written "
        "to the disk");
  }
  const bool is_file = spec.mode == "file";
  if (is_file && (path->size() == 1 || *path == AllocPath{task, "local"})) {
    return absl::InvalidArgumentError(
        "mode is \"file\", but the destination is a directory");
  }
  return ArtifactTarget{allocation_dir, *std::move(path), is_file};
}

absl::StatusOr<ArtifactChecksum> ExpectedChecksum(const ArtifactSource& source,
                                                  Staging& staging) {
  if (source.checksum) return *source.checksum;
  const absl::Status status =
      Download(source, *source.checksum_file, "checksums", staging).status();
  if (!status.ok()) {
    return absl::Status(status.code(),
                        absl::StrCat("checksum file: ", status.message()));
  }
  const auto checksum =
      FindChecksum(ReadOrEmpty(staging.path() + "/checksums"), source.url.path);
  if (checksum) return *checksum;
  return absl::NotFoundError(
      absl::StrCat("the checksum file does not list ", source.remote_name));
}

absl::Status VerifyDownload(const ArtifactSource& source, Staging& staging) {
  if (!source.checksum && !source.checksum_file) return absl::OkStatus();
  const auto expected = ExpectedChecksum(source, staging);
  if (!expected.ok()) return expected.status();
  const auto output =
      staging.Run({.arguments = {expected->algorithm + "sum", kDownloadName}});
  if (!output.ok()) return output.status();
  const std::string actual = output->substr(0, output->find(' '));
  if (actual == expected->hex) return absl::OkStatus();
  return absl::DataLossError(absl::StrCat("checksum mismatch: expected ",
                                          expected->algorithm, ":",
                                          expected->hex, ", got ", actual));
}

// bsdcat copies a file that is not compressed, such as a server's error page,
// and bsdtar takes an empty file for an archive.
absl::Status CheckFormat(ArtifactSource::Kind kind, const Staging& staging) {
  // These begin gzip, bzip2, xz, zstd, and the output of pzstd.
  constexpr absl::string_view kMagics[] = {"\x1f\x8b", "BZh", "\3757zX",
                                           "\x28\xb5\x2f\xfd", "P*M\x18"};
  if (kind == ArtifactSource::Kind::kFile) return absl::OkStatus();
  const env::Descriptor file = env::OpenRegularAt(
      AT_FDCWD, staging.path() + "/" + kDownloadName, O_RDONLY);
  const std::string head = env::ReadRest(file.get(), 4);
  if (head.empty()) return absl::DataLossError("the download is empty");
  if (kind == ArtifactSource::Kind::kArchive) return absl::OkStatus();
  for (const absl::string_view magic : kMagics) {
    if (absl::StartsWith(head, magic)) return absl::OkStatus();
  }
  return absl::DataLossError(
      "the download is not compressed: set the option archive to false to keep "
      "it as it is");
}

// Turns the download into the contents of kStagedTree.
absl::Status UnpackDownload(const ArtifactSource& source, Staging& staging) {
  if (source.kind == ArtifactSource::Kind::kArchive) {
    // bsdtar refuses entries that contain ".." or pass through a symlink.
    // Without a passphrase, it would keep prompting for that of a zip file.
    return staging
        .Run({.arguments = {"bsdtar", "-xf", kDownloadName, "-C", kStagedTree,
                            "--passphrase", "none"}})
        .status();
  }
  const auto tree = OpenAllocPath(staging.path(), {kStagedTree});
  if (!tree.ok()) return tree.status();
  const std::string& name = source.file_name;
  if (source.kind == ArtifactSource::Kind::kFile) {
    const std::string download = staging.path() + "/" + kDownloadName;
    return renameat(AT_FDCWD, download.c_str(), tree->get(), name.c_str()) == 0
               ? absl::OkStatus()
               : env::ErrnoStatus("store", name, errno);
  }
  const env::Descriptor file =
      env::OpenRegularAt(tree->get(), name, O_WRONLY | O_CREAT | O_EXCL);
  if (!file.ok() || fchmod(file.get(), 0644) != 0)
    return env::ErrnoStatus("store", name, errno);
  return staging
      .Run({.arguments = {"bsdcat", kDownloadName}, .output = file.get()})
      .status();
}

absl::Status StageArtifact(const ArtifactSource& source, Staging& staging) {
  absl::Status status = staging.Create();
  if (!status.ok()) return status;
  if (source.kind == ArtifactSource::Kind::kGit)
    return CloneRepository(source, staging);
  status = Download(source, source.url, kDownloadName, staging).status();
  if (status.ok()) status = VerifyDownload(source, staging);
  if (status.ok()) status = CheckFormat(source.kind, staging);
  return status.ok() ? UnpackDownload(source, staging) : status;
}

// The agent records an artifact as fetched, and does not fetch it again after a
// power failure.
absl::Status SyncArtifact(const std::string& allocation_dir) {
  const env::Descriptor top = env::OpenDirectoryAt(AT_FDCWD, allocation_dir);
  if (top.ok() && syncfs(top.get()) == 0) return absl::OkStatus();
  return env::ErrnoStatus("sync", allocation_dir, errno);
}

}  // namespace

absl::Status FetchArtifact(const std::string& allocation_dir,
                           const std::string& task, const ArtifactSpec& spec,
                           Staging& staging) {
  const auto source = ParseArtifactSource(spec);
  if (!source.ok()) {
    return absl::InvalidArgumentError(
        absl::StrCat("artifact: ", source.status().message()));
  }
  const auto target = TargetOf(allocation_dir, task, spec);
  absl::Status status =
      target.ok() ? StageArtifact(*source, staging) : target.status();
  if (status.ok()) {
    status = InstallArtifact(staging.path() + "/" + kStagedTree,
                             source->subdirectory, *target);
  }
  if (status.ok()) status = SyncArtifact(allocation_dir);
  if (status.ok()) return status;
  // The query is left out, because it may hold a token.
  return {status.code(),
          absl::StrCat("artifact ", source->url.Origin(), source->url.path,
                       ": ", status.message())};
}

}  // namespace jaco::agent
