// Measures the scheduling of many tasks on simulated nodes. Real servers
// replicate the placements. The servers, their disks and network, and the nodes
// all share one core. The agents only poll and report that their tasks are
// running, and healthy if a deployment asks.
//
// A run is deterministic, so each event loop iteration does the same work in
// every run. The benchmark runs twice and takes the shorter time of each
// iteration, to filter out noise from the machine.

#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <ctime>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"
#include "jaco/base/uuid.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/service/jobs.h"
#include "jaco/server/apply_batch_limit.h"
#include "jaco/sim/cluster/world/sim_node.h"

namespace jaco {
namespace {

constexpr int kServers = 3;
constexpr uint32_t kTasksOfJob = 1'000;

double CpuSeconds() {
  timespec now = {};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
  return static_cast<double>(now.tv_sec) +
         static_cast<double>(now.tv_nsec) / 1e9;
}

// A server with production options, except for its state store.
struct Machine {
  Machine(const sim::SimComputer::Site& site, sim::Fabric& fabric,
          sim::NodeNumber number)
      : computer(site, number) {
    JACO_CHECK(computer.files().CreateDirectory("/data").ok());
    Boot(fabric);
  }

  void Kill() {
    computer.CutOff(sim::StopKind::kKill);
    server.reset();
    network.reset();
    computer.Stop(sim::StopKind::kKill);
  }

  void Boot(sim::Fabric& fabric) {
    const sim::NodeNumber number = computer.number();
    computer.Start();
    network.emplace(fabric, number);
    server::ServerOptions options;
    options.node_name = sim::MemberOf(number).name;
    options.peer_address = sim::MemberOf(number).address;
    options.data_dir = "/data";
    options.use_rocksdb = false;
    server::LimitApplyBatch(&options.raft);
    sim::SimComputer::Hardware& hardware = computer.hardware();
    server = std::make_unique<server::Server>(
        options, env::Environment{.clock = &hardware.clock,
                                  .loop = &hardware.loop,
                                  .network = &*network,
                                  .disk = &hardware.disk,
                                  .entropy = &hardware.entropy,
                                  .logger = &hardware.logger});
  }

  sim::SimComputer computer;
  std::optional<sim::SimNetwork> network;
  std::unique_ptr<server::Server> server;
};

// A minimal agent. Like the real agent, it pauses after receiving its
// allocations and switches to the next server when a poll fails.
class LightAgent {
 public:
  LightAgent(sim::EventQueue& queue, std::array<jobs::Jobs*, kServers> servers,
             uint64_t number, uint64_t tasks)
      : queue_(queue), servers_(servers), turn_(number - 1) {
    call_.set_host_id(UuidOf(Mix64(number), number));
    call_.set_secret(call_.host_id());
    facts_.set_name(absl::StrCat("host-", number));
    facts_.set_datacenter("dc1");
    facts_.mutable_capacity()->set_cpu_mhz(tasks * 125);
    facts_.mutable_capacity()->set_memory_mb(tasks * 125);
    facts_.mutable_capacity()->set_disk_mb(tasks * 125);
    jobs::SetValue("driver.raw_exec", "1", facts_.mutable_attributes());
    jobs::SetValue(jobs::kAgentLevel, "8", facts_.mutable_attributes());
    PollAfter(Microseconds(static_cast<int64_t>(Mix64(number) % 1'000'000)));
  }

  // Stops calling the servers, which may then be destroyed.
  void Stop() { stopped_ = true; }

 private:
  jobs::Jobs& Server() { return *servers_[turn_ % kServers]; }

