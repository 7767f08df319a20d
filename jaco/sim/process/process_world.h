// Simulated computers that run user-supplied processes, connected by a network
// and sharing one event queue and clock. After each event, the `Trial` checks
// the server on which the event ran.

#ifndef JACO_SIM_PROCESS_PROCESS_WORLD_H_
#define JACO_SIM_PROCESS_PROCESS_WORLD_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "jaco/base/time.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/env/event_queue.h"
#include "jaco/sim/env/sim_computer.h"
#include "jaco/sim/env/sim_network.h"
#include "jaco/sim/process/process.h"
#include "jaco/sim/process/sockets/ip_network.h"
#include "jaco/sim/process/trial.h"
#include "jaco/sim/swarm_options.h"
#include "jaco/sim/trace.h"

namespace jaco::sim {

class ProcessWorld {
 public:
  // `trace` must outlive the world.
  ProcessWorld(uint64_t seed, const SwarmOptions& options, const Plan& plan,
               Trace& trace);
  ~ProcessWorld();
  ProcessWorld(const ProcessWorld&) = delete;
  ProcessWorld& operator=(const ProcessWorld&) = delete;

  // Runs the next event. Returns false if there is none.
  bool Step();

  // Returns the number of servers, which are numbered from 1. This and the
  // following accessors are meant for `Trial` implementations.
  NodeNumber servers() const { return static_cast<NodeNumber>(nodes_.size()); }
  // Returns the server's process, or nullptr while the server is down.
  Process* process(NodeNumber number) {
    return nodes_[number - 1]->process.get();
  }
  Findings& findings() { return findings_; }
  const SwarmOptions& options() const { return options_; }
  uint64_t seed() const { return seed_; }
  Instant now() const { return queue_.now(); }
  // Returns the number of events so far, for use as a timestamp in histories.
  uint64_t moment() const { return trace_.events(); }

  // Returns the leader with the highest term according to Process::standing(),
  // or kWorld if there is no leader.
  NodeNumber Leader() const;
  // Returns the server's state after its last event.
  const Standing& standing(NodeNumber number) const {
    return nodes_[number - 1]->standing;
  }

  // Crashes a running server and restarts it after `down_for`.
  void Crash(NodeNumber number, StopKind kind, Duration down_for);
  // Like `Crash`, but at the server's `operations`-th file operation from now.
  void CrashInJob(NodeNumber number, uint64_t operations, StopKind kind,
                  Duration down_for);
  // Crashes a server and corrupts one of its files. From then on, the server
  // may fail with kDataLoss. Does nothing if members change in this run, or if
  // the intact servers would no longer be a majority.
  void Corrupt(NodeNumber number, FaultKind kind, uint64_t draw,
               Duration down_for);
  // Returns true if one of the server's files was corrupted in this run.
  bool corrupted(NodeNumber number) const {
    return nodes_[number - 1]->corrupted;
  }
  void Pause(NodeNumber number);
  void Resume(NodeNumber number);
  // Restarts all crashed servers, resumes paused servers, and heals all links
  // and disks.
  void HealAll();
  // Removes all network faults except the normal link delay.
  void CalmNetwork() { fabric_.Calm(); }
  // Stops all servers permanently.
  void StopAll();
  // Sets a function to call after a server goes down. That server's pending
  // callbacks will never run.
  void SetDownObserver(absl::AnyInvocable<void(NodeNumber)> observer) {
    down_observer_ = std::move(observer);
  }

  Trial& trial() { return *trial_; }
  EventQueue& queue() { return queue_; }
  Trace& trace() { return trace_; }
  Fabric& fabric() { return fabric_; }
  IpNetwork& ip() { return ip_; }
  SimComputer& computer(NodeNumber number) {
    return nodes_[number - 1]->computer;
  }
  uint64_t crashes() const { return crashes_; }
  // Returns a description with one line for each server.
  std::string DescribeNodes() const;

 private:
  struct Node {
    Node(const SimComputer::Site& site, NodeNumber number)
        : computer(site, number) {}

    SimComputer computer;
    // This order ensures that the process is destroyed before its environment.
    std::unique_ptr<env::Network> network;
    std::unique_ptr<ProcessContext> context;
    std::unique_ptr<Process> process;
    Standing standing;
    bool failed = false;
    bool corrupted = false;
    Duration down_for;  // Downtime after the crash armed by CrashInJob.
    EventId restart = 0;
  };

  Node& node(NodeNumber number) { return *nodes_[number - 1]; }
  void Start(Node& node);
  void Stop(Node& node, StopKind kind);
  void RestartAfter(Node& node, Duration down_for);
  void OnFailed(Node& node, const absl::Status& status);
  void Begin(const Event& event);
  void AfterEvent(Node& node);

  const uint64_t seed_;
  const SwarmOptions options_;
  Trace& trace_;
  EventQueue queue_;
  Fabric fabric_;
  IpNetwork ip_;
  Findings findings_;
  std::unique_ptr<Trial> trial_;
  std::vector<std::unique_ptr<Node>> nodes_;
  absl::AnyInvocable<void(NodeNumber)> down_observer_;
  uint64_t crashes_ = 0;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_PROCESS_PROCESS_WORLD_H_
