#include "jaco/regions/propose.h"

#include <string>
#include <utility>

#include "absl/status/statusor.h"

namespace jaco::regions {

void ProposeAndRead(server::NodeHandle* node, server::NoLeaderRetry* retry,
                    const server::Caller& caller, const fsm::Command& command,
                    absl::AnyInvocable<void(absl::Status)> done) {
  retry->Run<std::string>(
      [node, caller, command](server::Reply<std::string> reply) {
        node->Propose(
            caller, command,
            [reply = std::move(reply)](absl::StatusOr<std::string> result,
                                       raft::LogIndex) mutable {
              reply(std::move(result));
            });
      },
      [retry, done = std::move(done)](
          const absl::StatusOr<std::string>& result) mutable {
        result.ok() ? retry->Read(std::move(done)) : done(result.status());
      });
}

}  // namespace jaco::regions
