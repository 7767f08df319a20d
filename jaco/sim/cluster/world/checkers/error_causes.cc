#include "jaco/sim/cluster/world/checkers/error_causes.h"

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

namespace jaco::sim {
namespace {

// The network, a client or an operator can cause these.
constexpr absl::string_view kErrorsWithoutRepair[] = {
    "no leader for",
    "writes need a majority of the members",
    "was removed from the cluster",
    "is not a member of the cluster",
    "has reached its quota",
    "but its cluster already uses"};

bool HasInjectedCause(absl::string_view line, const ErrorCauses& causes) {
  const auto says = [line](absl::string_view words) {
    return absl::StrContains(line, words);
  };
  if (absl::c_any_of(kErrorsWithoutRepair, says)) return true;
  // Only an injected fault has this text.
  if (says(": I/O error")) return true;
  if (says("NOSPACE alarm")) return causes.any.no_space;
  if (says(" space")) return causes.own.no_space;
  if (says("certificate")) return causes.clock;
  // The sender's copy may be the corrupt one.
  if (says("snapshot transfer") || says("digest")) return causes.any.corruption;
  return causes.own.corruption;
}

}  // namespace

void CheckErrorHasCause(absl::string_view who, absl::string_view line,
                        const ErrorCauses& causes, Findings& findings) {
  if (HasInjectedCause(line, causes)) return;
  findings.Report(
      "unexplained_error",
      absl::StrCat(who, " logs an error that no fault explains: ", line));
}

}  // namespace jaco::sim
