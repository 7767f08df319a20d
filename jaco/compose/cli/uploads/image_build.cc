#include "jaco/compose/cli/uploads/image_build.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <optional>
#include <ostream>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "jaco/base/error.h"
#include "jaco/cli/command_answer.h"
#include "jaco/compose/cli/uploads/dockerfile.h"
#include "jaco/env/posix/errno_status.h"
#include "jaco/env/posix/program/run_program.h"

namespace jaco::compose::cli {
namespace {

constexpr size_t kBuildFileBytesMax = 1 << 20;
constexpr char kRegistriesVariable[] = "CONTAINERS_REGISTRIES_CONF";

std::optional<std::string> ReadBuildFile(const std::string& path) {
  const env::Descriptor file(open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file.ok()) return std::nullopt;
  return env::ReadRest(file.get(), kBuildFileBytesMax);
}

// Dockerfiles expect a name without a registry to be on Docker Hub, but Debian
// configures no such default. Returns the user's registries.conf with that
// default added, or nullopt if the user has made a choice.
std::optional<std::string> RegistriesWithDockerHub(const cmd::CliWorld& world) {
  if (world.environment(kRegistriesVariable)) return std::nullopt;
  const std::string text =
      ReadBuildFile(world.environment("HOME").value_or("") +
                    "/.config/containers/registries.conf")
          .value_or(
              ReadBuildFile("/etc/containers/registries.conf").value_or(""));
  for (absl::string_view line : absl::StrSplit(text, '\n')) {
    line = absl::StripLeadingAsciiWhitespace(line);
    if (absl::StartsWith(line, "unqualified-search-registries") ||
        absl::StartsWith(line, "[registries.")) {
      return std::nullopt;
    }
  }
  return "unqualified-search-registries = [\"docker.io\"]\n" + text;
}

absl::Status RunBuildah(std::vector<std::string> arguments,
                        std::vector<std::string> variables) {
  arguments.insert(arguments.begin(), "buildah");
  const auto result =
      env::RunProgram({.path = "buildah",
                       .arguments = arguments,
                       .variables = std::move(variables),
                       .streams = {STDIN_FILENO, STDERR_FILENO, STDERR_FILENO},
                       .in_foreground = true});
  if (absl::IsNotFound(result.status())) {
    return absl::NotFoundError(
        "buildah is not installed; run `apt install buildah`");
  }
  if (!result.ok()) return result.status();
  if (result->succeeded) return absl::OkStatus();
  return absl::UnknownError(
      absl::StrCat("`buildah ", arguments[1], "` failed; its output is above"));
}

void RemoveFlatDirectory(const std::string& path) {
  const env::Descriptor directory = env::OpenDirectoryAt(AT_FDCWD, path);
  for (const std::string& name : env::NamesIn(directory.get())) {
    unlinkat(directory.get(), name.c_str(), 0);
  }
  rmdir(path.c_str());
}

class ImageBuilder {
 public:
  // Takes over the empty directory `scratch`.
  ImageBuilder(const ComposeBuild& build, std::string scratch)
      : build_(build), recipe_(build.recipe), scratch_(std::move(scratch)) {}
  ~ImageBuilder() {
    RemoveFlatDirectory(ImagePath(""));
    RemoveFlatDirectory(scratch_);
  }

  absl::StatusOr<std::vector<LocalBlob>> Run(const cmd::CliWorld& world) {
    if (const auto text = RegistriesWithDockerHub(world)) {
      variables_.push_back(absl::StrCat(kRegistriesVariable, "=",
                                        WriteFile("registries.conf", *text)));
    }
    AddOptions();
    AddSecrets();
    AddDockerfile(*world.err);
    AddOption("iidfile", scratch_ + "/id");
    arguments_.insert(arguments_.end(), {"--", recipe_.context});
    if (status_.ok()) status_ = RunBuildah(arguments_, variables_);
    if (!status_.ok()) return status_;
    return Export(ReadBuildFile(scratch_ + "/id").value_or(""));
  }

  absl::StatusOr<std::vector<LocalBlob>> Export(const std::string& id) const {
    const absl::Status pushed =
        RunBuildah({"push", "--quiet", "--disable-compression=false", id,
                    absl::StrCat("dir:", scratch_, "/image")},
                   {});
    if (!pushed.ok()) return pushed;
    return OpenBlobs();
  }

 private:
  std::string ImagePath(absl::string_view name) const {
    return absl::StrCat(scratch_, "/image/", name);
  }

  std::string WriteFile(absl::string_view name, absl::string_view text) {
    std::string path = absl::StrCat(scratch_, "/", name);
    const env::Descriptor file =
        env::OpenRegularAt(AT_FDCWD, path, O_WRONLY | O_CREAT);
    if (!file.ok() || !env::WriteAll(file.get(), text)) {
      status_.Update(env::ErrnoStatus("write", path, errno));
    }
    return path;
  }

  template <typename... Parts>
  void AddOption(absl::string_view name, const Parts&... parts) {
    const std::string value = absl::StrCat(parts...);
    if (value.empty()) return;
    arguments_.push_back(absl::StrCat("--", name, "=", value));
  }

