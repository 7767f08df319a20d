// Tests imports under power losses, and revisions after a forced recovery.

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "jaco/base/error.h"
#include "jaco/base/prng.h"
#include "jaco/fsm/feature.h"
#include "jaco/kv/proto/kv.pb.h"
#include "jaco/kv/watch/testing.h"
#include "jaco/ops/backup/import_service.h"
#include "jaco/sim/cluster/server/testing/keys_cluster.h"

namespace jaco::server {
namespace {

constexpr int kPieces = 4;
constexpr int kPieceKeys = 700;
constexpr int64_t kKeys = int64_t{kPieces} * kPieceKeys;
constexpr int64_t kBase = 5'000'000;
constexpr int64_t kLease = 9;

// Returns step `number` of an import in which every key has its own revision.
kv::ImportStep StepOf(int number) {
  kv::ImportStep step;
  step.set_id(1);
  if (number == kPieces) {
    step.mutable_commit()->set_pieces(kPieces);
    step.mutable_commit()->set_compact_revision(kBase);
    return step;
  }
  kv::ImportPiece& piece = *step.mutable_piece();
  piece.set_number(number);
  piece.add_leases()->set_id(kLease);
  piece.mutable_leases(0)->set_ttl(100);
  for (int i = number * kPieceKeys + 1; i <= (number + 1) * kPieceKeys; ++i) {
    mvccpb::KeyValue& kv = *piece.add_events()->mutable_kv();
    kv.set_key(absl::StrCat("k", i));
    kv.set_create_revision(kBase + i);
    kv.set_mod_revision(kBase + i);
    kv.set_version(3);
    kv.set_lease(i == 1 ? kLease : 0);
  }
  return step;
}

class KeysImportTest : public DiskKeysTest {
 protected:
  absl::StatusOr<etcdserverpb::TxnResponse> Apply(NodeNumber node, int number) {
    return Await<etcdserverpb::TxnResponse>([&](auto done) {
      At(node).Get<ImportService>().Apply(StepOf(number), std::move(done));
    });
  }
  void ApplyWithRetries(int number) {
    for (int attempt = 0; attempt < 20; ++attempt) {
      const auto response = Apply(AnyNode(), number);
      if (response.ok() && response->succeeded()) return;
      ASSERT_FALSE(response.ok());
      Run(Milliseconds(300));
    }
    FAIL() << "step " << number;
  }
  NodeNumber AnyNode() { return static_cast<NodeNumber>(prng_.Between(1, 3)); }

  static etcdserverpb::RangeRequest CountRequest() {
    etcdserverpb::RangeRequest request;
    request.set_key("k");
    request.set_range_end("l");
    request.set_count_only(true);
    return request;
  }
  // Starts a read that must see all of the import or none of it.
  void CheckAtomicity(NodeNumber node) {
    etcdserverpb::RangeRequest request = CountRequest();
    request.set_serializable(true);
    At(node).keys().Range(request, [](const auto& range) {
      if (!range.ok()) return;
      const bool is_before = range->header().revision() == 1;
      EXPECT_EQ(range->count(), is_before ? 0 : kKeys);
    });
  }
  // Runs until `node` has installed part of the import. Returns false if that
  // state was not observed.
  bool RunIntoInstallation(NodeNumber node) {
    const auto goal = kBase + static_cast<int64_t>(prng_.Between(1, 2000));
    for (int i = 0; i < 50'000 && At(node).keys().counts().revision < goal;
         ++i) {
      Run(Microseconds(20));
    }
    const int64_t revision = At(node).keys().counts().revision;
    return revision >= goal && revision < kBase + kKeys;
  }

  int64_t RevisionAt(NodeNumber node) {
    // The etcd API holds requests for this long.
    for (int i = 0; i < 100'000 && At(node).state().keys_since().value() == 0;
         ++i) {
      Run(Microseconds(50));
    }
    for (int attempt = 0; attempt < 1000; ++attempt) {
      const auto range = Await<etcdserverpb::RangeResponse>([&](auto done) {
        At(node).keys().Range(CountRequest(), std::move(done));
      });
      if (range.ok()) return range->header().revision();
    }
    return 0;
  }
  // Returns the sink of a new watch on all keys.
  kv::testing::RecordingSink& Watch(NodeNumber node, int64_t from) {
    etcdserverpb::WatchRequest request;
    request.mutable_create_request()->set_key("k");
    request.mutable_create_request()->set_range_end("l");
    request.mutable_create_request()->set_start_revision(from);
    ReplicatedKv& keys = At(node).keys();
    keys.AskWatches(keys.OpenWatches(&sinks_.emplace_back()), request);
    Run(Milliseconds(100));
    return sinks_.back();
  }
  void RecoverAlone(NodeNumber node) {
    const std::string peers =
        absl::StrCat(R"([{"id":")", int{node}, R"(","address":")",
                     AddressOf(node), R"("}])");
    ASSERT_TRUE(files_[node]
                    ->Open("/data/raft/peers.json", env::OpenMode::kCreate)
                    .value()
                    ->WriteAt(0, peers)
                    .ok());
    Start(node);
  }

  std::deque<kv::testing::RecordingSink> sinks_;
};

