#include "jaco/cmd/sim/runner/child.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <new>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"
#include "jaco/cmd/sim/runner/reason.h"

// Defined if LeakSanitizer is linked. Checks for leaks and prints them.
// NOLINTNEXTLINE(bugprone-reserved-identifier): the sanitizer's name.
extern "C" __attribute__((weak)) int __lsan_do_recoverable_leak_check();
// Defined if any sanitizer is linked.
// NOLINTNEXTLINE(bugprone-reserved-identifier): the sanitizer's name.
extern "C" __attribute__((weak)) int __sanitizer_acquire_crash_state();

namespace jaco::sim {
namespace {

// A read-only mapping of the file that captures a process's output.
class Printed {
 public:
  explicit Printed(int fd) {
    struct stat file {};
    if (fstat(fd, &file) != 0 || file.st_size <= 0) return;
    const auto size = static_cast<size_t>(file.st_size);
    void* const place = mmap(nullptr, size, PROT_READ, MAP_SHARED, fd, 0);
    if (place == MAP_FAILED) return;
    text_ = absl::string_view(static_cast<const char*>(place), size);
  }
  ~Printed() {
    if (!text_.empty()) munmap(const_cast<char*>(text_.data()), text_.size());
  }
  Printed(const Printed&) = delete;
  Printed& operator=(const Printed&) = delete;

  absl::string_view text() const { return text_; }

