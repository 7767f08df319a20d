#include <array>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"
#include "jaco/base/logger.h"
#include "jaco/env/posix/posix_clock.h"
#include "jaco/env/posix/posix_event_loop.h"
#include "jaco/env/posix/posix_file_system.h"
#include "jaco/env/posix/ring_disk.h"
#include "jaco/net/peer/peer_transport.h"
#include "jaco/server/replica/replica.h"
#include "jaco/storage/raft_log.h"
#include "tools/bench/commits/idle_machine.h"
#include "tools/bench/commits/trial.h"

namespace jaco::bench {
namespace {

class Member {
 public:
  explicit Member(uint64_t number)
      : id_(number),
        transport_(loop_.io_context(), &logger_, Prng(number),
                   [number] { return net::PeerHello{.sender = number}; },
                   {.plaintext_for_tests = true}) {
    JACO_CHECK(transport_.Listen("127.0.0.1:0").ok());
  }

  void AddTo(raft::Configuration& members) const {
    members.voters.push_back(id_);
    members.addresses.emplace_back(
        id_, absl::StrCat("127.0.0.1:", transport_.port()));
  }

  void Start(const raft::Configuration& members, const std::string& directory) {
    replica_.emplace(env::Environment{.clock = &clock_,
                                      .loop = &loop_,
                                      .network = &transport_,
                                      .disk = &disk_,
                                      .logger = &logger_},
                     machine_.PartsOf(id_, members, files_, directory));
    replica_->Start();
  }

  void RunFor(Duration time) {
    loop_.After(time, [this] { loop_.Stop(); });
    loop_.Run();
  }

  // Acts as one client, which proposes commands until the loop stops.
  void Ask() {
    replica_->Propose(std::string(kCommandBytes, 'x'),
                      [this](const auto& applied) {
                        commits_ += applied.ok() ? 1 : 0;
                        Ask();
                      });
  }

  env::PosixEventLoop& loop() { return loop_; }
  bool leads() const { return replica_->raft().leader() == id_; }
  uint64_t TakeCommits() { return std::exchange(commits_, 0); }

 private:
  const raft::NodeId id_;
  NullLogger logger_;
  env::PosixClock clock_;
  env::PosixFileSystem files_;
  env::PosixEventLoop loop_;
  env::RingDisk disk_{&loop_, &files_};
  net::PeerTransport transport_;
  IdleMachine machine_;
  std::optional<server::Replica> replica_;
  uint64_t commits_ = 0;
};

}  // namespace

double CommitByReplicas(const Trial& trial) {
  std::array<Member, kServers> all = {Member(1), Member(2), Member(3)};
  raft::Configuration members;
  for (const Member& member : all) member.AddTo(members);
  for (Member& member : all) member.Start(members, trial.directory);
  std::vector<std::jthread> threads;
  for (size_t i = 1; i < kServers; ++i) {
    threads.emplace_back([&all, i] { all[i].loop().Run(); });
  }
  Member& leader = all.front();
  while (!leader.leads()) leader.RunFor(Milliseconds(10));
  for (uint64_t i = 0; i < trial.clients; ++i) leader.Ask();
  leader.RunFor(Milliseconds(300));
  leader.TakeCommits();
  leader.RunFor(Milliseconds(static_cast<int64_t>(trial.time_ms)));
  for (Member& member : all) member.loop().Stop();
  return 1e3 * static_cast<double>(leader.TakeCommits()) /
         static_cast<double>(trial.time_ms);
}

}  // namespace jaco::bench
