#include "jaco/cmd/sim/runner/crash_reporter.h"

#include <unistd.h>

#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <utility>

#include "jaco/base/check.h"
#include "jaco/cmd/sim/command.h"
#include "jaco/sim/trace.h"

namespace jaco::sim {
namespace {

constexpr int kFatalSignals[] = {SIGABRT, SIGSEGV, SIGBUS, SIGFPE, SIGILL};
constexpr int kStopSignals[] = {SIGINT, SIGTERM, SIGHUP};

// The command that reproduces the run, built in advance for the crash handlers.
// While it is nullptr, exit() does not count as a crash.
const std::string* command = nullptr;

void Say(absl::string_view text) {
  while (!text.empty()) {
    const ssize_t written = write(STDERR_FILENO, text.data(), text.size());
    if (written <= 0) return;
    text.remove_prefix(static_cast<size_t>(written));
  }
}

// Prints where the run ended. `reason` is empty or a complete line.
void SayEnd(absl::string_view reason, const char* what) {
  // Flush the trace so that it includes the last events. The alarm prevents a
  // hang if stdio itself is broken.
  signal(SIGALRM, SIG_DFL);
  alarm(5);
  std::fflush(stdout);
  Say(reason);
  const RunMoment& moment = Trace::moment();
  const int64_t ms = moment.at.nanoseconds() / 1'000'000;
  char head[96];
  std::snprintf(head, sizeof(head), "%s at event %llu, %lld.%03lld s\n  ", what,
                static_cast<unsigned long long>(moment.event),
                static_cast<long long>(ms / 1000),
                static_cast<long long>(ms % 1000));
  Say(head);
  Say(*command);
  Say("\n");
}

[[noreturn]] void EndAsCrash(absl::string_view reason) {
  SayEnd(reason, "FAILED: crash");
  _exit(kCrash);
}

// Reports where the run was, since users interrupt a run to see why it hangs.
void OnStopSignal(int number) {
  SayEnd("", "STOPPED");
  signal(number, SIG_DFL);
  raise(number);
}

// Installs `handler` on an alternate stack so that it works after a stack
// overflow. A signal that is ignored, as under nohup, stays ignored.
void Handle(int number, void (*handler)(int)) {
  static char room[1 << 16];
  stack_t stack = {};
  sigaltstack(nullptr, &stack);
  if (stack.ss_size == 0) {
    stack = {.ss_sp = room, .ss_flags = 0, .ss_size = sizeof(room)};
    sigaltstack(&stack, nullptr);
  }
  struct sigaction action = {};
  sigaction(number, nullptr, &action);
  if (action.sa_handler == SIG_IGN) return;
  action.sa_handler = handler;
  action.sa_flags = SA_ONSTACK;
  sigaction(number, &action, nullptr);
}

void OnFatalSignal(int /*number*/) { EndAsCrash(""); }

// Treats exit() during a run as a crash, even with status 0.
void OnExit() {
  if (command == nullptr) return;
  EndAsCrash("exit() was called within the run\n");
}

}  // namespace

CrashReporter::CrashReporter(std::string reproduction)
    : reproduction_(std::move(reproduction)) {
  JACO_CHECK(command == nullptr);
  static const bool kNoted = std::atexit(OnExit) == 0;
  JACO_CHECK(kNoted);
  command = &reproduction_;
  for (const int number : kFatalSignals) Handle(number, OnFatalSignal);
  for (const int number : kStopSignals) Handle(number, OnStopSignal);
}

CrashReporter::~CrashReporter() {
  for (const int number : kFatalSignals) Handle(number, SIG_DFL);
  for (const int number : kStopSignals) Handle(number, SIG_DFL);
  command = nullptr;
}

}  // namespace jaco::sim
