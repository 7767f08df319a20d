// Makes the writes of a plan.

#include <cstddef>
#include <map>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/types/span.h"
#include "jaco/ops/cli/nomad/plan.h"
#include "jaco/ops/cli/nomad/planner.h"

namespace jaco::cmd::nomad {
namespace {

// The number of pauses in which the objects of one kind must become readable.
constexpr int kPausesMax = 50;
constexpr char kChangedMeanwhile[] =
    "it has changed in jaco since the plan was made; repeat the import";

// Each region has its own indexes for a shared object.
std::map<std::string, std::string> WithoutIndexes(const Json& object) {
  std::map<std::string, std::string> members;
  for (const auto& [name, value] : object.Members()) {
    if (name != "CreateIndex" && name != "ModifyIndex" && name != "Hash")
      members[name] = value.Serialize();
  }
  return members;
}

// Makes the write of a shared object depend on the index that it has in the
// authoritative region. Returns why it must not be written, or an empty string.
absl::StatusOr<std::string> AddCondition(const CallCluster& cluster,
                                         Item& item) {
  if (item.read_target.empty()) return "";
  const auto now = cluster("GET", item.read_target + "?authoritative", "");
  if (!now.ok()) return now.status();
  if (!now->ok() && !now->not_found()) {
    return "cannot read it in jaco: " + now->error;
  }
  const Json current = now->ok() ? now->body : Json();
  if (WithoutIndexes(current) != WithoutIndexes(item.seen))
    return kChangedMeanwhile;
  absl::StrAppend(&item.target, "?cas=", current["ModifyIndex"].Number());
  return "";
}

absl::Status WriteItem(const CallCluster& cluster, Item& item) {
  const auto conflict = AddCondition(cluster, item);
  if (!conflict.ok()) return conflict.status();
  if (!conflict->empty()) {
    Leave(item, Action::kFailed, *conflict);
    return absl::OkStatus();
  }
  const auto reply = cluster("PUT", item.target, item.body);
  if (!reply.ok()) return reply.status();
  item.done = reply->ok();
  if (item.done) return absl::OkStatus();
  const bool has_changed =
      item.kind == Kind::kVariable
          ? reply->status == 409
          : absl::StartsWith(reply->error, "Enforcing job modify index") ||
                absl::StartsWith(reply->error, "cas is ");
  Leave(item, Action::kFailed, has_changed ? kChangedMeanwhile : reply->error);
  return absl::OkStatus();
}

// In a federation, the authoritative region stores these objects, and its copy
// arrives a moment later. If it does not, the objects that need it fail.
absl::Status AwaitReadable(const CallCluster& cluster, const ApplyHooks& hooks,
                           absl::Span<const Item> items) {
  int pauses = 0;
  for (const Item& item : items) {
    if (!item.done || !item.seen.IsNull() || item.read_target.empty()) continue;
    for (; pauses < kPausesMax; ++pauses) {
      const auto reply = cluster("GET", item.read_target, "");
      if (!reply.ok()) return reply.status();
      if (!reply->not_found()) break;
      hooks.pause();
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status ApplyPlan(const CallCluster& cluster, const ApplyHooks& hooks,
                       Plan& plan) {
  size_t first_of_kind = 0;
  absl::Status status;
  for (size_t i = 0; i < plan.items.size() && status.ok(); ++i) {
    Item& item = plan.items[i];
    if (item.kind != plan.items[first_of_kind].kind) {
      status = AwaitReadable(cluster, hooks,
                             absl::MakeConstSpan(plan.items)
                                 .subspan(first_of_kind, i - first_of_kind));
      first_of_kind = i;
    }
    if (!item.writes()) continue;
    if (status.ok()) status = hooks.before_write();
    if (status.ok()) status = WriteItem(cluster, item);
  }
  return status;
}

}  // namespace jaco::cmd::nomad
