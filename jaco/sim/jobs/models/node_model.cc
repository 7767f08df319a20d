#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "jaco/jobs/model/command.pb.h"
#include "jaco/jobs/model/rows.pb.h"
#include "jaco/sim/jobs/models/job_entry.h"
#include "jaco/sim/jobs/models/object_models.h"
#include "jaco/sim/jobs/models/slot_model.h"

namespace jaco::sim {
namespace {

// Returns the fields that the model predicts.
jobs::Host ModelledPartOf(const jobs::Host& host) {
  jobs::Host part;
  part.set_down_index(host.down_index());
  part.set_ineligible(host.ineligible());
  part.set_status_unix_ms(host.status_unix_ms());
  part.set_start_count(host.start_count());
  part.mutable_last_drain()->set_status(host.last_drain().status());
  if (host.has_drain()) *part.mutable_drain() = host.drain();
  return part;
}

void PredictDrainRequest(const JobEntry& entry, jobs::Host& host) {
  const jobs::HostDrain& request = entry.command.host_drain();
  if (!request.enable()) {
    if (host.has_drain()) host.mutable_last_drain()->set_status("canceled");
    if (request.mark_eligible()) host.set_ineligible(false);
    return host.clear_drain();
  }
  host.set_ineligible(true);
  host.mutable_last_drain()->set_status("draining");
  jobs::Drain& drain = *host.mutable_drain();
  drain.set_index(entry.index);
  drain.set_start_unix_ms(entry.unix_ms);
  drain.set_deadline_ns(request.deadline_ns());
  drain.set_forced(request.deadline_ns() < 0);
  drain.set_ignore_system_jobs(request.ignore_system_jobs());
}

jobs::Host PredictNode(const JobEntry& entry, const jobs::Host& after) {
  const jobs::Command& command = entry.command;
  const std::string& id = after.id();
  const jobs::Host* before = entry.before.FindHost(id);
  jobs::Host host = ModelledPartOf(
      before == nullptr ? jobs::Host::default_instance() : *before);
  const auto set_down = [&](bool down) {
    host.set_down_index(down ? entry.index : 0);
    host.set_status_unix_ms(entry.unix_ms);
  };
  if (const jobs::HostRegister& request = command.host_register();
      request.host_id() == id) {
    host.set_start_count(request.start_count());
    if (before == nullptr) set_down(!request.empty());
    if (host.down_index() != 0 && request.empty() &&
        request.down_index() == host.down_index())
      set_down(false);
  }
  if (host.down_index() == 0 &&
      absl::c_linear_search(command.expiries().silent_hosts(), id))
    set_down(true);
  if (command.host_eligibility().host_id() == id)
    host.set_ineligible(!command.host_eligibility().eligible());
  if (command.host_drain().host_id() == id) PredictDrainRequest(entry, host);
  if (!host.has_drain()) return host;
  if (absl::c_linear_search(command.expiries().drains(), host.drain().index()))
    host.mutable_drain()->set_forced(true);
  // The timer model checks that the drain of an empty node completes.
  if (!after.has_drain() &&
      !HasUnfinishedAllocations(entry.after, after,
                                host.drain().ignore_system_jobs())) {
    host.clear_drain();
    host.mutable_last_drain()->set_status("complete");
  }
  return host;
}

}  // namespace

std::string CheckNodeChanges(const JobEntry& entry) {
  const jobs::Command& command = entry.command;
  for (const auto& [id, after] : entry.after.hosts()) {
    if (after.modify_index() != entry.index &&
        (command.has_reports() || command.has_plans()))
      continue;
    std::string error =
        FieldDifferences(PredictNode(entry, after), ModelledPartOf(after));
    if (command.host_register().host_id() == id)
      error += FieldDifferences(command.host_register().facts(), after.facts());
    if (command.host_purge().host_id() == id)
      error = "it was purged but still exists";
    if (!error.empty())
      return absl::StrCat("node ", after.facts().name(), " (", id,
                          "): ", error);
  }
  return "";
}

}  // namespace jaco::sim
