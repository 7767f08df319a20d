// Chooses the words for the parts of a job. A Compose stack has services,
// revisions and replicas where other jobs have groups, versions and
// allocations.

#ifndef JACO_JOBS_CLI_OUTPUT_COMMAND_TERMS_H_
#define JACO_JOBS_CLI_OUTPUT_COMMAND_TERMS_H_

#include <cstdint>
#include <string>

#include "jaco/cli/command_answer.h"

namespace jaco::jobs::cli {

class JobTerms {
 public:
  JobTerms() = default;  // Uses Nomad's words.
  explicit JobTerms(const cmd::Json& job);

  bool is_stack() const { return is_stack_; }

  // These return the beginning of a sentence, such as `Service "web"`.
  std::string NameJob(const std::string& id) const;
  std::string NameGroup(const std::string& name) const;
  // Returns, for example, "version 0" or "revision 1".
  std::string NameVersion(int64_t version) const;
  // Returns a label such as "shop-web-0 (90fc1dfe) on node-1".
  std::string NameReplica(const cmd::Json& allocation) const;
  // Returns, for example, "2 allocations" or "2 replicas".
  std::string CountReplicas(int64_t count) const;
  // Returns the StatusDescription of a deployment, which may name a version.
  std::string DescribeStatus(const cmd::Json& deployment) const;
  // Returns the command that shows the job, in backquotes.
  std::string StatusCommand(const std::string& id) const;

 private:
  bool is_stack_ = false;
  bool is_on_every_node_ = false;
};

// Returns what follows the service in the name of a stack's replica: its
// number, or the name of its node if the service is global.
std::string ReplicaSuffix(const cmd::Json& allocation, bool is_on_every_node);

}  // namespace jaco::jobs::cli

#endif  // JACO_JOBS_CLI_OUTPUT_COMMAND_TERMS_H_
