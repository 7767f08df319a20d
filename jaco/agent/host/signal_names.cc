#include "jaco/agent/host/signal_names.h"

#include <csignal>
#include <cstring>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"

namespace jaco::agent {

int SignalNumber(absl::string_view name) {
  const std::string upper = absl::AsciiStrToUpper(name);
  const absl::string_view bare = absl::StripPrefix(upper, "SIG");
  if (bare == "RTMIN") return SIGRTMIN;
  if (bare == "RTMAX") return SIGRTMAX;
  for (int number = 1; number <= SIGRTMAX; ++number) {
    const char* const known = sigabbrev_np(number);
    if ((known != nullptr && bare == known) || upper == absl::StrCat(number)) {
      return number;
    }
    if (number >= SIGRTMIN &&
        (bare == absl::StrCat("RTMIN+", number - SIGRTMIN) ||
         bare == absl::StrCat("RTMAX-", SIGRTMAX - number))) {
      return number;
    }
  }
  return 0;
}

}  // namespace jaco::agent
