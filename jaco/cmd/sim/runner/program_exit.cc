#include "jaco/cmd/sim/runner/program_exit.h"

#include <sys/wait.h>

#include <csignal>
#include <cstring>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace jaco::sim {
namespace {

// A shell reports a child's signal as 128 plus its number.
int SignalOfExit(int status) {
  return WIFSIGNALED(status) ? WTERMSIG(status) : WEXITSTATUS(status) - 128;
}

bool StartsStackTrace(absl::string_view line) {
  for (const char* start :
       {"panic: ", "fatal error: ", "thread '", "Exception in thread "}) {
    if (absl::StartsWith(line, start)) return true;
  }
  return absl::StrContains(line, "ERROR: AddressSanitizer");
}

}  // namespace

std::string ExitText(int status) {
  if (!WIFSIGNALED(status)) {
    return absl::StrCat("exited with code ", WEXITSTATUS(status));
  }
  return absl::StrCat("crashed with signal ", WTERMSIG(status), ", ",
                      strsignal(WTERMSIG(status)));
}

// Go, Rust, Java and sanitizers print the reason before the stack trace. Most
// other languages print it last.
absl::string_view FatalLineOf(absl::string_view output) {
  absl::string_view last;
  for (const absl::string_view line :
       absl::StrSplit(output, '\n', absl::SkipWhitespace())) {
    if (StartsStackTrace(line)) return line;
    last = line;
  }
  return last;
}

bool IsPanic(int status, absl::string_view fatal_line) {
  return SignalOfExit(status) == SIGABRT || StartsStackTrace(fatal_line);
}

bool IsProgramError(int status, absl::string_view fatal_line) {
  for (const int error : {SIGSEGV, SIGBUS, SIGILL, SIGFPE, SIGSYS}) {
    if (SignalOfExit(status) == error) return true;
  }
  // These runtimes catch the error, and exit with an ordinary code.
  for (const char* sign : {"panic: runtime error: ", "ERROR: AddressSanitizer",
                           "java.lang.NullPointerException"}) {
    if (absl::StrContains(fatal_line, sign)) return true;
  }
  return false;
}

}  // namespace jaco::sim
