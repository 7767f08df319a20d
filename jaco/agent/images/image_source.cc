#include "jaco/agent/images/image_source.h"

#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/agent/host/host_tool.h"
#include "jaco/agent/host/host_view.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/agent/host/upload_paths.h"
#include "jaco/agent/images/image_text.h"
#include "jaco/agent/images/manifest_text.h"
#include "jaco/agent/task/task_inputs.h"
#include "jaco/env/posix/errno_status.h"
#include "jaco/env/posix/posix_clock.h"

namespace jaco::agent {
namespace {

// Uses SHA-256, because a hash collision would let one job choose the image of
// another.
std::string ImageKeyOf(const std::string& identity) {
  return HexDigestOf(identity);
}

// Returns the source for a local image. Errors do not reveal whether a file
// outside `directory` exists.
absl::StatusOr<ImageSource> LocalSource(const ImageName& name,
                                        const std::string& directory) {
  const std::string path = absl::StartsWith(name.path, "/")
                               ? name.path
                               : absl::StrCat(directory, "/", name.path);
  const std::string real = RealPath(path), top = RealPath(directory);
  const bool is_within =
      absl::StartsWith(path, directory + "/") &&
      !absl::StrContains(path + "/", "/../") &&
      (real.empty() || (!top.empty() && absl::StartsWith(real, top + "/")));
  if (directory.empty() || !is_within || absl::StrContains(real, ':')) {
    return absl::PermissionDeniedError(
        absl::StrCat(name.path, " is not within agent_image_dir, ", directory));
  }
  struct stat info = {};
  const std::string file =
      name.transport == "oci" ? path + "/index.json" : path;
  if (stat(file.c_str(), &info) != 0) {
    return absl::UnavailableError(
        env::ErrnoStatus("read", file, errno).message());
  }
  const std::string text =
      absl::StrCat(name.transport, ":", real, name.reference.empty() ? "" : ":",
                   name.reference);
  return ImageSource{
      {text},
      ImageKeyOf(absl::StrCat(text, " ", info.st_size, " ", info.st_ctim.tv_sec,
                              " ", info.st_ctim.tv_nsec))};
}

// Returns the source for an archive from `docker save` in the task's local/.
absl::StatusOr<ImageSource> LoadedSource(const LaunchSpec& launch_spec,
                                         const std::string& name) {
  const ProcessId& id = launch_spec.id;
  auto file =
      TaskDirectory(AllocationPath(launch_spec.root, id.allocation), id.task)
          .Find("local/" + name, /*creates=*/false);
  if (!file.ok()) return absl::UnavailableError(file.status().message());
  struct stat info = {};
  if (fstat(file->get(), &info) != 0 || !S_ISREG(info.st_mode)) {
    return absl::InvalidArgumentError(
        absl::StrCat("local/", name, " is not a regular file"));
  }
  const std::string key =
      ImageKeyOf(absl::StrCat("load ", id.allocation, " ", info.st_ino, " ",
                              info.st_ctim.tv_sec, " ", info.st_ctim.tv_nsec));
  const auto shared = std::make_shared<env::Descriptor>(std::move(*file));
  return ImageSource{.arguments = {"docker-archive:" + SharedPathOf(*shared)},
                     .key = key,
                     .scope = key,
                     .file = shared};
}

// Returns the source for the image that the agent has put in `path`.
absl::StatusOr<ImageSource> UploadedSource(const std::string& path) {
  const std::string origin = ReadOrEmpty(path + kUploadOriginFile);
  if (origin.empty()) {
    return absl::UnavailableError("cannot read the uploaded image " + path);
  }
  return ImageSource{
      .arguments = {"dir:" + path},
      .key = ImageKeyOf("upload " + origin),
      .scope = ImageKeyOf("upload " + origin.substr(0, origin.find('\n')))};
}

// Makes `source` use the task's credentials. They become part of its key, so a
// task without them does not find the image in a cache.
absl::Status UseTaskCredentials(const DockerOptions& docker,
                                const ImageName& name, ImageSource& source) {
  source.login = absl::Base64Escape(
      absl::StrCat(docker.registry_user(), ":", docker.registry_password()));
  // ParseImageName allows no character that JSON would have to escape.
  const std::string text =
      absl::StrCat(R"({"auths":{")", name.registry, R"(":{"auth":")",
                   source.login, R"("}}})");
  source.file =
      std::make_shared<env::Descriptor>(memfd_create("auth", MFD_CLOEXEC));
  if (!source.file->ok() || !env::WriteAll(source.file->get(), text)) {
    return env::ErrnoStatus("write", "the registry credentials", errno);
  }
  source.arguments = {"--authfile=" + SharedPathOf(*source.file)};
  source.scope = ImageKeyOf(text);
  source.key = ImageKeyOf(absl::StrCat(name.reference, " ", source.scope));
  return absl::OkStatus();
}

// Maps parts of skopeo's errors to what they mean for a user.
constexpr std::pair<const char*, const char*> kPullHints[] = {
    {"manifest unknown", "the registry has no such image or tag"},
    {"HTTP response to HTTPS client",
     "a registry without TLS must be in agent_insecure_registries"},
    {"does not look like a TLS handshake",
     "a registry without TLS must be in agent_insecure_registries"},
    {"signed by unknown authority",
     "the node does not trust the registry's CA"}};

