// Tests backing up keys while they change, and restoring them into a new
// cluster.

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/base/error.h"
#include "jaco/cluster/cluster_api.h"
#include "jaco/kv/service/replicated_kv.h"
#include "jaco/ops/backup/backup_api.h"
#include "jaco/ops/backup/backup_format.h"
#include "jaco/server/crypto/parted_archive.h"
#include "jaco/sim/cluster/server/testing/joining_cluster.h"

namespace jaco::server {
namespace {

using Values = std::map<std::string, std::string>;

class KeysBackupTest : public TokenJoinTest {
 protected:
  void FoundWithKeys(int servers) {
    Start(1);
    At(1).Get<ClusterApi>().Init(
        {}, {}, [](const absl::StatusOr<InitResponse>& response) {
          ASSERT_TRUE(response.ok()) << response.status();
        });
    Run(Seconds(2));
    for (NodeNumber node = 2; node <= static_cast<NodeNumber>(servers); ++node)
      Add(node, 1);
    Run(Seconds(4));
    ASSERT_TRUE(At(1).state().Has(fsm::Feature::kKeys));
  }
  void Add(NodeNumber node, NodeNumber member) {
    Start(node);
    EXPECT_EQ(TokenJoinTest::Join(node, member, NewJoinToken("", member)),
              "ok");
  }

  // Waits a few seconds at most for the response to `call`, and returns it.
  template <typename Response, typename Call>
  absl::StatusOr<Response> Await(Call call) {
    auto answer = std::make_shared<std::optional<absl::StatusOr<Response>>>();
    call([answer](absl::StatusOr<Response> response) {
      *answer = std::move(response);
    });
    for (int i = 0; i < 2000 && !answer->has_value(); ++i) {
      Run(Milliseconds(10));
    }
    if (!answer->has_value()) return absl::DeadlineExceededError("silence");
    return **std::move(answer);
  }

  void PutSoon(NodeNumber node, const std::string& key,
               const std::string& value, int64_t lease = 0) {
    kv::Command command;
    command.mutable_put()->set_key(key);
    command.mutable_put()->set_value(value);
    command.mutable_put()->set_lease(lease);
    At(node).keys().Write(std::move(command),
                          [this, key, value](const auto& response) {
                            if (response.ok()) written_[key] = value;
                          });
  }
  void Grant(NodeNumber node, int64_t id, int64_t ttl) {
    kv::Command command;
    command.mutable_lease_grant()->set_id(id);
    command.mutable_lease_grant()->set_ttl(ttl);
    const auto granted = Await<kv::Response>([&](auto done) {
      At(node).keys().Write(std::move(command), std::move(done));
    });
    EXPECT_TRUE(granted.ok()) << granted.status();
  }
  int64_t TimeToLive(NodeNumber node, int64_t lease) {
    etcdserverpb::LeaseTimeToLiveRequest request;
    request.set_id(lease);
    const auto life =
        Await<etcdserverpb::LeaseTimeToLiveResponse>([&](auto done) {
          At(node).keys().TimeToLive(request, std::move(done));
        });
    EXPECT_TRUE(life.ok()) << life.status();
    return life.ok() ? life->ttl() : -2;
  }

  etcdserverpb::RangeResponse All(NodeNumber node) {
    etcdserverpb::RangeRequest request;
    request.set_key(std::string(1, '\0'));
    request.set_range_end(std::string(1, '\0'));
    const auto all = Await<etcdserverpb::RangeResponse>(
        [&](auto done) { At(node).keys().Range(request, std::move(done)); });
    EXPECT_TRUE(all.ok()) << all.status();
    return all.ok() ? *all : etcdserverpb::RangeResponse();
  }
  static Values ValuesOf(const etcdserverpb::RangeResponse& range) {
    Values values;
    for (const auto& kv : range.kvs()) values[kv.key()] = kv.value();
    return values;
  }
  // Returns a hash of the keys and their history.
  uint32_t Hash(NodeNumber node) {
    const auto hash = Await<etcdserverpb::HashKVResponse>(
        [&](auto done) { At(node).keys().Hash(0, std::move(done)); });
    EXPECT_TRUE(hash.ok()) << hash.status();
    return hash.ok() ? hash->hash() : 0;
  }