 private:
  absl::string_view text_;
};

int& CodeWithoutProcess() {
  static int code = 1;
  return code;
}

// Exits with an error if `given` is false, which means that the system refused
// a resource such as a pipe. That must not be reported as a failed run.
void Need(bool given) {
  if (given) return;
  const bool files = errno == EMFILE || errno == ENFILE;
  std::fprintf(stderr,
               "Error: validation_failed: cannot start a process for the runs: "
               "%s; try a lower --jobs\n",
               files ? "there are too few file descriptors (ulimit -n)"
                     : std::strerror(errno));
  std::exit(CodeWithoutProcess());
}

// Opens /dev/null for any closed standard stream. Otherwise a new file could
// get the stream's descriptor number and be mistaken for it.
void OpenStandardStreams() {
  int fd = 0;
  while (fd <= STDERR_FILENO) {
    fd = open("/dev/null", O_RDWR);
    Need(fd >= 0);
  }
  close(fd);
}

void PrintInto(int fd) {
  // Keep the child off the parent's standard output, which programs may parse.
  for (const int stream : {STDOUT_FILENO, STDERR_FILENO}) dup2(fd, stream);
  // Do not run the parent's CrashReporter signal handlers in the child.
  for (const int number : {SIGABRT, SIGSEGV, SIGBUS, SIGFPE, SIGILL}) {
    signal(number, SIG_DFL);
  }
}

// Calls `work`. noexcept makes an exception terminate the child instead of
// unwinding into the parent's callers.
void Do(const std::function<void(int)>& work, int fd) noexcept { work(fd); }

std::string EndText(int status) {
  if (!WIFSIGNALED(status)) {
    return absl::StrCat("exit code ", WEXITSTATUS(status));
  }
  switch (WTERMSIG(status)) {
    case SIGPROF:
      return "took more CPU time than a run may";
    case SIGALRM:
      return "blocked without making progress";
    default:
      return absl::StrCat("killed by ", strsignal(WTERMSIG(status)));
  }
}

}  // namespace

void Child::SetUsageExitCode(int code) { CodeWithoutProcess() = code; }

void Child::Start(const std::function<void(int)>& work) {
  JACO_CHECK(!running());
  OpenStandardStreams();
  // If SIGCHLD was inherited as ignored, waiting for the child would fail.
  signal(SIGCHLD, SIG_DFL);
  int ends[2];
  Need(pipe(ends) == 0);
  printed_ = memfd_create("printed", MFD_CLOEXEC);
  Need(printed_ >= 0);
  void* const shared = mmap(nullptr, sizeof(RunMoment), PROT_READ | PROT_WRITE,
                            MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  Need(shared != MAP_FAILED);
  moment_ = new (shared) RunMoment;
  std::fflush(nullptr);
  const pid_t pid = fork();
  Need(pid >= 0);
  if (pid == 0) {
    // Kill the child if the parent dies, because its results would be lost.
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    close(ends[0]);
    PrintInto(printed_);
    Trace::KeepMomentIn(*moment_);
    Do(work, ends[1]);
    _exit(0);
  }
  close(ends[1]);
  pid_ = pid;
  fd_ = ends[0];
}

bool Child::Reap(SeedReport& report) {
  int status = 0;
  while (waitpid(pid_, &status, 0) != pid_) JACO_CHECK(errno == EINTR);
  report.outcome = Outcome::kCrash;
  report.invariant = "crash";
  report.events = moment_->event;
  report.simulated_ns = moment_->at.nanoseconds();
  report.label = moment_->label;
  report.detail = CrashReasonIn(Printed(printed_).text());
  if (report.detail.empty()) report.detail = EndText(status);
  pid_ = 0;
  Close();
  const int number = WIFSIGNALED(status) ? WTERMSIG(status) : 0;
  return number == SIGKILL || number == SIGALRM || number == SIGTERM ||
         number == SIGINT || number == SIGHUP || number == SIGXCPU;
}

void Child::Kill() {
  if (!running()) return;
  kill(pid_, SIGKILL);
  waitpid(std::exchange(pid_, 0), nullptr, 0);
  Close();
}

void Child::Close() {
  close(std::exchange(fd_, -1));
  close(std::exchange(printed_, -1));
  munmap(std::exchange(moment_, nullptr), sizeof(RunMoment));
}

bool Child::HasSanitizer() {
  return &__sanitizer_acquire_crash_state != nullptr;
}

void Child::LimitRun(int seconds) {
  Trace::moment() = {};
  // Discard the output of the previous run, which succeeded.
  std::fflush(stdout);
  if (ftruncate(STDERR_FILENO, 0) == 0) lseek(STDERR_FILENO, 0, SEEK_SET);
  // Limit CPU time rather than wall time, because the machine may be busy. The
  // alarm catches a run that blocks forever.
  alarm(static_cast<unsigned>(seconds) * 10);
  const itimerval limit = {.it_interval = {}, .it_value = {.tv_sec = seconds}};
  setitimer(ITIMER_PROF, &limit, nullptr);
}

void Child::Write(int fd, absl::string_view data) {
  // Sanitizers report each error only once, so exit after a report and let the
  // next run use a new process.
  if (&__lsan_do_recoverable_leak_check != nullptr) {
    __lsan_do_recoverable_leak_check();
  }
  if (!SanitizerReportIn(Printed(STDERR_FILENO).text()).empty()) _exit(1);
  while (!data.empty()) {
    const ssize_t written = write(fd, data.data(), data.size());
    if (written < 0) _exit(1);
    data.remove_prefix(static_cast<size_t>(written));
  }
}

std::vector<size_t> WaitForAny(const std::vector<int>& fds) {
  std::vector<pollfd> polled;
  polled.reserve(fds.size());
  for (const int fd : fds) {
    polled.push_back({.fd = fd, .events = POLLIN, .revents = 0});
  }
  std::vector<size_t> ready;
  if (poll(polled.data(), polled.size(), /*timeout=*/1000) < 0) {
    JACO_CHECK(errno == EINTR);
    return ready;
  }
  for (size_t i = 0; i < polled.size(); ++i) {
    if (polled[i].revents != 0) ready.push_back(i);
  }
  return ready;
}

namespace {

// Runs the scenario in a child. Returns false if the run should be retried; see
// Child::Reap.
bool TryInChild(const Subject& subject, const Scenario& scenario,
                uint64_t last_event, SeedReport& report) {
  Child child;
  child.Start([&](int fd) {
    Child::LimitRun(kSeedSecondsMax);
    const RunResult result =
        subject.Run(scenario, /*observer=*/nullptr, last_event);
    Child::Write(fd, Encode(MakeReport(scenario.seed, result)));
  });
  std::string text;
  char buffer[4096];
  for (;;) {
    const ssize_t size = read(child.fd(), buffer, sizeof(buffer));
    if (size < 0 && errno == EINTR) continue;
    if (size <= 0) break;
    text.append(buffer, static_cast<size_t>(size));
  }
  if (text.empty() || text.back() != '\n') return !child.Reap(report);
  text.pop_back();
  report = DecodeReport(text);
  return true;
}

}  // namespace

SeedReport RunInChild(const Subject& subject, const Scenario& scenario,
                      uint64_t last_event) {
  SeedReport report;
  report.seed = scenario.seed;
  if (!TryInChild(subject, scenario, last_event, report)) {
    TryInChild(subject, scenario, last_event, report);
  }
  return report;
}

}  // namespace jaco::sim
