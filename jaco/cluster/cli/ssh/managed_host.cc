#include "jaco/cluster/cli/ssh/managed_host.h"

#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "jaco/base/error.h"
#include "jaco/cli/command_words.h"
#include "jaco/cluster/cli/ssh/host_scripts.h"

namespace jaco::cmd {
namespace {

// The control files are at the start of a package, and take a few KiB.
constexpr size_t kPackageHeadBytes = 1 << 20;

absl::Status WithMessage(const absl::Status& status,
                         absl::string_view message) {
  if (absl::IsUnknown(status)) return absl::UnknownError(message);
  return MakeError(CodeOf(status), message);
}

absl::StatusOr<ManagedHost> ExamineHost(const std::string& destination) {
  auto ssh = SshHost::Connect(destination);
  if (!ssh.ok()) return ssh.status();
  const auto output =
      (*ssh)->Run({.action = "examine the host", .text = kFactsScript});
  if (!output.ok()) return output.status();
  const HostReport facts(*output);
  return ManagedHost{
      .ssh = *std::move(ssh), .facts = facts, .name = NodeNameOf(facts)};
}

absl::Status CheckNameIsUnique(const std::vector<ManagedHost>& hosts,
                               const ManagedHost& host) {
  for (const ManagedHost& other : hosts) {
    if (other.name != host.name) continue;
    return MakeError(
        ErrorCode::kConflict,
        absl::StrCat(other.ssh->destination(), " is also called \"",
                     ShowBytes(host.name),
                     "\"; name each host once, and give each its own host "
                     "name with `hostnamectl set-hostname`"));
  }
  return absl::OkStatus();
}

}  // namespace

void TellProgress(CliSession& session, const ManagedHost& host,
                  absl::string_view text) {
  session.Tell(Line(host.name, ": ", text));
}

absl::Status WithAdvice(const absl::Status& status, absl::string_view text) {
  if (status.ok()) return status;
  return WithMessage(status, absl::StrCat(status.message(), "\n", text));
}

absl::StatusOr<std::vector<ManagedHost>> CheckHosts(
    CliSession& session, const std::vector<std::string>& destinations,
    absl::FunctionRef<absl::Status(ManagedHost&)> check) {
  for (const std::string& destination : destinations) {
    const auto argument = ParseSshDestination(destination);
    if (!argument.ok()) return argument.status();
  }
  std::vector<ManagedHost> hosts;
  std::vector<std::string> messages;
  absl::Status first_failure;
  for (const std::string& destination : destinations) {
    session.Tell(Line("Checking ", destination));
    auto host = ExamineHost(destination);
    absl::Status status = host.status();
    if (status.ok()) status = CheckNameIsUnique(hosts, *host);
    if (status.ok()) status = check(*host);
    if (status.ok()) {
      hosts.push_back(*std::move(host));
      continue;
    }
    first_failure.Update(status);
    const std::string prefix = destination + ": ";
    messages.push_back(
        absl::StrCat(absl::StartsWith(status.message(), prefix) ? "" : prefix,
                     status.message()));
  }
  if (first_failure.ok()) return hosts;
  messages.emplace_back("No host was changed.");
  return WithMessage(first_failure, absl::StrJoin(messages, "\n"));
}

absl::Status ChoosePackage(PackageSource& source, ManagedHost& host) {
  if (absl::Status fits = CheckHostSystem(host.facts); !fits.ok()) return fits;
  const std::string architecture = host.facts.Text("architecture");
  const auto package = source.Find(architecture);
  if (!package.ok()) return package.status();
  host.package = *package;
  const std::string& path = host.package->path;
  const auto output =
      host.ssh->Run({.action = "read the package",
                     .text = kComparePackageScript,
                     .input = absl::string_view(host.package->bytes)
                                  .substr(0, kPackageHeadBytes)});
  if (!output.ok()) return output.status();
  const HostReport& report = host.comparison = HostReport(*output);
  std::string fault;
  if (report.Text("name") != "jaco") {
    fault = absl::StrCat(path, " is the package ", report.Text("name"),
                         ", but hosts need the package jaco");
  } else if (report.Text("architecture") != architecture) {
    fault = absl::StrCat("the host's architecture is ", architecture, ", but ",
                         path, " is for ", report.Text("architecture"));
  } else if (report.Has("older")) {
    fault = absl::StrCat("the host has jaco ", report.Text("installed_version"),
                         ", which is newer than ", path,
                         "; use the archive of that version");
  }
  if (fault.empty()) return absl::OkStatus();
  return MakeError(ErrorCode::kValidationFailed, ShowBytes(fault));
}

absl::Status InstallPackage(CliSession& session, const ManagedHost& host) {
  if (host.runs_package()) return absl::OkStatus();
  TellProgress(session, host,
               "installing jaco " + host.comparison.Text("version"));
  return host.ssh
      ->Run({.action = "install jaco",
             .text = kInstallScript,
             .variables = {{"sha256", host.package->sha256}},
             .input = host.package->bytes})
      .status();
}

absl::StatusOr<HostReport> ReadHealth(const ManagedHost& host) {
  HostScript script = {.action = "check its health",
                       .text = kHealthScript,
                       .variables = {{"node_id", ""}}};
  auto cluster = host.observer != nullptr ? host.observer->Run(script) : "";
  if (!cluster.ok()) return cluster.status();
  if (host.observer != nullptr) {
    script.variables = {{"node_id", AgentOnlyNodeId(host.facts)}};
  }
  const auto own = host.ssh->Run(script);
  if (!own.ok()) return own.status();
  return HostReport(absl::StrCat(*cluster, "\n", *own));
}

absl::StatusOr<HostReport> AwaitHost(
    CliSession& session, const ManagedHost& host, absl::Duration limit,
    absl::FunctionRef<std::string(const HostReport&)> why_not) {
  const absl::Time give_up = absl::Now() + limit;
  while (true) {
    auto health = ReadHealth(host);
    const std::string reason = health.ok()
                                   ? ShowBytes(why_not(*health))
                                   : std::string(health.status().message());
    if (reason.empty()) return health;
    if (absl::Now() >= give_up) {
      return MakeError(ErrorCode::kTimeout,
                       absl::StrCat(ShowBytes(host.name), ": after ",
                                    absl::FormatDuration(limit), ", ", reason));
    }
    absl::SleepFor(session.world().follow_every);
  }
}

}  // namespace jaco::cmd