  void PollAfter(Duration pause) {
    queue_.Schedule(queue_.now() + pause, sim::kWorldOwner, {}, [this] {
      if (stopped_) return;
      jobs::AgentCall call = call_;
      jobs::Poll& poll = *call.mutable_poll();
      *poll.mutable_facts() = facts_;
      poll.set_start_count(1);
      poll.set_empty(marks_.empty());
      poll.set_wait_ns(Seconds(5).nanoseconds());
      poll.mutable_marks()->Add(marks_.begin(), marks_.end());
      Server().Serve(server::Caller::Local(), std::move(call),
                     [this](absl::StatusOr<jobs::Work> work) {
                       if (!work.ok()) {
                         ++turn_;
                         return PollAfter(Milliseconds(100));
                       }
                       queue_.Schedule(
                           queue_.now(), sim::kWorldOwner, {},
                           [this, work = *std::move(work)] { OnWork(work); });
                     });
    });
  }

  void OnWork(const jobs::Work& work) {
    constexpr int kReportsPerCall = 64;
    jobs::AgentCall call = call_;
    for (const jobs::Assignment& assignment : work.assignments()) {
      marks_.push_back(assignment.mark());
      jobs::Report& report = *call.mutable_reports()->add_reports();
      report.set_id(assignment.id());
      report.set_revision(uint64_t{1} << 32 | 1);
      report.set_status(jobs::CLIENT_STATUS_RUNNING);
      report.set_healthy(assignment.healthy_deadline_ns() != 0);
      report.add_tasks()->set_phase(jobs::TASK_PHASE_RUNNING);
      if (call.reports().reports_size() < kReportsPerCall) continue;
      Report(std::exchange(call, call_));
    }
    if (call.has_reports()) Report(std::move(call));
    PollAfter(Milliseconds(2) * work.listed_size());
  }

  void Report(jobs::AgentCall call) {
    if (stopped_) return;
    Server().Serve(
        server::Caller::Local(), call,
        [this, call](const absl::StatusOr<jobs::Work>& answer) mutable {
          if (answer.ok()) return;
          queue_.Schedule(queue_.now() + Milliseconds(100), sim::kWorldOwner,
                          {}, [this, call = std::move(call)] { Report(call); });
        });
  }

  sim::EventQueue& queue_;
  const std::array<jobs::Jobs*, kServers> servers_;
  uint64_t turn_;
  bool stopped_ = false;
  jobs::AgentCall call_;
  jobs::HostFacts facts_;
  std::vector<uint64_t> marks_;
};

struct Load {
  uint64_t hosts = 0;
  uint64_t tasks = 0;
  bool deploys = false;  // each job has a deployment
};

jobs::Command RegisterJob(uint64_t number, uint32_t count, bool deploys) {
  jobs::Command command;
  jobs::Job& job = *command.mutable_job_register()->mutable_job();
  job.set_id(absl::StrCat("job-", number));
  job.set_name(job.id());
  job.set_priority(50);
  job.add_datacenters("dc1");
  jobs::Group& group = *job.add_groups();
  group.set_name("group");
  group.set_count(count);
  group.set_disk_mb(100);
  if (deploys) {
    group.mutable_update()->set_max_parallel(1);
    group.mutable_update()->set_healthy_deadline_ns(Seconds(300).nanoseconds());
  }
  jobs::Task& task = *group.add_tasks();
  task.set_name("task");
  task.set_driver("raw_exec");
  task.set_command("/bin/sleep");
  task.set_cpu_mhz(100);
  task.set_memory_mb(100);
  task.set_logs_disabled(true);
  return command;
}

// The timings of a run, in memory shared with the run's child process.
struct Times {
  static constexpr size_t kTurnsMax = 1 << 24;

  double placed;
  double running;
  // Seconds from a restart until the snapshot is loaded.
  double snapshot_loaded;
  double log_replayed;  // Seconds from a restart until the log is replayed.
  size_t turns;
  std::array<float, kTurnsMax> turn_ms;
};

class Trial {
 public:
  Trial(const Load& load, Times* times)
      : hosts_(load.hosts),
        tasks_(load.tasks),
        deploys_(load.deploys),
        times_(*times) {}

