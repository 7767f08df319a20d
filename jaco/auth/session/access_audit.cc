#include "jaco/auth/session/access_audit.h"

#include <utility>

#include "absl/strings/escaping.h"
#include "jaco/auth/session/session_state.h"
#include "jaco/base/unicode.h"
#include "jaco/fsm/feature.h"
#include "jaco/server/node_handle.h"

namespace jaco::server {
namespace {

std::string AuditedValue(const std::string& value) {
  std::string text = value.substr(0, AccessAudit::kValueBytesMax);
  if (text.size() < value.size()) text += "...";
  return IsUtf8(text) ? text : absl::CHexEscape(text);
}

fsm::Command TaskAccessCommand(bool exec, const AccessAudit::Details& details) {
  fsm::SessionChange change;
  change.mutable_access()->set_exec(exec);
  for (const auto& [key, value] : details) {
    if (value.empty()) continue;
    fsm::AuditDetail& detail = *change.mutable_access()->add_details();
    detail.set_key(key);
    detail.set_value(AuditedValue(value));
  }
  return fsm::SessionState::CommandOf(change);
}

}  // namespace

void AccessAudit::RecordRead(const Caller& caller, const Details& subject,
                             Details details) {
  if (!node_->state().Has(fsm::Feature::kOperations)) return;
  const Instant now = node_->env().clock->Now();
  if (now >= period_end_) {
    recorded_.clear();
    period_end_ = now + kPeriod;
  }
  std::set<Details>& recorded = recorded_[caller.identity];
  if (recorded.size() >= kDetailedReadsMax) details.clear();
  details.insert(subject.begin(), subject.end());
  if (!recorded.insert(details).second) return;
  node_->Propose(
      caller, TaskAccessCommand(/*exec=*/false, details),
      [this, identity = caller.identity, details](
          const absl::StatusOr<std::string>& result, raft::LogIndex) {
        if (!result.ok()) recorded_[identity].erase(details);
      });
}

void AccessAudit::RecordExec(const Caller& caller, const Details& details,
                             absl::AnyInvocable<void(absl::Status)> done) {
  node_->Propose(caller, TaskAccessCommand(/*exec=*/true, details),
                 [done = std::move(done)](
                     const absl::StatusOr<std::string>& result,
                     raft::LogIndex) mutable { done(result.status()); });
}

}  // namespace jaco::server
