#include "jaco/cmd/daemon/agent_launcher.h"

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
#include "jaco/agent/ingress/posix_task_ingress.h"
#include "jaco/agent/network/posix_task_networks.h"
#include "jaco/agent/supervisor/posix_processes.h"
#include "jaco/app/config/settings_jobs.h"
#include "jaco/cmd/daemon/agent_dir.h"
#include "jaco/cmd/daemon/agent_facts.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/errno_status.h"

namespace jaco::cmd {
namespace {

// The polling intervals before and after the agent has started.
constexpr Duration kPollWhileStarting = Milliseconds(100);
constexpr Duration kPollWhileRunning = Milliseconds(500);
// The restart backoff doubles from kStartPauseMin to kStartPauseMax. It is
// reset once an agent has run for kStartPauseMax.
constexpr Duration kStartPauseMin = Milliseconds(250);
constexpr Duration kStartPauseMax = Seconds(30);
constexpr Duration kOrphanTimeout = Seconds(3);
// How long a jacod that starts no agent keeps looking for an agent left over
// from an earlier jacod.
constexpr Duration kOrphanSearch = Seconds(10);

std::vector<std::string> AgentVariables(bool dev) {
  std::vector<std::string> variables = {
      absl::StrCat(kAgentParentVariable, "=", getpid())};
  if (dev) variables.push_back(absl::StrCat(kAgentDevVariable, "=1"));
  for (const char* name : {"PATH", "LANG", "TZ", "HOME", "USER"}) {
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
  // waitpid does not report the exit of a child while SIGCHLD is ignored.
  signal(SIGCHLD, SIG_DFL);
  if (dev_ && !config_.given.contains("listen_addr")) {
    config_.listen_addr = "127.0.0.1:0";
  }
  timer_ = parts_.loop->After(Duration(), [this] { Poll(); });
}

AgentLauncher::~AgentLauncher() {
  parts_.loop->Cancel(timer_);
  if (!dev_) return;
  if (child_ != 0) {
    kill(child_, SIGKILL);
    waitpid(child_, nullptr, 0);
  }
  agent::StopAllTasks(directory_, {.timeout = kDevStopTimeout});
  agent::RemoveTaskIngress(IngressOf(config_));
  agent::RemoveTaskNetworks(NetworkOf(config_));
}

void AgentLauncher::Poll() {
  const Instant now = parts_.clock->Now();
  if (!starts_) {
    if (StopLeftoverAgent() || now >= begun_ + kOrphanSearch) return;
  } else {
    Reap();
    if (child_ == 0 && now >= next_start_ && parts_.has_jobs() &&
        StopLeftoverAgent()) {
      started_ = now;
      const absl::Status spawned = Spawn();
      if (!spawned.ok()) {
        ScheduleRestart(
            absl::StrCat("cannot start the agent: ", spawned.message()));
      }
    }
  }
  timer_ = parts_.loop->After(
      child_ == 0 ? kPollWhileStarting : kPollWhileRunning, [this] { Poll(); });
}

// Reaps all children that have exited. As PID 1 of a container, jacod also
// inherits task supervisors.
void AgentLauncher::Reap() {
  int status = 0;
  for (pid_t pid = 0; (pid = waitpid(-1, &status, WNOHANG)) > 0;) {
    if (pid != child_) continue;
    child_ = 0;
    ScheduleRestart(absl::StrCat(
        "the agent exited ",
        WIFSIGNALED(status) ? absl::StrCat("on signal ", WTERMSIG(status))
                            : absl::StrCat("with code ", WEXITSTATUS(status)),
        ", see ", directory_, "/agent.log"));
  }
}

// Terminates a leftover agent, if there is one. Returns true once no agent
// holds the directory lock.
bool AgentLauncher::StopLeftoverAgent() {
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

void AgentLauncher::ScheduleRestart(absl::string_view reason) {
  const Instant now = parts_.clock->Now();
  if (now - started_ >= kStartPauseMax) pause_ = kStartPauseMin;
  next_start_ = now + pause_;
  parts_.logger->Write(LogLevel::kWarning, "jacod",
                       absl::StrCat(reason, "; restarting it in ",
                                    pause_.milliseconds(), " ms"));
  pause_ = std::min(pause_ * 2, kStartPauseMax);
}

}  // namespace jaco::cmd
