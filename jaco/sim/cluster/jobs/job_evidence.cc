#include "jaco/sim/cluster/jobs/job_evidence.h"

#include <algorithm>
#include <cstddef>
#include <set>

#include "absl/strings/match.h"
#include "absl/strings/str_split.h"

namespace jaco::sim {
namespace {

using TrackedJobObjects = std::vector<const TrackedJobObject*>;

constexpr size_t kRelatedAllocationsMax = 5;
constexpr size_t kRelatedDeploymentsMax = 2;
constexpr size_t kRelatedNodesMax = 3;
constexpr size_t kRelatedCopiesMax = 4;

std::pair<absl::string_view, absl::string_view> JobAndGroupOf(
    const TrackedJobObject& object) {
  return absl::StrSplit(object.name, absl::ByAnyChar(". ["));
}

// Appends the last change of each of the `count` objects that changed last, and
// removes the others from `objects`.
void AppendLastChanged(TrackedJobObjects& objects, size_t count,
                       std::vector<Evidence>& evidence) {
  std::ranges::stable_sort(objects, [](const auto* a, const auto* b) {
    return a->latest.back().first > b->latest.back().first;
  });
  objects.resize(std::min(objects.size(), count));
  for (const TrackedJobObject* object : objects) {
    const auto& [at, text] = object->latest.back();
    evidence.push_back({object->track, at, at, text});
  }
}

}  // namespace

std::vector<Evidence> SelectJobEvidence(
    const std::map<std::string, TrackedJobObject>& objects,
    absl::string_view detail, Instant now) {
  std::set<absl::string_view> words =
      absl::StrSplit(detail, absl::ByAnyChar(" ,;:().["));
  std::vector<Evidence> evidence;
  bool names_allocation = false;
  for (const auto& [id, object] : objects) {
    if (!absl::StrContains(detail, id)) continue;
    for (const auto& [at, text] : object.latest) {
      evidence.push_back({object.track, at, at, text});
    }
    words.insert({JobAndGroupOf(object).first, object.host_id});
    names_allocation |= object.kind == EventKind::kAllocation;
  }
  const auto related = [&](EventKind kind) {
    TrackedJobObjects found;
    for (const auto& [id, object] : objects) {
      const bool gone =
          object.status == "removed" && object.latest.back().first < now;
      if (object.kind == kind && !gone && !absl::StrContains(detail, id) &&
          (words.contains(id) || words.contains(JobAndGroupOf(object).first))) {
        found.push_back(&object);
      }
    }
    return found;
  };
  TrackedJobObjects allocations;
  if (!names_allocation) allocations = related(EventKind::kAllocation);
  const auto in_other_group = [&words](const TrackedJobObject* one) {
    return !words.contains(JobAndGroupOf(*one).second);
  };
  if (!std::ranges::all_of(allocations, in_other_group)) {
    std::erase_if(allocations, in_other_group);
  }
  AppendLastChanged(allocations, kRelatedAllocationsMax, evidence);
  for (const TrackedJobObject* one : allocations) words.insert(one->host_id);
  TrackedJobObjects nodes = related(EventKind::kHost);
  AppendLastChanged(nodes, kRelatedNodesMax, evidence);
  TrackedJobObjects deployments = related(EventKind::kDeployment);
  AppendLastChanged(deployments, kRelatedDeploymentsMax, evidence);
  // The loss of another copy is often the cause, however long ago it was.
  TrackedJobObjects copies;
  for (const auto& [id, object] : objects) {
    if (object.kind == EventKind::kVolume && words.contains(object.name) &&
        !absl::StrContains(detail, id))
      copies.push_back(&object);
  }
  AppendLastChanged(copies, kRelatedCopiesMax, evidence);
  std::ranges::stable_sort(evidence, {}, &Evidence::from);
  return evidence;
}

}  // namespace jaco::sim
