// Places an allocation whose volume is filled from its predecessor's files.

#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/scheduler/placer.h"

namespace jaco::jobs {

// The needs of other groups are ignored, because the volume can be moved once
// it has the data.
std::optional<Placer::Choice> Placer::TryInherited(const Hints& hints) {
  const Allocation& previous = *hints.predecessors.back();
  const HostIndex& host = round_.tables().IndexOfHost(previous.host_id());
  shared_volumes_.reset();
  RestartSearch();
  const bool leaves = IsLive(previous) && Leave(previous);
  if (auto choice = TryNamesakesHost(host, hints)) return choice;
  if (leaves) Return(previous);
  if (first_failure_.has_value()) return std::nullopt;
  Choice choice{.host = &host};
  std::string why = IsSchedulable(*host.host) ? Unmet(*host.host)
                                              : "it is down or ineligible";
  if (why.empty()) why = Fit(hints.predecessors, choice);
  ++evaluated_;
  ++datacenters_[host.host->facts().datacenter()];
  ++constraints_[absl::StrCat(
      "the replica's files in ", hints.inherited, " are on node ",
      host.host->facts().name(), ", where it cannot run (",
      why.empty() ? "its placement rules" : why,
      "); to go on without them, run `jaco alloc stop ", previous.id(), "`")];
  first_failure_ = Reasons();
  return std::nullopt;
}

}  // namespace jaco::jobs
