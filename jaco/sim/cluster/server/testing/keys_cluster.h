// A few servers with a key-value store, for tests that script the events.

#ifndef JACO_SIM_CLUSTER_SERVER_TESTING_KEYS_CLUSTER_H_
#define JACO_SIM_CLUSTER_SERVER_TESTING_KEYS_CLUSTER_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <variant>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "jaco/kv/service/replicated_kv.h"
#include "jaco/sim/cluster/server/testing/test_cluster.h"

namespace jaco::server {

class KeysTest : public ClusterTest {
 protected:
  // Bootstraps a cluster and waits until its members have announced their
  // features.
  void FoundWithKeys(int servers) {
    Found(servers);
    Run(Seconds(3));
    ASSERT_TRUE(At(1).state().Has(fsm::Feature::kKeys));
  }

  // Returns the response to `call`, or an error after a few seconds.
  template <typename Response, typename Call>
  absl::StatusOr<Response> Await(Call call) {
    auto answer = std::make_shared<std::optional<absl::StatusOr<Response>>>();
    call([answer](absl::StatusOr<Response> response) {
      *answer = std::move(response);
    });
    EXPECT_FALSE(answer->has_value()) << "before the call has returned";
    for (int i = 0; i < 2000 && !answer->has_value(); ++i) {
      Run(Milliseconds(10));
    }
    if (!answer->has_value()) return absl::DeadlineExceededError("silence");
    return **std::move(answer);
  }
  absl::StatusOr<kv::Response> Write(NodeNumber node, kv::Command command) {
    return Await<kv::Response>([&](auto done) {
      At(node).keys().Write(std::move(command), std::move(done));
    });
  }

  static kv::Command PutOf(const std::string& key, const std::string& value,
                           int64_t lease = 0) {
    kv::Command command;
    command.mutable_put()->set_key(key);
    command.mutable_put()->set_value(value);
    command.mutable_put()->set_lease(lease);
    return command;
  }
  void Put(NodeNumber node, const std::string& key, const std::string& value) {
    const auto response = Write(node, PutOf(key, value));
    ASSERT_TRUE(response.ok()) << response.status();
    const auto& put = std::get<etcdserverpb::PutResponse>(*response);
    EXPECT_GT(put.header().revision(), 1);
    EXPECT_EQ(put.header().member_id(), At(node).raft()->id().value());
    EXPECT_NE(put.header().cluster_id(), 0u);
    expected_[key] = value;
  }
  // Starts a put without waiting for the response.
  void PutSoon(NodeNumber node, const std::string& key,
               const std::string& value) {
    At(node).keys().Write(PutOf(key, value),
                          [this, key, value](const auto& response) {
                            if (response.ok()) expected_[key] = value;
                          });
  }

  std::map<std::string, std::string> All(NodeNumber node,
                                         bool serializable = false) {
    etcdserverpb::RangeRequest request;
    request.set_key(std::string(1, '\0'));
    request.set_range_end(std::string(1, '\0'));
    request.set_serializable(serializable);
    const auto response = Await<etcdserverpb::RangeResponse>(
        [&](auto done) { At(node).keys().Range(request, std::move(done)); });
    EXPECT_TRUE(response.ok()) << response.status();
    std::map<std::string, std::string> all;
    if (!response.ok()) return all;
    for (const auto& kv : response->kvs()) all[kv.key()] = kv.value();
    return all;
  }
  // Expects that all servers have the same keys, including every acknowledged
  // write.
  void ExpectSameEverywhere() {
    std::set<std::pair<uint64_t, uint64_t>> digests;
    for (const auto& process : processes_) {
      const NodeNumber node = process.first;
      SCOPED_TRACE(int{node});
      const auto all = All(node);
      for (const auto& [key, value] : expected_) {
        const auto found = all.find(key);
        ASSERT_NE(found, all.end()) << key;
        EXPECT_TRUE(overwritten_ || found->second == value) << key;
      }
      const auto digest = Await<ReplicatedKv::StateDigest>(
          [&](auto done) { At(node).keys().Digest(std::move(done)); });
      ASSERT_TRUE(digest.ok()) << digest.status();
      ASSERT_TRUE(digest->hash.has_value());
      digests.insert({digest->hash->high, digest->hash->low});
    }
    EXPECT_EQ(digests.size(), 1u);
  }

  // Runs until the store is flushed and the log can be compacted.
  void RunPastFlush() { Run(ReplicatedKv::kFlushEvery + Seconds(2)); }

  int64_t Grant(NodeNumber node, int64_t id, int64_t ttl) {
    kv::Command command;
    command.mutable_lease_grant()->set_id(id);
    command.mutable_lease_grant()->set_ttl(ttl);
    const auto response = Write(node, std::move(command));
    EXPECT_TRUE(response.ok()) << response.status();
    return response.ok()
               ? std::get<etcdserverpb::LeaseGrantResponse>(*response).ttl()
               : 0;
  }
  int64_t KeepAlive(NodeNumber node, int64_t id) {
    const auto response = Await<etcdserverpb::LeaseKeepAliveResponse>(
        [&](auto done) { At(node).keys().KeepAlive(id, std::move(done)); });
    EXPECT_TRUE(response.ok()) << response.status();
    return response.ok() ? response->ttl() : -2;
  }

  std::map<std::string, std::string> expected_;
  // A write with an unknown outcome may have overwritten a key.
  bool overwritten_ = false;
};

// Stores keys in RocksDB, as real servers do, but with very small files.
inline void KeepRowsInSmallFiles(ServerOptions* options) {
  options->use_rocksdb = true;
  options->keys = {.flush_bytes = 10'000, .db = {.cache_bytes = 16 << 10}};
}

// Like KeysTest, but with the keys stored on disk.
class DiskKeysTest : public KeysTest {
 protected:
  void Adjust(NodeNumber /*node*/, ServerOptions* options) override {
    KeepRowsInSmallFiles(options);
  }
};

}  // namespace jaco::server

#endif  // JACO_SIM_CLUSTER_SERVER_TESTING_KEYS_CLUSTER_H_
