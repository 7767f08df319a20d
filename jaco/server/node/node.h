// Owns a server's life cycle, its replica and its replicated state. Services
// that only read and change the state take a NodeHandle instead.

#ifndef JACO_SERVER_NODE_NODE_H_
#define JACO_SERVER_NODE_NODE_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/env/environment.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/server/api.h"
#include "jaco/server/leader_calls.h"
#include "jaco/server/node/advertise_address.h"
#include "jaco/server/node/data_dir.h"
#include "jaco/server/node/founding.h"
#include "jaco/server/node_handle.h"
#include "jaco/server/options.h"
#include "jaco/server/replica/replica.h"

namespace jaco::server {

// What a cluster that comes from a backup begins with.
struct RestoredCluster {
  storage::Snapshot snapshot;  // its log begins behind it
  SecretFiles secrets;
};

struct Election {
  raft::Term term;
  raft::NodeId leader;
  absl::Time time;      // when this server heard of it
  Duration leaderless;  // before that, as this server saw it
};

// Loop thread.
class Node final : public NodeHandle {
 public:
  // An address that is gone may come back at once: leases are renewed, and
  // interfaces restarted. So long a member waits before it names another one.
  static constexpr Duration kAddressSettles = Seconds(3);

  Node(NodeOptions options, fsm::ResourceList resources,
       const env::Environment& environment)
      : options_(std::move(options)),
        env_(environment),
        name_(options_.node_name),
        advertise_address_(options_.peer_address,
                           options_.bootstrap.api_address,
                           options_.certificate_hosts, environment.host,
                           options_.bootstrap.retry_join),
        state_(options_.state, std::move(resources)) {}

  // See NodeHandle.
  absl::Status CheckServing() const override;
  void Propose(const Caller& caller, fsm::Command command, Done done) override;
  void Read(absl::AnyInvocable<void(absl::Status)> done) override;
  void ReadSoon(absl::AnyInvocable<void(absl::Status)> done) override;
  bool MayDoWithout(const absl::Status& read) const override;
  void WatchState(absl::AnyInvocable<void()> watcher) override {
    state_watchers_.push_back(std::move(watcher));
  }
  void WatchRows(std::string prefix,
                 fsm::ClusterState::ChangeWatcher watcher) override {
    state_.OnChange(std::move(prefix), std::move(watcher));
  }
  void AskLeader(std::string call, Done done) override;
  LeaderCalls& leader_calls() override { return leader_calls_; }
  const fsm::ClusterState& state() const override { return state_; }
  const fsm::ClusterState& KnownState() const override;
  const raft::Raft* raft() const override {
    return replica_ == nullptr ? nullptr : &replica_->raft();
  }
  std::optional<Instant> LeaderlessSince() const override;
  const Keyring* keyring() const override {
    return keyring_ ? keyring_() : nullptr;
  }
  std::string api_address() const override {
    return advertise_address_.ForClients(address());
  }
  Lifecycle lifecycle() const override {
    return WasRemoved() ? Lifecycle::kRemoved : lifecycle_;
  }
  const NodeOptions& options() const override { return options_; }
  const env::Environment& env() const override { return env_; }

  // See Server.
  void Start(absl::AnyInvocable<void(absl::Status)> started,
             absl::AnyInvocable<void(absl::Status)> failed);
  // Instead of Start, when something else than the data directory is in the
  // way.
  void RefuseToStart(absl::Status why,
                     absl::AnyInvocable<void(absl::Status)> started);
  void Found(raft::NodeId self, Founding founding,
             absl::AnyInvocable<void(absl::Status)> done);

