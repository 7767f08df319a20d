#include "jaco/compose/cli/registry_auth.h"

#include <map>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "jaco/cli/command_words.h"
#include "jaco/compose/cli/docker_config.h"

namespace jaco::compose::cli {
namespace {

struct PullingTask {
  jobs::Task* task;
  std::string variable_path;
};

std::map<std::string, std::vector<PullingTask>> TasksByRegistry(
    const SecretStore& store, jobs::Job& job) {
  const auto is_image = [](const jobs::Upload& upload) {
    return upload.kind() == jobs::Upload::KIND_IMAGE;
  };
  std::map<std::string, std::vector<PullingTask>> tasks;
  for (jobs::Group& group : *job.mutable_groups()) {
    for (jobs::Task& task : *group.mutable_tasks()) {
      const std::string registry = RegistryOfImage(task.image());
      if (registry.empty() || absl::c_any_of(task.uploads(), is_image))
        continue;
      tasks[registry].push_back({&task, store.PathFor(group, task)});
    }
  }
  return tasks;
}

std::string EnvironmentOfLogin(const DockerConfig::Login& login) {
  return absl::StrCat(
      "JACO_REGISTRY_USER=", cmd::JsonString(login.user),
      "\nJACO_REGISTRY_PASSWORD=", cmd::JsonString(login.password));
}

// `login` renders the result of EnvironmentOfLogin.
void PullWith(const jobs::Template& login, jobs::Task& task) {
  jobs::Template& file = *task.add_templates() = login;
  file.set_destination("secrets/.registry");
  file.set_mode(0600);
  file.set_is_env(true);
  file.set_is_hidden(true);
  file.set_change_mode(jobs::CHANGE_MODE_NOOP);
  jobs::Container& container = *task.mutable_container();
  container.set_registry_user("${JACO_REGISTRY_USER}");
  container.set_registry_password("${JACO_REGISTRY_PASSWORD}");
  // An expired login must not keep a public image from starting.
  container.set_auth_soft_fail(true);
}

}  // namespace

bool SendRegistryLogins(jobs::cli::JobClient& client, SecretStore& store,
                        jobs::Job& job) {
  const auto config = client.Take(DockerConfig::Read(client.world()));
  if (!config) return false;
  for (const auto& [registry, tasks] : TasksByRegistry(store, job)) {
    const auto login = client.Take(config->Find(registry));
    if (!login) return false;
    if (!login->has_value()) {
      client.session().Tell(
          cmd::Line("Warning: you have no Docker login for ", registry));
      continue;
    }
    for (const auto& [task, path] : tasks) {
      jobs::Template file;
      if (!store.Replace(path, registry, EnvironmentOfLogin(**login), file))
        return false;
      PullWith(file, *task);
    }
  }
  return true;
}

void KeepRegistryLogins(jobs::cli::JobClient& client, const SecretStore& store,
                        jobs::Job& job) {
  const auto config = DockerConfig::Read(client.world());
  for (const auto& [registry, tasks] : TasksByRegistry(store, job)) {
    bool lacks_login = false;
    for (const auto& [task, path] : tasks) {
      if (jobs::Template file; store.Reuse(path, registry, file)) {
        PullWith(file, *task);
      } else {
        lacks_login = true;
      }
    }
    // Many users log in to Docker Hub and only pull public images.
    if (lacks_login && registry != kDockerHub && config.ok() &&
        config->Mentions(registry)) {
      client.session().Tell(
          cmd::Line("Note: the nodes do not get your Docker login for ",
                    registry, " unless you add --with-registry-auth"));
    }
  }
}

}  // namespace jaco::compose::cli
