// Tests key-value clients during a leader election.

#include <memory>
#include <set>

#include "absl/status/statusor.h"
#include "gtest/gtest.h"
#include "jaco/kv/proto/error.h"
#include "jaco/sim/server/testing/keys_cluster.h"

namespace jaco::server {
namespace {

// A new leader's state lacks the end of its log until its first entry is
// committed. Clients treat "not capable" as final, so the leader must not
// return that error based on such a state.
TEST_F(KeysTest, ANewLeaderDoesNotDenyTheKeyStore) {
  FoundWithKeys(3);
  for (const NodeNumber node : {1, 2, 3}) PowerLoss(node);
  for (const NodeNumber node : {1, 2, 3}) Start(node);
  const auto errors = std::make_shared<std::set<etcd::Error>>();
  const auto written = std::make_shared<bool>(false);
  for (int i = 0; i < 5000 && !*written; ++i) {
    for (const NodeNumber node : {1, 2, 3}) {
      At(node).keys().Write(
          PutOf("k", "v"),
          [errors, written](const absl::StatusOr<kv::Response>& response) {
            *written |= response.ok();
            if (const auto error = etcd::ErrorOf(response.status())) {
              errors->insert(*error);
            }
          });
    }
    Run(Milliseconds(1));
  }
  EXPECT_TRUE(*written);
  EXPECT_TRUE(errors->contains(etcd::Error::kNoLeader));
  EXPECT_FALSE(errors->contains(etcd::Error::kNotCapable));
}

}  // namespace
}  // namespace jaco::server
