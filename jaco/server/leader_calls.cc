#include "jaco/server/leader_calls.h"

#include <string>
#include <utility>

#include "jaco/base/check.h"
#include "jaco/base/error.h"
#include "jaco/server/leader_call.pb.h"

namespace jaco::server {

void LeaderCalls::Handle(int field, Handler handler) {
  JACO_CHECK(field != LeaderCall::CALL_NOT_SET);
  JACO_CHECK(handler != nullptr);
  JACO_CHECK(!handlers_.contains(field));
  handlers_.emplace(field, std::move(handler));
}

void LeaderCalls::Dispatch(const std::string& bytes, ProposeDone done) {
  LeaderCall call;
  const auto handler = call.ParseFromString(bytes)
                           ? handlers_.find(call.call_case())
                           : handlers_.end();
  if (handler == handlers_.end()) {
    return done(MakeError(ErrorCode::kValidationFailed,
                          "the leader does not know this call"));
  }
  handler->second(call, std::move(done));
}

}  // namespace jaco::server
