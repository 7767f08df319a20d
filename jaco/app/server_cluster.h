// Implements EtcdCluster for a real server.

#ifndef JACO_APP_SERVER_CLUSTER_H_
#define JACO_APP_SERVER_CLUSTER_H_

#include <cstdint>
#include <string>
#include <vector>

#include "jaco/app/server.h"
#include "jaco/base/time.h"
#include "jaco/cluster/operator_api.h"
#include "jaco/env/entropy.h"
#include "jaco/kv/etcd/cluster.h"
#include "jaco/server/api.h"

namespace jaco::server {

struct EtcdClusterOptions {
  std::string peer_scheme = "https";
  Duration election_timeout = Seconds(1);  // Raft's election timeout
};

class ServerCluster final : public EtcdCluster {
 public:
  // `server` and `entropy` must outlive this object.
  ServerCluster(Server* server, env::Entropy* entropy,
                EtcdClusterOptions options);

  bool has_self() const override;
  uint64_t self() const override;
  bool is_starting() const override;
  uint64_t leader() const override;
  Duration election_timeout() const override {
    return options_.election_timeout;
  }
  RaftStatus raft() const override;

  Members members() const override;
  void ReadMembers(Reply<Members> reply) override;
  void AddMember(etcdserverpb::Member member,
                 Reply<etcdserverpb::Member> reply) override;
  void UpdateMember(const etcdserverpb::Member& member, Done done) override;
  void PromoteMember(uint64_t id, Done done) override;
  void RemoveMember(uint64_t id, Done done) override;
  void MoveLeader(uint64_t target, Done done) override;

  Alarms alarms() const override;
  void SetAlarm(etcdserverpb::AlarmMember alarm, bool raised,
                Done done) override;

 private:
  void AddPlaceholder(const etcdserverpb::Member& member, Done done);
  etcdserverpb::Member MemberOf(const RaftPeer& peer) const;
  EtcdUrls UrlsOf(const RaftPeer& peer) const;
  std::vector<std::string> GuessClientUrls(const RaftPeer& peer) const;

  Server* const server_;
  env::Entropy* const entropy_;
  const EtcdClusterOptions options_;
};

}  // namespace jaco::server

#endif  // JACO_APP_SERVER_CLUSTER_H_
