#include "jaco/agent/ingress/node_ingress.h"

#include <linux/magic.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/base/hash.h"
#include "jaco/env/posix/errno_status.h"
#include "jaco/jobs/model/mesh.h"
#include "jaco/jobs/model/mesh_names.h"
#include "jaco/jobs/model/route_rules.h"

namespace jaco::agent {
namespace {

constexpr char kAccessLogFile[] = "/empty/log";

std::string IngressIdOf(const IngressOptions& options) {
  return absl::StrFormat("%08x", Murmur3(options.root).low >> 32);
}

bool AreValidBackends(const std::vector<IngressBackend>& backends) {
  return std::ranges::all_of(backends, [](const IngressBackend& backend) {
    return jobs::IsListenAddress(backend.address) && backend.port != 0;
  });
}

bool IsValidRoute(const ProxyRoute& route) {
  return jobs::IsDomainOrWildcard(route.domain) &&
         jobs::IsRoutePath(route.path) && AreValidBackends(route.backends) &&
         std::ranges::all_of(route.users, jobs::IsRouteUser) &&
         std::ranges::all_of(route.allowed, jobs::IsAddressOrSubnet) &&
         (route.redirect.empty() || jobs::IsRedirectUrl(route.redirect));
}

// The servers have checked all of this, but newer ones may allow text that this
// version cannot safely write into a configuration. A whole domain is dropped,
// because a shorter path would take the requests of a route with a guard.
void DropInvalidEntries(IngressSpec& spec, NetworkFaults& faults) {
  std::set<std::string> domains;
  for (const ProxyRoute& route : spec.routes) {
    if (!IsValidRoute(route)) domains.insert(route.domain);
  }
  const auto routes = std::erase_if(spec.routes, [&](const ProxyRoute& route) {
    return domains.contains(route.domain);
  });
  const auto ports = std::erase_if(spec.ports, [](const ProxyPort& port) {
    return (!port.address.empty() && !jobs::IsListenAddress(port.address)) ||
           !AreValidBackends(port.backends);
  });
  if (routes + ports == 0) return;
  AddFault(faults, NetworkFault::KIND_NODE,
           absl::StrCat("this agent does not support ", routes + ports,
                        " of the routes and ports"));
}

void NoteFailure(const absl::Status& status, NetworkFault::Kind kind,
                 NetworkFaults& faults) {
  if (!status.ok()) AddFault(faults, kind, std::string(status.message()));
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
      master_(directory_ + "/master"),
      down_servers_(master_),
      checks_(directory_ + "/worked"),
      forwarded_("jaco_ingress_" + IngressIdOf(options_), options_.address) {}

void NodeIngress::SetSecrets(IngressSecrets secrets) {
  std::erase_if(secrets.certificates, [](const auto& entry) {
    return !jobs::IsDomainOrWildcard(entry.first);
  });
  unwritten_ = std::move(secrets);
}

IngressReport NodeIngress::Apply(IngressSpec spec, Instant now) {
  IngressReport report;
  NetworkFaults faults;
  DropInvalidEntries(spec, faults);
  prober_.Filter(spec.ports, now);
  const bool is_used = !spec.routes.empty() || !spec.ports.empty();
  if (is_used) {
    NoteFailure(ApplyToProxy(spec, now, faults), NetworkFault::KIND_INGRESS,
                faults);
    Observe(spec, now, faults, report);
  }
  // The directory tells a later agent that there may be rules to remove.
  if (access(directory_.c_str(), F_OK) == 0) {
    checks_.Filter(spec.ports);
    const std::set<std::string> binds = spec.keeps_client_addresses
                                            ? proxy_.HeldBinds()
                                            : std::set<std::string>();
    NoteFailure(forwarded_.Apply(spec.ports, binds, now, faults),
                NetworkFault::KIND_INGRESS, faults);
    if (!is_used) {
      proxy_.Stop();
      RemoveFiles();
    }
  }
  AddProblems(faults, now, report);
  return report;
}

// The last listing stands in while the proxy reloads.
void NodeIngress::Observe(const IngressSpec& spec, Instant now,
                          NetworkFaults& faults, IngressReport& report) {
  if (auto servers = master_.Servers(); servers.ok()) {
    servers_ = *std::move(servers);
  } else if (!proxy_.IsRunning()) {
    servers_.clear();
  }
  down_servers_.Examine(servers_, now, faults);
  checks_.Update(servers_);
  checks_.Examine(spec, options_, now, report.faults);
  if (now >= meter_at_) {
    meter_at_ = now + RouteMeter::kInterval;
    meter_.Take(spec.routes,
                spec.routes.empty()
                    ? ""
                    : master_.Ask("@1 show stat -1 2 -1").value_or(""));
  }
  report.faults.insert(report.faults.end(), meter_.faults().begin(),
                       meter_.faults().end());
  report.traffic = meter_.traffic();
}

// Keeps the first text of a fault, because each change costs a log entry.
void NodeIngress::AddProblems(const NetworkFaults& faults, Instant now,
                              IngressReport& report) {
  auto before = std::exchange(lasting_, {});
  for (const NetworkFault& fault : faults) {
    report.problems.push_back(fault.text());
    const std::string key = absl::StrCat(fault.kind(), " ", fault.subject());
    if (!outages_.Note(key, /*works=*/false, now).lasts()) continue;
    const NetworkFault& first = before.try_emplace(key, fault).first->second;
    if (lasting_.emplace(key, first).second)
      report.faults.insert(report.faults.begin(), first);
  }
  outages_.ForgetBefore(now);
}

// The workers can only reach a socket inside their chroot.
absl::Status NodeIngress::ConnectAccessLog() const {
  const std::string inside = directory_ + kAccessLogFile;
  struct stat wanted = {};
  struct stat present = {};
  if (stat(options_.access_log.c_str(), &wanted) != 0)
    return env::ErrnoStatus("find ingress_access_log at", options_.access_log,
                            errno);
  if (stat(inside.c_str(), &present) == 0 && present.st_ino == wanted.st_ino &&
      present.st_dev == wanted.st_dev)
    return absl::OkStatus();
  umount2(inside.c_str(), MNT_DETACH);
  mkdir((directory_ + "/empty").c_str(), 0700);
  mknod(inside.c_str(), S_IFREG | 0600, 0);
  if (mount(options_.access_log.c_str(), inside.c_str(), nullptr, MS_BIND,
            nullptr) == 0)
    return absl::OkStatus();
  return env::ErrnoStatus("mount ingress_access_log on", inside, errno);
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
                                       NetworkFaults& faults) {
  const absl::Status status = PrepareFiles();
  if (!status.ok()) return status;
  if (!options_.access_log.empty())
    NoteFailure(ConnectAccessLog(), NetworkFault::KIND_NODE, faults);
  const ProxyInputs inputs = {
      .directory = directory_,
      .listeners =
          listeners_.Find(spec, options_, proxy_.HeldBinds(), now, faults),
      .https_port = options_.https_port,
      .certificate_list = files_->ListPath(),
      .certificates_mark = files_->mark(),
      .thumbprints = files_->Thumbprints(spec.routes),
      .trusted_proxies = options_.trusted_proxies,
      .http_port = options_.http_port,
      .has_access_log = !options_.access_log.empty()};
  for (const std::string& problem : files_->problems())
    AddFault(faults, NetworkFault::KIND_NODE, problem);
  return proxy_.Apply(RenderProxyConfig(spec, inputs), now);
}

void NodeIngress::RemoveFiles() {
  files_.reset();
  unwritten_.reset();
  umount2((directory_ + kAccessLogFile).c_str(), MNT_DETACH);
  umount2(directory_.c_str(), MNT_DETACH);
  RemoveTree(directory_);
  rmdir(options_.run_directory.c_str());  // Fails if another agent uses it.
}

}  // namespace jaco::agent
