#include "jaco/agent/ingress/haproxy/haproxy.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstddef>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/base/hash.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/errno_status.h"

namespace jaco::agent {
namespace {

constexpr Duration kLoadRetryInterval = Seconds(10);
constexpr int kReloadPollMs = 20;
constexpr int kReloadPollsMax = 1'000;
constexpr int64_t kProxyLogBytesMax = 1 << 20;
constexpr size_t kBindsBytesMax = 4 << 20;
// Above this number, a reload discards them.
constexpr size_t kDrainedServersMax = 500;

std::string MarkOfStructure(const ProxyConfig& config) {
  return absl::StrCat(Murmur3(config.structure).low);
}

}  // namespace

Haproxy::Haproxy(std::string directory)
    : directory_(std::move(directory)),
      program_(Path("haproxy")),
      master_(Path("master")) {}

std::string Haproxy::Path(absl::string_view name) const {
  return absl::StrCat(directory_, "/", name);
}

std::set<std::string> Haproxy::HeldBinds() const {
  if (!program_.IsRunning()) return {};
  return absl::StrSplit(
      env::ReadAt(AT_FDCWD, Path("binds"), kBindsBytesMax).value_or(""), '\n');
}

absl::Status Haproxy::Apply(const ProxyConfig& config, Instant now) {
  if (config.binds.empty()) {
    Stop();
    return absl::OkStatus();
  }
  if (program_.IsRunning() &&
      ReadOrEmpty(Path("loaded")) == MarkOfStructure(config)) {
    load_status_ = absl::OkStatus();
  } else if (load_status_.ok() || now >= retry_at_ ||
             config.structure != tried_structure_) {
    tried_structure_ = config.structure;
    retry_at_ = now + kLoadRetryInterval;
    load_status_ = Load(config);
    settled_.reset();
  }
  LimitLog(kProxyLogBytesMax);
  absl::Status status = load_status_;
  if (settled_ != config.servers) status.Update(UpdateServers(config.servers));
  return status;
}

absl::Status Haproxy::Load(const ProxyConfig& config) const {
  // If the agent crashes in here, the next one cannot know what is loaded.
  unlink(Path("loaded").c_str());
  absl::Status status = ReplaceContents(Path("haproxy.cfg"), config.text);
  for (const auto& [name, text] : config.files)
    status.Update(ReplaceContents(Path(name), text));
  status.Update(SaveHealth());
  if (status.ok()) status = program_.IsRunning() ? Reload() : Start();
  if (status.ok())
    status = ReplaceContents(Path("binds"), absl::StrJoin(config.binds, "\n"));
  if (!status.ok()) return status;
  return ReplaceContents(Path("loaded"), MarkOfStructure(config));
}

absl::Status Haproxy::Start() const {
  const std::string root = Path("empty");
  mkdir(root.c_str(), 0700);
  if (chmod(root.c_str(), 0711) != 0)
    return env::ErrnoStatus("create", root, errno);
  return program_.Start({"haproxy", "-W", "-S", master_.path() + ",mode,600",
                         "-f", Path("haproxy.cfg")},
                        [this] { return master_.State().has_value(); });
}

absl::Status Haproxy::Reload() const {
  std::optional<ProxyMasterState> before;
  LimitLog(0);
  for (int i = 0; i < kReloadPollsMax && program_.IsRunning(); ++i) {
    const std::optional<ProxyMasterState> state = master_.State();
    if (state && !before) {
      before = state;
      program_.Signal(SIGUSR2);
    } else if (state && state->reloads != before->reloads) {
      if (!state->last_reload_failed) return absl::OkStatus();
      break;
    }
    poll(nullptr, 0, kReloadPollMs);
  }
  return absl::UnknownError("cannot reload haproxy: " + program_.LastOutput());
}

// A new worker would otherwise use a dead server until it has checked it, and
// give up on a healthy one after a single failed check.
absl::Status Haproxy::SaveHealth() const {
  std::string text = "1\n";
  if (const auto servers = master_.Servers(); servers.ok()) {
    for (const auto& [name, state] : *servers) {
      if (state.is_enabled && state.has_verdict) text += state.line + "\n";
    }
  }
  return ReplaceContents(Path("health"), text);
}

// The next update finds out whether the command has worked.
void Haproxy::Tell(absl::string_view verb, const std::string& server,
                   absl::string_view rest) const {
  master_.Ask(absl::StrCat("@1 ", verb, " ", server, " ", rest)).IgnoreError();
}

absl::Status Haproxy::UpdateServers(const ProxyServers& wanted) {
  settled_.reset();
  const auto present = master_.Servers();
  if (!present.ok()) return present.status();
  bool is_settled = true;
  for (const auto& [name, definition] : wanted) {
    const auto known = present->find(name);
    if (known != present->end() && known->second.is_enabled) continue;
    is_settled = false;
    if (known == present->end()) Tell("add server", name, definition);
    const bool has_check = absl::StrContains(definition, " check ");
    if (has_check) Tell("enable health", name);
    Tell("set server", name, "state ready");
    // Its first failed check would otherwise mark the server as down.
    if (has_check) Tell("set server", name, "health up");
  }
  // Both a failed check and maintenance would abort the requests in progress.
  // `del server` is no option: HAProxy 2.6.12 frees servers that streams and
  // connections still refer to.
  for (const auto& [name, state] : *present) {
    if (wanted.contains(name) || !state.is_enabled) continue;
    is_settled = false;
    Tell("set server", name, "state drain");
    Tell("disable health", name);
  }
  if (present->size() > wanted.size() + kDrainedServersMax)
    unlink(Path("loaded").c_str());
  if (is_settled) settled_ = wanted;
  return absl::OkStatus();
}

void Haproxy::LimitLog(int64_t bytes_max) const {
  const std::string path = Path("haproxy.log");
  struct stat facts = {};
  if (stat(path.c_str(), &facts) == 0 && facts.st_size > bytes_max)
    env::OpenRegularAt(AT_FDCWD, path, O_WRONLY | O_TRUNC);
}

}  // namespace jaco::agent
