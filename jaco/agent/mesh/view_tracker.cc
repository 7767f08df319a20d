#include "jaco/agent/mesh/view_tracker.h"

#include "absl/strings/str_cat.h"
#include "jaco/agent/env/task_networks.h"
#include "jaco/agent/mesh/view_specs.h"
#include "jaco/agent/runner/task_state_tracker.h"

namespace jaco::agent {

void ViewTracker::Restore(const std::optional<jobs::MeshView>& stored) {
  if (!stored.has_value()) return;
  mark_ = stored->mark();
  Apply(*stored);
}

// Keeps the first error, because each change of the facts costs a log entry.
void ViewTracker::Describe(jobs::Poll* poll) {
  poll->set_view_mark(mark_);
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