  // As a founding member `self` of a cluster that another one has founded.
  // `founding` is the data of the two entries that its log begins with; without
  // these it waits for a leader, as after Join.
  void TakePart(raft::NodeId self, std::vector<std::string> founding,
                SecretFiles secrets,
                absl::AnyInvocable<void(absl::Status)> done);
  // As the node that was admitted under `name`. `secrets` become durable first.
  // What a server that was removed still has is set aside.
  void Join(raft::NodeId self, std::string name, SecretFiles secrets,
            absl::AnyInvocable<void(absl::Status)> done);
  // Makes this uninitialized server the only member of `cluster`; also
  // cluster_already_initialized.
  void Restore(raft::NodeId self, RestoredCluster cluster,
               absl::AnyInvocable<void(absl::Status)> done);
  void ChangeConfiguration(raft::Configuration target,
                           absl::AnyInvocable<void(absl::Status)> done);
  absl::Status TransferLeadership(raft::NodeId target);
  void SendSnapshot(raft::NodeId follower);
  size_t open_requests() const {
    return replica_ == nullptr ? 0 : replica_->open_requests();
  }

  // Runs `ready` when this server, alone in its configuration, leads and has
  // applied its founding.
  void WhenFounded(absl::AnyInvocable<void()> ready);

  // `watcher` runs after every change of role, when another configuration has
  // been committed, and when there are more or fewer nodes. It may not call
  // back.
  void Watch(absl::AnyInvocable<void()> watcher) {
    watcher_ = std::move(watcher);
  }

  // Proposes bytes for the second machine; the errors are those of
  // Replica::Propose.
  void ProposeToSecond(std::string command, ProposeDone done);
  // Returns the number of calls to Propose.
  uint64_t proposals() const { return proposals_; }

  // The cluster's keyring is what `keyring` gives, null while there is none.
  // Before Start.
  void ShowKeyring(std::function<const Keyring*()> keyring) {
    keyring_ = std::move(keyring);
  }

  // `second` outlives the node. Before Start.
  void Pair(AsyncStateMachine* second);

  // What its cluster calls this server: the name that it became a member with,
  // whatever options().node_name says since. Before, and for a cluster that it
  // has yet to join, that setting.
  const std::string& name() const { return name_; }
  // As the other members dial this server: see AdvertiseAddress, or what an
  // operator has said by peers.json since that changed last.
  std::string address() const;
  // Returns the hosts for which its certificate must be valid.
  std::vector<std::string> certificate_hosts() const {
    return advertise_address_.ForCertificate({address(), api_address()});
  }
  // Looks where the host is by now. Whether that has changed.
  bool ReviewAddress();
  // Whether this member was at another address since it started.
  bool has_moved() const { return has_moved_; }
  // Tells the members where it is.
  void SayAddress() { replica_->SayAddress(address_); }
  // What the configuration has in place of address(); empty when this server is
  // not in it.
  std::string KnownAddress() const;
  // Whether a member has said lately that it reaches this one at address(), or
  // none could say so.
  bool IsConfirmed() const;
  // See Replica.
  bool HasReached(raft::NodeId node, const std::string& address) {
    return replica_->HasReached(node, address);
  }
  // Runs the watcher: something that it may have to act on is in the state.
  void NotifyWatcher() {
    if (watcher_ != nullptr) watcher_();
  }

  // As Server::SetEtcdUrls.
  void SetEtcdUrls(EtcdUrls urls) { etcd_urls_ = std::move(urls); }
  const EtcdUrls& etcd_urls() const { return etcd_urls_; }
  // It was admitted to a cluster and has nothing of it yet.
  bool IsNewcomer() const;
  // `member` says that this server was removed.
  void OnToldOfRemoval(absl::string_view member) {
    replica_->OnToldOfRemoval(member);
  }
  // Why it does not run; OK unless it failed.
  const absl::Status& failure() const { return failure_; }
  // Whether no leader has been there to say that.
  bool KnowsFromLogOnly() const;
  // Whether the state is as new as what this server knew before its start.
  bool HasCaughtUp() const { return caught_up_; }
  // By KnownState; "server 7" for one that it does not know.
  std::string NameOf(raft::NodeId id) const;
  // Who is there, as this server sees it; nullptr before it is a member.
  Replica* replica() { return replica_.get(); }
  // What this server tells the cluster that its build can do. That is less than
  // it can for `kOlderServersJoin` after WaitForOlderServers: a cluster of a
  // higher level lets nobody in who cannot do as much.
  uint32_t ToldLevel() const;
  void WaitForOlderServers();
  static constexpr Duration kOlderServersJoin = Seconds(60);
  // The newest leaders that this server has heard of since its start, the
  // oldest first, and the number of all.
  const std::deque<Election>& elections() const { return elections_; }
  uint64_t elections_seen() const { return elections_seen_; }
  // The name of the server that leads; empty when none is known.
  std::string LeaderName() const;
  // What is wrong with this server's log while it is being repaired; else
  // empty.
  std::string Repair() const;

