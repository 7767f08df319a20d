// Declarations shared by the files that implement AssembleJob.

#ifndef JACO_JOBS_FILE_ASSEMBLY_H_
#define JACO_JOBS_FILE_ASSEMBLY_H_

#include <cstdint>
#include <initializer_list>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "google/protobuf/repeated_field.h"
#include "jaco/base/time.h"
#include "jaco/hcl/tree.h"
#include "jaco/jobs/file/settings.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job.pb.h"

namespace jaco::jobs::file {

inline constexpr int64_t kSecond = Seconds(1).nanoseconds();

template <typename T>
using Repeated = google::protobuf::RepeatedPtrField<T>;

// Nested blocks of one kind, innermost first. A key is read from the first
// block that sets it.
class Layers {
 public:
  Layers(std::initializer_list<const Setting*> blocks) : blocks_(blocks) {}

  const Setting* Find(absl::string_view key) const {
    for (const Setting* block : blocks_) {
      if (const Setting* found = block->Find(key)) return found;
    }
    return nullptr;
  }
  int64_t Number(absl::string_view key, int64_t otherwise) const {
    const Setting* found = Find(key);
    return found == nullptr ? otherwise : found->number;
  }
  uint32_t Count(absl::string_view key, uint32_t otherwise) const {
    return static_cast<uint32_t>(Number(key, otherwise));
  }
  std::string Text(absl::string_view key, const char* otherwise) const {
    const Setting* found = Find(key);
    return found == nullptr ? otherwise : found->text;
  }

 private:
  std::vector<const Setting*> blocks_;
};

// The state used while assembling one job.
struct Assembly {
  // These record an error or a warning at the line or JSON path of `setting`.
  void Refuse(const Setting& setting, absl::string_view message) const;
  void Warn(const Setting& setting, absl::string_view message) const;
  // Rejects a block that the job's type does not allow.
  void RefuseForType(const Setting& block) const;

  hcl::Source& source;
  std::vector<std::string>& warnings;
  const Form form;
  const absl::string_view region;  // See JobVariables.
  const Job& job;  // Its names, type and meta are filled in first.
  // The job-level blocks, which groups inherit.
  const Setting& restart;
  const Setting& reschedule;
  const Setting& update;
  const Setting& migrate;
  const Setting* const vault;
};

void CopyPairs(const Setting& map, Pairs* pairs);
void CopyTexts(const Setting& list, Repeated<std::string>* texts);

// These add the blocks found in `owner`, which is a job, a group or a task.
void AddConstraints(const Assembly& assembly, const Setting& owner,
                    Repeated<Constraint>* constraints);
void AddAffinities(const Assembly& assembly, const Setting& owner,
                   Repeated<Affinity>* affinities);
void AddSpreads(const Assembly& assembly, const Setting& owner,
                Repeated<Spread>* spreads);
// Pass a null `task` to add the group's own services.
void AddServices(const Assembly& assembly, const Setting& owner,
                 const Task* task, Group& group);

// Sets the group's network and its own ports.
void FillNetwork(const Assembly& assembly, const Setting& given, Group& group);
// Adds the ports in a task's `resources` to the group. A label that the group
// already has becomes TASK_LABEL.
void AddTaskPorts(const Assembly& assembly, const Setting& resources,
                  Task& task, Group& group);
// Returns the group's label for a port that `task` calls `label`. `task` may be
// null.
std::string GroupPortLabel(const Task* task, const std::string& label);
// Sorts by label. JSON splits ports into two lists, so their order in the file
// could not be preserved.
void SortPorts(Repeated<Port>& ports);
// Adds the `mesh` blocks of `network`, or the job's default network if the
// group's mode needs one.
void AddMeshes(const Assembly& assembly, const Setting& network, Group& group);
void FillIngress(const Setting& given, Group& group);
void FillDependencies(const Setting& given, Group& group);
void FillStorage(const Assembly& assembly, const Setting& given, Group& group);

// Reads a task's `config`, whose `port_map` changes the group's ports.
void FillConfig(const Assembly& assembly, const Setting& config, Task& task,
                Group& group);
void AddMounts(const Assembly& assembly, const Setting& config,
               Repeated<Mount>* mounts);
// Adds the devices of the task `given`, once its `env` is set.
void AddDevices(const Assembly& assembly, const Setting& given, Task& task);
// Sets a task's lifecycle, volume mounts, artifacts, templates, tokens and
// actions. `outer_vault` is the block of the group or job, or null.
void FillSetup(const Assembly& assembly, const Setting& given,
               const Setting* outer_vault, Task& task);

// Derives the settings of the group's last task that depend on several blocks.
void CompleteTask(const Assembly& assembly, const Setting& given, Group& group);
// Turns the poststart tasks of a group without a main task into main tasks.
void EnsureMainTask(const Assembly& assembly, const Setting& given,
                    Group& group);
// Warns about services that nothing can reach, because `ports` is missing.
void WarnOfUnpublishedPorts(const Assembly& assembly, const Setting& given,
                            const Group& group);

// Returns a path relative to the task's directory, without redundant parts or a
// leading variable for a directory. As in Nomad, "/" is the task's directory.
std::string DestinationPath(const std::string& written);
// Like DestinationPath, but keeps an absolute path.
std::string SourcePath(const std::string& written);
// Returns "SIGTERM" for "sigterm" and "TERM".
std::string SignalName(const std::string& written);

// Rejects the `update`, `migrate` and `reschedule` blocks of a job or group, or
// keys in them, that do not apply to the job's type.
void CheckPolicies(const Assembly& assembly, const Setting& owner);
// Sets the group's `restart`, `reschedule`, `update`, `migrate` and
// `rebalance`.
void FillPolicies(const Assembly& assembly, const Setting& given, Group& group);
RestartPolicy RestartOf(JobType type, const Layers& given);

}  // namespace jaco::jobs::file

#endif  // JACO_JOBS_FILE_ASSEMBLY_H_