  // Reads the whole archive, calling `between` before each chunk.
  template <typename Between>
  std::string Take(ByteSource& parts, Between between) {
    std::string archive;
    while (true) {
      between();
      const auto piece =
          Await<std::string>([&](auto done) { parts.Next(std::move(done)); });
      EXPECT_TRUE(piece.ok()) << piece.status();
      if (!piece.ok() || piece->empty()) return archive;
      archive += *piece;
    }
  }
  ArchiveResponse BeginBackup(NodeNumber node) {
    const auto response = Await<ArchiveResponse>([&](auto done) {
      At(node).Get<BackupApi>().Backup(Caller::Local(), std::move(done));
    });
    EXPECT_TRUE(response.ok()) << response.status();
    return response.ok() ? *response : ArchiveResponse();
  }
  std::string Backup(NodeNumber node) {
    return Take(*BeginBackup(node).parts, [] {});
  }

  // Restores `archive` in chunks of `step` bytes. Returns "ok" or the error
  // code.
  std::string Restore(NodeNumber node, absl::string_view archive, size_t step) {
    for (size_t at = 0; at < archive.size(); at += step) {
      const auto response = Await<RestoreResponse>([&](auto done) {
        At(node).Get<BackupApi>().Restore(
            Caller::Local(),
            {.archive = std::string(archive.substr(at, step)),
             .offset = at,
             .more = at + step < archive.size()},
            std::move(done));
      });
      if (!response.ok()) {
        return std::string(ErrorCodeName(CodeOf(response.status())));
      }
    }
    Run(Seconds(3));
    return "ok";
  }

