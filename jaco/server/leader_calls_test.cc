#include "jaco/server/leader_calls.h"

#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "gtest/gtest.h"
#include "jaco/base/error.h"
#include "jaco/server/leader_call.pb.h"

namespace jaco::server {

namespace {

LeaderCalls::Handler EchoAfter(const std::string& prefix) {
  return [prefix](const LeaderCall& call, ProposeDone done) {
    Applied applied;
    applied.result.reply = prefix + call.keys() + call.jobs();
    done(std::move(applied));
  };
}

absl::StatusOr<Applied> Dispatch(const std::string& bytes) {
  LeaderCalls calls;
  calls.Handle(LeaderCall::kKeys, EchoAfter("keys:"));
  calls.Handle(LeaderCall::kJobs, EchoAfter("jobs:"));
  absl::StatusOr<Applied> result;
  calls.Dispatch(bytes, [&](auto applied) { result = std::move(applied); });
  return result;
}

TEST(LeaderCallsTest, DispatchesByField) {
  LeaderCall call;
  call.set_keys("a");
  EXPECT_EQ(Dispatch(call.SerializeAsString()).value().result.reply, "keys:a");
  call.set_jobs("");
  EXPECT_EQ(Dispatch(call.SerializeAsString()).value().result.reply, "jobs:");
}

TEST(LeaderCallsTest, RejectsUnknownCalls) {
  // Empty, malformed after a known field, unknown field, and no handler.
  for (const char* bytes :
       {"", "\x22\x01x\xff", "\x78\x01", "\x3a\x02\x08\x01"}) {
    EXPECT_EQ(Dispatch(bytes).status(),
              MakeError(ErrorCode::kValidationFailed,
                        "the leader does not know this call"));
  }
}

TEST(LeaderCallsDeathTest, RejectsASecondHandler) {
  LeaderCalls calls;
  calls.Handle(LeaderCall::kKeys, EchoAfter(""));
  EXPECT_DEATH(calls.Handle(LeaderCall::kKeys, EchoAfter("")), "contains");
}

}  // namespace

}  // namespace jaco::server
