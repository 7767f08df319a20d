#include "jaco/agent/runner/setup/image_wait.h"

#include <memory>
#include <optional>
#include <utility>

#include "jaco/agent/image_keeper.h"
#include "jaco/jobs/images/image_facts.h"

namespace jaco::agent {

std::optional<absl::Status> ImageWait::Poll(AllocState& alloc,
                                            const jobs::Task& task,
                                            const ProcessSpec& spec) {
  ImageKeeper* const keeper = alloc.context().agent.Images();
  if (keeper == nullptr || task.container().image_digest().empty())
    return absl::OkStatus();
  if (outcome_ != nullptr)
    return outcome_->has_value() ? *std::exchange(outcome_, nullptr)
                                 : std::nullopt;
  const DockerOptions& docker = *spec.isolation->docker;
  images::Target target;
  target.set_job(std::string(images::OwnerOf(alloc.assignment().job())));
  target.set_name(spec.isolation->image);
  target.set_digest(task.container().image_digest());
  target.set_user(docker.registry_user());
  target.set_password(docker.registry_password());
  target.set_auth_soft_fail(docker.auth_soft_fail());
  target.set_timeout_ns(docker.pull_timeout_ns());
  outcome_ = std::make_shared<std::optional<absl::Status>>();
  keeper->Fetch(target, [&alloc, outcome = std::weak_ptr(outcome_)](
                            const absl::Status& status) {
    if (outcome.expired()) return;
    *outcome.lock() = status;
    alloc.Step();
  });
  return std::nullopt;
}

}  // namespace jaco::agent