  void Run() {
    Found();
    for (uint64_t i = 0; i < hosts_; ++i) {
      agents_.push_back(std::make_unique<LightAgent>(
          queue_, std::array{&JobsAt(0), &JobsAt(1), &JobsAt(2)}, i + 1,
          tasks_ / hosts_ + 1));
    }
    RunUntil([this] { return Least(&HostsIn) == hosts_; });
    times_.turns = 0;
    const double start = CpuSeconds();
    for (uint64_t done = 0; done < tasks_; done += kTasksOfJob) {
      const auto count =
          static_cast<uint32_t>(std::min<uint64_t>(kTasksOfJob, tasks_ - done));
      JobsAt(0).Change(server::Caller::Local(),
                       RegisterJob(done, count, deploys_),
                       [](const auto& outcome) { JACO_CHECK(outcome.ok()); });
    }
    RunUntil([this] { return Least(&PlacedIn) == tasks_; });
    times_.placed = CpuSeconds() - start;
    RunUntil([this] { return Least(&RunningIn) == tasks_; });
    const uint64_t all = (tasks_ + kTasksOfJob - 1) / kTasksOfJob;
    RunUntil([&] { return Least(&DeployedIn) == (deploys_ ? all : 0); });
    times_.running = CpuSeconds() - start;
    RestartFollower();
  }

 private:
  // Times a start from the newest snapshot and the log, without a state store.
  void RestartFollower() {
    for (const auto& agent : agents_) agent->Stop();
    const bool first_leads =
        machines_[0]->server->raft()->role() == raft::Role::kLeader;
    Machine& machine = *machines_[first_leads ? 1 : 0];
    const raft::LogIndex applied = machine.server->state().applied();
    machine.Kill();
    machine.Boot(fabric_);
    const double start = CpuSeconds();
    machine.server->Start(
        [this, start](const absl::Status& started) {
          CheckOk(started);
          times_.snapshot_loaded = CpuSeconds() - start;
        },
        CheckOk);
    while (machine.server->state().applied() < applied) {
      sim::Event event;
      JACO_CHECK(queue_.Pop(&event));
      event.task();
    }
    times_.log_replayed = CpuSeconds() - start;
  }

  static void CheckOk(const absl::Status& status) {
    JACO_CHECK_MSG(status.ok(), status.message());
  }

  static uint64_t HostsIn(const jobs::JobTables& tables) {
    return tables.index().by_load.size();
  }
  static uint64_t PlacedIn(const jobs::JobTables& tables) {
    return tables.allocations().size();
  }
  static uint64_t RunningIn(const jobs::JobTables& tables) {
    uint64_t running = 0;
    for (const auto& [id, job] : tables.index().jobs) {
      for (const auto& [name, group] : job.groups) {
        running += group.by_status[jobs::CLIENT_STATUS_RUNNING];
      }
    }
    return running;
  }

  static uint64_t DeployedIn(const jobs::JobTables& tables) {
    return tables.deployments().size() - tables.index().running.size();
  }

  jobs::Jobs& JobsAt(size_t server) {
    return machines_[server]->server->Get<jobs::Jobs>();
  }

  uint64_t Least(uint64_t (*count)(const jobs::JobTables&)) {
    uint64_t least = count(JobsAt(0).tables());
    for (size_t i = 1; i < kServers; ++i) {
      least = std::min(least, count(JobsAt(i).tables()));
    }
    return least;
  }

  void Found() {
    server::Founding founding{.cluster_id = "bench",
                              .token_hash = std::string(64, 'a')};
    for (sim::NodeNumber i = 1; i <= kServers; ++i) {
      founding.members.push_back(sim::MemberOf(i));
      founding.members.back().feature_level = kFeatureLevel;
    }
    for (sim::NodeNumber i = 1; i <= kServers; ++i) {
      machines_.push_back(std::make_unique<Machine>(
          sim::SimComputer::Site{queue_, trace_, options_, 1}, fabric_, i));
      server::Server* server = machines_.back()->server.get();
      server->Start(
          [=](const absl::Status& started) {
            CheckOk(started);
            server->Found(raft::NodeId(i), founding, CheckOk);
          },
          CheckOk);
    }
  }

