// Records which settings a server or an agent has started with, so that other
// programs can tell whether its files have changed since.
//
// A record is a JSON object with the process ID, the paths of the configuration
// and a digest of each setting. It has no values, because some are secrets.

#ifndef JACO_CMD_DAEMON_RUNNING_SETTINGS_H_
#define JACO_CMD_DAEMON_RUNNING_SETTINGS_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/app/config/config.h"
#include "jaco/app/config/config_host.h"

namespace jaco::cmd {

// Returns the record of this process for the configuration at `paths`. Returns
// an empty string if a path cannot be read a second time, such as a pipe.
std::string RecordSettings(const std::vector<std::string>& paths,
                           const ConfigHost& host);

// Keeps a record in a file for as long as the object lives. A failure to write
// is ignored, because it only prevents the comparison.
class SettingsRecordFile {
 public:
  SettingsRecordFile(std::string path, absl::string_view record);
  ~SettingsRecordFile();
  SettingsRecordFile(const SettingsRecordFile&) = delete;
  SettingsRecordFile& operator=(const SettingsRecordFile&) = delete;

 private:
  const std::string path_;
};

std::string ServerRecordPath(const std::string& socket);
std::string AgentRecordPath(const std::string& agent_directory);

// How the settings of a process differ from its files.
struct SettingsDrift {
  int pid = 0;
  std::vector<std::string> paths;
  // The keys that were added, changed or removed, and the paths of such agent
  // files of Nomad. Empty if the process is up to date.
  std::vector<std::string> changed;
};

// Returns nullopt if `record` is invalid or its files cannot be read.
std::optional<SettingsDrift> CompareSettings(absl::string_view record,
                                             const ConfigHost& host);

// These return nullopt if the process has left no record that this user can
// read. The caller must know that a server listens on `socket`. The agent is
// looked up in the directory that `config` names, and in that of its unit.
std::optional<SettingsDrift> DriftOfServer(const std::string& socket);
std::optional<SettingsDrift> DriftOfAgent(const Config& config);

}  // namespace jaco::cmd

#endif  // JACO_CMD_DAEMON_RUNNING_SETTINGS_H_
