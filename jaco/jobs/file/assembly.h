// The parts of AssembleJob, and what they share.

#ifndef JACO_JOBS_FILE_ASSEMBLY_H_
#define JACO_JOBS_FILE_ASSEMBLY_H_

#include <cstdint>
#include <initializer_list>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "google/protobuf/repeated_field.h"
#include "jaco/base/time.h"
#include "jaco/jobs/facts.h"
#include "jaco/jobs/file/settings.h"
#include "jaco/jobs/file/tree.h"
#include "jaco/jobs/job.pb.h"

namespace jaco::jobs::file {

inline constexpr int64_t kSecond = Seconds(1).nanoseconds();

template <typename T>
using Repeated = google::protobuf::RepeatedPtrField<T>;

// Blocks of one kind, the innermost first: a key comes from the first that has
// it.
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

// One job that is being put together.
struct Assembly {
  // These name the line or the path of `setting`.
  void Refuse(const Setting& setting, absl::string_view message) const;
  void Warn(const Setting& setting, absl::string_view message) const;
  // Refuses a block that the job's type cannot have.
  void RefuseForType(const Setting& block) const;

  Source& source;
  std::vector<std::string>& warnings;
  const Form form;
  const Job& job;  // has its names, type and meta before all else
  // These are the job's blocks, which its groups inherit.
  const Setting& restart;
  const Setting& reschedule;
  const Setting& update;
  const Setting& migrate;
};

void CopyPairs(const Setting& map, Pairs* pairs);
void CopyTexts(const Setting& list, Repeated<std::string>* texts);

// These add the blocks that stand in `owner`, a job, a group or a task.
void AddConstraints(const Assembly& assembly, const Setting& owner,
                    Repeated<Constraint>* constraints);
void AddAffinities(const Assembly& assembly, const Setting& owner,
                   Repeated<Affinity>* affinities);
void AddSpreads(const Assembly& assembly, const Setting& owner,
                Repeated<Spread>* spreads);
void AddTemplates(const Assembly& assembly, const Setting& owner,
                  Repeated<Template>* templates);
// `task` is null for the services of the group itself.
void AddServices(const Assembly& assembly, const Setting& owner,
                 const Task* task, Group& group);

// Refuses the blocks update, migrate and reschedule of a job or a group, or
// their keys, where the job's type has no use for them.
void CheckPolicies(const Assembly& assembly, const Setting& owner);
// Sets restart, reschedule, update, migrate and rebalance.
void FillPolicies(const Assembly& assembly, const Setting& given, Group& group);
RestartPolicy RestartOf(JobType type, const Layers& given);

}  // namespace jaco::jobs::file

#endif  // JACO_JOBS_FILE_ASSEMBLY_H_
