// The rights of a token that is no operator's.

#ifndef JACO_SERVER_RIGHTS_H_
#define JACO_SERVER_RIGHTS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/server/api.h"

namespace jaco::server {

// The values are bits, and stand in the rows of policies: they never change.
enum Right : uint32_t {
  kListJobs = 1U << 0,
  kParseJobs = 1U << 1,
  kReadJobs = 1U << 2,
  kSubmitJobs = 1U << 3,
  kReadLogs = 1U << 4,
  kSteerTasks = 1U << 5,
  kReadHosts = 1U << 6,
  kWriteHosts = 1U << 7,
  kReadServer = 1U << 8,
  kWriteServer = 1U << 9,
  kReadCluster = 1U << 10,
  kWriteCluster = 1U << 11,
  // Each of these is a part of kSubmitJobs.
  kRegisterJobs = 1U << 12,
  kPlanJobs = 1U << 13,
  kEvaluateJobs = 1U << 14,
  kStopJobs = 1U << 15,
  kPurgeJobs = 1U << 16,
  kRevertJobs = 1U << 17,
  kMarkJobs = 1U << 18,
  kScaleJobs = 1U << 19,
  kDispatchJobs = 1U << 20,
  kLaunchJobs = 1U << 21,
  kFailDeployments = 1U << 22,
  kPauseDeployments = 1U << 23,
  kPromoteDeployments = 1U << 24,
  kJudgeAllocations = 1U << 25,
  // This is a part of kReadJobs.
  kReadScaling = 1U << 26,
};
inline constexpr uint32_t kPartsOfSubmitting = kReadScaling - kRegisterJobs;

// These are bits of the same kind.
enum VariableUse : uint32_t {
  kListVariable = 1U << 0,
  kReadVariable = 1U << 1,
  kWriteVariable = 1U << 2,
  kDestroyVariable = 1U << 3,
  kDenyVariable = 1U << 4,  // stands against the others
};

struct VariableRule {
  std::string glob;       // of paths; * stands for any text
  uint32_t uses = 0;      // of VariableUse
  uint32_t distance = 0;  // of the rule's namespace, which adds to the glob's
};

struct Rights {
  uint32_t granted = 0;                 // of Right
  bool all_variables = false;           // but for those that a rule denies
  std::vector<VariableRule> variables;  // the closest glob counts
  std::vector<std::string> key_roles;   // of the key store, ascending
  std::vector<std::string> policies;    // that the token names
};

// This begins the name of a role that stands for one of the key store.
inline constexpr absl::string_view kKeyRolePrefix = "keys:";

// Adds what the role allows. False: there is no such role.
bool AddRole(absl::string_view role, Rights* rights);

// 0 without stars, else one more than twice the number of characters of `text`
// for which they stand: lower is closer. -1 when it does not match.
int GlobDistance(absl::string_view glob, absl::string_view text);

// Both are true for operators, whether these may write or not. A right has its
// parts with it.
bool May(const Caller& caller, Right right);
bool May(const Caller& caller, VariableUse use, absl::string_view path);

}  // namespace jaco::server

#endif  // JACO_SERVER_RIGHTS_H_
