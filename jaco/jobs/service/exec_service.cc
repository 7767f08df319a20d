#include "jaco/jobs/service/exec_service.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/env/draw_seed.h"
#include "jaco/fsm/feature.h"
#include "jaco/server/node_handle.h"

namespace jaco::jobs {

ExecService::~ExecService() {
  for (const auto& session : sessions_) session->Abandon();
}

absl::Status ExecService::Admit(const std::string& identity) const {
  if (stopping_)
    return MakeError(ErrorCode::kNoLeader, "the server is stopping");
  if (!node_->state().Has(fsm::Feature::kOperations)) {
    return MakeError(
        ErrorCode::kConfigMismatch,
        "exec and actions need feature level 9; upgrade all servers");
  }
  const auto own = static_cast<size_t>(
      std::ranges::count(sessions_, identity, &ExecSession::identity));
  if (sessions_.size() < kSessionsMax && own < kSessionsOfIdentityMax)
    return absl::OkStatus();
  return MakeError(ErrorCode::kRateLimited,
                   absl::StrCat("a server allows ", kSessionsMax,
                                " exec sessions, and ", kSessionsOfIdentityMax,
                                " per identity; close one and try again"));
}

absl::StatusOr<std::shared_ptr<ExecSession>> ExecService::Open(
    ExecRequest request) {
  std::erase_if(sessions_,
                [](const auto& session) { return session->ended(); });
  const absl::Status admitted = Admit(request.caller.identity);
  if (!admitted.ok()) return admitted;
  const env::Environment& outside = node_->env();
  request.details["session"] = absl::StrCat(
      absl::Hex(env::DrawSeed(*outside.entropy), absl::kZeroPad16));
  // The agent must respond well before the leader gives up on the step.
  const Duration wait =
      std::min(Seconds(2), node_->options().limits.propose_timeout / 5);
  sessions_.push_back(std::make_shared<ExecSession>(
      ExecSession::Dependencies{outside.loop, outside.clock, jobs_, audit_,
                                wait},
      std::move(request)));
  sessions_.back()->Start();
  return sessions_.back();
}

void ExecService::EndWaits() {
  stopping_ = true;
  for (const auto& session : sessions_) session->End("the server is stopping");
}

}  // namespace jaco::jobs
