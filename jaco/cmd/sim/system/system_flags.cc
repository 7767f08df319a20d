#include "jaco/cmd/sim/system/system_flags.h"

#include <unistd.h>

#include <cstdio>
#include <filesystem>
#include <memory>
#include <string>
#include <system_error>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "jaco/base/error.h"
#include "jaco/cmd/sim/runner/text_file.h"
#include "jaco/cmd/sim/system/system_subject.h"

namespace jaco::sim {
namespace {

compose::PathKind KindOfHostPath(const std::string& path) {
  std::error_code ignored;
  if (std::filesystem::is_directory(path, ignored))
    return compose::PathKind::kDirectory;
  return std::filesystem::exists(path, ignored) ? compose::PathKind::kFile
                                                : compose::PathKind::kMissing;
}

absl::StatusOr<std::string> ReadHostFile(const std::string& path) {
  if (KindOfHostPath(path) == compose::PathKind::kMissing) {
    return MakeError(ErrorCode::kNotFound,
                     absl::StrCat(path, ": no such file"));
  }
  auto text = LoadText(path);
  if (text.ok()) return text;
  return MakeError(ErrorCode::kValidationFailed, text.status().message());
}

compose::Workstation ThisWorkstation() {
  std::error_code ignored;
  compose::Workstation workstation{
      .read = ReadHostFile,
      .working_directory = std::filesystem::current_path(ignored),
      .kind_of = KindOfHostPath};
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::pair<std::string, std::string> variable =
        absl::StrSplit(*entry, absl::MaxSplits('=', 1));
    workstation.environment.insert(variable);
    if (variable.first == "HOME") workstation.home_directory = variable.second;
  }
  return workstation;
}

absl::StatusOr<SystemSettings> ReadSystemSettings(
    SubjectFlags::Values& values) {
  SystemSettings settings;
  const absl::Status timeout =
      ReadTimeoutFlag(values, "--hang-timeout", settings.hang_limit);
  if (!timeout.ok()) return timeout;
  if (values.contains("--repeat-every") &&
      (!absl::SimpleAtoi(values["--repeat-every"], &settings.repeat_every) ||
       settings.repeat_every == 0)) {
    return absl::InvalidArgumentError(
        "--repeat-every must be a number of 1 or more");
  }
  if (values.contains("--history")) {
    settings.history_file = values["--history"];
    const absl::Status savable = CheckSavable(settings.history_file);
    if (!savable.ok()) return savable;
  }
  if (values.contains("--core")) {
    settings.core_directory = values["--core"];
    std::error_code ignored;
    std::filesystem::create_directories(settings.core_directory, ignored);
    if (access((settings.core_directory + "/.").c_str(), W_OK) != 0 ||
        settings.core_directory.empty()) {
      return absl::InvalidArgumentError(absl::StrCat(
          "--core ", settings.core_directory, ": not a writable directory"));
    }
  }
  return settings;
}

absl::StatusOr<std::unique_ptr<Subject>> MakeSystemSubject(
    SubjectFlags::Values values) {
  const std::string& path = values["--system"];
  if (path.empty() || path[0] == '-') {
    return absl::InvalidArgumentError(
        "--system must name a file, as in --system system.yaml");
  }
  auto system = LoadSystem(path, ThisWorkstation());
  if (!system.ok()) return system.status();
  for (const std::string& warning : system->warnings) {
    std::fprintf(stderr, "Warning: %s\n", warning.c_str());
  }
  auto settings = ReadSystemSettings(values);
  if (!settings.ok()) return settings.status();
  auto subject =
      std::make_unique<SystemSubject>(*std::move(system), *std::move(settings));
  const absl::Status usable = subject->CheckHost();
  if (!usable.ok()) return usable;
  return subject;
}

}  // namespace

SubjectFlags SystemFlags() {
  return {{{"--system",
            "Simulate the unmodified programs in this file instead of jaco. "
            "--seconds then "
            "defaults to the file's fault_time"},
           {"--hang-timeout",
            "With --system, report a hang if a thread uses this much CPU time "
            "without a system "
            "call (default 10s)"},
           {"--repeat-every",
            "With --system, run one in this many passing seeds twice, to check "
            "that the programs "
            "are deterministic (default 16)"},
           {"--history",
            "With --system, write the clients' history to this file, in "
            "Jepsen's EDN",
            /*is_output=*/true},
           {"--core",
            "With --system, write a core file of each process to this "
            "directory when the run "
            "fails or stops",
            /*is_output=*/true}},
          MakeSystemSubject};
}

}  // namespace jaco::sim