  // Runs events until `done` returns true. Disk jobs do not count as loop time,
  // because they have their own threads in production. Measuring CPU time
  // excludes other programs.
  template <typename Done>
  void RunUntil(Done done) {
    constexpr int kEventsPerLook = 1'000;
    sim::Event event;
    while (!done()) {
      double before = CpuSeconds();
      for (int i = 0; i < kEventsPerLook && queue_.Pop(&event); ++i) {
        event.task();
        event.task = nullptr;
        const double after = CpuSeconds();
        if (event.label.kind != sim::EventKind::kDiskJob) {
          times_.turn_ms.at(times_.turns++) =
              static_cast<float>((after - before) * 1e3);
        }
        before = after;
      }
    }
  }

  const uint64_t hosts_;
  const uint64_t tasks_;
  const bool deploys_;
  Times& times_;
  const sim::SwarmOptions options_;
  sim::EventQueue queue_;
  sim::Trace trace_{static_cast<sim::Observer*>(nullptr)};
  sim::Fabric fabric_{queue_, trace_, 1, options_.link};
  std::vector<std::unique_ptr<Machine>> machines_;
  std::vector<std::unique_ptr<LightAgent>> agents_;
};

// Runs the benchmark in a child process and returns its timings. A new process
// starts with fresh memory and can exit without freeing its rows.
const Times& Measure(const Load& load) {
  void* shared = mmap(nullptr, sizeof(Times), PROT_READ | PROT_WRITE,
                      MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  JACO_CHECK(shared != MAP_FAILED);
  auto* const times = static_cast<Times*>(shared);
  const pid_t child = fork();
  if (child == 0) {
    Trial trial(load, times);
    trial.Run();
    _exit(0);
  }
  int status = 1;
  JACO_CHECK(child > 0 && waitpid(child, &status, 0) == child && status == 0);
  return *times;
}

void PrintTurns(const char* title, const Times& one, const Times& other) {
  JACO_CHECK(one.turns == other.turns);
  size_t long_ones = 0;
  float longest = 0;
  for (size_t i = 0; i < one.turns; ++i) {
    const float ms = std::min(one.turn_ms[i], other.turn_ms[i]);
    long_ones += ms >= 10 ? 1 : 0;
    longest = std::max(longest, ms);
  }
  std::printf(
      "%s%zu of %zu turns of a loop took 10 ms or more, the longest %.1f ms\n",
      title, long_ones, one.turns, longest);
  std::fflush(stdout);
}

const Times& RunOnce(const Load& load) {
  const Times& times = Measure(load);
  std::printf(
      "placed on all of %d servers after %.1f s (%.0f us each), running after "
      "%.1f s; ",
      kServers, times.placed,
      times.placed * 1e6 / static_cast<double>(load.tasks), times.running);
  PrintTurns("", times, times);
  std::printf(
      "a restarted follower loaded its snapshot after %.1f s and had replayed "
      "its log after %.1f s\n",
      times.snapshot_loaded, times.log_replayed);
  return times;
}

}  // namespace
}  // namespace jaco

int main(int count, char** arguments) {
  jaco::Load load;
  auto& [hosts, tasks, deploys] = load;
  deploys = count == 4 && std::string(arguments[3]) == "--deployments";
  if (count != (deploys ? 4 : 3) || !absl::SimpleAtoi(arguments[1], &hosts) ||
      !absl::SimpleAtoi(arguments[2], &tasks) || hosts == 0 || tasks == 0 ||
      hosts > 10'000 || tasks > 2'000'000 || tasks / hosts > 400) {
    std::fputs(
        "usage: jobs_bench HOSTS TASKS [--deployments]\n"
        "limits: 10000 nodes, 2000000 tasks and 400 tasks per node\n",
        stderr);
    return 2;
  }
  const jaco::Times& first = jaco::RunOnce(load);
  const jaco::Times& second = jaco::RunOnce(load);
  jaco::PrintTurns("in both runs: ", first, second);
  return 0;
}
