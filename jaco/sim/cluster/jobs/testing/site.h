// Real servers and agents, for tests that script the events.

#ifndef JACO_SIM_CLUSTER_JOBS_TESTING_SITE_H_
#define JACO_SIM_CLUSTER_JOBS_TESTING_SITE_H_

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "jaco/jobs/service/jobs.h"
#include "jaco/jobs/state/catalog.h"
#include "jaco/kv/service/replicated_kv.h"
#include "jaco/sim/cluster/jobs/agent_host.h"
#include "jaco/sim/cluster/jobs/random_jobs.h"
#include "jaco/sim/cluster/world/job_times.h"

namespace jaco::sim {

// Three servers and two hosts, without faults. Every program runs forever,
// except "work", which takes one second.
class Site : public ProcessObserver, public PollObserver {
 public:
  explicit Site(const SwarmOptions& options = {.hosts = 2})
      : world(1, options, trace) {
    Prng prng(1);
    for (uint32_t number = 1; number <= 2; ++number) {
      hosts.push_back(std::make_unique<AgentHost>(
          world, *this, *this, number,
          agent::AgentOptions{.directory = "/agent",
                              .facts = DrawHost(number, prng),
                              .servers = {"n1", "n2", "n3"},
                              .token = std::string(AgentRoute::kToken)}));
      hosts.back()->Start();
    }
    Run(Seconds(3));
  }

  void Run(Duration time) {
    const Instant until = world.now() + time;
    while (world.now() < until && world.Step()) {
    }
    EXPECT_FALSE(world.findings().first().has_value());
  }
  server::Server& Leader() { return *world.node(world.Leader()).server(); }
  const jobs::JobTables& tables() {
    return Leader().Get<jobs::Jobs>().tables();
  }
  // Submits `job`, and sets `acknowledged` once the server acknowledges it.
  void Submit(const jobs::Job& job,
              const server::Caller& caller = server::Caller::Local()) {
    jobs::Command command;
    *command.mutable_job_register()->mutable_job() = job;
    acknowledged = false;
    Leader().Get<jobs::Jobs>().Change(
        caller, command,
        [this](const auto& outcome) { acknowledged = outcome.ok(); });
  }
  void SetKey(const std::string& value, const std::string& key = "n") {
    kv::Command command;
    command.mutable_put()->set_key(key);
    command.mutable_put()->set_value(value);
    Leader().keys().Write(std::move(command), [](const auto&) {});
  }
  void Restart(const std::string& job) {
    jobs::AgentRequest agent_request;
    agent_request.set_allocation_id(tables().AllocationsOf(job)[0]->id());
    agent_request.set_restart(true);
    Leader().Get<jobs::Jobs>().Send(agent_request, [](const auto&) {});
  }
  void RestartAgents() {
    for (auto& host : hosts)
      host->Interrupt(AgentHost::Outage::kAgent, Seconds(1));
  }
  int64_t Passing(const std::string& service) {
    const auto all = jobs::InstancesOf(tables(), service);
    return std::count_if(all.begin(), all.end(),
                         [](const auto& one) { return one.healthy(); });
  }
  Duration HostTimeout() const {
    const server::JobOptions times = JobOptionsOf(world.options());
    return times.heartbeat_ttl + times.heartbeat_grace;
  }
  // Returns the zero-based index of the host of the job's first allocation.
  size_t HostOf(const std::string& job) {
    return tables().AllocationsOf(job)[0]->host_id() == hosts[0]->host_id() ? 0
                                                                            : 1;
  }

  ProgramBehavior OnStart(const agent::ProcessId&,
                          const agent::ProcessSpec& spec) override {
    ++starts;
    most_running = std::max(most_running, ++running);
    if (spec.command != "work") return {.obeys_after = Seconds(1)};
    return {.exits_after = Seconds(1), .exit_code = 0};
  }
  bool OnProbe(const agent::ProcessId&) override { return checks_pass; }
  void OnSignal(const agent::ProcessId&) override { ++signals; }
  void OnStop(const agent::ProcessId&) override {}
  void OnEnd(const agent::ProcessId&, const agent::ProcessEnd&) override {
    --running;
  }
  void OnAnswered(const std::string&, Instant) override {}

  int starts = 0;
  int signals = 0;
  int running = 0;
  int most_running = 0;
  bool acknowledged = false;
  bool checks_pass = true;
  Trace trace{static_cast<Observer*>(nullptr)};
  World world;
  std::vector<std::unique_ptr<AgentHost>> hosts;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_TESTING_SITE_H_
