#include "jaco/kv/service/keys_reply.h"

#include <string>
#include <variant>

#include "absl/status/status.h"
#include "gtest/gtest.h"
#include "jaco/kv/mvcc/machine.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/proto/rpc.pb.h"

namespace jaco::server {
namespace {

using etcd::Error;

kv::ApplyResult RoundTrip(const kv::ApplyResult& result) {
  return DecodeResults(EncodeResults({.results = {result}})).results.at(0);
}

TEST(KeysReplyTest, CarriesAnswersOfEachKind) {
  const auto back = [](const kv::Response& response) {
    const auto reply = RoundTrip({.response = response});
    EXPECT_TRUE(reply.status.ok()) << reply.status;
    return reply.response.index() == response.index();
  };
  EXPECT_TRUE(back(std::monostate()));
  EXPECT_TRUE(back(etcdserverpb::PutResponse()));
  EXPECT_TRUE(back(etcdserverpb::DeleteRangeResponse()));
  EXPECT_TRUE(back(etcdserverpb::TxnResponse()));
  EXPECT_TRUE(back(etcdserverpb::CompactionResponse()));
  EXPECT_TRUE(back(etcdserverpb::LeaseGrantResponse()));
  EXPECT_TRUE(back(etcdserverpb::LeaseRevokeResponse()));
}

TEST(KeysReplyTest, CarriesEveryErrorOfEtcds) {
  for (int i = 0; i <= static_cast<int>(Error::kElectionLeaderMissing); ++i) {
    const auto error = static_cast<Error>(i);
    const auto reply = RoundTrip({.status = etcd::MakeError(error)});
    EXPECT_EQ(etcd::ErrorOf(reply.status), error) << reply.status;
  }
  EXPECT_FALSE(DecodeReply(EncodeError(absl::UnknownError("newer"))).ok());
  EXPECT_FALSE(DecodeReply("no reply").ok());
}

}  // namespace
}  // namespace jaco::server
