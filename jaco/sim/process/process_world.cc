#include "jaco/sim/process/process_world.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"
#include "jaco/sim/env/stream.h"
#include "jaco/sim/process/file_corruption.h"
#include "jaco/sim/process/lost_writes.h"
#include "jaco/sim/process/sockets/stream_network.h"
#include "jaco/sim/text_trace.h"

namespace jaco::sim {
namespace {

constexpr char kDataDirectory[] = "/data";
// The delay before restarting a server that stopped by itself.
constexpr Duration kRestartDelay = Milliseconds(100);
// The same for a server with corrupt files, which will probably stop again.
constexpr Duration kCorruptedRestartDelay = Seconds(1);

// Drops what a process sends after it has crashed in a blocking file operation.
// Its code keeps running until the end of the event.
class ProcessNetwork final : public env::Network {
 public:
  ProcessNetwork(std::unique_ptr<env::Network> network,
                 const SimComputer& computer)
      : network_(std::move(network)), computer_(computer) {}

  void Send(const env::PeerAddress& to, env::FramePtr frame) override {
    if (!computer_.cut_off().has_value()) network_->Send(to, std::move(frame));
  }
  void Bind(env::FrameReceiver* receiver) override { network_->Bind(receiver); }

 private:
  const std::unique_ptr<env::Network> network_;
  const SimComputer& computer_;
};

SwarmOptions WithCustomDefaults(SwarmOptions options, const Plan& plan) {
  for (const CustomOption& option : plan.options) {
    options.custom.try_emplace(option.name, option.default_value);
  }
  return options;
}

bool IsSame(const Standing& a, const Standing& b) {
  return a.term == b.term && a.last == b.last && a.durable == b.durable &&
         a.commit == b.commit && a.applied == b.applied && a.role == b.role;
}

void StopAndShowLosses(SimComputer& computer, StopKind kind, Trace& trace) {
  if (!trace.watched() || kind != StopKind::kPowerLoss) {
    return computer.Stop(kind);
  }
  const ContentsByPath before = ContentsOfAllFiles(computer.files());
  computer.Stop(kind);
  for (const std::string& loss :
       DescribeLostWrites(before, ContentsOfAllFiles(computer.files()))) {
    trace.Show({EventKind::kLog, computer.number()}, "fault: " + loss);
  }
}

}  // namespace

ProcessWorld::ProcessWorld(uint64_t seed, const SwarmOptions& options,
                           const Plan& plan, Trace& trace)
    : seed_(seed),
      options_(WithCustomDefaults(options, plan)),
      trace_(trace),
      fabric_(queue_, trace, seed, options.link),
      ip_(queue_, trace, fabric_, seed, options.link),
      trial_(plan.begin(*this)) {
  trace.SetFrameText(plan.frame_text);
  findings_.Ignore(options.ignored_checks);
  const int count = options.servers + options.spares + plan.client_nodes;
  JACO_CHECK(options.servers >= 1 && count <= kNodesMax);
  const SimComputer::Site site{queue_, trace_, options_, seed};
  for (int i = 1; i <= count; ++i) {
    nodes_.push_back(std::make_unique<Node>(site, static_cast<NodeNumber>(i)));
    SimFileSystem& files = nodes_.back()->computer.files();
    JACO_CHECK(files.CreateDirectory(kDataDirectory).ok());
    JACO_CHECK(files.SyncDirectory("/").ok());
    nodes_.back()->computer.TraceFiles();
  }
  for (const auto& node : nodes_) Start(*node);
}

ProcessWorld::~ProcessWorld() { StopAll(); }

void ProcessWorld::StopAll() {
  down_observer_ = nullptr;
  for (const auto& node : nodes_) {
    if (node->computer.on()) Stop(*node, StopKind::kKill);
  }
}

void ProcessWorld::Start(Node& node) {
  const NodeNumber number = node.computer.number();
  node.failed = false;
  node.standing = {};
  node.computer.Start();
  SimComputer::Hardware& hardware = node.computer.hardware();
  ip_.PowerOn(number);
  std::unique_ptr<env::Network> network;
  if (options_.peer_streams) {
    network = std::make_unique<StreamNetwork>(ip_, hardware.loop, number);
  } else {
    network = std::make_unique<SimNetwork>(fabric_, number);
  }
  node.network =
      std::make_unique<ProcessNetwork>(std::move(network), node.computer);
  env::FileSystem* files = &node.computer.files();
  if (options_.lying_disk_one_in > 0) files = &hardware.liar;
  node.context = std::make_unique<ProcessContext>(ProcessContext{
      .env = {.clock = &hardware.clock,
              .loop = &hardware.loop,
              .network = node.network.get(),
              .disk = &hardware.disk,
              .entropy = &hardware.entropy,
              .logger = &hardware.logger},
      .self = number,
      .servers = servers(),
      .data_dir = kDataDirectory,
      .options = options_,
      .fail = [this, &node](const absl::Status& s) { OnFailed(node, s); },
      .files = files,
      .initial_members = static_cast<env::PeerId>(options_.servers)});
  node.process = trial_->Start(*node.context);
}

void ProcessWorld::OnFailed(Node& node, const absl::Status& status) {
  if (std::exchange(node.failed, true)) return;
  const NodeNumber number = node.computer.number();
  trace_.Note({EventKind::kFailed, number, kWorld,
               static_cast<uint32_t>(status.code())});
  // A process may fail in its constructor, outside any event of its own. Post
  // an event so that the failure is handled.
  node.computer.hardware().loop.Post([] {});
  if (node.corrupted && absl::IsDataLoss(status)) return;
  if (node.computer.IsExplainedByDiskFault(status, /*waits_for_space=*/false))
    return;
  findings_.Report("server_failed",
                   absl::StrCat("node ", number, ": ", status.ToString()));
}

void ProcessWorld::Stop(Node& node, StopKind kind) {
  const NodeNumber number = node.computer.number();
  ++crashes_;
  node.computer.CutOff(kind);
  fabric_.Silence(number);
  if (kind == StopKind::kPowerLoss) ip_.PowerOff(number);
  node.process.reset();
  node.context.reset();
  node.network.reset();
  StopAndShowLosses(node.computer, kind, trace_);
  Prng prng = MakeStream(seed_, Stream::kReset, number, node.computer.starts());
  // The peers of a socket learn of its end from the network.
  if (!ip_.used()) fabric_.ResetConnections(number, prng.Chance(1, 2));
  if (down_observer_ != nullptr) down_observer_(number);
}

void ProcessWorld::RestartAfter(Node& node, Duration down_for) {
  node.restart = queue_.Schedule(
      queue_.now() + down_for, kWorldOwner,
      {EventKind::kRestart, kWorld, node.computer.number()}, [this, &node] {
        if (!node.computer.on()) Start(node);
      });
}

bool ProcessWorld::Step() {
  Event event;
  if (!queue_.Pop(&event)) return false;
  Begin(event);
  event.task();
  // Destroy the task before its server can go down.
  event.task = nullptr;
  if (event.label.node != kWorld) AfterEvent(node(event.label.node));
  return true;
}

void ProcessWorld::Begin(const Event& event) {
  if (!trace_.watched() || event.label.kind != EventKind::kFrame) {
    return trace_.Begin(queue_.now(), event.label);
  }
  const auto [frame, number] = fabric_.Arriving(event.id);
  trace_.Begin(queue_.now(), event.label, number, trace_.TextOf(*frame));
}

void ProcessWorld::AfterEvent(Node& node) {
  if (!node.computer.on()) return;
  const std::optional<StopKind> cut_off = node.computer.cut_off();
  if (cut_off.has_value() || node.failed) {
    Stop(node, cut_off.value_or(StopKind::kKill));
    if (cut_off.has_value()) return RestartAfter(node, node.down_for);
    return RestartAfter(
        node, node.corrupted ? kCorruptedRestartDelay : kRestartDelay);
  }
  const NodeNumber number = node.computer.number();
  trial_->Check(number, *node.process);
  Standing now = node.process->standing();
  if (IsSame(node.standing, now)) return;
  node.standing = std::move(now);
  trace_.State(number, node.standing);
}

NodeNumber ProcessWorld::Leader() const {
  const Node* leader = nullptr;
  for (const auto& node : nodes_) {
    if (!node->computer.on() || node->standing.role != "leader") continue;
    if (leader != nullptr && node->standing.term <= leader->standing.term) {
      continue;
    }
    leader = node.get();
  }
  return leader == nullptr ? kWorld : leader->computer.number();
}

void ProcessWorld::Crash(NodeNumber number, StopKind kind, Duration down_for) {
  if (!computer(number).on()) return;
  Stop(node(number), kind);
  RestartAfter(node(number), down_for);
}

void ProcessWorld::CrashInJob(NodeNumber number, uint64_t operations,
                              StopKind kind, Duration down_for) {
  if (!computer(number).on()) return;
  node(number).down_for = down_for;
  computer(number).CutOffAt(operations, kind);
}

void ProcessWorld::Corrupt(NodeNumber number, FaultKind kind, uint64_t draw,
                           Duration down_for) {
  const auto affected =
      std::count_if(nodes_.begin(), nodes_.end(), [number](const auto& other) {
        return other->corrupted || other->computer.number() == number;
      });
  if (options_.MembersChange() || 2 * affected >= options_.servers) return;
  Crash(number, options_.power_loss ? StopKind::kPowerLoss : StopKind::kKill,
        down_for);
  Prng prng(draw);
  const auto what = CorruptRandomFile(computer(number).files(), kind, prng);
  if (!what.has_value()) return;
  node(number).corrupted = true;
  trace_.Note({EventKind::kLog, number}, absl::StrCat("fault: ", *what));
}

void ProcessWorld::Pause(NodeNumber number) {
  if (!computer(number).on()) return;
  trace_.Note({EventKind::kPause, number});
  queue_.Pause(number);
}

void ProcessWorld::Resume(NodeNumber number) {
  if (!queue_.IsPaused(number)) return;
  trace_.Note({EventKind::kResume, number});
  queue_.Resume(number);
}

void ProcessWorld::HealAll() {
  fabric_.HealAll();
  for (const auto& node : nodes_) {
    Resume(node->computer.number());
    queue_.Cancel(node->restart);
    if (!node->computer.on()) Start(*node);
    node->computer.HealDisk();
  }
}

std::string ProcessWorld::DescribeNodes() const {
  std::string text;
  for (const auto& node : nodes_) {
    absl::StrAppend(&text, "node ", node->computer.number(), ": ",
                    node->computer.on() ? Describe(node->standing) : "down",
                    "\n");
  }
  return text;
}

}  // namespace jaco::sim
