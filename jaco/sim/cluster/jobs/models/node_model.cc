#include <map>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "jaco/jobs/model/command.pb.h"
#include "jaco/jobs/model/rows.pb.h"
#include "jaco/sim/cluster/jobs/models/job_entry.h"
#include "jaco/sim/cluster/jobs/models/object_models.h"
#include "jaco/sim/cluster/jobs/models/slot_model.h"

namespace jaco::sim {
namespace {

void AddNodeEvent(const JobEntry& entry, const char* subsystem,
                  const char* message, jobs::Host& host) {
  constexpr int kEvents = 10;
  if (host.events_size() == kEvents)
    host.mutable_events()->DeleteSubrange(0, 1);
  jobs::HostEvent& event = *host.add_events();
  event.set_subsystem(subsystem);
  event.set_message(message);
  event.set_unix_ms(entry.unix_ms);
  event.set_index(entry.index);
}

void SetNodeStatus(const JobEntry& entry, bool down, const char* message,
                   jobs::Host& host) {
  host.set_down_index(down ? entry.index : 0);
  host.set_status_unix_ms(entry.unix_ms);
  AddNodeEvent(entry, "Cluster", message, host);
}

void SetDrainStatus(const JobEntry& entry, const char* status,
                    const char* message, jobs::Host& host) {
  host.mutable_last_drain()->set_status(status);
  host.mutable_last_drain()->set_update_unix_ms(entry.unix_ms);
  if (entry.command.has_host_drain())
    *host.mutable_last_drain()->mutable_meta() =
        entry.command.host_drain().meta();
  AddNodeEvent(entry, "Drain", message, host);
}

bool OffersDriver(const jobs::HostFacts& facts) {
  return absl::c_any_of(facts.attributes(), [](const jobs::Pair& pair) {
    return pair.value() == "1" && pair.key().starts_with("driver.");
  });
}

// Applies the node's overrides, and those of the command, to the agent's meta.
void PredictNodeMeta(const JobEntry& entry, const jobs::Pairs& reported,
                     jobs::Host& host) {
  std::map<std::string, std::string> meta;
  for (const jobs::Pair& pair : reported) meta[pair.key()] = pair.value();
  std::map<std::string, jobs::MetaOverride> overrides;
  for (const auto& one : host.dynamic_meta()) overrides[one.key()] = one;
  for (const auto& one : entry.command.host_meta().overrides()) {
    overrides[one.key()] = one;
    if (!one.has_value() && !meta.contains(one.key()))
      overrides.erase(one.key());
  }
  *host.mutable_static_meta() = overrides.empty() ? jobs::Pairs() : reported;
  host.clear_dynamic_meta();
  for (const auto& [key, one] : overrides) {
    *host.add_dynamic_meta() = one;
    meta[key] = one.value();
    if (!one.has_value()) meta.erase(key);
  }
  host.mutable_facts()->clear_meta();
  for (const auto& [key, value] : meta)
    jobs::SetValue(key, value, host.mutable_facts()->mutable_meta());
}

void PredictNodeRegistration(const JobEntry& entry, jobs::Host& host) {
  const jobs::HostRegister& request = entry.command.host_register();
  if (host.id().empty()) {
    host.set_id(request.host_id());
    host.set_secret_hash(request.secret_hash());
    host.set_create_index(entry.index);
    SetNodeStatus(entry, !request.empty(), "Node registered", host);
  } else if (OffersDriver(host.facts()) != OffersDriver(request.facts())) {
    AddNodeEvent(
        entry, "Driver",
        OffersDriver(request.facts())
            ? "Drivers are on again"
            : "Drivers are off: by a setting, a full disk, or a removed server",
        host);
  }
  if (host.down_index() != 0 && request.empty() &&
      request.down_index() == host.down_index())
    SetNodeStatus(entry, /*down=*/false, "Node reregistered by heartbeat",
                  host);
  *host.mutable_facts() = request.facts();
  PredictNodeMeta(entry, request.facts().meta(), host);
  host.set_server_address(request.server_address());
  host.set_start_count(request.start_count());
  host.set_start_nonce(request.start_nonce());
}

void PredictDrainRequest(const JobEntry& entry, jobs::Host& host) {
  const jobs::HostDrain& request = entry.command.host_drain();
  if (!request.enable()) {
    if (host.has_drain())
      SetDrainStatus(entry, "canceled", "Node drain disabled", host);
    if (request.mark_eligible()) host.set_ineligible(false);
    return host.clear_drain();
  }
  host.set_ineligible(true);
  if (!host.has_drain())
    host.mutable_last_drain()->set_start_unix_ms(entry.unix_ms);
  SetDrainStatus(entry, "draining", "Node drain strategy set", host);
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
  jobs::Host host = before == nullptr ? jobs::Host() : *before;
  host.set_modify_index(after.modify_index());
  if (command.host_register().host_id() == id)
    PredictNodeRegistration(entry, host);
  if (host.down_index() == 0 &&
      absl::c_linear_search(command.expiries().silent_hosts(), id))
    SetNodeStatus(entry, /*down=*/true, "Node heartbeat missed", host);
  if (command.host_eligibility().host_id() == id &&
      command.host_eligibility().eligible() == host.ineligible()) {
    host.set_ineligible(!host.ineligible());
    AddNodeEvent(entry, "Cluster",
                 host.ineligible() ? "Node marked as ineligible for scheduling"
                                   : "Node marked as eligible for scheduling",
                 host);
  }
  if (command.host_meta().host_id() == id)
    PredictNodeMeta(
        entry,
        host.dynamic_meta().empty() ? host.facts().meta() : host.static_meta(),
        host);
  if (command.host_drain().host_id() == id) PredictDrainRequest(entry, host);
  if (!host.has_drain()) return host;
  const bool expires =
      absl::c_linear_search(command.expiries().drains(), host.drain().index());
  if (expires) host.mutable_drain()->set_forced(true);
  // The timer model checks that the drain of an empty node expires.
  if ((expires || FinishedAnyOn(entry, id)) &&
      !HasUnfinishedAllocations(entry.after, after,
                                host.drain().ignore_system_jobs())) {
    host.clear_drain();
    SetDrainStatus(entry, "complete", "Node drain complete", host);
  }
  return host;
}

}  // namespace

std::string CheckNodeChanges(const JobEntry& entry) {
  const jobs::Command& command = entry.command;
  for (const auto& [id, after] : entry.after.hosts()) {
    const bool named = command.has_expiries() ||
                       id == command.host_meta().host_id() ||
                       id == command.host_register().host_id() ||
                       id == command.host_drain().host_id() ||
                       id == command.host_eligibility().host_id();
    std::string error;
    if (named || after.modify_index() == entry.index ||
        (after.has_drain() && FinishedAnyOn(entry, id)))
      error = FieldDifferences(PredictNode(entry, after), after);
    if (command.host_purge().host_id() == id)
      error = "it was purged but still exists";
    if (!error.empty())
      return absl::StrCat("node ", after.facts().name(), " (", id,
                          "): ", error);
  }
  return "";
}

}  // namespace jaco::sim