absl::Status WithPullHint(const absl::Status& status) {
  for (const auto& [text, hint] : kPullHints) {
    if (absl::StrContains(status.message(), text))
      return {status.code(), absl::StrCat(hint, ": ", status.message())};
  }
  return status;
}

std::string SkopeoTimeout(Duration timeout) {
  return absl::StrCat("--command-timeout=", timeout.nanoseconds(), "ns");
}

}  // namespace

absl::StatusOr<ImageSource> FindImageSource(const LaunchSpec& launch_spec,
                                            ImageRequest request) {
  const std::string uploaded = UploadedImagePath(
      launch_spec.root, launch_spec.id.allocation, launch_spec.id.task);
  if (access(uploaded.c_str(), F_OK) == 0) return UploadedSource(uploaded);
  const Isolation& isolation = *launch_spec.spec.isolation;
  const DockerOptions docker = isolation.docker.value_or(DockerOptions());
  if (!docker.load().empty()) return LoadedSource(launch_spec, docker.load());
  if (!docker.image_digest().empty()) {
    const std::string key = PinnedKeyOf(docker.image_digest());
    return ImageSource{.key = key, .scope = key};
  }
  return FindNamedSource(isolation.image, docker, launch_spec.host, request);
}

std::string PinnedKeyOf(const std::string& pinned_name) {
  return ImageKeyOf("pinned image " + pinned_name);
}

absl::StatusOr<ImageSource> FindNamedSource(const std::string& image,
                                            const DockerOptions& docker,
                                            const IsolationOptions& host,
                                            ImageRequest request) {
  const auto name = ParseImageName(image);
  if (!name.ok()) return name.status();
  if (!name->path.empty()) return LocalSource(*name, host.image_dir);
  ImageSource source = {.arguments = {"--no-creds"},
                        .key = ImageKeyOf(name->reference),
                        .must_refresh = docker.force_pull(),
                        .name = *name};
  if (!request.is_anonymous && !docker.registry_user().empty()) {
    const absl::Status status = UseTaskCredentials(docker, *name, source);
    if (!status.ok()) return status;
  } else if (!request.is_anonymous && !host.registry_auth_file.empty()) {
    source.arguments = {"--authfile=" + host.registry_auth_file};
  }
  if (docker.pull_timeout_ns() > 0) {
    source.timeout = Nanoseconds(docker.pull_timeout_ns());
  }
  if (docker.force_pull() || (request.refresh_latest && name->is_latest)) {
    source.stale_until = env::PosixClock().WallNow();
  }
  // For registries that are not listed as insecure, the host's registries.conf
  // decides whether TLS is verified.
  if (std::ranges::count(host.insecure_registries, name->registry) > 0) {
    source.arguments.emplace_back("--tls-verify=false");
    source.is_insecure = true;
  }
  source.arguments.push_back("docker://" + name->reference);
  return source;
}

absl::StatusOr<std::string> InspectSource(const ImageSource& source,
                                          bool config) {
  std::vector<std::string> arguments = {
      "skopeo", SkopeoTimeout(source.check_timeout), "inspect", "--raw"};
  if (config) arguments.emplace_back("--config");
  arguments.insert(arguments.end(), source.arguments.begin(),
                   source.arguments.end());
  auto text = RunTool(arguments, source.watch);
  return text.ok() ? text : WithPullHint(text.status());
}

absl::StatusOr<std::string> InspectImage(const std::string& option,
                                         std::vector<std::string> arguments) {
  arguments.insert(arguments.begin(),
                   {"skopeo", SkopeoTimeout(Seconds(10)), "inspect", option});
  return RunTool(arguments);
}

absl::Status CopyImage(const ImageSource& source,
                       const std::vector<std::string>& destination,
                       const std::string& scratch) {
  if (source.arguments.empty())
    return absl::UnavailableError("the image is no longer on this node");
  std::vector<std::string> arguments = {
      "skopeo",  SkopeoTimeout(source.timeout), "--tmpdir=" + scratch, "copy",
      "--quiet", "--remove-signatures"};
  if (source.is_accepted) arguments.emplace_back("--insecure-policy");
  for (const std::string& argument : source.arguments) {
    arguments.push_back(absl::StartsWith(argument, "--")
                            ? "--src" + argument.substr(1)
                            : argument);
  }
  arguments.insert(arguments.end(), destination.begin(), destination.end());
  absl::Status status = WithPullHint(RunTool(arguments, source.watch).status());
  if (absl::StartsWith(source.arguments.back(), "oci-archive:") &&
      absl::StrContains(status.message(), "index.json: no such file")) {
    return absl::InvalidArgumentError(
        "the file is not an OCI archive; for a file from `docker save`, use "
        "docker-archive:");
  }
  if (absl::StartsWith(source.arguments.back(), "docker-archive:") &&
      absl::StrContains(status.message(), "invalid tar header")) {
    return absl::InvalidArgumentError(
        "the file is not a plain tar archive; if it is compressed, "
        "decompress it first, for example with gunzip");
  }
  return status;
}

bool ReportsFullDisk(const absl::Status& status) {
  const std::string text = absl::AsciiStrToLower(status.message());
  return absl::StrContains(text, "no space left on device") ||
         absl::StrContains(text, "disk quota exceeded");
}

}  // namespace jaco::agent
