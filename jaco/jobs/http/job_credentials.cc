#include "jaco/jobs/http/job_credentials.h"

#include <cstddef>
#include <string>

#include "jaco/jobs/model/mounts.h"

namespace jaco::jobs::http {
namespace {

constexpr char kHiddenText[] = "(hidden)";

// These return true if there was something to hide.

bool HideUserInfo(std::string& text) {
  bool hidden = false;
  // The query of a source may contain the URL of a checksum file.
  for (size_t scheme_end = text.find("://"); scheme_end != std::string::npos;
       scheme_end = text.find("://", scheme_end + 1)) {
    const size_t begin = scheme_end + 3;
    const size_t at = text.rfind('@', text.find('/', begin));
    if (at == std::string::npos || at < begin) continue;
    text.replace(begin, at - begin, kHiddenText);
    hidden = true;
  }
  return hidden;
}

bool HideKeyParameter(std::string& url) {
  const size_t name = url.find("sshkey=");
  if (name == std::string::npos) return false;
  const size_t begin = url.find('=', name) + 1;
  url.replace(begin, url.find('&', begin) - begin, kHiddenText);
  return true;
}

bool HideCredentials(Artifact& artifact) {
  bool hidden = !artifact.headers().empty();
  for (Pair& header : *artifact.mutable_headers()) {
    header.set_value(kHiddenText);
  }
  for (Pair& option : *artifact.mutable_options()) {
    hidden |= HideUserInfo(*option.mutable_value());
    if (option.key() != "sshkey") continue;
    option.set_value(kHiddenText);
    hidden = true;
  }
  hidden |= HideUserInfo(*artifact.mutable_source());
  hidden |= HideKeyParameter(*artifact.mutable_source());
  return hidden;
}

bool HideCredentials(Container& container) {
  bool hidden = !container.registry_password().empty();
  if (hidden) container.set_registry_password(kHiddenText);
  for (Mount& mount : *container.mutable_mounts()) {
    if (!MayHavePassword(mount.file_system_options())) continue;
    mount.set_file_system_options(kHiddenText);
    hidden = true;
  }
  return hidden;
}

bool HideCredentials(Job& job) {
  bool hidden = false;
  for (Group& group : *job.mutable_groups()) {
    for (Task& task : *group.mutable_tasks()) {
      for (Artifact& artifact : *task.mutable_artifacts()) {
        hidden |= HideCredentials(artifact);
      }
      if (!task.has_container()) continue;
      hidden |= HideCredentials(*task.mutable_container());
    }
  }
  return hidden;
}

}  // namespace

bool HasCredentials(Job job) { return HideCredentials(job); }

Job JobToShow(Job job, Credentials credentials) {
  if (credentials == Credentials::kHidden) HideCredentials(job);
  return job;
}

}  // namespace jaco::jobs::http
