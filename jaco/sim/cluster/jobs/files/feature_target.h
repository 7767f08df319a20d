// What the generators of job settings work on.

#ifndef JACO_SIM_CLUSTER_JOBS_FILES_FEATURE_TARGET_H_
#define JACO_SIM_CLUSTER_JOBS_FILES_FEATURE_TARGET_H_

#include <cstdint>
#include <initializer_list>
#include <string>

#include "jaco/base/prng.h"
#include "jaco/base/time.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job.pb.h"
#include "jaco/sim/cluster/jobs/files/draw_from.h"

namespace jaco::sim {

// The part of a job that a feature changes.
struct FeatureTarget {
  uint32_t Number(uint64_t low, uint64_t high) const {
    return static_cast<uint32_t>(prng.Between(low, high));
  }
  int64_t Millis(uint64_t low, uint64_t high) const {
    return Milliseconds(Number(low, high)).nanoseconds();
  }
  bool Coin() const { return prng.Chance(1, 2); }
  std::string Word(std::initializer_list<const char*> words) const {
    return DrawWord(words, prng);
  }
  std::string Text() const {
    return Word({"", "a", "b", "true", "007", "a,b c", "say \"hi\"\\\t#1",
                 "two\n  lines\n", "caf\u00e9 \U0001F600", "100%{x} $5",
                 "${A:-b}", "${NOMAD_ALLOC_INDEX}-${node.unique.name}",
                 "r${meta.rack}", "${NOMAD_PORT_my-admin}",
                 "${env[\"NOMAD_DC\"]}"});
  }
  // Calls `change` for the job, the group or the task.
  template <typename Change>
  void AtAnyLevel(Change change) const {
    const uint32_t level = Number(0, 2);
    level == 0 ? change(job) : level == 1 ? change(group) : change(task);
  }

  jobs::Job& job;
  jobs::Group& group;
  jobs::Task& task;
  bool with_keys;
  Prng& prng;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_FILES_FEATURE_TARGET_H_
