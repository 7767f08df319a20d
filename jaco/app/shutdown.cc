#include "jaco/app/shutdown.h"

#include <functional>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/app/server_app.h"
#include "jaco/base/error.h"
#include "jaco/base/logger.h"
#include "jaco/base/time.h"
#include "jaco/raft/raft.h"

namespace jaco::app {
namespace {

// Each pending callback holds its own copy.
struct ShutdownSteps {
  static constexpr Duration kLeaveTimeout = Seconds(10);
  static constexpr Duration kLeaveRetry = Milliseconds(250);
  static constexpr Duration kTransferTimeout = Milliseconds(500);
  static constexpr Duration kTransferPoll = Milliseconds(1);

  void Leave(Instant deadline) const {
    if (app->inside().server().lifecycle() != server::Lifecycle::kMember)
      return Transfer();
    app->Leave([*this, deadline](const absl::Status& left) {
      const bool leaderless =
          !left.ok() && (CodeOf(left) == ErrorCode::kNoLeader ||
                         CodeOf(left) == ErrorCode::kQuorumLost);
      if (leaderless && environment.clock->Now() < deadline) {
        environment.loop->After(kLeaveRetry,
                                [*this, deadline] { Leave(deadline); });
        return;
      }
      Log(left.ok()
              ? "left the cluster"
              : absl::StrCat("did not leave the cluster: ", left.message()));
      Transfer();
    });
  }

  // Without a transfer, writes would wait for an election timeout.
  void Transfer() const {
    Log("stopping");
    if (!app->HandOver()) return done();
    AwaitSuccessor(environment.clock->Now() + kTransferTimeout);
  }

  void AwaitSuccessor(Instant deadline) const {
    const raft::Raft* raft = app->inside().server().raft();
    const bool has_successor =
        raft == nullptr ||
        (raft->leader() != raft->id() && raft->leader() != raft::kNoNode);
    if (has_successor || environment.clock->Now() >= deadline) return done();
    environment.loop->After(kTransferPoll,
                            [*this, deadline] { AwaitSuccessor(deadline); });
  }

  void Log(absl::string_view message) const {
    environment.logger->Write(LogLevel::kInfo, "jacod", message);
  }

  App* app;
  env::Environment environment;
  std::function<void()> done;
};

}  // namespace

void PrepareToStop(App* app, const env::Environment& environment, bool leave,
                   std::function<void()> done) {
  const ShutdownSteps steps{app, environment, std::move(done)};
  if (!leave) return steps.Transfer();
  steps.Log("leaving the cluster");
  steps.Leave(environment.clock->Now() + ShutdownSteps::kLeaveTimeout);
}

}  // namespace jaco::app
