#include "jaco/agent/ingress/node_ingress.h"

#include <linux/magic.h>
#include <sys/mount.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/base/hash.h"
#include "jaco/env/posix/errno_status.h"
#include "jaco/jobs/model/mesh_names.h"

namespace jaco::agent {
namespace {

std::string IngressIdOf(const IngressOptions& options) {
  return absl::StrFormat("%08x", Murmur3(options.root).low >> 32);
}

bool AreValidBackends(const std::vector<IngressBackend>& backends) {
  return std::ranges::all_of(backends, [](const IngressBackend& backend) {
    return jobs::IsListenAddress(backend.address) && backend.port != 0;
  });
}

// The servers have checked all of this, but newer ones may allow text that this
// version cannot safely write into a configuration.
void DropInvalidEntries(IngressSpec& spec, std::vector<std::string>& problems) {
  const auto routes = std::erase_if(spec.routes, [](const ProxyRoute& route) {
    return !jobs::IsRouteDomain(route.domain) ||
           !jobs::IsRoutePath(route.path) || !AreValidBackends(route.backends);
  });
  const auto ports = std::erase_if(spec.ports, [](const ProxyPort& port) {
    return (!port.address.empty() && !jobs::IsListenAddress(port.address)) ||
           !AreValidBackends(port.backends);
  });
  if (routes + ports == 0) return;
  problems.push_back(absl::StrCat("this agent does not support ",
                                  routes + ports, " of the routes and ports"));
}

void NoteFailure(const absl::Status& status,
                 std::vector<std::string>& problems) {
  if (!status.ok()) problems.emplace_back(status.message());
}

}  // namespace

std::string IngressDirectoryOf(const IngressOptions& options) {
  return absl::StrCat(options.run_directory, "/", IngressIdOf(options));
}

bool IsInMemory(const std::string& path) {
  struct statfs facts = {};
  return statfs(path.c_str(), &facts) == 0 && facts.f_type == TMPFS_MAGIC;
}

NodeIngress::NodeIngress(IngressOptions options)
    : options_(std::move(options)),
      directory_(IngressDirectoryOf(options_)),
      proxy_(directory_),
      down_servers_(MasterSocket(directory_ + "/master")),
      udp_("jaco_ingress_" + IngressIdOf(options_), options_.address) {}

void NodeIngress::SetSecrets(IngressSecrets secrets) {
  std::erase_if(secrets.certificates, [](const auto& entry) {
    return !jobs::IsRouteDomain(entry.first);
  });
  unwritten_ = std::move(secrets);
}

std::vector<std::string> NodeIngress::Apply(IngressSpec spec, Instant now) {
  std::vector<std::string> problems;
  DropInvalidEntries(spec, problems);
  prober_.Filter(spec.ports, now);
  const bool is_used = !spec.routes.empty() || !spec.ports.empty();
  if (is_used) NoteFailure(ApplyToProxy(spec, now, problems), problems);
  // The directory tells a later agent that there may be rules to remove.
  if (access(directory_.c_str(), F_OK) != 0) return problems;
  NoteFailure(udp_.Apply(spec.ports, now, problems), problems);
  if (!is_used) {
    proxy_.Stop();
    RemoveFiles();
  }
  return problems;
}

absl::Status NodeIngress::PrepareFiles() {
  absl::Status status = MakePrivateDirectory(options_.run_directory);
  status.Update(MakePrivateDirectory(directory_));
  if (!status.ok()) return status;
  if (!IsInMemory(directory_) &&
      mount("tmpfs", directory_.c_str(), "tmpfs",
            MS_NOSUID | MS_NODEV | MS_NOEXEC, "mode=0700") != 0) {
    return env::ErrnoStatus("mount a tmpfs for keys on", directory_, errno);
  }
  if (!files_) {
    files_.emplace(directory_);
    if (!unwritten_) SetSecrets(files_->Read());
  }
  if (unwritten_) status = files_->Write(*unwritten_);
  if (status.ok()) unwritten_.reset();
  return status;
}

absl::Status NodeIngress::ApplyToProxy(const IngressSpec& spec, Instant now,
                                       std::vector<std::string>& problems) {
  const absl::Status status = PrepareFiles();
  if (!status.ok()) return status;
  const ProxyInputs inputs = {
      .directory = directory_,
      .listeners =
          listeners_.Find(spec, options_, proxy_.HeldBinds(), now, problems),
      .https_port = options_.https_port,
      .certificate_list = files_->ListPath(),
      .certificates_mark = files_->mark(),
      .thumbprints = files_->Thumbprints(spec.routes),
      .trusted_proxies = options_.trusted_proxies};
  problems.insert(problems.end(), files_->problems().begin(),
                  files_->problems().end());
  down_servers_.Examine(now, problems);
  return proxy_.Apply(RenderProxyConfig(spec, inputs), now);
}

void NodeIngress::RemoveFiles() {
  files_.reset();
  unwritten_.reset();
  umount2(directory_.c_str(), MNT_DETACH);
  RemoveTree(directory_);
  rmdir(options_.run_directory.c_str());  // Fails if another agent uses it.
}

}  // namespace jaco::agent
