// A fake EtcdCluster whose state the test controls.

#ifndef JACO_KV_ETCD_TESTING_FAKE_CLUSTER_H_
#define JACO_KV_ETCD_TESTING_FAKE_CLUSTER_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/time.h"
#include "jaco/kv/etcd/cluster.h"
#include "jaco/kv/etcd/key_storage.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/kv/proto/error.h"
#include "jaco/server/api.h"

namespace jaco::server::testing {

// Has members 1 to 3. This server is member 1 and is the leader.
class FakeCluster final : public EtcdCluster {
 public:
  FakeCluster() {
    for (uint64_t id = 1; id <= 3; ++id) {
      etcdserverpb::Member& member = members_.emplace_back();
      member.set_id(id);
      member.set_name(absl::StrCat("node-", id));
      member.add_peerurls(absl::StrCat("http://10.0.0.", id, ":7001"));
      member.add_clienturls(absl::StrCat("http://10.0.0.", id, ":2379"));
    }
  }

  void SetLeader(uint64_t leader) { leader_ = leader; }
  void SetStarting(bool is_starting) { is_starting_ = is_starting; }
  void Leave() { has_self_ = false; }
  // Simulates that this server was removed and rejoined under a new id.
  void Rejoin() { self_ = 4; }
  void SetLearner(size_t place) { members_[place].set_islearner(true); }

  bool has_self() const override { return has_self_; }
  uint64_t self() const override { return self_; }
  bool is_starting() const override { return is_starting_; }
  uint64_t leader() const override { return leader_; }
  Duration election_timeout() const override { return Seconds(1); }
  RaftStatus raft() const override {
    return {.term = 2, .commit_index = 9, .applied_index = 8};
  }

  Members members() const override { return members_; }
  void ReadMembers(Reply<Members> reply) override {
    if (leader_ == 0) return reply(etcd::MakeError(etcd::Error::kTimeout));
    reply(members_);
  }
  void AddMember(etcdserverpb::Member member,
                 Reply<etcdserverpb::Member> reply) override {
    member.set_id(members_.back().id() + 1);
    members_.push_back(member);
    reply(std::move(member));
  }
  void UpdateMember(const etcdserverpb::Member& member, Done done) override {
    const auto known =
        std::ranges::find(members_, member.id(), &etcdserverpb::Member::id);
    if (known == members_.end()) {
      return done(etcd::MakeError(etcd::Error::kMemberNotFound));
    }
    *known->mutable_peerurls() = member.peerurls();
    done(absl::OkStatus());
  }
  // No learner is ever in sync.
  void PromoteMember(uint64_t id, Done done) override {
    const auto known =
        std::ranges::find(members_, id, &etcdserverpb::Member::id);
    if (known == members_.end()) {
      return done(etcd::MakeError(etcd::Error::kMemberNotFound));
    }
    done(etcd::MakeError(known->islearner() ? etcd::Error::kLearnerNotReady
                                            : etcd::Error::kNotALearner));
  }
  void RemoveMember(uint64_t id, Done done) override {
    const auto removed = std::erase_if(
        members_, [id](const auto& member) { return member.id() == id; });
    if (removed == 0)
      return done(etcd::MakeError(etcd::Error::kMemberNotFound));
    if (held_removal_ == nullptr) return done(absl::OkStatus());
    *held_removal_ = std::move(done);
  }
  // Makes RemoveMember store its callback in `held` instead of calling it.
  void HoldRemovals(Done* held) { held_removal_ = held; }
  void MoveLeader(uint64_t target, Done done) override {
    leader_ = target;
    done(absl::OkStatus());
  }

  Alarms alarms() const override { return alarms_; }
  void SetAlarm(etcdserverpb::AlarmMember alarm, bool raised,
                Done done) override {
    std::erase_if(alarms_, [&](const auto& known) {
      return known.memberid() == alarm.memberid() &&
             known.alarm() == alarm.alarm();
    });
    if (raised) alarms_.push_back(std::move(alarm));
    if (held_alarm_ == nullptr) return done(absl::OkStatus());
    *held_alarm_ = std::move(done);
  }
  // Makes SetAlarm store its callback in `held` instead of calling it.
  void HoldAlarms(Done* held) { held_alarm_ = held; }

 private:
  bool has_self_ = true;
  bool is_starting_ = false;
  uint64_t self_ = 1;
  uint64_t leader_ = 1;
  Members members_;
  Alarms alarms_;
  Done* held_alarm_ = nullptr;
  Done* held_removal_ = nullptr;
};

class FakeStorage final : public KeyStorage {
 public:
  void SetQuota(int64_t bytes) { quota_ = bytes; }
  void SetContent(std::string content) { content_ = std::move(content); }

  int64_t size_bytes() const override { return 20'000; }
  int64_t used_bytes() const override { return 10'000; }
  int64_t quota_bytes() const override { return quota_; }
  void Export(Reply<std::unique_ptr<KeyExport>> reply) override {
    reply(std::make_unique<Copy>(content_));
  }

 private:
  class Copy final : public KeyExport {
   public:
    explicit Copy(std::string content) : content_(std::move(content)) {}
    uint64_t bytes_left() const override { return content_.size() - place_; }
    void Read(size_t size, Reply<std::string> reply) override {
      const std::string piece = content_.substr(place_, size);
      place_ += piece.size();
      reply(piece);
    }

   private:
    const std::string content_;
    size_t place_ = 0;
  };

  int64_t quota_ = 100'000'000;
  std::string content_;
};

}  // namespace jaco::server::testing

#endif  // JACO_KV_ETCD_TESTING_FAKE_CLUSTER_H_
