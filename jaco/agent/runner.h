// The tasks of one allocation on this host.

#ifndef JACO_AGENT_RUNNER_H_
#define JACO_AGENT_RUNNER_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "jaco/agent/agent_files.h"
#include "jaco/agent/agent_options.h"
#include "jaco/agent/record.pb.h"
#include "jaco/agent/task_fate.h"
#include "jaco/agent/task_spec.h"
#include "jaco/base/prng.h"

namespace jaco::agent {

// The parts that an agent's runners share.
struct Workshop {
  const AgentOptions& options;
  const AgentOutside& outside;
  AgentFiles& files;
  const Identity& identity;
  Prng& prng;
  const jobs::Inputs& inputs;  // as the servers have told them last
};

// No process is started before its attempt is on the disk, nor before a server
// has said to this very agent that the allocation is wanted. Loop thread.
class Runner {
 public:
  // `changed` runs when the report would be another. It does not call back.
  Runner(const Workshop& workshop, absl::AnyInvocable<void()> changed)
      : workshop_(workshop), changed_(std::move(changed)) {}
  // No process is followed any more by then, or the agent ends.
  ~Runner() { workshop_.outside.loop->Cancel(timer_); }
  Runner(const Runner&) = delete;
  Runner& operator=(const Runner&) = delete;

  // One of these two comes first. An assignment has one group.
  void Restore(AllocationRecord record);
  void Assign(jobs::Assignment assignment);

  // The answer to a poll that was sent at `asked` has listed the allocation.
  void Confirm(Instant asked);
  // The servers do not know the allocation here, or have given it up.
  void Abandon();

  // The inputs that its templates name; none once it stops.
  jobs::InputNames WantedInputs() const;
  // The workshop has other inputs than before.
  void OnInputs();

  // Tries again to write a record that the disk has refused.
  void SaveAgain();

  // These two are for one task, or for all that run when `task` is empty.
  // not_found; conflict when none runs.
  absl::Status Restart(const std::string& task);
  absl::Status Signal(const std::string& task, const std::string& signal);

  const jobs::Assignment& assignment() const { return record_.assignment(); }
  // The report lacks its revision.
  jobs::Report MakeReport() const;
  // The result is null for a task that it does not have.
  const jobs::TaskState* FindTask(const std::string& name) const;
  // Whether all tasks are dead, and the time of the last one's end.
  bool IsOver() const;
  int64_t ended_unix_ms() const;
  bool is_confirmed() const { return confirmed_; }
  bool is_saving() const { return saving_; }
  // Whether the disk has refused the record when it was last written.
  bool is_unsaved() const { return unsaved_; }
  // The group's stop_on_client_after; 0: it has none.
  Duration stop_after() const;

 private:
  // The part of a task's state that is not on the disk.
  struct Live {
    Instant due;            // of the next attempt
    Instant running_since;  // of this one
    uint64_t save = 0;      // the number of the save that has this attempt
    bool followed = false;
    bool stop_sent = false;
    std::optional<env::ProcessSpec> spec =
        {};                  // of the attempt that is being saved
    bool restarts = false;   // it is about to stop for a restart
    bool unhealthy = false;  // and a check is the reason
    std::optional<Instant> restart_at = {};  // of the signal for that
    jobs::InputNames inputs = {};
    bool outdated = true;  // its templates may give other texts now
    // They do, and wait for their splay: to be written, or for a restart.
    std::optional<Instant> renew_at = {};
    std::optional<Instant> recycle_at = {};
    bool writing = false;
  };
  // The part of a check's state that is not on the disk.
  struct Watch {
    int service = 0;
    int check = 0;
    int task = -1;  // that it is about; -1: all
    Instant due = {};
    Instant passing_since = {};
    Instant counted_at = {};  // the last failure that counted for a restart
    uint32_t failures = 0;
    uint64_t round = 0;  // rises when a task of it ends
    bool asking = false;
    bool has_passed = false;  // in this round
  };

  const jobs::Group& group() const { return assignment().job().groups(0); }
  Instant Now() const { return workshop_.outside.clock->Now(); }
  int64_t WallMs() const;
  TaskFate FateOf(int task);
  env::ProcessId IdOf(int task) const;
  env::Processes::Observer Follow(int task);
  void Begin(jobs::Assignment assignment);
  void TakeAssignment();
  // Gives `use` the Site of the allocation.
  template <typename Use>
  auto AtSite(Use use) const {
    const std::string directory =
        workshop_.outside.processes->DirectoryOf(assignment().id());
    return use(Site{assignment(), workshop_.options,
                    workshop_.identity.host_id(), directory});
  }
  bool IsRunning(int task) const;
  // A task that is not unhealthy leaves the catalog for its shutdown_delay
  // first.
  void StopForRestart(int task, absl::string_view why);
  void ScheduleRestart(int task);
  Duration DelayOf(int task) const;

  // Does all that is due, and sets the timer for the rest.
  void Step();
  bool MustStop() const;
  Instant StepTask(int task);
  Instant StopTask(int task);
  Instant StepHealth();
  bool HasLease() const;
  void OnEnded(int task, const env::ProcessEnd& end);
  void Change();
  void Save();
  void OnSaved(uint64_t save, const absl::Status& status);
  absl::StatusOr<std::vector<int>> Running(const std::string& task) const;

  // runner_checks.cc.
  void ListChecks();
  const jobs::Check& CheckOf(const Watch& watch) const;
  // The time since which its tasks have run; never while one does not.
  Instant RunningSince(const Watch& watch) const;
  Instant StepChecks();
  void Ask(size_t position);
  void OnAnswer(size_t position, const env::ProbeResult& result);
  void CountFailure(Watch& watch);
  void ResetChecks(int task);
  Instant PassingSince() const;

  // runner_templates.cc.
  // The result is nullopt while inputs are not known, and after a complaint.
  // With `starts` all has to be there that a new process needs.
  std::optional<env::ProcessSpec> Render(int task, bool starts);
  void Complain(int task, const absl::Status& error);
  void TakeComplaintBack(int task);
  void NoteRendered(int task, const std::vector<env::TaskFile>& files);
  Instant StepTemplates(int task);
  void FollowChanges(int task, bool renews, bool recycles);
  Duration WaitForWave() const;
  void Renew(int task, const std::vector<env::TaskFile>& files,
             const std::vector<int>& changed);

  const Workshop& workshop_;
  absl::AnyInvocable<void()> changed_;
  AllocationRecord record_;
  std::vector<Live> tasks_;
  bool confirmed_ = false;
  bool abandoned_ = false;
  bool healthy_ = false;
  std::vector<Watch> watches_;  // as the record's checks
  // The version that it has, the time since then, and how that has gone.
  uint64_t version_ = 0;
  Instant version_since_;
  bool overdue_ = false;
  // Answers of checks and writes may come when the runner is gone.
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
  Instant lease_;
  Instant stopping_since_;
  // Saves are numbered: the latest that is wanted, and the latest that is done.
  uint64_t wanted_save_ = 0;
  uint64_t done_save_ = 0;
  bool saving_ = false;
  bool unsaved_ = false;
  env::TimerId timer_ = 0;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_RUNNER_H_
