#include "jaco/sim/cluster/world/world.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"
#include "jaco/raft/codec.h"
#include "jaco/server/node/founding.h"
#include "jaco/sim/cluster/world/initial_level.h"
#include "jaco/sim/env/sim_clock.h"
#include "jaco/sim/env/stream.h"
#include "jaco/sim/replica/frame_text.h"

namespace jaco::sim {
namespace {

// Until a server that stopped by itself is started again.
constexpr Duration kRestartDelay = Milliseconds(100);
// Until a server that asks to be admitted does not wait any more.
constexpr Duration kJoinTimeout = Seconds(2);
// Authorities are good for ten years.
constexpr Duration kSkippedMax = Seconds(int64_t{9} * 365 * 24 * 3600);

// Jobs must not wait for a founder that is gone before it has announced itself.
server::Founding MakeFounding(const SwarmOptions& options) {
  server::Founding founding;
  founding.cluster_id = "00000000-0000-4000-8000-000000000001";
  founding.cluster_name = "simulated";
  founding.token_hash = std::string(64, 'a');
  founding.time_unix_ms = absl::ToUnixMillis(SimClock::WallOrigin());
  for (int i = 1; i <= options.servers; ++i) {
    founding.members.push_back(MemberOf(static_cast<NodeNumber>(i)));
    if (options.hosts > 0 || options.volumes || options.upgrade_from > 0) {
      founding.members.back().feature_level = InitialFeatureLevel(options);
    }
  }
  return founding;
}

}  // namespace

World::World(uint64_t seed, const SwarmOptions& options, Trace& trace)
    : seed_(seed),
      options_(options),
      trace_(trace),
      fabric_(queue_, trace, seed, options.link),
      join_peer_(queue_, *this, MakeStream(seed, Stream::kJoin), kJoinTimeout),
      context_{queue_,
               trace_,
               fabric_,
               findings_,
               options_,
               seed,
               MakeFounding(options),
               [this](NodeNumber node) { return IdOf(node); },
               options.walk ? &join_peer_ : nullptr,
               [this](NodeNumber node) { return IncarnationOf(node); },
               [this](const std::string& address) { return NodeAt(address); },
               tls_,
               skipped_,
               [this](NodeNumber node, const std::string& line) {
                 CheckError(node, line);
               }},
      checkers_(options.voter_policy, options.member_quorum) {
  trace.SetFrameText(DescribeFrame);
  fabric_.SetSendObserver(
      [this](NodeNumber from, NodeNumber to, absl::string_view frame) {
        if (frame_observer_ != nullptr) frame_observer_(from, to, frame);
        if (raft::IsShortMessage(frame)) {
          OnSend(from, to, frame);
        } else if (raft::IsSnapshotFrame(frame)) {
          OnSendSnapshot(from, frame);
          Tell(Occasion::kSnapshot, from, to);
        }
      });
  const int servers = options.servers + options.spares;
  JACO_CHECK(options.servers >= 1 && servers <= kNodesMax);
  for (int i = 1; i <= servers; ++i) {
    nodes_.push_back(
        std::make_unique<SimNode>(context_, static_cast<NodeNumber>(i)));
    nodes_.back()->Start();
  }
}

// A server that stops may still look up other nodes, so all stop before any is
// destroyed.
World::~World() {
  for (const auto& node : nodes_) {
    if (node->up()) node->Stop(StopKind::kKill);
  }
}

bool World::Step() {
  Event event;
  if (!queue_.Pop(&event)) return false;
  Begin(event);
  event.task();
  // Gone before its node may go down.
  event.task = nullptr;
  if (event.label.node != kWorld) AfterEvent(node(event.label.node));
  return true;
}

void World::Begin(const Event& event) {
  if (!trace_.watched() || event.label.kind != EventKind::kFrame) {
    return trace_.Begin(queue_.now(), event.label);
  }
  const auto [frame, number] = fabric_.Arriving(event.id);
  trace_.Begin(queue_.now(), event.label, number, trace_.TextOf(*frame));
}

void World::AfterEvent(SimNode& node) {
  if (!node.up()) return;
  if (node.doomed()) {
    Duration& down_for = down_for_[node.number()];
    const std::optional<StopKind> cut_off = node.cut_off();
    if (!cut_off.has_value() && node.hit_unreadable()) {
      return OnUnreadable(node);
    }
    StopNode(node, cut_off.value_or(StopKind::kKill));
    RestartAfter(node.number(), cut_off.has_value() ? down_for : kRestartDelay);
    return;
  }
  Observe(node);
}

// The operator sees why it stopped.
void World::OnUnreadable(SimNode& node) {
  const Rescue& rescue = rescues_[node.number()];
  StopNode(node, StopKind::kKill);
  // Unless it was written again, or healed, since.
  const bool still = node.HasUnreadable();
  if (still) damage_unseen_[node.number()] = true;
  node.ReplaceUnreadable(rescue.remove);
  RestartAfter(node.number(), still ? rescue.down_for : kRestartDelay);
}

raft::NodeId World::IdOf(NodeNumber number) {
  if (number == kWorld || number > servers()) return raft::kNoNode;
  if (!options_.walk) return raft::NodeId(number);
  return node(number).wiped() ? raft::kNoNode : node(number).id();
}

NodeNumber World::NumberOf(raft::NodeId id) const {
  if (!options_.walk) return static_cast<NodeNumber>(id.value());
  const auto number = numbers_.find(id);
  return number == numbers_.end() ? kWorld : number->second;
}

server::Server* World::ServerOf(NodeNumber number) {
  if (number == kWorld || number > servers()) return nullptr;
  return node(number).server();
}

uint64_t World::IncarnationOf(NodeNumber number) {
  return node(number).starts();
}

bool World::Reaches(NodeNumber from, NodeNumber to) {
  return from == to || fabric_.IsOpen(from, to);
}

void World::OnAsked(NodeNumber from, const std::string& join_token,
                    uint64_t node_id) {
  numbers_[raft::NodeId(node_id)] = from;
  joins_.OnAsked(from, join_token, node_id);
}

NodeNumber World::Leader() {
  NodeNumber leader = kWorld;
  raft::Term highest;
  for (const auto& node : nodes_) {
    const auto& seen = node->last_seen();
    if (!node->up() || !seen.has_value()) continue;
    if (seen->role != raft::Role::kLeader) continue;
    if (seen->hard_state.term <= highest) continue;
    leader = node->number();
    highest = seen->hard_state.term;
  }
  return leader;
}

void World::Crash(NodeNumber number, StopKind kind, Duration down_for) {
  if (!node(number).up()) return;
  StopNode(node(number), kind);
  RestartAfter(number, down_for);
}

void World::CrashInJob(NodeNumber number, uint64_t operations, StopKind kind,
                       Duration down_for) {
  if (!node(number).up()) return;
  down_for_[number] = down_for;
  node(number).CutOffAt(operations, kind);
}

void World::CrashAgain(NodeNumber number, StopKind kind, uint64_t operations,
                       int times, Duration down_for) {
  if (!node(number).up()) return;
  relapses_[number] = {times, operations};
  CrashInJob(number, operations, kind, down_for);
}

void World::Restart(NodeNumber number) {
  if (node(number).up()) return;
  node(number).Start();
  Relapse& relapse = relapses_[number];
  if (relapse.times == 0) return;
  --relapse.times;
  node(number).CutOffAt(relapse.operations, StopKind::kPowerLoss);
}

bool World::MayDamage(NodeNumber number) const {
  const std::set<NodeNumber> damaged = Damaged();
  if (damaged.contains(number)) {
    const auto& seen = nodes_[number - 1]->last_seen();
    return seen.has_value() && seen->repairing;
  }
  // How many servers a walk can spare depends on where it is: see Nemesis.
  return options_.walk ||
         2 * static_cast<int>(damaged.size() + 1) < options_.servers;
}

std::set<NodeNumber> World::Damaged() const {
  std::set<NodeNumber> damaged;
  for (NodeNumber i = 1; i <= servers(); ++i) {
    if (damaged_[i]) damaged.insert(i);
  }
  return damaged;
}

void World::Damage(NodeNumber number, DamageKind kind, Duration down_for,
                   Prng prng) {
  if (!node(number).up() || !MayDamage(number)) return;
  // What gets damaged is on the medium: sync marks that are only in the page
  // cache must not make it look tellable from a torn tail.
  StopNode(node(number), StopKind::kPowerLoss);
  if (node(number).Damage(kind, MayRotKeys(number), prng)) {
    ++damages_;
    damaged_[number] = true;
    damage_unseen_[number] = true;
  }
  RestartAfter(number, down_for);
}

void World::LoseSectors(NodeNumber number, bool now, Duration down_for,
                        Prng prng) {
  if (!node(number).up() || !MayDamage(number)) return;
  if (now) StopNode(node(number), StopKind::kPowerLoss);
  rescues_[number] = {down_for, prng.Chance(1, 3)};
  if (node(number).LoseSectors(/*in_use=*/!now, prng)) {
    ++damages_;
    damaged_[number] = true;
  }
  if (now) RestartAfter(number, down_for);
}

bool World::Wipe(NodeNumber number, Duration down_for) {
  JACO_CHECK(options_.walk);
  if (!node(number).last_seen().has_value() || !MayDamage(number)) {
    return false;
  }
  StopNode(node(number), StopKind::kPowerLoss);
  node(number).Wipe();
  ++wipes_;
  damaged_[number] = true;
  joins_.OnWiped(number);
  // It has no certificate any more.
  fabric_.Replace(number);
  RestartAfter(number, down_for);
  return true;
}

void World::SkipTime(const std::set<NodeNumber>& off, Duration time,
                     Duration down_for) {
  const bool any = std::any_of(off.begin(), off.end(),
                               [this](NodeNumber i) { return node(i).up(); });
  if (!any || skipped_ + time > kSkippedMax) return;
  skipped_ = skipped_ + time;
  ++skips_;
  for (const auto& node : nodes_) {
    if (!node->up()) continue;
    if (off.contains(node->number())) {
      StopNode(*node, StopKind::kKill);
      RestartAfter(node->number(), down_for);
    } else {
      node->SkipTime(time);
    }
  }
}

void World::StopNode(SimNode& node, StopKind kind) {
  ++crashes_;
  node.Stop(kind);
  Prng prng = MakeStream(seed_, Stream::kReset, node.number(), node.starts());
  fabric_.ResetConnections(node.number(), prng.Chance(1, 2));
  if (down_observer_ != nullptr) down_observer_(node.number());
}

void World::RestartAfter(NodeNumber number, Duration down_for) {
  restarts_[number] = queue_.Schedule(queue_.now() + down_for, kWorldOwner,
                                      {EventKind::kRestart, kWorld, number},
                                      [this, number] { Restart(number); });
}

NodeNumber World::NodeAt(const std::string& address) const {
  for (const auto& node : nodes_) {
    if (!address.empty() && node->address() == address) return node->number();
  }
  return kWorld;
}

// By a committed configuration that is on its disk: that stays.
bool World::Knows(NodeNumber number, NodeNumber other) {
  const auto& seen = node(number).last_seen();
  if (!node(number).up() || !seen.has_value()) return false;
  const raft::Raft& raft = *node(number).server()->raft();
  const raft::LogIndex known = std::min(seen->commit.index, seen->durable);
  if (raft.configuration_index() > known) return false;
  const auto& addresses = raft.configuration().addresses;
  return std::any_of(addresses.begin(), addresses.end(), [&](const auto& at) {
    return at.first == IdOf(other) && at.second == node(other).address();
  });
}

bool World::AllFound() {
  for (NodeNumber i = 1; i <= servers(); ++i) {
    for (NodeNumber other = 1; other <= servers(); ++other) {
      if (!Knows(i, other)) return false;
    }
  }
  return true;
}

// Of any two servers, the one that moved last knows the other.
bool World::TakeAddress(NodeNumber number) {
  if (node(number).address().empty() || !Damaged().empty()) return false;
  for (NodeNumber other = 1; other <= servers(); ++other) {
    if (other != number && !Knows(number, other)) return false;
  }
  addresses_[number] = node(number).address();
  node(number).SetAddress("");
  for (NodeNumber other = 1; other <= servers(); ++other) {
    if (other == number) continue;
    fabric_.Cut(number, other);
    fabric_.Cut(other, number);
  }
  return true;
}

void World::GiveAddress(NodeNumber number, bool another) {
  if (!node(number).address().empty()) return;
  node(number).SetAddress(
      another ? absl::StrCat("10.1.", ++moves_, ".", int{number}, ":7001")
              : addresses_[number]);
  for (NodeNumber other = 1; other <= servers(); ++other) {
    if (other == number) continue;
    fabric_.Mend(number, other);
    fabric_.Mend(other, number);
  }
}

void World::Pause(NodeNumber number) {
  if (!node(number).up()) return;
  trace_.Note({EventKind::kPause, number});
  queue_.Pause(number);
}

void World::Resume(NodeNumber number) {
  if (!queue_.IsPaused(number)) return;
  trace_.Note({EventKind::kResume, number});
  queue_.Resume(number);
}

void World::HealAll() {
  relapses_ = {};
  for (NodeNumber number = 1; number <= servers(); ++number) {
    GiveAddress(number, /*another=*/false);
  }
  fabric_.HealAll();
  for (NodeNumber number = 1; number <= servers(); ++number) {
    Resume(number);
    queue_.Cancel(restarts_[number]);
    if (!node(number).up()) node(number).Start();
    node(number).HealDisk();
    // With a clock that is far from the others' nobody gets in.
    if (options_.walk) node(number).SetWall();
  }
}

}  // namespace jaco::sim