  void AddOptions() {
    if (!absl::StrContains(build_.image, '@')) AddOption("tag", build_.image);
    if (recipe_.network != "default") AddOption("network", recipe_.network);
    if (recipe_.no_cache) AddOption("no-cache", "true");
    if (recipe_.pull) AddOption("pull", "always");
    AddOption("target", recipe_.target);
    AddOption("platform", recipe_.platform);
    AddOption("shm-size", recipe_.shm_size);
    for (const auto& [option, pairs] :
         {std::pair{"build-arg", &recipe_.args},
          {"label", &recipe_.labels},
          {"build-context", &recipe_.additional_contexts}}) {
      for (const auto& [name, value] : *pairs) {
        AddOption(option, name, "=", value);
      }
    }
    for (const auto& host : recipe_.extra_hosts) AddOption("add-host", host);
    for (const auto& key : recipe_.ssh) AddOption("ssh", key);
    for (const auto& limit : recipe_.ulimits) AddOption("ulimit", limit);
  }

  void AddSecrets() {
    for (const auto& [id, source] : recipe_.secrets) {
      if (absl::StrContains(id + source.file, ',')) {
        status_.Update(absl::InvalidArgumentError(absl::StrCat(
            "buildah allows no comma in the name or path of secret ", id)));
      } else if (!source.file.empty()) {
        AddOption("secret", "id=", id, ",src=", source.file);
      } else if (source.value.has_value()) {
        const std::string name =
            absl::StrCat("JACO_BUILD_SECRET_", variables_.size());
        variables_.push_back(absl::StrCat(name, "=", *source.value));
        AddOption("secret", "id=", id, ",env=", name);
      } else {
        status_.Update(absl::InvalidArgumentError(absl::StrCat(
            "secret ", id, " needs the variable ", source.variable)));
      }
    }
  }

  void AddDockerfile(std::ostream& warnings) {
    const std::string path = Dockerfile();
    AddOption("file", path);
    if (!path.starts_with('/')) return;  // The context is remote.
    const DockerfileHazards hazards =
        FindDockerfileHazards(ReadBuildFile(path).value_or(""));
    if (hazards.has_bind_mount && !recipe_.no_cache) {
      AddOption("no-cache", "true");
      warnings
          << "Warning: service \"" << build_.service
          << "\" is rebuilt by every apply, because buildah's cache misses "
             "changes behind RUN --mount=type=bind; use COPY instead\n";
    }
    if (hazards.runs_after_volume) {
      warnings << "Warning: buildah may discard what RUN writes to a VOLUME of "
                  "service \""
               << build_.service << "\"; move VOLUME below the last RUN\n";
    }
  }

  // buildah would look in the working directory before the context.
  std::string Dockerfile() {
    if (!recipe_.dockerfile_inline.empty()) {
      return WriteFile("Dockerfile", recipe_.dockerfile_inline);
    }
    const std::string& name = recipe_.dockerfile;
    if (name.starts_with('/') || !recipe_.context.starts_with('/')) return name;
    return absl::StrCat(recipe_.context, "/",
                        name.empty() ? "Dockerfile" : name);
  }

  absl::StatusOr<std::vector<LocalBlob>> OpenBlobs() const {
    const cmd::Json manifest =
        cmd::Json::Parse(ReadBuildFile(ImagePath("manifest.json")).value_or(""))
            .value_or(cmd::Json());
    std::vector<std::pair<std::string, std::string>> files = {
        {"manifest.json", "the manifest"},
        {manifest["config"]["digest"].Text(), "the configuration"}};
    for (const cmd::Json& layer : manifest["layers"].Items()) {
      files.emplace_back(layer["digest"].Text(),
                         absl::StrCat("layer ", files.size() - 1));
    }
    std::vector<LocalBlob> blobs;
    for (const auto& [name, label] : files) {
      const std::string path = ImagePath(absl::StripPrefix(name, "sha256:"));
      env::Descriptor file = env::OpenRegularAt(AT_FDCWD, path, O_RDONLY);
      if (!file.ok()) return env::ErrnoStatus("read", path, errno);
      auto blob = MakeLocalBlob(std::move(file),
                                absl::StrCat(label, " of ", build_.image));
      if (!blob.ok()) return blob.status();
      blobs.push_back(*std::move(blob));
    }
    return blobs;
  }

  const ComposeBuild& build_;
  const ComposeRecipe& recipe_;
  const std::string scratch_;
  // Only Docker's format keeps HEALTHCHECK and SHELL.
  std::vector<std::string> arguments_ = {"build", "--layers", "--force-rm",
                                         "--format=docker"};
  std::vector<std::string> variables_;
  absl::Status status_;
};

}  // namespace

absl::StatusOr<std::vector<LocalBlob>> BuildImage(const cmd::CliWorld& world,
                                                  const ComposeBuild& build) {
  std::string scratch = ScratchPattern(world);
  if (mkdtemp(scratch.data()) == nullptr) {
    return env::ErrnoStatus("create", scratch, errno);
  }
  auto blobs = ImageBuilder(build, std::move(scratch)).Run(world);
  if (blobs.ok() || CodeOf(blobs.status()) == ErrorCode::kTooLarge) {
    return blobs;
  }
  return MakeError(ErrorCode::kValidationFailed,
                   absl::StrCat("cannot build service \"", build.service,
                                "\": ", blobs.status().message()));
}

absl::StatusOr<std::vector<LocalBlob>> ReadBuiltImage(
    const cmd::CliWorld& world, const ComposeBuild& build,
    const std::string& id) {
  std::string scratch = ScratchPattern(world);
  if (mkdtemp(scratch.data()) == nullptr) {
    return env::ErrnoStatus("create", scratch, errno);
  }
  return ImageBuilder(build, std::move(scratch)).Export(id);
}

}  // namespace jaco::compose::cli
