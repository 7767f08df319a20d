#include "jaco/cluster/cli/ssh/host_setup.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/cli/call_status.h"
#include "jaco/cli/command_words.h"
#include "jaco/cluster/cli/ssh/context_setup.h"
#include "jaco/cluster/cli/ssh/host_scripts.h"
#include "jaco/cluster/cli/ssh/managed_host.h"
#include "jaco/cluster/cli/ssh/new_server.h"
#include "jaco/cluster/http/cluster_json.h"

namespace jaco::cmd {
namespace {

// A new server may have to receive a large snapshot.
constexpr absl::Duration kNewHostTimeout = absl::Minutes(5);
constexpr absl::string_view kRepeatAdvice =
    "Repeat the command to continue from here.";

bool IsMemberHost(const ManagedHost& host) {
  return !MemberClusterId(host.facts).empty();
}

class ClusterSetup {
 public:
  ClusterSetup(CliSession& session, const HostOptions& options, Context context)
      : session_(session),
        world_(session.world()),
        options_(options),
        packages_(options.package, ArchiveDirectory()),
        context_(std::move(context)) {}

  absl::Status Init() {
    absl::Status status = Check();
    if (status.ok()) status = CheckContextFits();
    if (!status.ok()) return status;
    status = InstallAll();
    if (status.ok() && context_.cluster_id.empty()) status = Create();
    if (status.ok()) status = JoinAll();
    if (status.ok()) status = SwitchContext();
    return WithAdvice(status, kRepeatAdvice);
  }

  absl::Status Add() {
    const auto cluster =
        CallContext(world_, context_, {"GET", "/v1/cluster/status"});
    if (!cluster.ok()) return cluster.status();
    members_ = (*cluster)["nodes"].Items();
    UpdateContextServers(*cluster, context_);
    session_.Tell(Line("Using context \"", context_.name, "\" (",
                       context_.Addresses(), ")"));
    absl::Status status = Check();
    if (!status.ok()) return status;
    // Nothing is installed for a user who could not join the hosts afterwards.
    status = FindIssuer();
    if (!status.ok()) return status;
    status = InstallAll();
    if (status.ok()) status = JoinAll();
    return WithAdvice(status, kRepeatAdvice);
  }

  int PrintResult() {
    if (session_.output() != "table") {
      return session_.PrintBody(
          absl::StrCat(R"({"cluster_id":)", JsonString(context_.cluster_id),
                       R"(,"context":)", JsonString(context_.name), "}"));
    }
    return session_.Say(
        Line("The cluster has ",
             Counted(static_cast<int64_t>(context_.servers.size()), "server"),
             ". Its context is \"", context_.name, "\"."));
  }

 private:
  absl::Status Check() {
    auto hosts =
        CheckHosts(session_, options_.hosts,
                   [this](ManagedHost& host) { return CheckHost(host); });
    if (!hosts.ok()) return hosts.status();
    hosts_ = *std::move(hosts);
    // A context that cannot be saved would be noticed too late.
    return UpdateContextFile(world_,
                             [](ContextFile&) { return absl::OkStatus(); });
  }

  // Returns true if an interrupted `init` has created the cluster on this host
  // without learning its ID.
  bool IsUnfinishedFirstHost(const ManagedHost& host) const {
    return context_.cluster_id.empty() && !context_.servers.empty() &&
           context_.servers[0].ssh == host.ssh->destination() &&
           host.facts.Document("status")["cluster_name"].Text() ==
               context_.name;
  }

  absl::Status CheckHost(ManagedHost& host) {
    if (IsUnfinishedFirstHost(host)) {
      context_.cluster_id = MemberClusterId(host.facts);
    }
    absl::Status status = CheckHostIsFree(host.facts, context_.cluster_id);
    if (!status.ok()) return status;
    if (IsMemberHost(host)) {
      members_ = host.facts.Document("status")["nodes"].Items();
      return status;
    }
    for (const Json& member : members_) {
      // An unfinished join can be resumed.
      if (member["hostname"].Text() != host.name ||
          absl::EqualsIgnoreCase(member["status"].Text(), "joining")) {
        continue;
      }
      return MakeError(
          ErrorCode::kConflict,
          absl::StrCat("the cluster already has a server called \"",
                       ShowBytes(host.name),
                       "\"; give this host another host name, or run `jaco "
                       "node remove` if it replaces that server"));
    }
    return ChoosePackage(packages_, host);
  }

  absl::Status CheckContextFits() const {
    if (context_.cluster_id.empty() ||
        std::ranges::any_of(hosts_, IsMemberHost)) {
      return absl::OkStatus();
    }
    return MakeError(
        ErrorCode::kConflict,
        absl::StrCat("the context \"", context_.name,
                     "\" belongs to an existing cluster; choose another "
                     "--name, add the hosts with `jaco node add`, or run `jaco "
                     "context remove ",
                     context_.name, "`\nNo host was changed."));
  }

  // Finds a member on which to issue join tokens, or else checks that the
  // context's token may issue them.
  absl::Status FindIssuer() {
    if (std::ranges::any_of(hosts_, IsMemberHost)) return absl::OkStatus();
    auto member = ConnectToMember(session_, context_);
    const absl::Status ssh_status = member.status();
    if (member.ok()) other_member_ = *std::move(member);
    if (other_member_ != nullptr) return absl::OkStatus();
    const absl::Status by_api = IssueJoinToken(hosts_[0]).status();
    if (by_api.ok() || !ssh_status.ok()) {
      return by_api.ok() ? by_api : ssh_status;
    }
    return WithAdvice(
        by_api, absl::StrCat("`jaco context add ", context_.name,
                             " USER@HOST` lets jaco log in to a member to "
                             "issue join tokens.\nNo host was changed."));
  }

