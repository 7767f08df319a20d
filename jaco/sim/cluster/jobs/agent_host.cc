#include "jaco/sim/cluster/jobs/agent_host.h"

#include <limits>
#include <tuple>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "jaco/agent/env/processes.h"
#include "jaco/agent/runner/servers.h"
#include "jaco/base/check.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/sim/cluster/jobs/agent/agent_monitor.h"
#include "jaco/sim/cluster/world/checkers/error_causes.h"
#include "jaco/sim/env/sim_clock.h"
#include "jaco/sim/env/sim_computer.h"
#include "jaco/sim/env/sim_disk.h"
#include "jaco/sim/env/sim_entropy.h"
#include "jaco/sim/env/sim_event_loop.h"
#include "jaco/sim/env/stream.h"

namespace jaco::sim {
namespace {

// Returns the random stream for one start of a host. Host streams are numbered
// after the workload's streams.
Prng StreamOfHost(const World& world, uint32_t host, uint64_t start) {
  constexpr uint64_t kFirstHost = 100;
  return MakeStream(world.seed(), Stream::kJobs, kFirstHost + host, start);
}

}  // namespace

// The state of one run of the agent. Members are destroyed in reverse order, so
// the agent is destroyed before its environment.
struct AgentHost::Incarnation {
  Incarnation(AgentHost& host, Prng prng)
      : clock(host.world_.queue(),
              {.wall = host.skipped_ + prng.Between(Seconds(0), Seconds(2)) -
                       Seconds(1)}),
        loop(host.world_.queue(), clock, kWorld, Duration(), Prng(0)),
        disk(host.world_.queue(), loop, host.files_, host.world_.options().disk,
             Prng(prng.Next())),
        entropy(prng.Next()),
        logger(host.world_.trace(), kWorld),
        processes(host.supervisors_, loop, Prng(prng.Next())),
        agent(host.options_,
              host.WithDevices(
                  {.clock = &clock,
                   .loop = &loop,
                   .disk = host.monitor_ != nullptr
                               ? static_cast<env::Disk*>(host.monitor_)
                               : &disk,
                   .entropy = &entropy,
                   .logger = &logger,
                   .processes =
                       host.monitor_ != nullptr
                           ? static_cast<agent::Processes*>(host.monitor_)
                           : &processes,
                   .servers = host.monitor_ != nullptr
                                  ? static_cast<agent::Servers*>(host.monitor_)
                                  : &host.route_,
                   .networks = &host.networks_,
                   .storage = &host.storage_,
                   .ingress = &host.ingress_})) {
    logger.SetErrorObserver(
        [&host](const std::string& line) { host.CheckError(line); });
    host.ingress_.OnAgentStart(clock, loop);
    host.networks_.OnAgentStart(clock, loop, Prng(prng.Next()));
    host.storage_.OnAgentStart(loop, Prng(prng.Next()));
    if (host.monitor_ != nullptr)
      host.monitor_->OnAgentStart(agent, clock, processes, host.route_, disk);
  }