 private:
  struct Opened;

  void Create(raft::NodeId self, std::string name, FoundingWrite write,
              SecretFiles secrets, absl::AnyInvocable<void(absl::Status)> done);
  bool WasRemoved() const;
  std::optional<std::string> FindName(raft::NodeId id) const;
  void NoteCaughtUp();
  bool HoldsNothing() const;
  void SetAside(absl::AnyInvocable<void(absl::Status)> done);
  void LetGo(bool keep, absl::AnyInvocable<void(absl::Status)> done);
  void Forget(bool keep, absl::AnyInvocable<void(absl::Status)> done);
  void OnSetAside(absl::Status status, bool kept,
                  absl::AnyInvocable<void(absl::Status)> done);
  std::optional<std::string> AddressOfRemoved(raft::NodeId id) const;
  void Open(absl::AnyInvocable<void(absl::Status)> done);
  absl::Status Resume(Opened& opened);
  absl::Status RestoreNewer(const DataDir& dir);
  absl::Status CheckFeatureLevel() const;
  void TakeName(const storage::Identity& identity);
  void TakeAddress(const storage::Identity& identity);
  std::string PresentAddress() const;
  void ReportDamage(const DataDir& dir);
  void OnNotFounded(absl::Status why,
                    absl::AnyInvocable<void(absl::Status)> done);
  void OnRoleChange(const raft::RoleChange& change);
  void NoteElection(const raft::RoleChange& change);
  void Fail(const absl::Status& status);
  absl::Status Explain(absl::Status status) const;
  ProposeDone Explained(Done done) const;
  absl::Status NoLeaderError() const;
  void NotifyFounded();
  void NotifyReconfigured();

  const NodeOptions options_;
  EtcdUrls etcd_urls_;
  const env::Environment env_;
  std::string name_;
  const AdvertiseAddress advertise_address_;
  // Of a member: where it says that it is, and what peers.json says.
  std::string address_;
  std::optional<storage::Placement> placement_;
  // Where it will be unless that changes again, and since when.
  std::string next_address_;
  Instant next_since_;
  bool has_moved_ = false;
  Lifecycle lifecycle_ = Lifecycle::kStarting;
  absl::Status failure_;
  std::string damage_;
  absl::AnyInvocable<void(absl::Status)> failed_;
  absl::AnyInvocable<void()> founded_;
  absl::AnyInvocable<void()> watcher_;
  LeaderCalls leader_calls_;
  std::function<const Keyring*()> keyring_;
  std::deque<Election> elections_;
  uint64_t elections_seen_ = 0;
  std::vector<absl::AnyInvocable<void()>> state_watchers_;
  // What `watcher_` knows of: the configuration, the number of nodes.
  raft::LogIndex watched_;
  size_t watched_nodes_ = 0;
  bool led_ = false;  // a leader is known
  Instant older_until_;
  bool was_led_ = false;    // since this server is what it is
  bool caught_up_ = false;  // see NoteCaughtUp
  raft::LogIndex resumed_at_;
  // What KnownState has made, and of which log.
  mutable std::optional<fsm::ClusterState> known_;
  mutable raft::EntryId known_at_;
  Instant leaderless_since_;
  uint64_t proposals_ = 0;
  fsm::ClusterState state_;
  AsyncStateMachine* second_ = nullptr;
  std::unique_ptr<Replica> replica_;
  // Of clusters that this server left: their jobs may be under way.
  std::vector<std::unique_ptr<Replica>> retired_;
};

}  // namespace jaco::server

#endif  // JACO_SERVER_NODE_NODE_H_
