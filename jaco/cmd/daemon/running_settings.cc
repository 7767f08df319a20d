#include "jaco/cmd/daemon/running_settings.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>
#include <yaml-cpp/yaml.h>

#include <cstddef>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "jaco/app/config/config_files.h"
#include "jaco/app/config/settings_jobs.h"
#include "jaco/base/unicode.h"
#include "jaco/cli/command_answer.h"
#include "jaco/cmd/config/local_host.h"
#include "jaco/cmd/daemon/agent_dir.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/server/crypto/archive.h"

namespace jaco::cmd {
namespace {

constexpr size_t kSettingsRecordBytesMax = 256 << 10;
// The StateDirectory of jaco-agent.service.
constexpr char kUnitAgentDirectory[] = "/var/lib/jaco-agent";

using SettingDigests = std::map<std::string, std::string>;

std::string DigestOfSetting(absl::string_view text) {
  return absl::BytesToHexString(server::Sha256Of(text));
}

// A setting is a scalar or a list of scalars. Quoting and comments are ignored.
std::string TextOfSetting(const YAML::Node& value) {
  std::vector<std::string> items = {value.Scalar()};
  if (value.IsSequence()) {
    for (const auto& item : value) items.push_back(item.Scalar());
  }
  return JsonStrings(items);
}

void AddYamlDigests(const ConfigFile& file, SettingDigests& digests) {
  try {
    const YAML::Node root =
        YAML::Load(DecodeText(file.bytes).value_or(file.bytes));
    if (!root.IsMap()) return;
    for (const auto& entry : root) {
      digests[entry.first.Scalar()] =
          DigestOfSetting(TextOfSetting(entry.second));
    }
  } catch (const YAML::Exception&) {
    digests[file.path] = DigestOfSetting(file.bytes);
  }
}

bool CanBeReadAgain(const std::string& path) {
  if (path.starts_with("/proc/") || path.starts_with("/dev/fd/") ||
      path == "/dev/stdin")
    return false;
  struct stat info = {};
  return stat(path.c_str(), &info) != 0 || S_ISREG(info.st_mode) ||
         S_ISDIR(info.st_mode);
}

std::optional<SettingDigests> DigestsOfFiles(
    const std::vector<std::string>& paths, const ConfigHost& host) {
  for (const std::string& path : paths) {
    if (!CanBeReadAgain(path)) return std::nullopt;
  }
  const auto files = ReadConfigFiles(paths, host);
  if (!files.ok()) return std::nullopt;
  SettingDigests digests;
  if (files->yaml) AddYamlDigests(*files->yaml, digests);
  for (const ConfigFile& file : files->nomad)
    digests[file.path] = DigestOfSetting(file.bytes);
  return digests;
}

std::optional<SettingsDrift> DriftOfRecordFile(const std::string& path) {
  const auto record = env::ReadAt(AT_FDCWD, path, kSettingsRecordBytesMax);
  return record ? CompareSettings(*record, LocalHost()) : std::nullopt;
}

}  // namespace

std::string RecordSettings(const std::vector<std::string>& paths,
                           const ConfigHost& host) {
  std::vector<std::string> absolute;
  absolute.reserve(paths.size());
  for (const std::string& path : paths)
    absolute.push_back(host.AbsolutePath(path).value_or(path));
  const auto digests = DigestsOfFiles(absolute, host);
  if (!digests) return "";
  std::vector<std::string> members;
  for (const auto& [name, digest] : *digests)
    members.push_back(absl::StrCat(JsonString(name), ":", JsonString(digest)));
  return absl::StrCat(R"({"pid":)", getpid(), R"(,"paths":)",
                      JsonStrings(absolute), R"(,"digests":{)",
                      absl::StrJoin(members, ","), "}}\n");
}

SettingsRecordFile::SettingsRecordFile(std::string path,
                                       absl::string_view record)
    : path_(std::move(path)) {
  unlink(path_.c_str());
  if (record.empty()) return;
  const env::Descriptor file =
      env::OpenRegularAt(AT_FDCWD, path_, O_WRONLY | O_CREAT | O_EXCL);
  if (file.ok()) env::WriteAll(file.get(), record);
}

SettingsRecordFile::~SettingsRecordFile() { unlink(path_.c_str()); }

std::string ServerRecordPath(const std::string& socket) {
  return socket + ".settings";
}

std::string AgentRecordPath(const std::string& agent_directory) {
  return agent_directory + "/settings";
}

std::optional<SettingsDrift> CompareSettings(absl::string_view record,
                                             const ConfigHost& host) {
  const Json json = Json::Parse(record).value_or(Json());
  SettingsDrift drift;
  drift.pid = static_cast<int>(json["pid"].Number());
  for (const Json& path : json["paths"].Items())
    drift.paths.push_back(path.Text());
  if (drift.paths.empty()) return std::nullopt;
  const auto now = DigestsOfFiles(drift.paths, host);
  if (!now) return std::nullopt;
  std::set<std::string> changed;
  for (const auto& [name, digest] : json["digests"].Members()) {
    if (!now->contains(name)) changed.insert(name);
  }
  for (const auto& [name, digest] : *now) {
    if (json["digests"][name].Text() != digest) changed.insert(name);
  }
  drift.changed.assign(changed.begin(), changed.end());
  return drift;
}

std::optional<SettingsDrift> DriftOfServer(const std::string& socket) {
  return DriftOfRecordFile(ServerRecordPath(socket));
}

std::optional<SettingsDrift> DriftOfAgent(const Config& config) {
  for (const std::string& directory :
       {AgentDirectoryOf(config), std::string(kUnitAgentDirectory)}) {
    const auto holder = FindAgent(directory);
    if (!holder) continue;
    auto drift = DriftOfRecordFile(AgentRecordPath(directory));
    // An agent that was killed has left its record behind.
    if (drift && drift->pid != holder->pid) drift.reset();
    return drift;
  }
  return std::nullopt;
}

}  // namespace jaco::cmd
