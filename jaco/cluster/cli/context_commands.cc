#include "jaco/cluster/cli/context_commands.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "jaco/base/error.h"
#include "jaco/base/secret_text.h"
#include "jaco/cli/call_status.h"
#include "jaco/cli/cli_session.h"
#include "jaco/cli/command_words.h"
#include "jaco/cli/context_file.h"
#include "jaco/cli/io/input_file.h"
#include "jaco/cluster/cli/ssh/context_setup.h"

namespace jaco::cmd {
namespace {

struct ContextOptions {
  std::string name;
  std::vector<std::string> hosts;
  bool privileged = false;
  std::string servers;
  std::string token_file;
  std::string ca_cert;
};

// Returns the name of the context that commands use if no server is named.
std::string ContextInUse(const CliWorld& world, const ContextFile& file) {
  const std::string name =
      world.environment("JACO_CONTEXT").value_or(file.current);
  return name.empty() ? std::string(kLocalContext) : name;
}

// Leaves out the token.
std::string PublicContextJson(const Context& context, bool is_current) {
  return absl::StrCat(R"({"name":)", JsonString(context.name), R"(,"current":)",
                      is_current ? "true" : "false", R"(,"cluster_id":)",
                      JsonString(context.cluster_id), R"(,"identity":)",
                      JsonString(context.identity), R"(,"ca_cert":)",
                      JsonString(context.ca_cert), R"(,"servers":)",
                      context.ServersAsJson(), "}");
}

int ListContexts(CliSession& session) {
  const auto file = ReadContextFile(session.world());
  if (!file.ok()) return session.Fail(file.status());
  const std::string current = ContextInUse(session.world(), *file);
  WarnIfContextIsOverridden(session, current);
  Rows rows = {{"NAME", "CURRENT", "SERVERS"},
               {std::string(kLocalContext), current == kLocalContext ? "*" : "",
                "the Unix socket of this host"}};
  std::vector<std::string> objects;
  for (const auto& [name, context] : file->contexts) {
    rows.push_back({name, name == current ? "*" : "",
                    context.IsUsable() ? context.Addresses() : "unfinished"});
    objects.push_back(PublicContextJson(context, name == current));
  }
  if (session.output() == "table") return session.Say(Columns(rows));
  return session.PrintBody(absl::StrCat("[", absl::StrJoin(objects, ","), "]"));
}

int ShowContext(CliSession& session, const std::string& given) {
  const auto file = ReadContextFile(session.world());
  if (!file.ok()) return session.Fail(file.status());
  const std::string current = ContextInUse(session.world(), *file);
  const std::string& name = given.empty() ? current : given;
  if (given.empty()) WarnIfContextIsOverridden(session, current);
  const auto context =
      name == kLocalContext ? Context{.name = name} : file->Find(name);
  if (!context.ok()) return session.Fail(context.status());
  if (session.output() != "table") {
    return session.PrintBody(PublicContextJson(*context, name == current));
  }
  if (name == kLocalContext) {
    return session.Say("Name:  local (the Unix socket of this host)\n");
  }
  Rows servers = {{"SERVER", "API", "SSH"}};
  for (const ContextServer& server : context->servers) {
    servers.push_back({server.name, server.address, server.ssh});
  }
  return session.Say(absl::StrCat(Columns({{"Name:", name},
                                           {"Cluster:", context->cluster_id},
                                           {"Identity:", context->identity}}),
                                  "\n", Columns(servers)));
}

int UseContext(CliSession& session, const std::string& name) {
  const absl::Status status = MakeContextCurrent(session.world(), name);
  if (!status.ok()) return session.Fail(status);
  WarnIfContextIsOverridden(session, name);
  return session.Say(Line("The current context is \"", name, "\"."));
}

int RemoveContext(CliSession& session, const std::string& name) {
  std::string text = Line("Removed context \"", name, "\".");
  const absl::Status status =
      UpdateContextFile(session.world(), [&](ContextFile& file) {
        if (name == kLocalContext) {
          return MakeError(ErrorCode::kValidationFailed,
                           "the context \"local\" cannot be removed");
        }
        const auto context = file.Find(name);
        if (!context.ok()) return context.status();
        if (!context->identity.empty()) {
          text +=
              Line("Its token stays valid until you run `jaco token revoke ",
                   context->identity, "` in that cluster.");
        }
        if (file.current == name) {
          file.current.clear();
          text += "Commands now use the Unix socket of this host.\n";
        }
        file.contexts.erase(name);
        return absl::OkStatus();
      });
  return status.ok() ? session.Say(text) : session.Fail(status);
}

absl::Status ClaimCluster(const std::string& cluster_id, Context& context) {
  if (context.cluster_id.empty()) context.cluster_id = cluster_id;
  if (context.cluster_id == cluster_id) return absl::OkStatus();
  return MakeError(
      ErrorCode::kConflict,
      absl::StrCat("it belongs to the cluster ", ShowBytes(cluster_id),
                   ", but the context \"", context.name, "\" is for ",
                   ShowBytes(context.cluster_id),
                   "; choose another name, or run `jaco context remove ",
                   context.name, "`"));
}

absl::Status FillContextOverSsh(CliSession& session,
                                const ContextOptions& options,
                                Context& context) {
  const auto hosts = CheckHosts(session, options.hosts, [&](ManagedHost& host) {
    const std::string id = MemberClusterId(host.facts);
    if (!id.empty()) return ClaimCluster(id, context);
    return MakeError(ErrorCode::kConflict,
                     "the host does not run a server of a cluster; `jaco "
                     "cluster init USER@HOST` creates one");
  });
  if (!hosts.ok()) return hosts.status();
  absl::Status read = FetchCaCert(hosts->front(), context);
  if (!read.ok()) return read;
  for (const ManagedHost& host : *hosts) {
    const auto health =
        AwaitHost(session, host, absl::ZeroDuration(),
                  [](const HostReport&) { return std::string(); });
    if (!health.ok()) return health.status();
    AddHostToContext(session, host, *health, context);
  }
  if (options.privileged) {
    // Rotating the old token would keep its permissions.
    if (!context.identity.empty()) {
      session.Tell(
          Line("The previous token stays valid until you run `jaco "
               "token revoke ",
               context.identity, "`."));
    }
    context.identity.clear();
    context.token.clear();
    context.privileged = true;
  }
  return FinishContext(session, hosts->front(), context);
}

absl::Status ReadContextCredentials(const CliWorld& world,
                                    const ContextOptions& options,
                                    Context& context) {
  const std::string ca_path =
      options.ca_cert.empty() ? world.ca_cert.value_or("") : options.ca_cert;
  if (ca_path.empty() || (options.token_file.empty() && !world.token)) {
    return MakeError(ErrorCode::kValidationFailed,
                     "--server needs --ca-cert and --token-file, or "
                     "JACO_CA_CERT and JACO_TOKEN");
  }
  auto token = options.token_file.empty()
                   ? *world.token
                   : ReadInput(options.token_file, kSecretBytesMax, world.in);
  if (token.ok()) token = CleanSecret(*token);
  if (!token.ok()) return token.status();
  auto certificate = ReadInput(ca_path, kSecretBytesMax, nullptr);
  if (certificate.ok()) certificate = ReadText(*certificate);
  if (!certificate.ok()) return certificate.status();
  context.identity.clear();
  context.privileged = false;
  context.token = *std::move(token);
  context.ca_cert = *std::move(certificate);
  return absl::OkStatus();
}

// Asks each server for its name, which also checks the credentials.
absl::Status FillContextFromFlags(const CliWorld& world,
                                  const ContextOptions& options,
                                  Context& context) {
  absl::Status read = ReadContextCredentials(world, options, context);
  if (!read.ok()) return read;
  Json cluster;
  for (const absl::string_view address : absl::StrSplit(
           options.servers, absl::ByAnyChar(", "), absl::SkipEmpty())) {
    Context only = context;
    only.servers = {{.address = std::string(address)}};
    const auto status = CallContext(world, only, {"GET", "/v1/cluster/status"});
    if (!status.ok()) return status.status();
    cluster = *status;
    absl::Status same = ClaimCluster(cluster["cluster_id"].Text(), context);
    if (!same.ok()) return WithAdvice(same, Line("The server is ", address));
    context.Server(cluster["node_name"].Text()).address = std::string(address);
  }
  if (cluster["cluster_id"].Text().empty()) {
    return MakeError(ErrorCode::kValidationFailed,
                     "--server names no member of a cluster");
  }
  UpdateContextServers(cluster, context);
  return SaveContext(world, context);
}

int AddContext(CliSession& session, const ContextOptions& options) {
  const bool uses_ssh = !options.hosts.empty();
  const std::string api_flags =
      options.servers + options.token_file + options.ca_cert;
  if (uses_ssh ? !api_flags.empty()
               : options.servers.empty() || options.privileged) {
    return session.Fail(MakeError(
        ErrorCode::kValidationFailed,
        "give either USER@HOST, optionally with --allow-privileged, or "
        "--server with --token-file and --ca-cert"));
  }
  const CliWorld& world = session.world();
  auto context = SavedOrNewContext(world, options.name);
  if (!context.ok()) return session.Fail(context.status());
  absl::Status status = uses_ssh
                            ? FillContextOverSsh(session, options, *context)
                            : FillContextFromFlags(world, options, *context);
  if (!status.ok()) return Fail(session, status);
  bool is_current = false;
  status = UpdateContextFile(world, [&](ContextFile& file) {
    if (file.current.empty()) file.current = options.name;
    is_current = file.current == options.name;
    return absl::OkStatus();
  });
  if (!status.ok()) return session.Fail(status);
  return session.Say(Line(
      "Saved context \"", options.name, "\" with ",
      Counted(static_cast<int64_t>(context->servers.size()), "server"),
      is_current ? ". It is the current context."
                 : ". `jaco context use " + options.name + "` selects it."));
}

}  // namespace

void AddContextCommands(CommandLine& line) {
  const auto options = std::make_shared<ContextOptions>();
  line.Group("context", "Remember clusters, and choose which one to use");
  line.Add("context list", "List the contexts", "context list", ListContexts)
      .Output()
      .ThisHost();
  line.Add("context use", "Make a context the current one", "context use prod",
           [options](CliSession& session) {
             return UseContext(session, options->name);
           })
      .Required("name", &options->name,
                "The context, or local for the Unix socket of this host")
      .ThisHost();
  line.Add("context show", "Show a context and its servers", "context show",
           [options](CliSession& session) {
             return ShowContext(session, options->name);
           })
      .Option("name", &options->name, "The context (default: the current one)")
      .Output()
      .ThisHost();
  line.Add("context add",
           "Log in to an existing cluster and save it as a context, or update "
           "a context",
           "context add prod admin@10.0.0.5",
           [options](CliSession& session) {
             return AddContext(session, *options);
           })
      .Required("name", &options->name, "Name of the context")
      .Option("hosts", &options->hosts,
              "Servers as USER@HOST, from which SSH fetches a token and the CA")
      .Flag("--allow-privileged", &options->privileged,
            "Issue a privileged token, which may also take backups")
      .Option("--server", &options->servers,
              "Instead of SSH: API addresses, separated by commas")
      .Option("--token-file", &options->token_file,
              "With --server: file with the token (or $JACO_TOKEN)")
      .Option("--ca-cert", &options->ca_cert,
              "With --server: the cluster's CA certificate (or $JACO_CA_CERT)")
      .ThisHost();
  line.Add("context remove", "Remove a context; its cluster keeps running",
           "context remove prod",
           [options](CliSession& session) {
             return RemoveContext(session, options->name);
           })
      .Required("name", &options->name, "The context")
      .ThisHost();
}

}  // namespace jaco::cmd
