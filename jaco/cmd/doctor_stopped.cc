// The part of doctor_host.h that reads a server's data.

#include <boost/asio/io_context.hpp>
#include <cstddef>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "jaco/base/error.h"
#include "jaco/cmd/doctor_host.h"
#include "jaco/cmd/server_options.h"
#include "jaco/env/posix/posix_entropy.h"
#include "jaco/env/posix/posix_file_system.h"
#include "jaco/net/pki/openssl_pki.h"
#include "jaco/net/sansio/peers_json.h"
#include "jaco/net/tcp_listen.h"
#include "jaco/server/lifecycle/offline.h"
#include "jaco/server/security/secrets.h"
#include "jaco/storage/atomic_file.h"

namespace jaco::cmd {
namespace {

using Severity = server::Problem::Severity;

void LookAtPorts(const Config& config, Findings* findings) {
  std::vector<std::string> addresses = {config.listen_addr,
                                        config.cluster_addr};
  for (const auto* listeners :
       {&config.api_listeners, &config.etcd.listeners}) {
    for (const ApiListener& listener : *listeners)
      addresses.push_back(listener.host_port);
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
             ? "`ss -ltnp` shows who has the port; end that, or set another"
             : "`ip address` shows those of this host; set one of them, or "
               "0.0.0.0"});
  }
  if (findings->problems.size() == before)
    findings->good.emplace_back("its ports are free");
}

void LookAtSecrets(const Config& config, env::FileSystem& files,
                   Findings* findings) {
  const auto options = ServerOptionsOf(config, 0, files);
  if (!options.ok()) return;  // LookAtNamedFiles has said so.
  const auto secrets =
      server::LoadSecrets(files, config.data_dir, options->seal_key.get());
  if (!secrets.ok() || !secrets->has_value()) {
    return findings->problems.push_back(
        {Severity::kBroken, "secrets",
         secrets.ok() ? "the member has lost node/secrets"
                      : std::string(secrets.status().message()),
         "give it its seal key; else remove the node, move data_dir away, and "
         "let it join anew"});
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
      absl::FormatTime("its certificate is good until %Y-%m-%d",
                       validity->not_after, absl::UTCTimeZone()));
}

// A member has all three, and does not start with a part of them.
bool LookAtLosses(const Config& config, env::FileSystem& files,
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
       absl::StrCat(config.data_dir, " is a member's, and has lost ",
                    has_log ? "identity" : "raft/"),
       "`jaco node remove` it on a member, move data_dir away, and let it join "
       "anew"});
  return true;
}

void LookAtPeersFile(const Config& config, env::FileSystem& files,
                     Findings* findings) {
  const std::string path = config.data_dir + "/raft/peers.json";
  const auto text = storage::ReadWholeFile(files, path);
  if (!text.ok() || !text->has_value()) return;
  const auto members = net::DecodePeersJson(**text);
  if (members.ok()) {
    return findings->problems.push_back(
        {Severity::kWarning, "peers_file",
         path + " replaces the members at the next start",
         "delete it, unless the quorum is lost for good"});
  }
  findings->problems.push_back(
      {Severity::kBroken, "peers_file",
       absl::StrCat(path, ": ", members.status().message()),
       "mend it as raft/peers.info says, or delete it"});
}

std::vector<PeerPlace> LookAtData(const Config& config, env::FileSystem& files,
                                  Findings* findings) {
  const auto server = server::InspectOffline(files, config.data_dir);
  std::vector<PeerPlace> peers;
  if (!server.ok() || !server->identity.has_value()) {
    const bool is_new = server.ok()
                            ? server->damage.empty()
                            : CodeOf(server.status()) == ErrorCode::kNotFound;
    if (is_new) {
      findings->good.push_back(config.data_dir + " has no cluster yet");
      for (const std::string& address : config.retry_join)
        peers.push_back({"a server of retry_join", address});
      return peers;
    }
  }
  for (const absl::Status& damage :
       server.ok() ? server->damage : std::vector{server.status()}) {
    findings->problems.push_back({Severity::kBroken, "damage",
                                  std::string(damage.message()),
                                  "start it: it repairs what others have; else "
                                  "see the runbook on a damaged file"});
  }
  if (!server.ok() || !server->identity.has_value()) return peers;
  if (server->damage.empty())
    findings->good.emplace_back("its log and its snapshots can be read");
  LookAtSecrets(config, files, findings);
  for (const auto& [id, node] : server->state.nodes()) {
    if (id != server->identity->node_id.value())
      peers.push_back({node.name(), node.address()});
  }
  return peers;
}

}  // namespace

// A server that has ever run has left its LOCK, and none starts while we read.
std::vector<PeerPlace> LookAtStoppedServer(const Config& config,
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
         absl::StrCat("a jacod has ", config.data_dir,
                      ", and does not answer at ", config.unix_socket),
         "`journalctl -u jacod` shows what it does; `systemctl restart "
         "jacod`"});
    return {};
  }
  if (!lock.ok()) {
    findings->problems.push_back(
        {Severity::kBroken, "no_access",
         absl::StrCat("jacod does not answer, and its data cannot be read: ",
                      lock.status().message()),
         "`sudo jaco doctor`"});
    return {};
  }
  findings->problems.push_back(
      {Severity::kBroken, "not_running", "jacod does not run on this host",
       "`systemctl start jacod`; `journalctl -u jacod` says why it ended"});
  LookAtPorts(config, findings);
  LookAtPeersFile(config, files, findings);
  if (LookAtLosses(config, files, findings)) return {};
  return LookAtData(config, files, findings);
}

}  // namespace jaco::cmd
