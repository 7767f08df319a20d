#include "jaco/cluster/cli/ssh/context_setup.h"

#include <algorithm>
#include <cstdint>
#include <random>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "jaco/base/error.h"
#include "jaco/base/host_port.h"
#include "jaco/cli/call_status.h"
#include "jaco/cli/command_words.h"
#include "jaco/cli/context_choice.h"
#include "jaco/cluster/cli/ssh/host_scripts.h"
#include "jaco/net/api/host_names.h"
#include "jaco/net/http/http_client.h"

namespace jaco::cmd {
namespace {

constexpr absl::Duration kApiProbeTimeout = absl::Seconds(3);
constexpr size_t kUserInIdentityBytesMax = 32;

// Returns true if a server of the cluster responds there. Sends no token.
bool ServesContext(const Context& context, const std::string& host,
                   uint16_t port) {
  return net::CallRemote(
             {.host = host, .port = port, .authorities = context.ca_cert},
             "GET", "/v1/health", "", kApiProbeTimeout)
      .ok();
}

// Returns a name such as "ann-5f3a9c01", so that the audit log tells users and
// their machines apart.
std::string NewContextIdentity(const CliWorld& world) {
  std::string user = world.environment("USER").value_or("");
  std::erase_if(user, [](char c) { return !absl::ascii_isalnum(c); });
  return absl::StrCat(
      user.empty() ? "operator" : user.substr(0, kUserInIdentityBytesMax), "-",
      absl::Hex(std::random_device()(), absl::kZeroPad8));
}

// The identity is saved first, so that a repeated command replaces a token that
// was lost on the way instead of leaving it valid.
absl::Status IssueContextToken(const CliWorld& world, const ManagedHost& host,
                               Context& context) {
  if (context.identity.empty()) context.identity = NewContextIdentity(world);
  if (absl::Status saved = SaveContext(world, context); !saved.ok()) {
    return saved;
  }
  const auto output = host.ssh->Run(
      {.action = "issue a token",
       .text = kIssueTokenScript,
       .variables = {
           {"identity", context.identity},
           {"flag", context.privileged ? "--allow-privileged" : ""}}});
  if (!output.ok()) return output.status();
  context.token = Json::Parse(*output).value_or(Json())["token"].Text();
  if (context.token.empty()) {
    return absl::UnknownError(host.ssh->destination() +
                              ": `jaco token issue` printed no token");
  }
  return SaveContext(world, context);
}

bool RejectsToken(const absl::Status& status) {
  return !status.ok() && (CodeOf(status) == ErrorCode::kTokenInvalid ||
                          CodeOf(status) == ErrorCode::kTokenRevoked);
}

}  // namespace

absl::StatusOr<Context> SavedOrNewContext(const CliWorld& world,
                                          const std::string& name) {
  if (absl::Status valid = CheckContextName(name); !valid.ok()) return valid;
  const auto file = ReadContextFile(world);
  if (!file.ok()) return file.status();
  return file->Find(name).value_or(Context{.name = name});
}

absl::StatusOr<Context> ContextOfSession(const CliSession& session) {
  if (!session.client().region().empty()) {
    return MakeError(ErrorCode::kValidationFailed,
                     "this command does not support --region; use a context "
                     "for the other region");
  }
  if (session.client().context_name().empty()) {
    return MakeError(ErrorCode::kValidationFailed,
                     "no context is in use; run `jaco context add NAME "
                     "USER@HOST` with a server of the cluster, or `jaco "
                     "context use NAME`");
  }
  return SavedOrNewContext(session.world(), session.client().context_name());
}

absl::Status SaveContext(const CliWorld& world, const Context& context) {
  return UpdateContextFile(world, [&](ContextFile& file) {
    file.contexts[context.name] = context;
    return absl::OkStatus();
  });
}

absl::Status MakeContextCurrent(const CliWorld& world,
                                const std::string& name) {
  return UpdateContextFile(world, [&](ContextFile& file) {
    file.current = name;
    return name == kLocalContext ? absl::OkStatus() : file.Find(name).status();
  });
}

void WarnIfContextIsOverridden(CliSession& session, const std::string& name) {
  for (const char* variable : {"JACO_SERVER", "JACO_SOCKET", "JACO_CONTEXT"}) {
    const auto value = session.world().environment(variable);
    if (!value || *value == name) continue;
    session.Tell(Line("Warning: ", variable,
                      " is set, and takes precedence over the current "
                      "context."));
    return;
  }
}

absl::StatusOr<Json> CallContext(const CliWorld& world, const Context& context,
                                 const CliSession::Request& request) {
  ApiClientOptions options;
  ApplyContext(context, &options);
  auto client = ApiClient::Create(options);
  if (!client.ok()) return client.status();
  const std::string output = "json";
  const auto outcome =
      CliSession(world, output, *std::move(client)).CallLeader(request);
  if (outcome.error) return StatusOf(outcome);
  return Json::Parse(outcome.body).value_or(Json());
}

void UpdateContextServers(const Json& status, Context& context) {
  const std::vector<Json> members = status["nodes"].Items();
  if (members.empty()) return;
  const std::string addresses = context.Addresses();
  const uint16_t port = ParseHostPort(addresses.substr(0, addresses.find(',')))
                            .value_or(HostPort{.port = kApiPort})
                            .port;
  std::erase_if(context.servers, [&](const ContextServer& server) {
    return std::ranges::none_of(members, [&](const Json& member) {
      return member["hostname"].Text() == server.name;
    });
  });
  for (const Json& member : members) {
    ContextServer& server = context.Server(member["hostname"].Text());
    const auto peer = ParseHostPort(member["address"].Text());
    // Servers that share a loopback address differ in their ports.
    if (server.address.empty() && peer.ok() && !IsLoopbackAddress(peer->host) &&
        ServesContext(context, peer->host, port)) {
      server.address = JoinHostPort(peer->host, port);
    }
  }
}

void AddHostToContext(CliSession& session, const ManagedHost& host,
                      const HostReport& health, Context& context) {
  const HostPort advertised =
      ParseHostPort(health.Document("overview")["api_address"].Text())
          .value_or(HostPort{.port = kApiPort});
  ContextServer& server = context.Server(host.name);
  server.ssh = host.ssh->destination();
  std::vector<std::string> candidates =
      absl::StrSplit(absl::StrCat(host.ssh->host_name(), " ", advertised.host,
                                  " ", host.facts.Text("addresses")),
                     ' ', absl::SkipEmpty());
  candidates.erase(std::unique(candidates.begin(), candidates.end()),
                   candidates.end());
  for (const std::string& candidate : candidates) {
    if (!ServesContext(context, candidate, advertised.port)) continue;
    server.address = JoinHostPort(candidate, advertised.port);
    return;
  }
  if (candidates.empty()) return;
  server.address = JoinHostPort(candidates[0], advertised.port);
  session.Tell(Line("Warning: this machine cannot use the API of ", host.name,
                    " at ", server.address,
                    ". Open that TCP port, and check that the server's "
                    "certificate has that name (tls_names)."));
}

absl::StatusOr<std::unique_ptr<SshHost>> ConnectToMember(
    CliSession& session, const Context& context) {
  absl::Status status;
  for (const ContextServer& server : context.servers) {
    if (server.ssh.empty()) continue;
    auto member = CheckHosts(session, {server.ssh}, [&](ManagedHost& host) {
      return MemberClusterId(host.facts) == context.cluster_id
                 ? absl::OkStatus()
                 : absl::UnknownError("it is not a running member");
    });
    if (member.ok()) return std::move(member->front().ssh);
    status = member.status();
  }
  if (!status.ok()) return status;
  return nullptr;
}

absl::Status FetchCaCert(const ManagedHost& host, Context& context) {
  auto certificate = host.ssh->Run(
      {.action = "read the CA certificate", .text = kCaCertScript});
  if (!certificate.ok()) return certificate.status();
  context.ca_cert = *std::move(certificate);
  return absl::OkStatus();
}

absl::Status FinishContext(CliSession& session, const ManagedHost& host,
                           Context& context) {
  const CliWorld& world = session.world();
  const CliSession::Request request{"GET", "/v1/cluster/status"};
  absl::StatusOr<Json> status = MakeError(ErrorCode::kTokenInvalid, "");
  if (!context.token.empty()) status = CallContext(world, context, request);
  if (RejectsToken(status.status())) {
    absl::Status issued = IssueContextToken(world, host, context);
    if (!issued.ok()) return issued;
    status = CallContext(world, context, request);
  }
  if (status.ok()) UpdateContextServers(*status, context);
  absl::Status saved = SaveContext(world, context);
  saved.Update(status.status());
  return saved;
}

}  // namespace jaco::cmd