  Values written_;  // The last acknowledged value of each key.
};

TEST_F(KeysBackupTest, ComeBackWithRevisionsVersionsAndLeases) {
  FoundWithKeys(1);
  Grant(1, 7, 30);
  for (int i = 0; i < 40; ++i) {
    PutSoon(1, absl::StrCat("k", i % 15),
            std::string(9000, static_cast<char>('a' + i % 9)), i == 39 ? 7 : 0);
  }
  Run(Seconds(20));  // The end of the lease is saved, but must not be restored.
  const etcdserverpb::RangeResponse before = All(1);
  // A restore discards the history.
  const auto rows_of = [this](NodeNumber node) {
    etcdserverpb::RangeResponse all = All(node);
    all.clear_header();
    return all.SerializeAsString();
  };
  const std::string rows = rows_of(1);
  const std::string archive = Backup(1);
  EXPECT_TRUE(DecodeBackup(archive).ok());
  NewDisks(1);
  Start(4);
  EXPECT_EQ(Restore(4, archive, 5000), "ok");
  EXPECT_TRUE(rows_of(4) == rows);
  const etcdserverpb::RangeResponse after = All(4);
  ASSERT_EQ(after.kvs_size(), before.kvs_size());
  for (int i = 0; i < after.kvs_size(); ++i) {
    EXPECT_EQ(after.kvs(i).SerializeAsString(),
              before.kvs(i).SerializeAsString());
  }
  EXPECT_GT(after.header().revision(),
            before.header().revision() + 1'000'000'000);
  EXPECT_GT(TimeToLive(4, 7), 20);
  // The restored cluster accepts writes, restarts and adds members.
  PutSoon(4, "new", "1");
  Run(Seconds(1));
  PowerLoss(4);
  Start(4);
  Run(Seconds(2));
  Add(2, 4);
  Add(3, 4);
  Run(Seconds(8));
  PutSoon(3, "newer", "2");
  Run(Seconds(1));
  EXPECT_EQ(ValuesOf(All(2)), written_);
  EXPECT_EQ(Hash(2), Hash(4));
  EXPECT_EQ(Hash(3), Hash(4));
  Run(Seconds(40));
  EXPECT_EQ(TimeToLive(4, 7), -1);
}

// Keys change continuously and servers crash. The archive must be a consistent
// snapshot that includes every write acknowledged before the backup.
TEST_F(KeysBackupTest, AreOfOneMomentUnderWritesAndCrashes) {
  for (uint64_t seed = 1; seed <= 3; ++seed) {
    SCOPED_TRACE(seed);
    NewDisks(seed);
    prng_ = Prng(seed);
    written_.clear();
    FoundWithKeys(3);
    int count = 0;
    // Writes increasing numbers to the keys in turn.
    const auto write = [&] {
      for (int i = 0; i < 4; ++i, ++count) {
        PutSoon(Leader(), absl::StrCat("k", 100 + count % 30),
                absl::StrCat(1'000'000 + count, std::string(3000, 'x')));
        Run(Milliseconds(static_cast<int64_t>(prng_.Below(20))));
      }
    };
    for (int i = 0; i < 20; ++i) write();
    Run(Seconds(1));
    const Values before = written_;
    const NodeNumber source = Leader() % 3 + 1;
    const ArchiveResponse response = BeginBackup(source);
    ASSERT_NE(response.parts, nullptr);
    int pieces = 0;
    const std::string archive = Take(*response.parts, [&] {
      write();
      if (++pieces != 2) return;
      const NodeNumber victim = source % 3 + 1;
      PowerLoss(victim);
      Start(victim);
      Run(Seconds(3));
    });
    EXPECT_GT(pieces, 3);
    PowerLoss(1);
    PowerLoss(2);
    PowerLoss(3);
    Start(4);
    ASSERT_EQ(Restore(4, archive, 40'000), "ok");
    const Values restored = ValuesOf(All(4));
    ASSERT_EQ(restored.size(), 30u);
    std::string least = restored.begin()->second;
    std::string most = least;
    for (const auto& [key, value] : restored) {
      EXPECT_GE(value, before.at(key)) << key;
      least = std::min(least, value);
      most = std::max(most, value);
    }
    // The values must be consecutive.
    EXPECT_EQ(std::stoi(most.substr(0, 7)) - std::stoi(least.substr(0, 7)), 29);
    Add(5, 4);
    Run(Seconds(5));
    EXPECT_EQ(Hash(5), Hash(4));
  }
}

TEST_F(KeysBackupTest, WhatIsCorruptChangesNothing) {
  FoundWithKeys(1);
  PutSoon(1, "k", std::string(100'000, 'v'));
  Run(Seconds(1));
  const std::string archive = Backup(1);
  ASSERT_TRUE(IsPartedArchive(archive));
  Start(4);
  const auto nothing = [&] {
    Run(Seconds(1));
    EXPECT_EQ(At(4).lifecycle(), Lifecycle::kUninitialized);
    EXPECT_FALSE(*files_[4]->Exists("/data/keys"));
    EXPECT_FALSE(*files_[4]->Exists("/data/keys.part"));
  };
  for (const size_t at : {size_t{30}, archive.size() / 2, archive.size() - 1}) {
    std::string damaged = archive;
    damaged[at] = static_cast<char>(damaged[at] ^ 1);
    EXPECT_EQ(Restore(4, damaged, 10'000), "data_loss") << at;
    nothing();
    EXPECT_EQ(Restore(4, archive.substr(0, at), 10'000), "data_loss") << at;
    nothing();
  }
  // Start a restore and abandon it.
  const auto begun = Await<RestoreResponse>([&](auto done) {
    At(4).Get<BackupApi>().Restore(
        Caller::Local(),
        {.archive = archive.substr(0, archive.size() - 9), .more = true},
        std::move(done));
  });
  ASSERT_TRUE(begun.ok());
  EXPECT_EQ(begun->received, archive.size() - 9);
  Run(Seconds(310));
  nothing();
  EXPECT_EQ(Restore(4, archive, 50'000), "ok");
}

// Cuts the power at each point of a restore. Afterwards there is either a
// cluster with all its keys or no cluster.
TEST_F(KeysBackupTest, ARestoreThatIsCutOffIsWholeOrNothing) {
  FoundWithKeys(1);
  PutSoon(1, "k", std::string(100'000, 'v'));
  Run(Seconds(1));
  const std::string archive = Backup(1);
  int whole = 0;
  int none = 0;
  for (int operation = 1; operation < 400 && whole < 5; operation += 3) {
    SCOPED_TRACE(operation);
    NewDisks(static_cast<uint64_t>(operation));
    Start(4);
    sim::SimFileSystem& files = *files_[4];
    files.FailAt(files.operations() + operation,
                 sim::SimFileSystem::Fault::kCrash);
    At(4).Get<BackupApi>().Restore(Caller::Local(), {.archive = archive},
                                   [](const auto&) {});
    Run(Seconds(2));
    PowerLoss(4);
    Start(4);
    Run(Seconds(2));
    if (At(4).lifecycle() == Lifecycle::kUninitialized) {
      ++none;
      continue;
    }
    ++whole;
    ASSERT_EQ(At(4).lifecycle(), Lifecycle::kMember);
    EXPECT_EQ(All(4).kvs_size(), 1);
  }
  EXPECT_GT(whole, 0);
  EXPECT_GT(none, 3);
}

}  // namespace
}  // namespace jaco::server
