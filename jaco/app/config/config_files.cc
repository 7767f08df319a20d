#include "jaco/app/config/config_files.h"

#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "jaco/app/config/config.h"
#include "jaco/app/config/setting_values.h"
#include "jaco/base/error.h"

namespace jaco::cmd {
namespace {

constexpr size_t kFileBytesMax = 64 << 10;

bool HasNomadExtension(const std::string& name) {
  return name.ends_with(".hcl") || name.ends_with(".json");
}

// A single file that holds valid settings is YAML, whatever its name.
bool IsNomadFile(const ConfigFile& file, bool is_alone) {
  if (!is_alone && HasNomadExtension(file.path)) return true;
  if (file.path.ends_with(".yaml") || file.path.ends_with(".yml")) return false;
  if (!file.path.ends_with(".hcl") && !LooksLikeNomadFile(file.bytes))
    return false;
  // An empty .hcl file must not start a server with jacod's defaults.
  const auto settings = ParseConfig(file.bytes, file.path);
  return !settings.ok() || settings->given.empty();
}

absl::Status AddConfigFile(const std::string& path, bool is_alone,
                           const ConfigHost& host, ConfigFiles* files) {
  auto bytes = host.ReadFile(path, kFileBytesMax + 1);
  if (!bytes.ok()) return bytes.status();
  if (!bytes->has_value()) {
    if (is_alone && path == kDefaultConfigPath) return absl::OkStatus();
    return MakeError(ErrorCode::kNotFound,
                     absl::StrCat("there is no configuration file ", path));
  }
  ConfigFile file = {path, **std::move(bytes)};
  if (file.bytes.size() > kFileBytesMax) {
    return MakeError(
        ErrorCode::kTooLarge,
        absl::StrCat(path, " is larger than ", kFileBytesMax, " bytes"));
  }
  if (IsNomadFile(file, is_alone)) {
    files->nomad.push_back(std::move(file));
  } else if (files->yaml) {
    return InvalidValue(absl::StrCat("jacod reads one YAML file, but got ",
                                     files->yaml->path, " and ", path));
  } else {
    files->yaml = std::move(file);
  }
  return absl::OkStatus();
}

absl::Status AddConfigDirectory(const std::string& path,
                                std::vector<std::string> names,
                                const ConfigHost& host, ConfigFiles* files) {
  // Emacs marks a file that is being edited with a link named ".#FILE".
  std::erase_if(names, [](const std::string& name) {
    return name != "jacod.yaml" &&
           (!HasNomadExtension(name) || name.starts_with(".#"));
  });
  if (names.empty()) {
    return MakeError(
        ErrorCode::kNotFound,
        absl::StrCat("the directory ", path,
                     " has no .hcl or .json file, and no jacod.yaml"));
  }
  std::ranges::sort(names);
  for (const std::string& name : names) {
    const absl::Status status =
        AddConfigFile(absl::StrCat(absl::StripSuffix(path, "/"), "/", name),
                      /*is_alone=*/false, host, files);
    if (!status.ok()) return status;
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<ConfigFiles> ReadConfigFiles(absl::Span<const std::string> paths,
                                            const ConfigHost& host) {
  ConfigFiles files;
  for (const std::string& path : paths) {
    auto names = host.ListDirectory(path);
    if (!names.ok()) return names.status();
    const absl::Status status =
        names->has_value()
            ? AddConfigDirectory(path, **std::move(names), host, &files)
            : AddConfigFile(path, paths.size() == 1, host, &files);
    if (!status.ok()) return status;
  }
  return files;
}

}  // namespace jaco::cmd
