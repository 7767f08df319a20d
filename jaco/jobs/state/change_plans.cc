// The plan applier: the only place where allocations are made.

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/jobs/facts.h"
#include "jaco/jobs/state/change.h"
#include "jaco/jobs/state/room.h"

namespace jaco::jobs {
namespace {

using Namesakes = std::vector<const Allocation*>;

// A serial number is the command's index, and then so many bits that count.
constexpr int kSerialBits = 20;
constexpr int kUnlimitedReschedulesKept = 6;

// The name has to be as the scheduler saw it.
bool NameAllows(const Placement& placement, const Namesakes& namesakes,
                const JobVersion& version) {
  const Allocation* previous = namesakes.empty() ? nullptr : namesakes.back();
  if (placement.previous_id() != (previous == nullptr ? "" : previous->id())) {
    return false;
  }
  const bool replaces =
      placement.cause() == CAUSE_UPDATE || placement.cause() == CAUSE_MIGRATION;
  if (replaces != (previous != nullptr && IsLive(*previous))) return false;
  return std::none_of(
      namesakes.begin(), namesakes.end(), [&version](const Allocation* one) {
        return one->succeeded() && one->version_index() == version.index();
      });
}

bool HostAllows(const Placement& placement, const HostIndex& host,
                const Namesakes& namesakes, const Job& job,
                const Group& group) {
  if (host.host == nullptr || !TakesWork(*host.host)) return false;
  if (!IsInDatacenters(job, *host.host)) return false;
  if (!FirstUnmet(job, group, *host.host).empty()) return false;
  const Room room(host, nullptr, namesakes);
  if (!room.Lacks(ResourcesOf(group)).empty()) return false;
  std::set<uint32_t> ports;
  for (const uint32_t port : placement.ports()) {
    if (!room.IsFree(port) || !ports.insert(port).second) return false;
  }
  return placement.ports_size() == group.ports_size();
}

// A name remembers its reschedules through all its allocations of a version.
void InheritReschedules(const Allocation& previous, const Placement& placement,
                        const ReschedulePolicy& policy, Allocation& next) {
  if (previous.version_index() != next.version_index()) return;
  auto& events = *next.mutable_reschedules();
  events = previous.reschedules();
  if (placement.cause() != CAUSE_RESCHEDULE) return;
  Reschedule& event = *events.Add();
  event.set_unix_ms(next.create_unix_ms());
  event.set_previous_id(previous.id());
  event.set_previous_host_id(previous.host_id());
  event.set_delay_ns(placement.delay_ns());
  const int kept =
      std::max(kUnlimitedReschedulesKept, static_cast<int>(policy.attempts()));
  if (events.size() > kept) events.DeleteSubrange(0, events.size() - kept);
}

StopReason ReasonFor(Cause cause) {
  switch (cause) {
    case CAUSE_UPDATE:
      return STOP_REASON_UPDATE;
    case CAUSE_MIGRATION:
      return STOP_REASON_MIGRATION;
    default:
      return STOP_REASON_RESCHEDULED;
  }
}

// Copies, since saving one changes the index.
std::vector<Evaluation> OpenOnes(const JobIndex& job,
                                 bool (*wanted)(const Evaluation&)) {
  std::vector<Evaluation> found;
  for (const auto& [key, open] : job.open) {
    if (wanted(*open)) found.push_back(*open);
  }
  return found;
}

}  // namespace

void Change::Carry(const Plan& plan) {
  if (plan.evaluation_id().empty()) {
    Wake(plan.job_id(), "sweep");
    return;
  }
  const Evaluation* evaluation = tables_.FindEvaluation(plan.evaluation_id());
  if (evaluation == nullptr || !IsOpen(*evaluation) ||
      evaluation->job_id() != plan.job_id()) {
    return;
  }
  const JobVersion* version = tables_.FindCurrent(plan.job_id());
  if (plan.version_index() != (version == nullptr ? 0 : version->index())) {
    return;
  }
  for (const Stop& stop : plan.stops()) {
    const Allocation* allocation = tables_.FindAllocation(stop.id());
    if (allocation == nullptr || !IsLive(*allocation)) continue;
    if (stop.reason() != STOP_REASON_NONE) Halt(*allocation, stop.reason());
  }
  bool whole = !plan.more();
  if (version != nullptr && !version->stop()) {
    for (const std::string& id : plan.updates()) whole &= Update(id, *version);
    for (const Placement& placement : plan.placements()) {
      whole &= Place(placement, plan, *version);
    }
  }
  if (whole && evaluation->modify_index() == plan.evaluation_modify_index()) {
    Close(plan);
  }
}

bool Change::Update(const std::string& id, const JobVersion& version) {
  const Allocation* known = tables_.FindAllocation(id);
  if (known == nullptr || !IsLive(*known) ||
      known->job_id() != version.job().id() ||
      FindGroup(version.job(), known->group()) == nullptr) {
    return false;
  }
  Allocation allocation = *known;
  allocation.set_version_index(version.index());
  allocation.set_order_index(index());
  Save(std::move(allocation));
  return true;
}

bool Change::Place(const Placement& placement, const Plan& plan,
                   const JobVersion& version) {
  const Job& job = version.job();
  if (placement.group() >= static_cast<uint32_t>(job.groups_size())) {
    return false;
  }
  const Group& group = job.groups(static_cast<int>(placement.group()));
  if (placement.slot() >= group.count() || !IsUuid(placement.id()) ||
      tables_.FindAllocation(placement.id()) != nullptr) {
    return false;
  }
  const Namesakes namesakes =
      tables_.AllocationsIn(job.id(), group.name(), placement.slot());
  if (!NameAllows(placement, namesakes, version)) return false;
  const HostIndex& host = tables_.IndexOfHost(placement.host_id());
  if (!HostAllows(placement, host, namesakes, job, group)) return false;

  Allocation next;
  next.set_id(placement.id());
  next.set_serial(index() << kSerialBits | ++made_);
  next.set_evaluation_id(plan.evaluation_id());
  next.set_job_id(job.id());
  next.set_version_index(version.index());
  next.set_group(group.name());
  next.set_slot(placement.slot());
  next.set_host_id(placement.host_id());
  *next.mutable_resources() = ResourcesOf(group);
  *next.mutable_ports() = group.ports();
  for (int i = 0; i < group.ports_size(); ++i) {
    next.mutable_ports(i)->set_number(placement.ports(i));
  }
  next.set_cause(placement.cause());
  next.set_previous_id(placement.previous_id());
  next.set_create_index(index());
  next.set_order_index(index());
  next.set_create_unix_ms(now());
  if (!namesakes.empty()) {
    Allocation previous = *namesakes.back();
    InheritReschedules(previous, placement, group.reschedule(), next);
    previous.set_next_id(next.id());
    if (previous.stop() == STOP_REASON_NONE &&
        placement.cause() != CAUSE_MISSING) {
      Halt(std::move(previous), ReasonFor(placement.cause()));
    } else {
      Save(std::move(previous));
    }
  }
  next.set_held(
      std::any_of(namesakes.begin(), namesakes.end(),
                  [](const Allocation* one) { return HoldsName(*one); }));
  Save(std::move(next));
  return true;
}

// Complete does not mean placed: a blocked evaluation goes on with the rest.
void Change::Close(const Plan& plan) {
  const bool was_blocked =
      tables_.FindEvaluation(plan.evaluation_id())->status() ==
      EVALUATION_STATUS_BLOCKED;
  const std::string blocked_id = KeepBlocked(plan);
  if (!was_blocked) {
    Evaluation evaluation = *tables_.FindEvaluation(plan.evaluation_id());
    evaluation.set_status(EVALUATION_STATUS_COMPLETE);
    *evaluation.mutable_unplaced() = plan.unplaced();
    evaluation.set_blocked_id(blocked_id);
    Save(std::move(evaluation));
  }
  KeepDelayed(plan);
}

// A job has one blocked evaluation while something has no host, and else none.
std::string Change::KeepBlocked(const Plan& plan) {
  std::vector<Evaluation> blocked = OpenOnes(
      tables_.IndexOfJob(plan.job_id()), [](const Evaluation& evaluation) {
        return evaluation.status() == EVALUATION_STATUS_BLOCKED;
      });
  if (plan.unplaced().empty()) {
    for (Evaluation& evaluation : blocked) {
      const bool own = evaluation.id() == plan.evaluation_id();
      evaluation.set_status(own ? EVALUATION_STATUS_COMPLETE
                                : EVALUATION_STATUS_CANCELED);
      evaluation.set_description(own ? ""
                                     : absl::StrCat("evaluation \"",
                                                    plan.evaluation_id(),
                                                    "\" successful"));
      evaluation.clear_unplaced();
      Save(std::move(evaluation));
    }
    return "";
  }
  Evaluation evaluation = NewEvaluation(plan.job_id(), "queued-allocs");
  evaluation.set_previous_id(plan.evaluation_id());
  if (!blocked.empty()) {
    blocked.front().set_priority(evaluation.priority());
    evaluation = std::move(blocked.front());
  }
  evaluation.set_status(EVALUATION_STATUS_BLOCKED);
  evaluation.set_description("created to place remaining allocations");
  *evaluation.mutable_unplaced() = plan.unplaced();
  std::string id = evaluation.id();
  Save(std::move(evaluation));
  return id;
}

// A job has one delayed evaluation while a reschedule waits, and else none.
void Change::KeepDelayed(const Plan& plan) {
  bool wanted = plan.wait_until_unix_ms() != 0;
  for (Evaluation& evaluation :
       OpenOnes(tables_.IndexOfJob(plan.job_id()), [](const Evaluation& open) {
         return open.wait_until_unix_ms() != 0;
       })) {
    if (evaluation.wait_until_unix_ms() == plan.wait_until_unix_ms()) {
      wanted = false;
      continue;
    }
    evaluation.set_status(EVALUATION_STATUS_CANCELED);
    evaluation.set_description("canceled after more recent eval was processed");
    Save(std::move(evaluation));
  }
  if (!wanted) return;
  Evaluation evaluation = NewEvaluation(plan.job_id(), "alloc-reschedule");
  evaluation.set_description("created for delayed rescheduling");
  evaluation.set_previous_id(plan.evaluation_id());
  evaluation.set_wait_until_unix_ms(plan.wait_until_unix_ms());
  Save(std::move(evaluation));
}

}  // namespace jaco::jobs
