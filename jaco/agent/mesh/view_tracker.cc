#include "jaco/agent/mesh/view_tracker.h"

#include <algorithm>
#include <cstddef>
#include <map>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "jaco/agent/env/task_networks.h"
#include "jaco/agent/mesh/view_specs.h"
#include "jaco/agent/runner/task_state_tracker.h"
#include "jaco/jobs/model/limits.h"

namespace jaco::agent {

void ViewTracker::Restore(const std::optional<jobs::MeshView>& stored) {
  if (!stored.has_value()) return;
  mark_ = stored->mark();
  Apply(*stored);
}

void ViewTracker::DescribeHealth(jobs::HostFacts& facts) const {
  constexpr int kTextsOfOneKindMax = 8;
  constexpr Duration kFirstVerdictDelay = Seconds(30);
  constexpr size_t kFaultBytesMax = 400;
  if (!facts.has_mesh()) return;
  MeshHealth health = context_.outside.networks->Health();
  if (const TaskIngress* const ingress = context_.outside.ingress) {
    const NetworkFaults& more = ingress->Report().faults;
    health.faults.insert(health.faults.end(), more.begin(), more.end());
  }
  facts.mutable_mesh()->set_reach(health.reach);
  facts.mutable_mesh()->set_is_probing(context_.outside.clock->Now() <
                                       start_ + kFirstVerdictDelay);
  std::stable_partition(health.faults.begin(), health.faults.end(),
                        [](const NetworkFault& fault) {
                          return fault.condition() !=
                                 NetworkFault::CONDITION_NEVER;
                        });
  std::map<int, int> counts;
  int omitted = 0;
  for (NetworkFault& fault : health.faults) {
    // One job's faults must leave room for those of the others.
    const bool is_brief = ++counts[fault.kind()] > kTextsOfOneKindMax;
    // Without its text, this note would look like a failure.
    if (is_brief && fault.kind() == NetworkFault::KIND_ADDRESS &&
        fault.condition() == NetworkFault::CONDITION_NEVER)
      continue;
    fault.set_text(fault.text().substr(0, is_brief ? 0 : kFaultBytesMax));
    std::erase_if(*fault.mutable_text(),
                  [](char c) { return !absl::ascii_isprint(c); });
    // Larger facts would make the servers refuse the node.
    if (facts.ByteSizeLong() + fault.ByteSizeLong() + kFaultBytesMax <
        jobs::kHostFactsBytesMax) {
      *facts.mutable_mesh()->add_faults() = std::move(fault);
    } else {
      ++omitted;
    }
  }
  if (omitted > 0) {
    facts.mutable_mesh()->add_faults()->set_text(
        "it has too many faults to list, so jobs that look healthy may be "
        "unreachable");
  }
}

void ViewTracker::Describe(jobs::Poll* poll) {
  poll->set_view_mark(mark_);
  DescribeHealth(*poll->mutable_facts());
  const absl::Status status = context_.outside.networks->MeshStatus();
  if (status.ok() != isolation_.ok()) isolation_ = status;
  if (isolation_.ok() || !poll->facts().mesh().unavailable().empty()) return;
  poll->mutable_facts()->mutable_mesh()->set_unavailable(
      EventText(isolation_.message()));
}

void ViewTracker::Take(jobs::MeshView view) {
  if (std::exchange(mark_, view.mark()) == view.mark()) return;
  next_ = std::move(view);
  SaveNext();
}

// A full disk must not keep the node on an outdated view.
void ViewTracker::SaveNext() {
  if (saving_.has_value() || !next_.has_value()) return;
  saving_.swap(next_);
  context_.files.Save(*saving_, [this](const absl::Status& saved) {
    if (!std::exchange(is_unsaved_, !saved.ok()) && !saved.ok()) {
      context_.outside.logger->Write(
          LogLevel::kError, "agent",
          absl::StrCat("cannot store the view of the mesh: ", saved.message()));
    }
    Apply(*std::exchange(saving_, std::nullopt));
    SaveNext();
  });
}

void ViewTracker::Apply(const jobs::MeshView& view) {
  MeshView mesh = NetworkViewOf(view);
  members_.clear();
  for (const MeshMember& member : mesh.members) {
    members_.insert(member.allocation);
  }
  context_.outside.networks->SetMesh(std::move(mesh));
  ingress_.SetSpec(IngressSpecOf(view));
  applied_();
}

}  // namespace jaco::agent
