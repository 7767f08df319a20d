// Implements the checks of doctor_host.h that read a stopped server's data.

#include <boost/asio/io_context.hpp>
#include <cstddef>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "jaco/app/config/server_options.h"
#include "jaco/app/state_resources.h"
#include "jaco/base/error.h"
#include "jaco/cmd/config/local_host.h"
#include "jaco/cmd/repair/doctor_host.h"
#include "jaco/env/posix/posix_entropy.h"
#include "jaco/env/posix/posix_file_system.h"
#include "jaco/net/pki/openssl_pki.h"
#include "jaco/net/tcp_listen.h"
#include "jaco/server/crypto/secrets.h"
#include "jaco/server/node/offline.h"
#include "jaco/server/node/peers_json.h"
#include "jaco/storage/atomic_file.h"

namespace jaco::cmd {
namespace {

using Severity = server::Problem::Severity;

void DiagnosePorts(const Config& config, Findings* findings) {
  std::vector<std::string> addresses = {config.listen_addr,
                                        config.cluster_addr};
  for (const ApiListener& listener : config.api_listeners) {
    addresses.push_back(listener.host_port);
  }
  for (const auto& listener : config.etcd.listeners) {
    if (!listener.host_port.empty()) addresses.push_back(listener.host_port);
  }
  const size_t before = findings->problems.size();
  boost::asio::io_context context;
  for (const std::string& address : addresses) {
    net::TcpAcceptor acceptor(context);
    const absl::Status status = net::Listen(address, acceptor).status();
    if (status.ok() || absl::IsPermissionDenied(status)) continue;
    findings->problems.push_back(
        {Severity::kBroken, "address",
         absl::StrCat("jacod will not start: ", status.message()),
         absl::IsFailedPrecondition(status)
             ? "find the process that uses the port with `ss -ltnp`; stop it, "
               "or configure another port"
             : "list this host's addresses with `ip address`; configure one of "
               "them, or 0.0.0.0"});
  }
  if (findings->problems.size() == before)
    findings->good.emplace_back("its ports are free");
}

void DiagnoseSecrets(const Config& config, env::FileSystem& files,
                     Findings* findings) {
  const auto options = ServerOptionsOf(config, 0, files, LocalHost());
  if (!options.ok()) return;  // DiagnoseConfiguredFiles reports this error.
  const auto secrets =
      server::LoadSecrets(files, config.data_dir, options->seal_key.get());
  if (!secrets.ok() || !secrets->has_value()) {
    return findings->problems.push_back(
        {Severity::kBroken, "secrets",
         secrets.ok() ? "node/secrets is missing from this member"
                      : std::string(secrets.status().message()),
         "provide its seal key; otherwise remove the node, wipe data_dir "
         "except for agent/, and join again"});
  }
  env::PosixEntropy entropy;
  const auto validity = net::OpenSslPki(&entropy).ValidityOf(
      (*secrets)->credentials.certificates);
  if (!validity.ok()) return;
  if (auto problem = server::CertificateProblem(
          config.node_name, validity->not_after, absl::Now())) {
    return findings->problems.push_back(*std::move(problem));
  }
  findings->good.push_back(
      absl::FormatTime("its certificate is valid until %Y-%m-%d",
                       validity->not_after, absl::UTCTimeZone()));
}

// Reports a member that has node/secrets but has lost `identity` or raft/; a
// member does not start unless it has all three. Returns true if a problem was
// reported.
bool DiagnoseMissingFiles(const Config& config, env::FileSystem& files,
                          Findings* findings) {
  const auto size_of = [&](const char* name) -> size_t {
    const auto text = storage::ReadWholeFile(files, config.data_dir + name);
    return text.ok() && text->has_value() ? (*text)->size() : 0;
  };
  const bool has_log = files.Exists(config.data_dir + "/raft").value_or(true);
  if (size_of("/node/secrets") == 0 || (has_log && size_of("/identity") > 0))
    return false;
  findings->problems.push_back(
      {Severity::kBroken, "damage",
       absl::StrCat(config.data_dir, " belongs to a member but is missing ",
                    has_log ? "identity" : "raft/"),
       "run `jaco node remove` for this server on another member, wipe "
       "data_dir except for agent/, and join again"});
  return true;
}

void DiagnosePeersFile(const Config& config, env::FileSystem& files,
                       Findings* findings) {
  const std::string path = config.data_dir + "/raft/peers.json";
  const auto text = storage::ReadWholeFile(files, path);
  if (!text.ok() || !text->has_value()) return;
  const auto members = net::DecodePeersJson(**text);
  if (members.ok()) {
    return findings->problems.push_back(
        {Severity::kWarning, "peers_file",
         path + " will replace the cluster membership at the next start",
         "delete it, unless the quorum is permanently lost"});
  }
  findings->problems.push_back(
      {Severity::kBroken, "peers_file",
       absl::StrCat(path, ": ", members.status().message()),
       "fix it as raft/peers.info describes, or delete it"});
}

std::vector<PeerEndpoint> DiagnoseData(const Config& config,
                                       env::FileSystem& files,
                                       Findings* findings) {
  const auto server =
      server::InspectOffline(files, config.data_dir, fsm::StateResources());
  std::vector<PeerEndpoint> peers;
  if (!server.ok() || !server->identity.has_value()) {
    const bool is_new = server.ok()
                            ? server->damage.empty()
                            : CodeOf(server.status()) == ErrorCode::kNotFound;
    if (is_new) {
      findings->good.push_back(config.data_dir + " has no cluster yet");
      for (const std::string& address : config.retry_join)
        peers.push_back({"a server in retry_join", address});
      return peers;
    }
  }
  for (const absl::Status& damage :
       server.ok() ? server->damage : std::vector{server.status()}) {
    findings->problems.push_back(
        {Severity::kBroken, "damage", std::string(damage.message()),
         "start jacod, which repairs what it can from other servers; if that "
         "fails, see the runbook on corrupt files"});
  }
  if (!server.ok() || !server->identity.has_value()) return peers;
  if (server->damage.empty())
    findings->good.emplace_back("its log and its snapshots can be read");
  DiagnoseSecrets(config, files, findings);
  for (const auto& [id, node] : server->state.nodes()) {
    if (id != server->identity->node_id.value())
      peers.push_back({node.name(), node.address()});
  }
  return peers;
}

}  // namespace

// A server that has run before has left a LOCK file. Holding that lock keeps
// the server from starting while its data is read.
std::vector<PeerEndpoint> DiagnoseStoppedServer(const Config& config,
                                                Findings* findings) {
  env::PosixFileSystem files;
  const std::string lock_path = config.data_dir + "/LOCK";
  const auto has_run = files.Exists(lock_path);
  absl::StatusOr<std::unique_ptr<env::FileLock>> lock = nullptr;
  if (!has_run.ok()) lock = has_run.status();
  if (has_run.value_or(false)) lock = files.Lock(lock_path);
  if (absl::IsFailedPrecondition(lock.status())) {
    findings->problems.push_back(
        {Severity::kBroken, "no_answer",
         absl::StrCat("a jacod has locked ", config.data_dir,
                      " but does not respond at ", config.unix_socket),
         "check `journalctl -u jacod`, then run `systemctl restart jacod`"});
    return {};
  }
  if (!lock.ok()) {
    findings->problems.push_back(
        {Severity::kBroken, "no_access",
         absl::StrCat("jacod does not respond, and its data cannot be read: ",
                      lock.status().message()),
         "`sudo jaco doctor`"});
    return {};
  }
  findings->problems.push_back({Severity::kBroken, "not_running",
                                "jacod is not running on this host",
                                "run `systemctl start jacod`; `journalctl -u "
                                "jacod` shows why it stopped"});
  DiagnosePorts(config, findings);
  DiagnosePeersFile(config, files, findings);
  if (DiagnoseMissingFiles(config, files, findings)) return {};
  return DiagnoseData(config, files, findings);
}

}  // namespace jaco::cmd
