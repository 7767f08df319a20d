#include "jaco/cli/io/interruption.h"

#include <signal.h>
#include <time.h>
#include <unistd.h>

#include <atomic>
#include <cstdint>

namespace jaco::cmd {
namespace {

void End(int) { _exit(0); }

constexpr int64_t kSecond = 1'000'000'000;

volatile sig_atomic_t remembered = 0;
std::atomic<int64_t> remembered_at = 0;

int64_t Now() {
  timespec time = {};
  clock_gettime(CLOCK_MONOTONIC, &time);
  return time.tv_sec * kSecond + time.tv_nsec;
}

void Remember(int number) {
  if (remembered == 0) {
    remembered_at = Now();
    remembered = number;
  } else if (Now() - remembered_at > kSecond) {
    // As if nobody had asked to remember it.
    _exit(128 + number);
  }
}

}  // namespace

void EndWellWhenInterrupted() {
  signal(SIGPIPE, SIG_DFL);
  struct sigaction before = {};
  sigaction(SIGINT, nullptr, &before);
  if (before.sa_handler == SIG_IGN) return;
  struct sigaction action = {};
  action.sa_handler = End;
  sigaction(SIGINT, &action, nullptr);
}

void RememberInterruption() {
  for (const int number : {SIGINT, SIGTERM, SIGHUP}) {
    struct sigaction before = {};
    sigaction(number, nullptr, &before);
    if (before.sa_handler == SIG_IGN) continue;
    struct sigaction action = {};
    action.sa_handler = Remember;
    action.sa_flags = SA_RESTART;
    sigaction(number, &action, nullptr);
  }
}

int Interruption() { return remembered; }

bool WriteWhole(std::ostream& out, absl::string_view text) {
  sigset_t interrupt, before;
  sigemptyset(&interrupt);
  sigaddset(&interrupt, SIGINT);
  pthread_sigmask(SIG_BLOCK, &interrupt, &before);
  out.write(text.data(), static_cast<std::streamsize>(text.size()));
  out.flush();
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
  return out.good();
}

}  // namespace jaco::cmd
