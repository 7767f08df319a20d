// Keeps one task logged in to Vault, and keeps its secrets current.

#ifndef JACO_AGENT_RUNNER_SECRETS_VAULT_SESSION_H_
#define JACO_AGENT_RUNNER_SECRETS_VAULT_SESSION_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "jaco/agent/env/task_vault.h"
#include "jaco/agent/runner/agent_options.h"
#include "jaco/agent/runner/secrets/vault_state.pb.h"
#include "jaco/base/time.h"
#include "jaco/jobs/template/template.h"

namespace jaco::agent {

// One request is in flight at a time, and every failure is retried. Must be
// used on the event loop thread.
class VaultSession {
 public:
  // `outside` must have a Vault and outlive this object. `jwt` returns the
  // task's current identity. `changed` is called from the event loop after each
  // response, and may destroy this object.
  VaultSession(const AgentDeps& outside, jobs::Vault settings,
               const VaultState& restored, std::function<std::string()> jwt,
               std::function<void()> changed);
  ~VaultSession() { outside_.loop->Cancel(timer_); }
  VaultSession(const VaultSession&) = delete;
  VaultSession& operator=(const VaultSession&) = delete;

  // These return an input with a value or a refusal, or null while it is being
  // fetched. The value of the first is the task's token.
  const jobs::Input* Login() const { return login_.Result(); }
  const jobs::Input* Fetch(const jobs::InputName& secret);
  // Stops refreshing all other secrets. Their leases expire.
  void KeepOnly(const jobs::InputNames& secrets);

  VaultState State() const;

 private:
  struct Entry {
    const jobs::Input* Result() const {
      return input.has_value() || !input.refusal().empty() ? &input : nullptr;
    }

    VaultGrant grant;
    jobs::Input input;
    Instant due;
    int failures = 0;  // Consecutive ones.
  };
  using Response = absl::StatusOr<VaultResponse>;

  int64_t WallMs() const;
  void Restore(const VaultGrant& grant, Entry& entry);
  void StepAfter(Duration delay);
  void Step();
  void Send(VaultRequest request, TaskVault::Done done);
  void RefreshLogin();
  void RefreshSecret(const jobs::InputName& name);
  void OnLogin(const Response& response);
  void OnSecret(const jobs::InputName& name, const Response& response);
  void Take(absl::StatusOr<VaultGrant> grant, Entry& entry);
  void TakeFailure(const absl::Status& error, Entry& entry) const;
  void Schedule(Entry& entry);
  void Publish(Entry& entry) const;
  void Finish();

  const AgentDeps& outside_;
  const jobs::Vault settings_;
  const std::function<std::string()> jwt_;
  const std::function<void()> changed_;
  Entry login_;
  std::map<jobs::InputName, Entry> secrets_;
  jobs::Input too_many_;
  bool asking_ = false;
  env::TimerId timer_ = 0;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_RUNNER_SECRETS_VAULT_SESSION_H_
