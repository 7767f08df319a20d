#include "jaco/cmd/repair/restore_commands.h"

#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "jaco/app/config/config.h"
#include "jaco/base/error.h"
#include "jaco/cli/cli_session.h"
#include "jaco/cluster/http/cluster_json.h"
#include "jaco/cmd/config/local_host.h"
#include "jaco/cmd/repair/offline_restore.h"
#include "jaco/cmd/repair/unit_environment.h"
#include "jaco/ops/backup/backup_api.h"
#include "jaco/ops/backup/backup_format.h"
#include "jaco/ops/backup/backup_json.h"
#include "jaco/ops/cli/archive_file.h"

namespace jaco::cmd {
namespace {

struct RestoreCommandOptions {
  std::string file;
  PassphraseOptions seal;
  RestoreOptions restore;
};

std::string FormatRestored(const server::RestoreResponse& response) {
  if (!response.operator_token.empty()) {
    return absl::StrCat(
        "Cluster restored.\n  cluster_id:     ", response.cluster_id,
        "\n  operator_token: ", response.operator_token,
        "\n\n"
        "The file has only the key-value store, so this is a new cluster. Save "
        "the\n"
        "operator token now. This server is the only member: wipe the other "
        "servers,\n"
        "except for data_dir/agent, and join them again.\n");
  }
  return absl::StrCat("Cluster restored.\n  cluster_id:   ",
                      response.cluster_id, "\n  taken_at:     ",
                      absl::FormatTime(absl::RFC3339_sec, response.taken_at,
                                       absl::UTCTimeZone()),
                      "\n  backup_index: ", response.backup_index,
                      "\n  raft_index:   ", response.index,
                      "\n\n"
                      "The operator tokens are those of the backup. This "
                      "server is the only member:\n"
                      "wipe the other servers, except for data_dir/agent, and "
                      "join them again.\n");
}

// Checks that the running jacod is the one whose configuration --config names.
absl::Status CheckSocket(const RestoreOptions& options,
                         const CliSession& session) {
  if (options.config.empty()) return absl::OkStatus();
  ConfigFlags flags;
  flags.config = options.config;
  const auto config =
      LoadConfig(flags, session.world().environment, LocalHost());
  if (!config.ok()) return config.status();
  if (config->unix_socket == session.client().name()) return absl::OkStatus();
  return MakeError(
      ErrorCode::kConflict,
      absl::StrCat("a jacod is running at ", session.client().name(), ", but ",
                   options.config, " says ", config->unix_socket,
                   ": omit --config, or select its server with --socket ",
                   config->unix_socket));
}

int RestoreHere(const RestoreOptions& options, CliSession& session,
                ArchiveInput& archive) {
  std::string data_dir;
  const auto restored = RestoreOffline(
      options,
      WithUnitVariables(session.world().environment, !options.config.empty()),
      [&archive] { return archive.Next(); }, &data_dir);
  if (!restored.ok()) return session.Fail(restored.status());
  return session.Say(
      absl::StrCat(FormatRestored(*restored),
                   "Restored without a running jacod: the cluster is in ",
                   data_dir, ". Start jacod here.\n"));
}

// Uploads an archive to a server in large chunks, one per request.
class Upload {
 public:
  // `session` and `archive` must outlive this object.
  Upload(CliSession* session, ArchiveInput* archive)
      : session_(session), archive_(archive) {}

  int Run() {
    absl::StatusOr<std::string> next = archive_->Next();
    while (next.ok()) {
      std::string bytes = *std::move(next);
      next = archive_->Next();
      if (next.ok() && !next->empty()) {
        const auto sent = Send(bytes, /*more=*/true);
        if (sent.error) return session_->Fail(*sent.error);
        continue;
      }
      if (!next.ok()) break;
      const auto outcome = Send(bytes, /*more=*/false);
      if (outcome.error) return session_->Fail(*outcome.error);
      const auto restored = net::DecodeRestoreResponse(outcome.body);
      if (!restored.ok()) return session_->Fail(restored.status());
      return session_->Say(FormatRestored(*restored));
    }
    // Finish the upload so that the server discards the partial archive.
    if (sent_ > 0) Send("", /*more=*/false);
    return session_->Fail(next.status());
  }

 private:
  CliSession::Outcome Send(const std::string& bytes, bool more) {
    std::string target = "/v1/cluster/restore";
    if (more || sent_ > 0) {
      absl::StrAppend(&target, "?offset=", sent_, more ? "&more" : "");
    }
    sent_ += bytes.size();
    // The server converts an etcd snapshot before it responds to the last
    // request.
    const bool is_slow = !more && archive_->is_etcd_snapshot();
    return session_->Call(
        {"POST", target, bytes, is_slow ? absl::Hours(1) : kArchiveTimeout});
  }

  CliSession* const session_;
  ArchiveInput* const archive_;
  uint64_t sent_ = 0;
};

int Restore(CliSession& session, const RestoreCommandOptions& command) {
  const RestoreOptions& options = command.restore;
  if (!session.client().region().empty()) {
    return session.Fail(MakeError(
        ErrorCode::kValidationFailed,
        "run `restore` on the server itself; --region is not supported"));
  }
  if (!session.client().remote_address().empty()) {
    return session.Fail(MakeError(
        ErrorCode::kValidationFailed,
        "run `restore` on the server itself; --server is not supported"));
  }
  // Check the archive before sending it to a server.
  const auto archive =
      ArchiveInput::OpenAny(command.file, command.seal, session.world());
  if (!archive.ok()) return session.Fail(archive.status());
  if ((*archive)->content().keys_only) {
    session.Tell(
        "Warning: the file has no users or roles, so authentication of etcd "
        "clients will be off.\n");
  }
  if (!options.data_dir.empty()) {
    return RestoreHere(options, session, **archive);
  }
  const auto status = session.Call({"GET", "/v1/cluster/status", ""});
  if (status.error && status.unreachable) {
    return RestoreHere(options, session, **archive);
  }
  if (status.error) return session.Fail(*status.error);
  const absl::Status meant = CheckSocket(options, session);
  if (!meant.ok()) return session.Fail(meant);
  const auto server = net::DecodeStatusResponse(status.body);
  if (!server.ok()) return session.Fail(server.status());
  if (!options.name.empty() && server->node_name != options.name) {
    return session.Fail(NameMismatch(options.name, server->node_name));
  }
  return Upload(&session, archive->get()).Run();
}

}  // namespace

void AddRestoreCommands(CommandLine& line) {
  const auto restore = std::make_shared<RestoreCommandOptions>();
  Command read = line.Add(
      "restore",
      "Restore a lost cluster from a backup, with this new server as its first "
      "member",
      "restore demo.backup --passphrase-file passphrase",
      [restore](CliSession& session) { return Restore(session, *restore); });
  read.Required("file,-i,--input", &restore->file,
                "Backup file, or the file of `etcdctl snapshot save`")
      .Option("--name", &restore->restore.name,
              "Check that this is the server's node_name")
      .Option("--data-dir", &restore->restore.data_dir,
              "Data directory to restore into when jacod is not running")
      .Option(
          "--config", &restore->restore.config,
          "Configuration file to use when jacod is not running ($JACO_CONFIG)")
      .ThisHost();
  AddPassphraseFlags(read, &restore->seal);
}

}  // namespace jaco::cmd