TEST_F(KeysImportTest, IsAtomicUnderPowerLosses) {
  int interrupted = 0;
  for (uint64_t seed = 1; seed <= 8; ++seed) {
    SCOPED_TRACE(seed);
    NewDisks(seed);
    prng_ = Prng(seed);
    FoundWithKeys(3);
    for (int number = 0; number <= kPieces; ++number) {
      At(AnyNode()).Get<ImportService>().Apply(StepOf(number),
                                               [](const auto&) {});
      const NodeNumber victim = AnyNode();
      if (number == kPieces) {
        interrupted += RunIntoInstallation(victim) ? 1 : 0;
      } else {
        Run(prng_.Tail(Milliseconds(3)));
      }
      for (const NodeNumber node : {1, 2, 3}) CheckAtomicity(node);
      if (seed % 4 != 0) {
        PowerLoss(victim);
        Start(victim);
        CheckAtomicity(victim);
      }
      ApplyWithRetries(number);
    }
    Run(Seconds(3));
    EXPECT_EQ(RevisionAt(1), kBase + kKeys);
    EXPECT_EQ(All(1).size(), size_t{kKeys});
    EXPECT_EQ(KeepAlive(2, kLease), 100);
    ExpectSameEverywhere();
  }
  EXPECT_GT(interrupted, 3);
}

TEST_F(KeysImportTest, WatchesContinueAndLeasesExpire) {
  FoundWithKeys(3);
  auto& too_old = Watch(2, 2);
  auto& resumed = Watch(2, kBase + kKeys);
  for (int number = 0; number <= kPieces; ++number) ApplyWithRetries(number);
  Run(Seconds(105));
  EXPECT_EQ(too_old.Take().back().compact_revision(), kBase);
  const auto responses = resumed.Take();
  ASSERT_EQ(responses.size(), 3u);
  EXPECT_EQ(responses[1].events(0).kv().mod_revision(), kBase + kKeys);
  EXPECT_EQ(responses[2].events(0).type(), mvccpb::Event::DELETE);
}

TEST_F(KeysImportTest, RenewsOnlyTheImportedLeases) {
  FoundWithKeys(3);
  for (const int64_t id : {kLease, kLease + 1}) Grant(1, id, 20);
  Run(Seconds(15));
  for (int number = 0; number <= kPieces; ++number) ApplyWithRetries(number);
  Run(Seconds(10));
  EXPECT_EQ(KeepAlive(1, kLease), 20);
  EXPECT_EQ(KeepAlive(1, kLease + 1), 0);
}

TEST_F(KeysImportTest, DiscardedPiecesFreeTheirSpace) {
  FoundWithKeys(3);
  for (int number = 0; number < kPieces; ++number) ApplyWithRetries(number);
  RunPastFlush();
  const uint64_t staged = At(1).keys().space().bytes();
  kv::Command command;
  command.mutable_import_step()->set_id(1);
  command.mutable_import_step()->set_abort(true);
  ASSERT_TRUE(Write(1, command).ok());
  EXPECT_LT(At(1).keys().space().bytes(), staged / 4);
  RunPastFlush();
  EXPECT_LT(At(1).keys().space().bytes(), staged / 4);
}

TEST_F(KeysImportTest, AnAbandonedImportIsAborted) {
  FoundWithKeys(1);
  EXPECT_TRUE(Apply(1, 0).value().succeeded());
  PowerLoss(1);
  Start(1);
  Run(ImportService::kIdleTimeout + ImportService::kIdleTimeout + Seconds(9));
  EXPECT_FALSE(Apply(1, 1).value().succeeded());
}

TEST_F(KeysImportTest, IsRefusedWhileAServerIsTooOld) {
  levels_[3] = static_cast<uint32_t>(fsm::Feature::kRevisionJumps) - 1;
  FoundWithKeys(3);
  EXPECT_EQ(CodeOf(Apply(1, 0).status()), ErrorCode::kConfigMismatch);
}

// The second recovery starts from a server that knows nothing of the first.
TEST_F(KeysImportTest, ForcedRecoveriesNeverReuseRevisions) {
  FoundWithKeys(3);
  Put(1, "k", "first");
  Run(Seconds(1));
  PowerLoss(3);
  Run(Seconds(3));
  for (int i = 0; i < 5; ++i) Put(1, "k", "lost");
  int64_t seen = RevisionAt(1);
  for (const NodeNumber node : {1, 2}) PowerLoss(node);
  for (const NodeNumber node : {3, 2, 3}) {
    RecoverAlone(node);
    EXPECT_GT(RevisionAt(node), seen);
    EXPECT_GT(Watch(node, seen + 1).Take().back().compact_revision(), seen);
    Put(node, "k", "later");
    seen = RevisionAt(node);
    PowerLoss(node);
    Start(node);
    EXPECT_EQ(RevisionAt(node), seen);
    PowerLoss(node);
  }
}

}  // namespace

}  // namespace jaco::server
