#include "jaco/sim/cluster/jobs/sim_processes.h"

#include <algorithm>
#include <set>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"
#include "jaco/jobs/model/limits.h"

namespace jaco::sim {
namespace {

using Kind = agent::ProcessEnd::Kind;

constexpr int kKillSignal = 9;
constexpr int kKilledCode = 128 + kKillSignal;

}  // namespace

std::string Supervisors::LineOf(const agent::ProcessId& id) {
  return absl::StrCat(id.allocation, "/", id.task, "\n");
}

Supervisors::Process* Supervisors::FindRunning(const agent::ProcessId& id) {
  const auto it = processes_.find(id);
  return it == processes_.end() || it->second.end ? nullptr : &it->second;
}

bool Supervisors::IsRunning(const std::string& allocation,
                            const std::string& task) const {
  for (auto it = processes_.lower_bound({allocation, task});
       it != processes_.end() && it->first.allocation == allocation; ++it) {
    if (!it->second.end && (task.empty() || it->first.task == task))
      return true;
  }
  return false;
}

size_t Supervisors::allocations() const {
  std::set<absl::string_view> ids;
  for (const auto& [id, process] : processes_) ids.insert(id.allocation);
  return ids.size();
}

void Supervisors::Start(const agent::ProcessId& id,
                        const agent::ProcessSpec& spec) {
  const auto [it, added] = processes_.try_emplace(id);
  if (!added) return;
  const ProgramBehavior conduct = witness_.OnStart(id, spec);
  if (!conduct.starts) {
    it->second.end = {
        .kind = conduct.lacks_image ? Kind::kNoImage : Kind::kNoStart,
        .message = "no such program"};
    return;
  }
  if (hooks_.started != nullptr) hooks_.started(id, spec);
  it->second.obeys_after = conduct.obeys_after;
  it->second.stop_signal = conduct.stop_signal;
  it->second.policy = spec.stop;
  if (conduct.exits_after.has_value()) {
    ExitAt(queue_.now() + *conduct.exits_after, id,
           conduct.oom_killed
               ? agent::ProcessEnd{.exit_code = kKilledCode,
                                   .signal = kKillSignal,
                                   .oom_killed = true}
               : agent::ProcessEnd{.exit_code = conduct.exit_code});
  }
  Renew(id, spec.lease);
}

void Supervisors::ExitAt(Instant when, const agent::ProcessId& id,
                         agent::ProcessEnd end) {
  Process& process = processes_.at(id);
  queue_.Cancel(process.exit);
  process.exit =
      queue_.Schedule(when, owner_, {EventKind::kClient},
                      [this, id, end = std::move(end)] { End(id, end); });
}

void Supervisors::Renew(const agent::ProcessId& id, Instant lease) {
  Process* process = FindRunning(id);
  if (process == nullptr || lease == Instant::Never()) return;
  queue_.Cancel(process->lease);
  process->lease = queue_.Schedule(
      lease, owner_, {EventKind::kClient},
      [this, id] { Stop(id, processes_.at(id).policy, Kind::kLeaseOver); });
}

void Supervisors::Stop(const agent::ProcessId& id,
                       const agent::StopPolicy& policy, Kind why) {
  Process* process = FindRunning(id);
  if (process == nullptr || process->stopping.has_value()) return;
  process->stopping = why;
  if (why == Kind::kStopped) witness_.OnStop(id);
  if (process->obeys_after < policy.timeout) {
    const int signal = process->stop_signal;
    return ExitAt(
        queue_.now() + process->obeys_after, id,
        {.exit_code = signal == 0 ? 0 : 128 + signal, .signal = signal});
  }
  ExitAt(queue_.now() + policy.timeout, id,
         {.exit_code = kKilledCode, .signal = kKillSignal});
}

void Supervisors::End(const agent::ProcessId& id, agent::ProcessEnd end) {
  Process& process = processes_.at(id);
  queue_.Cancel(process.exit);
  queue_.Cancel(process.lease);
  if (end.kind == Kind::kExited) end.kind = process.stopping.value_or(end.kind);
  process.end = std::move(end);
  witness_.OnEnd(id, *process.end);
  if (on_end_ != nullptr) on_end_(id);
}

void Supervisors::LosePower() {
  for (const auto& [id, process] : processes_) {
    if (!process.end.has_value()) End(id, {.kind = Kind::kVanished});
  }
}

void Supervisors::Wipe() {
  LosePower();
  processes_.clear();
}

void Supervisors::KillOne(Prng& prng, bool with_supervisor) {
  std::vector<agent::ProcessId> running;
  for (const auto& [id, process] : processes_) {
    if (!process.end.has_value()) running.push_back(id);
  }
  if (running.empty()) return;
  End(running[prng.Below(running.size())],
      {.kind = with_supervisor ? Kind::kVanished : Kind::kExited,
       .exit_code = kKilledCode,
       .signal = kKillSignal});
}

SimProcesses::SimProcesses(Supervisors& supervisors, env::EventLoop& loop,
                           Prng prng)
    : supervisors_(supervisors), loop_(loop), prng_(prng) {
  supervisors_.on_end_ = [this](const agent::ProcessId& id) {
    Order([this, id] { Tell(id); });
  };
}

void SimProcesses::Order(env::Task task) {
  const Instant now = supervisors_.queue_.now();
  last_order_ = std::max(last_order_, now + prng_.Tail(Milliseconds(2)));
  loop_.After(last_order_ - now, std::move(task));
}

std::string SimProcesses::DirectoryOf(absl::string_view allocation) const {
  return absl::StrCat("/alloc/", allocation);
}

void SimProcesses::Start(const agent::ProcessId& id, agent::ProcessSpec spec,
                         Observer observer) {
  Order([this, id, spec = std::move(spec)] { supervisors_.Start(id, spec); });
  Attach(id, std::move(observer));
}

void SimProcesses::Attach(const agent::ProcessId& id, Observer observer) {
  const bool added = observers_.emplace(id, std::move(observer)).second;
  JACO_CHECK_MSG(added, "followed twice: ", id.allocation, "/", id.task);
  Order([this, id] { Tell(id); });
}

void SimProcesses::Tell(const agent::ProcessId& id) {
  const auto observer = observers_.find(id);
  if (observer == observers_.end()) return;
  if (supervisors_.FindRunning(id) != nullptr) {
    if (auto running = std::exchange(observer->second.running, nullptr)) {
      running();
    }
    return;
  }
  const auto process = supervisors_.processes_.find(id);
  observers_.extract(observer).mapped().ended(
      process == supervisors_.processes_.end()
          ? agent::ProcessEnd{.kind = Kind::kUnknown}
          : *process->second.end);
}

void SimProcesses::Stop(const agent::ProcessId& id,
                        const agent::StopPolicy& policy) {
  Order([this, id, policy] { supervisors_.Stop(id, policy, Kind::kStopped); });
}

// A real agent writes the signal to the supervisor's socket at once, so a later
// crash does not lose it.
void SimProcesses::Signal(const agent::ProcessId& id,
                          absl::string_view /*signal*/) {
  if (supervisors_.FindRunning(id) != nullptr)
    supervisors_.witness_.OnSignal(id);
}

void SimProcesses::Write(const agent::ProcessId& id,
                         std::vector<agent::TaskFile> files,
                         absl::AnyInvocable<void(absl::Status)> done) {
  Order([this, id, files = std::move(files), done = std::move(done)]() mutable {
    if (supervisors_.witness_.FailsWrite())
      return done(absl::ResourceExhaustedError("no space left on device"));
    for (const agent::TaskFile& file : files) {
      if (supervisors_.FindRunning(id) != nullptr)
        supervisors_.witness_.OnWrite(id, file);
    }
    done(absl::OkStatus());
  });
}

// The result is delivered after a delay, during which the process may exit.
void SimProcesses::Ask(const agent::ProcessId& id, agent::Probe probe,
                       absl::AnyInvocable<void(agent::ProbeResult)> done) {
  const bool passes = supervisors_.FindRunning(id) != nullptr &&
                      supervisors_.witness_.OnProbe(id);
  loop_.After(std::min(probe.timeout, prng_.Tail(Milliseconds(10))),
              [this, passes, done = std::move(done)]() mutable {
                done({passes, supervisors_.witness_.ProbeOutput(passes)});
              });
}

void SimProcesses::Renew(const agent::ProcessId& id, Instant lease) {
  Order([this, id, lease] { supervisors_.Renew(id, lease); });
}

void SimProcesses::ReadLog(
    absl::string_view allocation, absl::string_view task, agent::LogRange range,
    absl::AnyInvocable<void(absl::StatusOr<agent::LogPiece>)> done) {
  std::string all;
  for (const auto& [id, process] : supervisors_.processes_) {
    const bool ran = !process.end || (process.end->kind != Kind::kNoStart &&
                                      process.end->kind != Kind::kNoImage);
    if (id.allocation == allocation && id.task == task && ran &&
        !range.is_stderr) {
      all += Supervisors::LineOf(id);
    }
  }
  uint64_t offset = std::min<uint64_t>(range.offset, all.size());
  if (range.from_end) offset = all.size() - offset;
  // The HTTP route must continue after short reads, so it gets the first line
  // in
  // two pieces.
  if (range.bytes_max == jobs::kLogReadBytesMax && offset <= all.find('\n'))
    range.bytes_max =
        static_cast<uint32_t>(all.find_first_of("/\n", offset) + 1 - offset);
  agent::LogPiece piece{all.substr(offset, range.bytes_max), offset,
                        all.size()};
  Order([piece = std::move(piece), done = std::move(done)]() mutable {
    done(std::move(piece));
  });
}

void SimProcesses::Remove(absl::string_view allocation,
                          absl::AnyInvocable<void()> done) {
  Order([this, allocation = std::string(allocation),
         done = std::move(done)]() mutable {
    for (const auto& [id, process] : supervisors_.processes_) {
      if (id.allocation != allocation || process.end.has_value()) continue;
      supervisors_.witness_.OnStop(id);
      supervisors_.End(id, {.kind = Kind::kVanished});
    }
    std::erase_if(supervisors_.processes_, [&](const auto& process) {
      return process.first.allocation == allocation;
    });
    if (supervisors_.hooks_.removed != nullptr) {
      supervisors_.hooks_.removed(allocation);
    }
    done();
  });
}

}  // namespace jaco::sim
