// Gives one task its tokens, and its templates the inputs that it may read.

#ifndef JACO_AGENT_RUNNER_SECRETS_TASK_SECRETS_H_
#define JACO_AGENT_RUNNER_SECRETS_TASK_SECRETS_H_

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/agent/runner/agent_options.h"
#include "jaco/jobs/model/agent.pb.h"
#include "jaco/jobs/template/template.h"

namespace jaco::agent {

class VaultSession;

// Methods that return a status use kFailedPrecondition while data is being
// fetched, and kUnavailable with a message for the user while data is missing
// or refused. Other errors are permanent. Must be used on the event loop
// thread. Destroying the object ends the renewal of its Vault token and leases.
class TaskSecrets {
 public:
  // A workload identity or a Vault token.
  struct Token {
    std::string variable;  // The environment variable for it, if any.
    std::string path;      // The file in the task's directory, if any.
    std::string value;
    jobs::ChangeMode change_mode = jobs::CHANGE_MODE_NOOP;
    std::string change_signal;
  };

  // `outside` and the node's `inputs` must outlive this object. `sealed_state`
  // is the last result of sealed_state() before the agent restarted, if any.
  // `changed` is called from the event loop when Vault's responses may have
  // changed any result. It may destroy this object.
  TaskSecrets(const AgentDeps& outside, const jobs::Inputs& inputs,
              const jobs::Assignment& assignment, int task,
              std::string sealed_state, absl::AnyInvocable<void()> changed);
  ~TaskSecrets();
  TaskSecrets(const TaskSecrets&) = delete;
  TaskSecrets& operator=(const TaskSecrets&) = delete;

  // Returns the inputs to fetch from the servers. `Render` may change them.
  jobs::InputNames WantedInputs() const;

  // Returns the task's tokens, always in the same number and order. Call this
  // before `Render`. It waits for all inputs of jobs::InputsOf(task), and then
  // logs in to Vault.
  absl::StatusOr<std::vector<Token>> Tokens();

  // Renders the task's template at `position`, whose text or source is `text`.
  absl::StatusOr<std::string> Render(int position, absl::string_view text,
                                     const jobs::Variables& variables);

  // Returns the Vault token and leases, encrypted with a key that only the
  // servers keep. Storing it lets a restarted agent continue to renew them.
  const std::string& sealed_state() const { return sealed_state_; }

 private:
  // Returns the name under which the node's inputs have an input of this task.
  jobs::InputName NameOnNode(const jobs::InputName& name) const;
  const jobs::Input* Find(const jobs::InputName& name) const;
  absl::StatusOr<std::string> ValueOf(const jobs::InputName& name) const;
  absl::StatusOr<std::string> VaultToken();
  absl::Status StartVault();
  jobs::InputNames AllInputs() const;

  const AgentDeps& outside_;
  const jobs::Inputs& inputs_;
  const jobs::Task task_;
  const std::string name_space_;
  const std::string scope_;  // "ALLOCATION/TASK/"
  jobs::InputNames needed_;  // The inputs that are known without rendering.
  std::map<int, jobs::InputNames> read_;  // By the position of the template.
  std::set<int> rendered_;  // The templates that have been rendered once.
  std::string plain_state_;
  std::string sealed_state_;
  std::shared_ptr<absl::AnyInvocable<void()>> changed_;
  std::unique_ptr<VaultSession> vault_;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_RUNNER_SECRETS_TASK_SECRETS_H_