  absl::StatusOr<Json> IssueJoinToken(const ManagedHost& host) const {
    const SshHost* const member =
        member_ != nullptr ? member_ : other_member_.get();
    if (member == nullptr) {
      return CallContext(
          world_, context_,
          {"POST", "/v1/node/issue-join-token",
           net::EncodeIssueJoinTokenRequest({.node_name = host.name})});
    }
    const auto output = member->Run({.action = "issue a join token",
                                     .text = kJoinTokenScript,
                                     .variables = {{"name", host.name}}});
    if (!output.ok()) return output.status();
    return Json::Parse(*output).value_or(Json());
  }

  // Leaves members alone, because only `cluster upgrade` restarts them safely.
  absl::Status InstallAll() {
    for (const ManagedHost& host : hosts_) {
      if (IsMemberHost(host)) continue;
      absl::Status status = InstallPackage(session_, host);
      if (status.ok()) status = StartNewServer(session_, host, PeerOf(host));
      if (!status.ok()) return status;
    }
    return absl::OkStatus();
  }

  // Returns another host of the cluster, preferably a member, or null.
  const SshHost* PeerOf(const ManagedHost& host) const {
    const SshHost* peer = other_member_.get();
    for (const ManagedHost& other : hosts_) {
      if (&other != &host && (peer == nullptr || IsMemberHost(other)))
        peer = other.ssh.get();
    }
    return peer;
  }

  absl::Status Create() {
    ManagedHost& host = hosts_[0];
    TellProgress(session_, host, "creating the cluster");
    context_.servers = {{.name = host.name, .ssh = host.ssh->destination()}};
    absl::Status saved = SaveContext(world_, context_);
    if (!saved.ok()) return saved;
    const auto output = host.ssh->Run({.action = "create the cluster",
                                       .text = kInitScript,
                                       .variables = {{"name", context_.name}}});
    if (!output.ok()) return output.status();
    context_.cluster_id = MemberClusterId(HostReport(*output));
    if (context_.cluster_id.empty()) {
      return absl::UnknownError(host.ssh->destination() +
                                ": jacod does not report the new cluster");
    }
    member_ = host.ssh.get();
    return SaveContext(world_, context_);
  }

  absl::Status Join(const ManagedHost& host) {
    TellProgress(session_, host, "joining the cluster");
    const auto issued = IssueJoinToken(host);
    if (!issued.ok()) return issued.status();
    const std::string token = (*issued)["join_token"].Text() + "\n";
    return host.ssh
        ->Run({.action = "join the cluster",
               .text = kJoinScript,
               .variables = {{"peer", (*issued)["peer"].Text()}},
               .input = token})
        .status();
  }

  absl::Status JoinAll() {
    for (const ManagedHost& host : hosts_) {
      if (member_ == nullptr && IsMemberHost(host)) member_ = host.ssh.get();
    }
    for (const ManagedHost& host : hosts_) {
      const bool has_joined = IsMemberHost(host) || host.ssh.get() == member_;
      absl::Status status = has_joined ? absl::OkStatus() : Join(host);
      if (status.ok()) status = Record(host);
      if (!status.ok()) return status;
    }
    return FinishContext(session_, hosts_[0], context_);
  }

  // Waits until the host is ready, and adds it to the context.
  absl::Status Record(const ManagedHost& host) {
    const auto health =
        AwaitHost(session_, host, kNewHostTimeout, WhyHostIsNotReady);
    if (!health.ok()) return health.status();
    if (absl::Status read = FetchCaCert(host, context_); !read.ok())
      return read;
    AddHostToContext(session_, host, *health, context_);
    TellProgress(session_, host, "ready");
    return SaveContext(world_, context_);
  }

  absl::Status SwitchContext() {
    const std::string previous =
        ReadContextFile(world_).value_or(ContextFile()).current;
    absl::Status status = MakeContextCurrent(world_, context_.name);
    if (status.ok() && !previous.empty() && previous != context_.name) {
      session_.Tell(Line("The current context is now \"", context_.name,
                         "\" instead of \"", previous, "\"."));
    }
    WarnIfContextIsOverridden(session_, context_.name);
    return status;
  }

  CliSession& session_;
  const CliWorld& world_;
  const HostOptions& options_;
  PackageSource packages_;
  Context context_;
  std::vector<ManagedHost> hosts_;
  std::vector<Json> members_;  // From the cluster status, if it is known.
  // Join tokens are issued on the first of these that is set, or else through
  // the API. `member_` is one of `hosts_`.
  const SshHost* member_ = nullptr;
  std::unique_ptr<SshHost> other_member_;
};

}  // namespace

int InitClusterOverSsh(CliSession& session, const std::string& name,
                       const HostOptions& options) {
  auto context =
      SavedOrNewContext(session.world(), name.empty() ? "default" : name);
  if (!context.ok()) return session.Fail(context.status());
  ClusterSetup setup(session, options, *std::move(context));
  const absl::Status status = setup.Init();
  return status.ok() ? setup.PrintResult() : Fail(session, status);
}

int AddHostsOverSsh(CliSession& session, const HostOptions& options) {
  auto context = ContextOfSession(session);
  if (!context.ok()) return session.Fail(context.status());
  ClusterSetup setup(session, options, *std::move(context));
  const absl::Status status = setup.Add();
  return status.ok() ? setup.PrintResult() : Fail(session, status);
}

}  // namespace jaco::cmd
