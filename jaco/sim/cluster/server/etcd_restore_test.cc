// Tests clusters that bootstrap from an etcd snapshot.

#include <cstdint>
#include <map>
#include <string>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/auth/role/role_state.h"
#include "jaco/kv/etcd_snapshot/testing/in_memory.h"
#include "jaco/kv/service/replicated_kv.h"
#include "jaco/sim/cluster/server/testing/bootstrap_cluster.h"
#include "jaco/storage/atomic_file.h"

namespace jaco::server {
namespace {

class EtcdRestoreTest : public BootstrapCluster {
 protected:
  static constexpr int kKeys = 20;

  void Adjust(NodeNumber node, ServerOptions* options) override {
    BootstrapCluster::Adjust(node, options);
    options->etcd_restore = restores_[node];
    options->use_rocksdb = expect_ == 1;
  }

  void GiveSnapshot(NodeNumber node, const std::string& value,
                    bool keep = false) {
    kv::testing::VectorHistory history;
    for (int i = 0; i < kKeys; ++i) history.Put(2 + i, absl::StrCat(i), value);
    const std::string bytes =
        kv::testing::DatabaseOf(history, {.enabled = true});
    ASSERT_TRUE(storage::ReplaceFile(*files_[node], "/data", "db", bytes).ok());
    restores_[node] = {
        "/data/db", *kv::testing::OpenSnapshot(bytes).value()->HashContents(),
        keep};
  }

  // Every read that succeeds must see the whole snapshot, at one revision.
  void ReadEverywhere() {
    etcdserverpb::RangeRequest request;
    request.set_key(std::string(1, '\0'));
    request.set_range_end(request.key());
    request.set_serializable(true);
    for (const auto& process : processes_) {
      const NodeNumber node = process.first;
      At(node).keys().Range(request, [this, node](const auto& response) {
        if (!response.ok()) return;
        EXPECT_EQ(response->count(), kKeys);
        EXPECT_TRUE(At(node).state().Get<fsm::RoleState>().enabled());
        revisions_.try_emplace(node, response->header().revision());
        EXPECT_EQ(response->header().revision(), revisions_.begin()->second);
      });
    }
  }

  // Restarts servers after a crash. Returns true if there was one.
  bool RunUntilAllServe() {
    bool crashed = false;
    revisions_.clear();
    for (int i = 0; i < 600 && revisions_.size() < expect_; ++i) {
      for (NodeNumber node = 1; node <= static_cast<NodeNumber>(expect_);
           ++node) {
        if (files_[node]->crashed()) {
          crashed = true;
          PowerLoss(node);
        }
        if (!processes_.contains(node)) Start(node);
      }
      ReadEverywhere();
      Run(Milliseconds(100));
    }
    EXPECT_EQ(revisions_.size(), expect_) << AllProgress();
    return crashed;
  }

  std::map<NodeNumber, EtcdRestoreOptions> restores_;
  std::map<NodeNumber, kv::Revision> revisions_;
};

TEST_F(EtcdRestoreTest, SurvivesAPowerLossAtAnyPoint) {
  for (const uint32_t servers : {1, 3}) {
    expect_ = servers;
    const uint64_t step = servers == 1 ? 1 : 7;
    for (uint64_t operation = 1; !HasFailure(); operation += step) {
      SCOPED_TRACE(absl::StrCat(servers, " servers, operation ", operation));
      NewDisks(operation);
      Run(Seconds(2));
      const bool keep = operation % 2 == 0;
      for (NodeNumber node = 1; node <= static_cast<NodeNumber>(servers);
           ++node) {
        GiveSnapshot(node, "value", keep);
        files_[node]->FailAt(files_[node]->operations() + operation,
                             sim::SimFileSystem::Fault::kCrash);
      }
      const bool crashed = RunUntilAllServe();
      EXPECT_EQ(revisions_[1] == kKeys + 1, keep);
      if (!crashed) break;
    }
  }
}

TEST_F(EtcdRestoreTest, NeedsTheSameSnapshotOnAllMembers) {
  retry_join_ = {1, 2, 3};
  GiveSnapshot(1, "value");
  GiveSnapshot(2, "other value");
  for (const NodeNumber node : retry_join_) Start(node);
  Run(Seconds(10));
  EXPECT_EQ(Members(), 0u);
  for (const NodeNumber node : retry_join_) {
    EXPECT_THAT(Progress(node), ::testing::HasSubstr("the same snapshot"));
    PowerLoss(node);
    GiveSnapshot(node, "value");
  }
  RunUntilAllServe();
  // Joining the running cluster would silently drop the restored data.
  GiveSnapshot(4, "other value");
  Start(4);
  Start(5);
  Run(Seconds(10));
  EXPECT_EQ(At(4).lifecycle(), Lifecycle::kUninitialized);
  EXPECT_EQ(At(5).lifecycle(), Lifecycle::kMember);
}

}  // namespace
}  // namespace jaco::server
