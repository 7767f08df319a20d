#include "jaco/cmd/sim/runner/numbered_runs.h"

#include <unistd.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "jaco/base/check.h"

namespace jaco::sim {
namespace {

// A process that executes the runs `next`, `next + stride` and so on.
struct Worker {
  uint64_t next = 0;         // First run not yet reported.
  bool tries_again = false;  // Run `next` is being retried.
  Child child;
  std::string unread;
};

class Workers {
 public:
  Workers(const NumberedRuns& runs, const TakeReport& take)
      : runs_(runs), take_(take), workers_(Jobs(runs)) {}

  void Run(const KeepWaiting& wait);

 private:
  static size_t Jobs(const NumberedRuns& runs) {
    return static_cast<size_t>(std::min<uint64_t>(
        static_cast<uint64_t>(runs.jobs), runs.last - runs.first + 1));
  }
  bool Done(const Worker& worker) const { return worker.next > runs_.last; }
  bool Running() const;
  void Spawn(Worker& worker);
  void Work(uint64_t first, int fd);
  void Poll();
  void Read(Worker& worker);
  void OnGone(Worker& worker);
  void Take(Worker& worker, const SeedReport& report);

  const NumberedRuns& runs_;
  const TakeReport& take_;
  std::vector<Worker> workers_;
  bool enough_ = false;
};

void Workers::Run(const KeepWaiting& wait) {
  for (size_t i = 0; i < workers_.size(); ++i) {
    workers_[i].next = runs_.first + i;
    Spawn(workers_[i]);
  }
  while (!enough_ && Running()) {
    Poll();
    if (!wait()) enough_ = true;
  }
  for (Worker& worker : workers_) worker.child.Kill();
}

bool Workers::Running() const {
  return std::any_of(
      workers_.begin(), workers_.end(),
      [](const Worker& worker) { return worker.child.running(); });
}

void Workers::Spawn(Worker& worker) {
  worker.unread.clear();
  worker.child.Start([this, first = worker.next](int fd) { Work(first, fd); });
}

void Workers::Work(uint64_t first, int fd) {
  for (uint64_t number = first; number <= runs_.last;
       number += workers_.size()) {
    Child::LimitRun(runs_.seconds_max);
    SeedReport report = runs_.run(number);
    report.seed = number;
    Child::Write(fd, Encode(report));
  }
}

void Workers::Poll() {
  std::vector<int> pipes;
  pipes.reserve(workers_.size());
  for (const Worker& worker : workers_) pipes.push_back(worker.child.fd());
  for (const size_t i : WaitForAny(pipes)) {
    if (!enough_) Read(workers_[i]);
  }
}

void Workers::Read(Worker& worker) {
  char buffer[1 << 16];
  const ssize_t size = read(worker.child.fd(), buffer, sizeof(buffer));
  if (size <= 0) return OnGone(worker);
  worker.unread.append(buffer, static_cast<size_t>(size));
  size_t begin = 0;
  for (size_t end = worker.unread.find('\n');
       end != std::string::npos && !enough_;
       end = worker.unread.find('\n', begin)) {
    Take(worker,
         DecodeReport(
             absl::string_view(worker.unread).substr(begin, end - begin)));
    begin = end + 1;
  }
  worker.unread.erase(0, begin);
}

void Workers::OnGone(Worker& worker) {
  SeedReport report;
  report.seed = worker.next;
  const bool is_doubtful = worker.child.Reap(report);
  if (Done(worker)) return;
  if (!is_doubtful || std::exchange(worker.tries_again, true)) {
    Take(worker, report);
  }
  if (!Done(worker) && !enough_) Spawn(worker);
}

void Workers::Take(Worker& worker, const SeedReport& report) {
  JACO_CHECK(report.seed == worker.next);
  worker.next += workers_.size();
  worker.tries_again = false;
  if (!take_(report)) enough_ = true;
}

}  // namespace

void RunNumbered(const NumberedRuns& runs, const TakeReport& take,
                 const KeepWaiting& wait) {
  JACO_CHECK(runs.first <= runs.last && runs.jobs > 0);
  Workers(runs, take).Run(wait);
}

}  // namespace jaco::sim
