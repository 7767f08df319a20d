// The table of a node's processes and threads.

#include "jaco/cmd/sim/system/tracer/guest.h"

#include <sys/wait.h>

#include <algorithm>
#include <csignal>

#include "absl/strings/str_cat.h"
#include "jaco/cmd/sim/system/tracer/calls/call_table.h"
#include "jaco/cmd/sim/system/tracer/proc_files.h"

namespace jaco::sim {

absl::StatusOr<std::unique_ptr<Guest>> Guest::Start(const GuestSpec& spec,
                                                    const Context& context) {
  auto sandbox = Sandbox::Create(spec, CallFilter());
  if (!sandbox.ok()) return sandbox.status();
  return std::unique_ptr<Guest>(new Guest(*std::move(sandbox), spec, context));
}

Guest::Guest(std::unique_ptr<Sandbox> sandbox, const GuestSpec& spec,
             const Context& context)
    : context_(context),
      cpus_(spec.cpus),
      sandbox_(std::move(sandbox)),
      clock_(sandbox_->root(), context.computer.hardware().clock,
             context.wall_offset),
      disk_(context.computer.files(), sandbox_->root(), context.strict_names),
      identities_(*sandbox_, clock_),
      entropy_(Mix64(context.seed)),
      schedule_(context.seed),
      virtual_files_([this] { ScheduleTurn(); }) {
  GuestThread& first = AddThread(sandbox_->StartProgram(), nullptr);
  first.process.name = spec.command[0];
  first_process_ = first.id;
  ScheduleTurn();
}

Guest::~Guest() {
  has_ended_ = true;
  for (const auto& [id, process] : processes_) kill(process->pid, SIGKILL);
  for (const auto& [id, process] : processes_) ReapThreads(*process);
}

GuestThread& Guest::AddThread(pid_t tid, GuestProcess* process) {
  const int id = StatusOfThread(tid).id;
  if (process == nullptr) {
    process = (processes_[id] = std::make_unique<GuestProcess>()).get();
    process->pid = tid;
    process->id = id;
    process->pidfd = OpenPidFd(tid);
  }
  GuestThread& thread =
      *(threads_[id] = std::make_unique<GuestThread>(tid, *process));
  thread.id = id;
  thread.tracee.Wait();
  process->threads.push_back(&thread);
  return thread;
}

GuestThread& Guest::AddThread(pid_t tid, const GuestThread& parent,
                              bool same_process) {
  GuestThread& thread =
      AddThread(tid, same_process ? &parent.process : nullptr);
  thread.process.name = parent.process.name;
  thread.process.vdso = parent.process.vdso;
  return thread;
}

void Guest::RemoveThread(GuestThread& thread) {
  loop().Cancel(thread.timer);
  ReleaseVforkParent(thread);
  std::erase(thread.process.threads, &thread);
  threads_.erase(int{thread.id});
  WakeSharedFutexes();
}

// The kernel may have released a robust mutex of a thread that has exited.
void Guest::WakeSharedFutexes() {
  for (const auto& [id, thread] : threads_) {
    if (!thread->wake.futex.has_value() || thread->wake.futex->is_private)
      continue;
    thread->progress.result = 0;
    thread->wake.futex.reset();
    Wake(*thread);
  }
}

void Guest::ReleaseVforkParent(GuestThread& child) {
  const auto parent = threads_.find(std::exchange(child.vfork_parent, 0));
  if (parent == threads_.end()) return;
  parent->second->phase = GuestThread::Phase::kReady;
  Wake(*parent->second);
}

void Guest::OnExec(GuestThread& thread) {
  GuestProcess& process = thread.process;
  for (GuestThread* other : std::vector(process.threads)) {
    if (other != &thread) RemoveThread(*other);
  }
  auto entry = threads_.extract(thread.id);
  entry.key() = thread.id = process.id;
  threads_.insert(std::move(entry));
  thread.cleared_at_exit = 0;
  std::erase_if(process.timers, [](const auto& timer) {
    return timer.first != GuestProcess::kAlarmTimer;
  });
  ReleaseVforkParent(thread);
}

// The kernel reports the first thread only after all others.
void Guest::ReapThreads(GuestProcess& process) {
  std::for_each(process.threads.rbegin(), process.threads.rend(),
                [](GuestThread* thread) { thread->tracee.Reap(); });
}

void Guest::EndProcess(GuestProcess& process) {
  ReapThreads(process);
  const int status = process.threads.front()->tracee.stop().value;
  while (!process.threads.empty()) RemoveThread(*process.threads.back());
  const auto ended = processes_.extract(process.id);
  const bool is_first = process.id == first_process_;
  has_ended_ = has_ended_ || is_first;
  context_.observer.OnExit(process, is_first, status);
  // The parent may be any process, because orphans are adopted.
  for (const auto& [id, other] : processes_) OnSignalSent(*other);
}

void Guest::OnSignalSent(GuestThread& thread) {
  thread.may_have_signal = true;
  virtual_files_.OnSignalSent();
  Yield();
  Wake(thread);
}

void Guest::OnSignalSent(GuestProcess& process) {
  for (GuestThread* thread : process.threads) OnSignalSent(*thread);
}

int Guest::WakeFutex(const GuestProcess& process, WakeConditions::Futex futex,
                     int count) {
  constexpr uint64_t kPageBytes = 4096;
  std::vector<GuestThread*> waiters;
  for (const auto& [id, thread] : threads_) {
    const auto& waited = thread->wake.futex;
    if (!waited.has_value() || waited->is_private != futex.is_private ||
        (waited->bits & futex.bits) == 0) {
      continue;
    }
    // Processes may map a shared futex at different addresses. Waking too many
    // threads is allowed, so all that could be waiting for it are woken.
    const bool matches =
        futex.is_private
            ? &thread->process == &process && waited->address == futex.address
            : (waited->address - futex.address) % kPageBytes == 0;
    if (matches) waiters.push_back(thread.get());
  }
  std::ranges::sort(waiters, {}, [](const GuestThread* thread) {
    return thread->wake.futex->order;
  });
  count = std::min(std::max(count, 1), static_cast<int>(waiters.size()));
  if (futex.is_private) waiters.resize(static_cast<size_t>(count));
  for (GuestThread* thread : waiters) {
    thread->progress.result = 0;
    thread->wake.futex.reset();
    Wake(*thread);
  }
  return count;
}

void Guest::Fail(absl::string_view invariant, const GuestThread& thread,
                 absl::string_view what) {
  has_ended_ = true;
  context_.observer.OnFailure(invariant,
                              absl::StrCat(thread.process.name, " ", what));
}

}  // namespace jaco::sim
