#include "jaco/cmd/agent_launcher.h"

#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/cmd/agent_dir.h"
#include "jaco/cmd/settings_jobs.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/errno_status.h"
#include "jaco/env/posix/posix_processes.h"

namespace jaco::cmd {
namespace {

// The first is the pause between looks until the agent runs, the second after.
constexpr Duration kLookSoon = Milliseconds(100);
constexpr Duration kLookLater = Milliseconds(500);
// The pause before another start doubles from the first to the second. It
// begins anew after an agent that has run for the second.
constexpr Duration kStartPauseMin = Milliseconds(250);
constexpr Duration kStartPauseMax = Seconds(30);
constexpr Duration kOrphanTimeout = Seconds(3);
// A jacod without an agent looks so long for one that an earlier has left.
constexpr Duration kOrphanSearch = Seconds(10);

std::vector<std::string> AgentVariables(bool dev) {
  std::vector<std::string> variables = {
      absl::StrCat(kAgentParentVariable, "=", getpid())};
  if (dev) variables.push_back(absl::StrCat(kAgentDevVariable, "=1"));
  for (const char* name :
       {"PATH", "LANG", "TZ", "HOME", "USER", "LD_LIBRARY_PATH"}) {
    if (const char* const value = getenv(name)) {
      variables.push_back(absl::StrCat(name, "=", value));
    }
  }
  return env::WithFetchVariables(std::move(variables));
}

}  // namespace

AgentLauncher::AgentLauncher(Config config, bool starts, bool dev, Parts parts)
    : config_(std::move(config)),
      starts_(starts),
      dev_(dev),
      parts_(std::move(parts)),
      directory_(AgentDirectoryOf(config_)),
      begun_(parts_.clock->Now()),
      pause_(kStartPauseMin) {
  // The end of a child is not told to a process that ignores this signal.
  signal(SIGCHLD, SIG_DFL);
  if (dev_ && !config_.given.contains("listen_addr")) {
    config_.listen_addr = "127.0.0.1:0";
  }
  timer_ = parts_.loop->After(Duration(), [this] { Look(); });
}

AgentLauncher::~AgentLauncher() {
  parts_.loop->Cancel(timer_);
  if (!dev_) return;
  if (child_ != 0) {
    kill(child_, SIGKILL);
    waitpid(child_, nullptr, 0);
  }
  env::StopAllTasks(directory_, {.timeout = kDevStopTimeout});
}

void AgentLauncher::Look() {
  const Instant now = parts_.clock->Now();
  if (!starts_) {
    if (MakeWay() || now >= begun_ + kOrphanSearch) return;
  } else {
    Reap();
    if (child_ == 0 && now >= next_start_ && parts_.has_jobs() && MakeWay()) {
      started_ = now;
      const absl::Status spawned = Spawn();
      if (!spawned.ok()) {
        PauseAfter(absl::StrCat("no agent: ", spawned.message()));
      }
    }
  }
  timer_ = parts_.loop->After(child_ == 0 ? kLookSoon : kLookLater,
                              [this] { Look(); });
}

// As the first process of a container jacod also inherits supervisors.
void AgentLauncher::Reap() {
  int status = 0;
  for (pid_t pid = 0; (pid = waitpid(-1, &status, WNOHANG)) > 0;) {
    if (pid != child_) continue;
    child_ = 0;
    PauseAfter(absl::StrCat("the agent has ended ",
                            WIFSIGNALED(status)
                                ? absl::StrCat("by signal ", WTERMSIG(status))
                                : absl::StrCat("with ", WEXITSTATUS(status)),
                            ", see ", directory_, "/agent.log"));
  }
}

// The result is true when no agent has the directory.
bool AgentLauncher::MakeWay() {
  const auto holder = FindAgent(directory_);
  if (!holder) return true;
  if (!holder->is_orphan || holder->pid <= 0) return false;
  const Instant now = parts_.clock->Now();
  if (std::exchange(orphan_, holder->pid) != holder->pid) {
    kill_orphan_ = now + kOrphanTimeout;
    kill(orphan_, SIGTERM);
  } else if (now >= kill_orphan_) {
    kill(orphan_, SIGKILL);
  }
  return false;
}

absl::Status AgentLauncher::Spawn() {
  absl::Status made = MakeAgentDirectory(config_);
  if (!made.ok()) return made;
  const env::Descriptor settings(memfd_create("settings", MFD_CLOEXEC));
  if (!settings.ok() || fchmod(settings.get(), 0600) != 0 ||
      !env::WriteAll(settings.get(), AgentSettingsText(config_))) {
    return env::ErrnoStatus("write", "the agent's settings", errno);
  }
  const env::Descriptor log = OpenAgentLog(directory_);
  const auto pid =
      env::SpawnSelf({kAgentName, "--agent", "--config", "/proc/self/fd/0"},
                     AgentVariables(dev_), {settings.get(), -1, log.get()});
  if (!pid.ok()) return pid.status();
  child_ = *pid;
  parts_.logger->Write(LogLevel::kInfo, "jacod",
                       absl::StrCat("started the agent, process ", child_,
                                    "; its log is ", directory_, "/agent.log"));
  return absl::OkStatus();
}

void AgentLauncher::PauseAfter(absl::string_view reason) {
  const Instant now = parts_.clock->Now();
  if (now - started_ >= kStartPauseMax) pause_ = kStartPauseMin;
  next_start_ = now + pause_;
  parts_.logger->Write(LogLevel::kWarning, "jacod",
                       absl::StrCat(reason, "; the next start is in ",
                                    pause_.milliseconds(), " ms"));
  pause_ = std::min(pause_ * 2, kStartPauseMax);
}

}  // namespace jaco::cmd
