#include "jaco/ops/cli/snapshot_commands.h"

#include <boost/json.hpp>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "jaco/cli/cli_output.h"
#include "jaco/cli/cli_session.h"
#include "jaco/cli/io/output_file.h"
#include "jaco/kv/cli/kv_client.h"
#include "jaco/kv/etcd_snapshot/history.h"
#include "jaco/ops/backup/archive_meta.h"
#include "jaco/ops/backup/backup_format.h"
#include "jaco/ops/cli/archive_file.h"
#include "jaco/ops/cli/archive_kv_client.h"
#include "jaco/ops/cli/command_copy.h"
#include "jaco/ops/cli/history_kv_client.h"

namespace jaco::cmd {
namespace {

struct SnapshotCommandOptions {
  std::string file;
  PassphraseOptions seal;
  bool stale = false;
};

int Save(CliSession& session, std::string path, bool stale) {
  if (path.empty()) {
    path = absl::StrCat(
        "jaco-state-",
        absl::FormatTime("%Y%m%d-%H%M%S", absl::Now(), absl::UTCTimeZone()),
        ".snap");
  }
  const auto file = OutputFile::Find(path, session.world().out);
  if (!file.ok()) return session.Fail(file.status());
  uint64_t size = 0;
  const int code = FetchArchive(
      session, absl::StrCat("/v1/operator/snapshot", stale ? "?stale" : ""),
      *file,
      /*sealer=*/nullptr, &size);
  if (code != 0) return code;
  const std::string text = absl::StrCat("State file written to ", path, "\n");
  return file->kind() == OutputFile::Kind::kStandardOutput ? session.Tell(text)
                                                           : session.Say(text);
}

// Restores the keys as ordinary writes, so that clients watching the running
// cluster see the changes.
absl::Status RestoreKeys(CliSession& session, KvClient* from) {
  SessionKvClient ours(&session);
  KeyCopy copy(from, &ours,
               [](const KeyCopy::Progress&) { return absl::OkStatus(); });
  copy.ReplaceAll();
  return copy.Run(/*prefix=*/"", CopyPosition());
}

CliSession::Outcome UploadState(CliSession& session,
                                const std::string& archive) {
  const size_t step = UploadChunkBytes(archive);
  for (size_t offset = 0;; offset += step) {
    const bool more = offset + step < archive.size();
    std::string target = "/v1/operator/snapshot";
    if (more || offset > 0) {
      absl::StrAppend(&target, "?offset=", offset, more ? "&more" : "");
    }
    auto outcome = session.CallLeader(
        {"PUT", target, archive.substr(offset, step), kArchiveTimeout});
    if (outcome.error || !more) return outcome;
  }
}

// Restores the file of `etcdctl snapshot save`, which has no cluster state.
int RestoreOnlyKeys(CliSession& session, KvClient* keys) {
  const absl::Status status = RestoreKeys(session, keys);
  if (!status.ok()) {
    session.Tell("Not all keys were restored: repeat the command\n");
    return Fail(session, status);
  }
  session.Tell(
      "Only keys were restored. Users, roles and all other state are "
      "unchanged.\n");
  return session.Say("Snapshot Restored\n");
}

int RestoreEtcdKeys(CliSession& session, ArchiveInput& archive) {
  auto snapshot = archive.ReadEtcdSnapshot(session.world());
  if (!snapshot.ok()) return session.Fail(snapshot.status());
  HistoryKvClient keys;
  const absl::Status loaded = keys.Load(**snapshot, session.world());
  return loaded.ok() ? RestoreOnlyKeys(session, &keys) : session.Fail(loaded);
}

int RestoreSnapshotFile(CliSession& session,
                        const SnapshotCommandOptions& options) {
  const auto archive =
      ArchiveInput::OpenAny(options.file, options.seal, session.world());
  if (!archive.ok()) return session.Fail(archive.status());
  if ((*archive)->is_etcd_snapshot()) {
    return RestoreEtcdKeys(session, **archive);
  }
  std::unique_ptr<ArchiveKvClient> keys;
  if ((*archive)->has_keys()) {
    // Verify the whole file before changing anything.
    auto file =
        ArchiveKvClient::Open(options.file, options.seal, session.world());
    if (!file.ok()) return session.Fail(file.status());
    keys = *std::move(file);
    if ((*archive)->content().keys_only) {
      return RestoreOnlyKeys(session, keys.get());
    }
  }
  const auto outcome = UploadState(session, (*archive)->head());
  if (outcome.error) return session.Fail(*outcome.error);
  const absl::Status status =
      keys == nullptr ? absl::OkStatus() : RestoreKeys(session, keys.get());
  if (status.ok()) return session.Say("Snapshot Restored\n");
  session.Tell(
      "The state was restored, but not all keys: repeat the command\n");
  return Fail(session, status);
}

std::string FormatMeta(const net::ArchiveMeta& meta, absl::string_view kind,
                       bool has_keys) {
  return absl::StrCat(
      "ID       ", net::ArchiveIdOf(meta), "\nSize     ", meta.size,
      "\nIndex    ", meta.index, "\nTerm     ", meta.term,
      "\nVersion  1\nCreated  ",
      absl::FormatTime(absl::RFC3339_sec, meta.taken_at, absl::UTCTimeZone()),
      "\nCluster  ", absl::CHexEscape(meta.cluster_id), " (",
      absl::CHexEscape(meta.cluster_name), ")\nNode     ",
      absl::CHexEscape(meta.node_name), "\nKind     ", kind,
      has_keys ? "\nKeys     yes\n" : "\n");
}

// A file that jaco saved also has the fields of any other snapshot.
int InspectEtcdSnapshot(CliSession& session, ArchiveInput& archive) {
  const auto snapshot = archive.ReadEtcdSnapshot(session.world());
  if (!snapshot.ok()) return session.Fail(snapshot.status());
  const kv::HistorySummary& summary = (*snapshot)->summary();
  const auto meta = net::DecodeArchiveMeta((*snapshot)->description());
  if (session.output() == "table") {
    return session.Say(
        absl::StrCat(meta.ok() ? FormatMeta(*meta, "keys", /*has_keys=*/true)
                               : "Kind     keys\nKeys     yes\n",
                     "Format   etcd\nRevision ", summary.revision,
                     "\nLeases   ", summary.leases.size(), "\n"));
  }
  auto json =
      boost::json::parse(meta.ok() ? net::EncodeArchiveMeta(*meta) : "{}");
  json.as_object().insert({{"kind", "keys"},
                           {"keys", true},
                           {"format", "etcd"},
                           {"revision", summary.revision},
                           {"leases", summary.leases.size()}});
  return session.PrintBody(boost::json::serialize(json));
}

// Reads only the file and contacts no server.
int Inspect(CliSession& session, const SnapshotCommandOptions& options) {
  const auto archive =
      ArchiveInput::OpenAny(options.file, options.seal, session.world());
  if (!archive.ok()) return session.Fail(archive.status());
  if ((*archive)->is_etcd_snapshot()) {
    return InspectEtcdSnapshot(session, **archive);
  }
  const absl::Status sound = (*archive)->Verify();
  if (!sound.ok()) return session.Fail(sound);
  const server::BackupContent& content = (*archive)->content();
  const absl::string_view kind = content.keys_only             ? "keys"
                                 : content.keyring.has_value() ? "backup"
                                                               : "snapshot";
  if (session.output() == "table") {
    return session.Say(FormatMeta(content.meta, kind, (*archive)->has_keys()));
  }
  auto meta = boost::json::parse(net::EncodeArchiveMeta(content.meta));
  meta.as_object()["kind"] = boost::json::string_view(kind.data(), kind.size());
  if ((*archive)->has_keys()) meta.as_object()["keys"] = true;
  return session.PrintBody(boost::json::serialize(meta));
}

}  // namespace

void AddSnapshotCommands(CommandLine& line) {
  const auto options = std::make_shared<SnapshotCommandOptions>();
  line.Group("operator", "Manage Raft, autopilot and snapshots");
  line.Group("operator snapshot",
             "Save and restore snapshots of a running cluster");
  line.Add("operator snapshot save",
           "Save a snapshot of the replicated state to a file",
           "operator snapshot save demo.snap",
           [options](CliSession& session) {
             return Save(session, options->file, options->stale);
           })
      .Option(
          "file", &options->file,
          "Output file (default: jaco-state-TIME.snap); - is standard output")
      .Flag("--stale", &options->stale,
            "Save this server's data even without a leader, or if it differs "
            "from that of other members");
  Command restore = line.Add(
      "operator snapshot restore",
      "Replace the cluster's state with a saved snapshot",
      "operator snapshot restore demo.snap", [options](CliSession& session) {
        return RestoreSnapshotFile(session, *options);
      });
  restore.Required("file", &options->file, "Snapshot file of jaco or etcd");
  AddPassphraseFlags(restore, &options->seal);
  Command inspect = line.Add(
      "operator snapshot inspect",
      "Verify a snapshot or backup and show its metadata",
      "operator snapshot inspect demo.snap",
      [options](CliSession& session) { return Inspect(session, *options); });
  inspect.Required("file", &options->file, "Snapshot or backup file")
      .Output()
      .ThisHost();
  AddPassphraseFlags(inspect, &options->seal);
}

}  // namespace jaco::cmd
