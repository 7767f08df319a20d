#include "jaco/server/node/node.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"
#include "jaco/base/error.h"
#include "jaco/base/rare.h"
#include "jaco/env/draw_seed.h"
#include "jaco/raft/codec.h"
#include "jaco/raft/describe.h"
#include "jaco/server/command_limit.h"
#include "jaco/server/leader_call.pb.h"
#include "jaco/server/node/data_dir.h"
#include "jaco/server/node/founding.h"
#include "jaco/server/node/founding_write.h"
#include "jaco/server/node/known_state.h"
#include "jaco/server/node/quorum_members.h"
#include "jaco/server/post_error.h"

namespace jaco::server {
namespace {

constexpr absl::string_view kSubsystem = "server";

// A side that sees no leader for so many election timeouts cannot make one.
constexpr int kQuorumLostTimeouts = 5;

// Both are data of entries.
FoundingWrite FoundingWriteOf(std::string configuration, std::string command) {
  const raft::Term term(1);
  raft::Persist write;
  write.id = raft::PersistId(1);
  write.hard_state = raft::HardState{term, raft::kNoNode};
  write.entries.push_back(std::make_shared<const raft::Entry>(
      raft::Entry{{term, raft::LogIndex(1)},
                  raft::EntryKind::kConfiguration,
                  std::move(configuration)}));
  write.entries.push_back(
      std::make_shared<const raft::Entry>(raft::Entry{{term, raft::LogIndex(2)},
                                                      raft::EntryKind::kCommand,
                                                      std::move(command)}));
  return {.log = std::move(write)};
}

}  // namespace

// The log that a cluster begins with. It is the same on every founding member,
// so it may be treated as replicated, and the first leader commits it.
FoundingWrite FoundingWriteOf(const Founding& founding) {
  raft::Configuration configuration;
  fsm::Command command;
  command.set_time_unix_ms(founding.time_unix_ms);
  command.set_identity("bootstrap");
  fsm::ClusterInit& init = *command.mutable_cluster_init();
  init.set_cluster_id(founding.cluster_id);
  init.set_cluster_name(founding.cluster_name);
  init.set_token_hash(founding.token_hash);
  init.set_rack_aware(founding.rack_aware);
  if (founding.user) *init.mutable_user() = *founding.user;
  for (const fsm::Authority& authority : founding.authorities) {
    *init.add_authorities() = authority;
  }
  for (const InitialMember& member : founding.members) {
    configuration.voters.push_back(member.id);
    configuration.addresses.emplace_back(member.id, member.address);
    fsm::Node& node = *init.add_nodes();
    node.set_id(member.id.value());
    node.set_name(member.name);
    node.set_address(member.address);
    node.set_status(fsm::NODE_STATUS_READY);
    node.set_version(member.version);
    node.set_feature_level(member.feature_level);
    node.set_authority_fingerprint(member.authority_fingerprint);
    node.set_zone(member.zone);
  }
  std::sort(configuration.voters.begin(), configuration.voters.end());
  std::sort(configuration.addresses.begin(), configuration.addresses.end());
  return FoundingWriteOf(raft::EncodeConfiguration(configuration),
                         command.SerializeAsString());
}

struct Node::Opened {
  std::optional<DataDir> dir;
};

void Node::Start(absl::AnyInvocable<void(absl::Status)> started,
                 absl::AnyInvocable<void(absl::Status)> failed) {
  failed_ = std::move(failed);
  Open(std::move(started));
}

void Node::RefuseToStart(absl::Status why,
                         absl::AnyInvocable<void(absl::Status)> started) {
  lifecycle_ = Lifecycle::kFailed;
  failure_ = why;
  started(std::move(why));
}

// Reads the disk on the log lane and becomes what it says.
void Node::Open(absl::AnyInvocable<void(absl::Status)> done) {
  auto opened = std::make_shared<Opened>();
  env_.disk->Submit(
      env::Lane::kLog,
      [opened, path = options_.data_dir, advertise_address = advertise_address_,
       lease_reads = options_.raft.lease_reads,
       use_rocksdb = options_.use_rocksdb,
       segment_bytes = options_.log_segment_bytes](env::FileSystem& fs) {
        auto dir = OpenDataDir(
            fs, path,
            [&advertise_address](const std::string& known) {
              return advertise_address.ForPeers(known);
            },
            lease_reads, use_rocksdb, segment_bytes);
        if (!dir.ok()) return dir.status();
        opened->dir = *std::move(dir);
        return absl::OkStatus();
      },
      [this, opened, done = std::move(done)](absl::Status status) mutable {
        if (status.ok()) status = Resume(*opened);
        if (!status.ok()) {
          lifecycle_ = Lifecycle::kFailed;
          failure_ = status;
        }
        done(std::move(status));
      });
}

absl::Status Node::Resume(Opened& opened) {
  if (!opened.dir.has_value()) {
    lifecycle_ = Lifecycle::kUninitialized;
    return absl::OkStatus();
  }
  DataDir& dir = *opened.dir;
  std::vector<fsm::KeyValue> rows;
  rows.reserve(dir.stored.rows.size());
  for (storage::Row& row : dir.stored.rows) {
    rows.emplace_back(std::move(row.key), std::move(row.value));
  }
  absl::Status status = state_.Load(rows, dir.stored.applied);
  if (status.ok()) status = RestoreNewer(dir);
  if (status.ok()) status = CheckFeatureLevel();
  if (!status.ok()) return status;

  TakeName(dir.identity);
  Replica::Parts parts{.snapshots = SnapshotsIn(options_.data_dir)};
  parts.options = options_.raft;
  // Until it is demoted, it must not take leadership from the other voters.
  if (options_.non_voter) parts.options.priority = 0;
  parts.options.command_bytes_max = kLogCommandBytesMax;
  parts.options.id = dir.identity.node_id;
  parts.restored = {.hard_state = dir.recovered.hard_state,
                    .log_start = dir.recovered.log_start,
                    .configuration = std::move(dir.recovered.configuration),
                    .entries = std::move(dir.recovered.entries),
                    .applied = state_.applied(),
                    .repair_above = dir.recovered.repair_above,
                    .leases_promised = dir.leases_promised};
  parts.seed = env::DrawSeed(*env_.entropy);
  parts.machine = &state_;
  parts.second = second_;
  parts.log = std::move(dir.log);
  parts.store = std::move(dir.store);
  if (options_.use_rocksdb) {
    parts.store_place = StorePlaceIn(options_.data_dir);
  }
  parts.store_options = options_.store;
  parts.stored = dir.stored.applied;
  parts.newest_snapshot = dir.newest_snapshot;
  parts.snapshot_options = options_.snapshots;
  parts.limits = options_.limits;
  parts.snapshots_named = [this] {
    return state_.Has(fsm::Feature::kSnapshotNames);
  };
  // After a restart, the applied state may not list the members yet. KnownState
  // will not do, because it may reflect the log of an earlier term.
  parts.member_quorum = [this, term = raft::Term(),
                         of_log =
                             std::shared_ptr<fsm::ClusterState>()]() mutable {
    const raft::Raft& raft = replica_->raft();
    if (caught_up_) {
      of_log.reset();
    } else if (std::exchange(term, raft.term()) != raft.term()) {
      of_log =
          std::make_shared<fsm::ClusterState>(StateOfLog(state_, raft.log()));
    }
    return ChooseMemberQuorum(of_log != nullptr ? *of_log : state_, raft);
  };
  parts.failed = [this](const absl::Status& failure) { Fail(failure); };
  parts.role_changed = [this](const raft::RoleChange& change) {
    OnRoleChange(change);
  };
  parts.may_go_on = [this] { return CheckFeatureLevel(); };
  parts.applied = [this] {
    if (state_.Has(fsm::Feature::kRelays)) replica_->AllowRelays();
    NoteCaughtUp();
    NotifyFounded();
    NotifyReconfigured();
    for (auto& watcher : state_watchers_) watcher();
  };
  parts.serve = [this](const std::string& call, ProposeDone done) {
    leader_calls_.Dispatch(call, std::move(done));
  };
  parts.removed = [this](raft::NodeId id) { return AddressOfRemoved(id); };
  parts.name_of = [this](raft::NodeId id) { return NameOf(id); };
  leaderless_since_ = env_.clock->Now();
  led_ = was_led_ = caught_up_ = false;
  known_.reset();
  replica_ = std::make_unique<Replica>(env_, std::move(parts));
  resumed_at_ = replica_->raft().last().index;
  lifecycle_ = Lifecycle::kMember;
  TakeAddress(dir.identity);
  env_.logger->Write(
      LogLevel::kInfo, kSubsystem,
      absl::StrCat(name_, ", member ", dir.identity.node_id.value(),
                   " resumes at index ",
                   replica_->raft().last().index.value()));
  if (dir.members_replaced) {
    env_.logger->Write(
        LogLevel::kWarning, kSubsystem,
        absl::StrCat("peers.json was applied and removed; the members are ",
                     raft::Describe(replica_->raft().configuration())));
  }
  ReportDamage(dir);
  replica_->Start();
  return absl::OkStatus();
}

// Names are given by the cluster, and told apart by it.
void Node::TakeName(const storage::Identity& identity) {
  name_ = identity.node_name;
  if (name_ == options_.node_name) return;
  env_.logger->Write(LogLevel::kWarning, kSubsystem,
                     absl::StrCat("this server keeps its node name ", name_,
                                  ", although node_name is now set to ",
                                  options_.node_name, " in the configuration"));
}

void Node::TakeAddress(const storage::Identity& identity) {
  placement_ = identity.placement;
  // Not any sooner than for another reason: the network may come after us.
  address_ = placement_.has_value() ? PresentAddress()
                                    : advertise_address_.Before(KnownAddress());
  next_address_.clear();
  has_moved_ = false;
  replica_->SetAddress(address_);
  if (!placement_.has_value()) return;
  env_.logger->Write(
      LogLevel::kWarning, kSubsystem,
      absl::StrCat(
          "peers.json has this server at ", address_, ", not at ",
          placement_->instead_of,
          "; that address applies until this server's own address changes"));
}

// Of a member.
std::string Node::PresentAddress() const {
  if (placement_.has_value() &&
      advertise_address_.ForPeers(placement_->instead_of) ==
          placement_->instead_of) {
    return placement_->address;
  }
  const std::string known = KnownAddress();
  return advertise_address_.ForPeers(known.empty() ? address_ : known);
}

bool Node::IsConfirmed() const {
  const raft::NodeId self = replica_->raft().id();
  const std::string known = KnownAddress();
  if (known.empty() || known == address_ ||
      replica_->HasReached(self, address_)) {
    return true;
  }
  const auto level = static_cast<uint32_t>(fsm::Feature::kConfirmsAddresses);
  const auto& nodes = state_.nodes();
  return std::none_of(nodes.begin(), nodes.end(), [&](const auto& node) {
    return node.first != self.value() && node.second.feature_level() >= level;
  });
}

std::string Node::KnownAddress() const {
  const raft::Raft& raft = replica_->raft();
  for (const auto& [id, address] : raft.configuration().addresses) {
    if (id == raft.id()) return address;
  }
  return "";
}

std::string Node::address() const {
  return lifecycle_ == Lifecycle::kMember ? address_
                                          : advertise_address_.ForPeers("");
}

bool Node::ReviewAddress() {
  if (lifecycle_ != Lifecycle::kMember) return false;
  std::string present = PresentAddress();
  const Instant now = env_.clock->Now();
  if (present == address_) {
    next_address_.clear();
    return false;
  }
  if (present != next_address_) {
    next_address_ = present;
    next_since_ = now;
  }
  const bool back = present == KnownAddress();
  if (!back && now - next_since_ < kAddressSettles) return false;
  env_.logger->Write(
      LogLevel::kInfo, kSubsystem,
      absl::StrCat("the advertised address of this server is now ", present,
                   ", was ", address_));
  address_ = std::move(present);
  next_address_.clear();
  has_moved_ = true;
  replica_->SetAddress(address_);
  return true;
}

void Node::ReportDamage(const DataDir& dir) {
  for (const std::string& note : dir.notes) {
    env_.logger->Write(LogLevel::kError, kSubsystem, note);
  }
  if (!replica_->raft().repairing()) return;
  damage_ = dir.recovered.damage;
  env_.logger->Write(
      LogLevel::kError, kSubsystem,
      absl::StrCat(
          "data_loss: ", damage_,
          "; this server does not vote until a leader of a term after ",
          dir.recovered.repair_above.value(), " has repaired its log"));
}

absl::Status Node::CheckFeatureLevel() const {
  if (state_.feature_level() <= options_.feature_level) return absl::OkStatus();
  return MakeError(
      ErrorCode::kConfigMismatch,
      absl::StrCat("this jacod ", options_.version, " has feature level ",
                   options_.feature_level, ", but its cluster already uses ",
                   state_.feature_level(),
                   ": install the same version as on the other servers, or a "
                   "newer one"));
}

std::string Node::Repair() const {
  return replica_ != nullptr && replica_->raft().repairing() ? damage_ : "";
}

absl::Status Node::RestoreNewer(const DataDir& dir) {
  if (!dir.snapshot.has_value()) return absl::OkStatus();
  absl::Status status = state_.RestoreSnapshot(dir.snapshot->state);
  if (!status.ok()) return status;
  const raft::LogIndex index = dir.snapshot->last.index;
  if (state_.applied() == index) return absl::OkStatus();
  return absl::DataLossError(
      absl::StrCat("the snapshot of index ", index.value(),
                   " holds the state of index ", state_.applied().value()));
}

void Node::Found(raft::NodeId self, Founding founding,
                 absl::AnyInvocable<void(absl::Status)> done) {
  FoundingWrite write = FoundingWriteOf(founding);
  Create(self, options_.node_name, std::move(write),
         std::move(founding.secrets), std::move(done));
}

void Node::TakePart(raft::NodeId self, std::vector<std::string> founding,
                    SecretFiles secrets,
                    absl::AnyInvocable<void(absl::Status)> done) {
  if (founding.size() != 2) {
    return Join(self, options_.node_name, std::move(secrets), std::move(done));
  }
  Create(self, options_.node_name,
         FoundingWriteOf(std::move(founding[0]), std::move(founding[1])),
         std::move(secrets), std::move(done));
}

// A joiner has a term and an empty log: that makes it a member of nothing yet,
// but not uninitialized, and it takes the log of whoever leads.
void Node::Join(raft::NodeId self, std::string name, SecretFiles secrets,
                absl::AnyInvocable<void(absl::Status)> done) {
  FoundingWrite write;
  write.log.id = raft::PersistId(1);
  write.log.hard_state = raft::HardState{raft::Term(1), raft::kNoNode};
  if (!WasRemoved() && !IsNewcomer()) {
    return Create(self, std::move(name), std::move(write), std::move(secrets),
                  std::move(done));
  }
  SetAside([this, self, name = std::move(name), write = std::move(write),
            secrets = std::move(secrets),
            done = std::move(done)](absl::Status status) mutable {
    if (!status.ok()) return done(std::move(status));
    Create(self, std::move(name), std::move(write), std::move(secrets),
           std::move(done));
  });
}

void Node::Restore(raft::NodeId self, RestoredCluster cluster,
                   absl::AnyInvocable<void(absl::Status)> done) {
  FoundingWrite write;
  write.log.id = raft::PersistId(1);
  write.log.hard_state =
      raft::HardState{cluster.snapshot.last.term, raft::kNoNode};
  write.log.log_start =
      raft::LogStart{cluster.snapshot.last, cluster.snapshot.configuration};
  write.snapshot = std::move(cluster.snapshot);
  Create(self, options_.node_name, std::move(write), std::move(cluster.secrets),
         std::move(done));
}

void Node::Create(raft::NodeId self, std::string name, FoundingWrite write,
                  SecretFiles secrets,
                  absl::AnyInvocable<void(absl::Status)> done) {
  if (lifecycle_ != Lifecycle::kUninitialized) {
    absl::Status status = lifecycle_ == Lifecycle::kFailed
                              ? failure_
                              : MakeError(ErrorCode::kClusterAlreadyInitialized,
                                          "this server is already a member of "
                                          "a cluster or is joining one");
    return PostError(*env_.loop, std::move(status), std::move(done));
  }
  lifecycle_ = Lifecycle::kCreating;
  storage::Identity identity;
  identity.node_id = self;
  identity.node_name = std::move(name);
  identity.leases_promised = options_.raft.lease_reads;
  auto opened = std::make_shared<Opened>();
  env_.disk->Submit(
      env::Lane::kLog,
      [opened, path = options_.data_dir, use_rocksdb = options_.use_rocksdb,
       identity, write = std::move(write), secrets = std::move(secrets),
       segment_bytes = options_.log_segment_bytes](env::FileSystem& fs) {
        // Before anything makes us a member: there is none without a name.
        if (!secrets.empty()) {
          absl::Status status = WriteSecretFiles(fs, path, secrets);
          if (!status.ok()) return status;
        }
        auto dir = CreateDataDir(fs, path, use_rocksdb, identity, write,
                                 segment_bytes);
        if (!dir.ok()) return dir.status();
        opened->dir = *std::move(dir);
        return absl::OkStatus();
      },
      [this, opened, done = std::move(done)](absl::Status created) mutable {
        if (!created.ok()) {
          return OnNotFounded(std::move(created), std::move(done));
        }
        absl::Status resumed = Resume(*opened);
        if (!resumed.ok()) Fail(resumed);
        done(std::move(resumed));
      });
}

// What the disk holds now decides: a founding may have taken effect though
// there was no room for all of it, and whoever asked for it has to hear that.
// Other errors may be about what was there before.
void Node::OnNotFounded(absl::Status why,
                        absl::AnyInvocable<void(absl::Status)> done) {
  Open([this, why = std::move(why),
        done = std::move(done)](const absl::Status& opened) mutable {
    if (!opened.ok()) Fail(opened);
    // The caller discards the new secrets after an error, so only a restart can
    // give this member its keyring and certificate.
    if (opened.ok() && replica_ != nullptr && env_.pki != nullptr &&
        CodeOf(why) == ErrorCode::kDataLoss) {
      Fail(why);
    }
    if (replica_ != nullptr) {
      JACO_RARE("node: becomes a member despite a disk error");
    }
    const bool founded = opened.ok() && replica_ != nullptr &&
                         CodeOf(why) == ErrorCode::kDiskFull;
    done(founded ? absl::OkStatus() : std::move(why));
  });
}

void Node::ChangeConfiguration(raft::Configuration target,
                               absl::AnyInvocable<void(absl::Status)> done) {
  if (absl::Status admitted = CheckServing(); !admitted.ok()) {
    return PostError(*env_.loop, std::move(admitted), std::move(done));
  }
  replica_->ChangeConfiguration(std::move(target), std::move(done));
}

void Node::SendSnapshot(raft::NodeId follower) {
  if (replica_ != nullptr) replica_->SendSnapshot(follower);
}

absl::Status Node::TransferLeadership(raft::NodeId target) {
  if (absl::Status admitted = CheckServing(); !admitted.ok()) return admitted;
  return replica_->TransferLeadership(target);
}

void Node::WhenFounded(absl::AnyInvocable<void()> ready) {
  founded_ = std::move(ready);
  NotifyFounded();
}

void Node::NotifyFounded() {
  if (founded_ == nullptr || !state_.cluster().has_value()) return;
  env_.loop->Post(
      [ready = std::exchange(founded_, nullptr)]() mutable { ready(); });
}

void Node::NotifyReconfigured() {
  raft::LogIndex index = replica_->raft().configuration_index();
  if (index > replica_->raft().applied()) index = watched_;
  const size_t nodes = state_.nodes().size();
  if (index == watched_ && nodes == watched_nodes_) return;
  watched_ = index;
  watched_nodes_ = nodes;
  if (watcher_ != nullptr) watcher_();
}

void Node::NoteElection(const raft::RoleChange& change) {
  constexpr size_t kElectionsKept = 100;
  if (!elections_.empty() && elections_.back().term == change.term) return;
  ++elections_seen_;
  if (elections_.size() == kElectionsKept) elections_.pop_front();
  elections_.push_back(
      {change.term, change.leader, env_.clock->WallNow(),
       led_ ? Duration() : env_.clock->Now() - leaderless_since_});
}

void Node::OnRoleChange(const raft::RoleChange& change) {
  // Candidacies that come to nothing do not begin the wait anew.
  const bool led = change.leader != raft::kNoNode;
  if (led) NoteElection(change);
  if (led_ && !led) leaderless_since_ = env_.clock->Now();
  led_ = led;
  was_led_ |= led;
  if (watcher_ != nullptr) watcher_();
  // A state that has the whole log at a start has no entry to wait for.
  if (caught_up_ || resumed_at_.value() == 0) return;
  NoteCaughtUp();
  if (!caught_up_) return;
  for (auto& watcher : state_watchers_) watcher();
}

void Node::Fail(const absl::Status& status) {
  lifecycle_ = Lifecycle::kFailed;
  failure_ = status;
  env_.logger->Write(LogLevel::kError, kSubsystem, status.message());
  if (failed_ != nullptr) std::exchange(failed_, nullptr)(status);
}

absl::Status Node::CheckServing() const {
  switch (lifecycle()) {
    case Lifecycle::kMember:
      // The only voter would go on to acknowledge what nobody else ever has.
      if (const std::string& refusal = replica_->refusal(); !refusal.empty()) {
        return MakeError(ErrorCode::kConflict, refusal);
      }
      return replica_->CheckMembership();
    case Lifecycle::kRemoved:
      return MakeError(ErrorCode::kNotAMember,
                       "this server was removed from the cluster; its data is "
                       "kept, and `jaco node join` adds it again");
    case Lifecycle::kFailed:
      return failure_;
    case Lifecycle::kStarting:
      return MakeError(ErrorCode::kNoLeader, "this server is starting");
    case Lifecycle::kUninitialized:
    case Lifecycle::kCreating:
    case Lifecycle::kJoining:
    case Lifecycle::kRecovering:
      return MakeError(
          ErrorCode::kClusterUninitialized,
          "this server belongs to no cluster; run `jaco cluster init` to "
          "start one, or `jaco node join` to join one");
  }
  return absl::InternalError("unknown lifecycle");
}

std::string Node::LeaderName() const {
  if (replica_ == nullptr || WasRemoved()) return "";
  const raft::NodeId leader = replica_->raft().leader();
  if (leader == raft::kNoNode) return "";
  return FindName(leader).value_or(absl::StrCat(leader.value()));
}

bool Node::KnowsFromLogOnly() const {
  return replica_ != nullptr && !was_led_ &&
         state_.applied() < replica_->raft().last().index;
}

// From then on the state knows all that the log did at the start, or what came
// in the place of it.
void Node::NoteCaughtUp() {
  if (caught_up_ || !was_led_) return;
  caught_up_ =
      state_.applied() >= std::min(resumed_at_, replica_->raft().last().index);
  if (caught_up_) known_.reset();
}

const fsm::ClusterState& Node::KnownState() const {
  if (replica_ == nullptr || caught_up_) return state_;
  const raft::EntryId last = replica_->raft().last();
  if (state_.applied() >= last.index ||
      state_.applied() < replica_->raft().log().start().index) {
    return state_;
  }
  if (!known_.has_value() || (!was_led_ && known_at_ != last)) {
    known_ = StateOfLog(state_, replica_->raft().log());
    known_at_ = last;
  }
  return *known_;
}

std::string Node::NameOf(raft::NodeId id) const {
  return FindName(id).value_or(absl::StrCat("server ", id.value()));
}

std::optional<std::string> Node::FindName(raft::NodeId id) const {
  const fsm::ClusterState& known = KnownState();
  const auto it = known.nodes().find(id.value());
  if (it != known.nodes().end()) return it->second.name();
  const auto removed = known.removed().find(id.value());
  if (removed == known.removed().end()) return std::nullopt;
  return removed->second.name();
}

uint32_t Node::ToldLevel() const {
  constexpr uint32_t kFirstRelease = 1;
  return env_.clock->Now() < older_until_ ? kFirstRelease
                                          : options_.feature_level;
}

void Node::WaitForOlderServers() {
  older_until_ = env_.clock->Now() + kOlderServersJoin;
}

std::optional<Instant> Node::LeaderlessSince() const {
  if (led_ || replica_ == nullptr) return std::nullopt;
  return leaderless_since_;
}

absl::Status Node::NoLeaderError() const {
  if (IsNewcomer()) {
    return MakeError(ErrorCode::kNoLeader,
                     "this server was admitted and has not heard from a leader "
                     "yet; see `jaco cluster status`");
  }
  // Reads fail a moment before the loss of the leader is noted here.
  if (!led_ && env_.clock->Now() - leaderless_since_ >
                   options_.raft.election_timeout * kQuorumLostTimeouts) {
    if (const std::string damage = Repair(); !damage.empty()) {
      return MakeError(
          ErrorCode::kDataLoss,
          absl::StrCat(damage, "; there is no leader to repair it from"));
    }
    return MakeError(ErrorCode::kQuorumLost,
                     "this server cannot reach a majority of the voters");
  }
  return MakeError(ErrorCode::kNoLeader, "an election is in progress");
}

// The core knows neither how long there has been no leader nor what operators
// would make of that.
absl::Status Node::Explain(absl::Status status) const {
  const bool leaderless = replica_->raft().leader() == raft::kNoNode;
  return leaderless && CodeOf(status) == ErrorCode::kNoLeader ? NoLeaderError()
                                                              : status;
}

void Node::Propose(const Caller& caller, fsm::Command command, Done done) {
  ++proposals_;
  absl::Status admitted = CheckServing();
  if (!admitted.ok()) {
    return PostError(*env_.loop, std::move(admitted), std::move(done),
                     raft::LogIndex());
  }
  if (command.needs_level() > state_.feature_level()) {
    return PostError(
        *env_.loop,
        MakeError(
            ErrorCode::kConfigMismatch,
            absl::StrCat("this needs feature level ", command.needs_level(),
                         ", the cluster is at ", state_.feature_level(),
                         ": upgrade all servers")),
        std::move(done), raft::LogIndex());
  }
  command.set_identity(caller.identity);
  replica_->Propose(command.SerializeAsString(), Explained(std::move(done)));
}

void Node::Pair(AsyncStateMachine* second) {
  second_ = second;
  leader_calls_.Handle(LeaderCall::kKeys,
                       [second](const LeaderCall& call, ProposeDone done) {
                         second->Serve(call.keys(), std::move(done));
                       });
}

void Node::ProposeToSecond(std::string command, ProposeDone done) {
  if (absl::Status admitted = CheckServing(); !admitted.ok()) {
    return PostError(*env_.loop, std::move(admitted), std::move(done));
  }
  replica_->Propose(std::move(command), std::move(done));
}

void Node::AskLeader(std::string call, Done done) {
  absl::Status admitted = CheckServing();
  if (!admitted.ok()) {
    return PostError(*env_.loop, std::move(admitted), std::move(done),
                     raft::LogIndex());
  }
  replica_->Ask(std::move(call), Explained(std::move(done)));
}

ProposeDone Node::Explained(Done done) const {
  return
      [this, done = std::move(done)](absl::StatusOr<Applied> applied) mutable {
        if (!applied.ok()) {
          done(Explain(applied.status()), raft::LogIndex());
        } else if (!applied->result.status.ok()) {
          done(std::move(applied->result.status), applied->index);
        } else {
          done(std::move(applied->result.reply), applied->index);
        }
      };
}

void Node::Read(absl::AnyInvocable<void(absl::Status)> done) {
  absl::Status admitted = CheckServing();
  if (!admitted.ok()) {
    return PostError(*env_.loop, std::move(admitted), std::move(done));
  }
  replica_->Read([this, done = std::move(done)](absl::Status status) mutable {
    done(status.ok() ? std::move(status) : Explain(std::move(status)));
  });
}

void Node::ReadSoon(absl::AnyInvocable<void(absl::Status)> done) {
  const auto waiting =
      std::make_shared<absl::AnyInvocable<void(absl::Status)>>(std::move(done));
  const auto finish = [waiting](absl::Status status) {
    if (*waiting == nullptr) return;
    std::exchange(*waiting, nullptr)(std::move(status));
  };
  const env::TimerId timer =
      env_.loop->After(options_.raft.election_timeout * 2, [finish] {
        finish(MakeError(
            ErrorCode::kTimeout,
            "this server is not receiving committed entries from the leader"));
      });
  Read([finish, loop = env_.loop, timer](absl::Status status) {
    loop->Cancel(timer);
    finish(std::move(status));
  });
}

bool Node::MayDoWithout(const absl::Status& read) const {
  return CodeOf(read) != ErrorCode::kRateLimited && CheckServing().ok();
}

}  // namespace jaco::server