  SimClock clock;
  SimEventLoop loop;
  SimDisk disk;
  SimEntropy entropy;
  TraceLogger logger;
  SimProcesses processes;
  agent::Agent agent;
};

AgentHost::AgentHost(World& world, ProcessObserver& processes,
                     PollObserver& polls, uint32_t number,
                     agent::AgentOptions options, AgentMonitor* monitor)
    : world_(world),
      number_(number),
      options_(std::move(options)),
      monitor_(monitor),
      owner_(world.queue().NewOwner()),
      files_(StreamOfHost(world, number, 0)),
      supervisors_(world.queue(), processes),
      networks_(supervisors_, processes, world.findings()),
      storage_(supervisors_, processes, world.findings()),
      ingress_(world, StreamOfHost(world, number, 0)),
      route_(world, polls,
             options_.of_server ? static_cast<NodeNumber>(number) : kWorld,
             StreamOfHost(world, number, 0)) {
  supervisors_.set_hooks(
      {.started =
           [this](const agent::ProcessId& id, const agent::ProcessSpec& spec) {
             networks_.OnProcessStart(id, spec);
             storage_.OnProcessStart(id, spec);
           },
       .removed = [this](const std::string& id) { storage_.OnRemove(id); }});
  // Every second host has a disk that a few allocations fill.
  if (world.options().containers && number % 2 == 0) {
    storage_.set_percent_per_allocation(25);
  }
  MakeDirectory();
}

AgentHost::~AgentHost() { world_.queue().CancelAll(owner_); }

void AgentHost::MakeDirectory() {
  JACO_CHECK(files_.CreateDirectory(options_.directory).ok());
  JACO_CHECK(files_.SyncDirectory("/").ok());
}

std::string AgentHost::host_id() const {
  return incarnation_ == nullptr ? "" : incarnation_->agent.host_id();
}

bool AgentHost::IsIdle() const { return incarnation_->agent.IsIdle(); }

// If the agent fails to start, it is restarted, as systemd would do.
void AgentHost::Start() {
  if (incarnation_ != nullptr) return;
  incarnation_ = std::make_unique<Incarnation>(
      *this, StreamOfHost(world_, number_, ++starts_));
  incarnation_->agent.Start([this](const absl::Status& status) {
    if (status.ok()) return;
    if (!disk_may_fail_) {
      world_.findings().Report(
          "server_failed",
          absl::StrCat("the agent of host ", number_, ": ", status.ToString()));
    }
    world_.queue().Schedule(world_.now(), owner_, {EventKind::kClient}, [this] {
      Interrupt(Outage::kAgent, Milliseconds(100));
    });
  });
}

void AgentHost::Stop(Outage outage) {
  world_.queue().CancelAll(owner_);
  if (monitor_ != nullptr) monitor_->OnAgentExit();
  incarnation_.reset();
  if (devices_ != nullptr) devices_->Detach();
  ingress_.OnAgentExit();
  route_.HangUp();
  files_.FailAt(std::numeric_limits<uint64_t>::max(),
                SimFileSystem::Fault::kIoError);
  if (outage == Outage::kAgent) return files_.Restart();
  supervisors_.LosePower();
  networks_.LosePower();
  ingress_.LosePower();
  Prng prng = StreamOfHost(world_, number_, ++starts_);
  files_.Crash(prng);
  if (outage == Outage::kPower) return;
  supervisors_.Wipe();
  storage_.Wipe();
  if (outage == Outage::kDisk) storage_.WipeVolumes();
  if (monitor_ != nullptr) monitor_->OnDiskLost();
  files_.Replace();
  MakeDirectory();
}

void AgentHost::Interrupt(Outage outage, Duration down_for) {
  Stop(outage);
  world_.queue().Schedule(world_.now() + down_for, owner_, {EventKind::kClient},
                          [this] { Start(); });
}

void AgentHost::FailDisk(uint64_t operations) {
  disk_may_fail_ = true;
  if (monitor_ != nullptr) monitor_->OnDiskFault();
  files_.FailAt(files_.operations() + operations,
                SimFileSystem::Fault::kNoSpace);
}

void AgentHost::SetFacts(jobs::HostFacts facts) {
  options_.facts = std::move(facts);
  if (incarnation_ != nullptr) incarnation_->agent.SetFacts(options_.facts);
}

std::string AgentHost::LeakedNetwork(const jobs::JobTables& tables) const {
  for (const auto& [id, network] : networks_.networks()) {
    const jobs::Allocation* owner = tables.FindAllocation(id.allocation);
    if (owner != nullptr && !jobs::IsFinished(*owner)) continue;
    return absl::StrCat(options_.facts.name(), " keeps a network of ",
                        id.allocation, ", which has finished");
  }
  return "";
}

std::string AgentHost::Leak() const {
  // The agent keeps its identity, its servers and the view of the mesh.
  constexpr uint64_t kOwnFiles = 4;
  constexpr size_t kIdleTimersMax = 4;
  const size_t kept = options_.ended_kept;
  const std::tuple<const char*, uint64_t, uint64_t> counts[] = {
      {"allocation directories", storage_.allocations(), kept},
      {"supervised allocations", supervisors_.allocations(), kept},
      {"files", files_.CountFiles(), kOwnFiles + kept},
      {"open files", files_.OpenFiles().size(), 0},
      {"networks", networks_.networks().size(), 0},
      {"routes", ingress_.spec().routes.size(), 0},
      {"published ports", ingress_.spec().ports.size(), 0},
      {"timers", world_.queue().PendingOf(incarnation_->loop.owner()),
       kIdleTimersMax}};
  for (const auto& [what, count, max] : counts) {
    if (count > max)
      return absl::StrCat(options_.facts.name(), " keeps ", count, " ", what);
  }
  return "";
}

void AgentHost::CheckError(const std::string& line) {
  CheckErrorHasCause(options_.facts.name(), line, {.own = files_.injected()},
                     world_.findings());
}

void AgentHost::SkipTime(Duration time) {
  skipped_ = skipped_ + time;
  if (incarnation_ != nullptr) incarnation_->clock.JumpWall(time);
}

void AgentHost::Heal() {
  files_.FailAt(std::numeric_limits<uint64_t>::max(),
                SimFileSystem::Fault::kIoError);
  route_.Heal();
  networks_.set_mesh_status(absl::OkStatus());
  networks_.set_health({});
  Start();
}

}  // namespace jaco::sim
