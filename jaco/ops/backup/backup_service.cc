#include "jaco/ops/backup/backup_service.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"
#include "jaco/base/error.h"
#include "jaco/base/rare.h"
#include "jaco/fsm/validate.h"
#include "jaco/kv/etcd_snapshot/bolt_reader.h"
#include "jaco/kv/service/kv_applier.h"
#include "jaco/ops/backup/backup_api.h"
#include "jaco/server/crypto/archive.h"
#include "jaco/server/crypto/parted_archive.h"
#include "jaco/server/crypto/token.h"

namespace jaco::server {
namespace {

absl::Status NotPrivileged() {
  return MakeError(ErrorCode::kPermissionDenied,
                   "a privileged token (`jaco token issue --allow-privileged`) "
                   "or the unix socket is required");
}

absl::Status Busy() {
  return MakeError(ErrorCode::kRateLimited,
                   "another backup, snapshot or restore is in progress on this "
                   "server; retry when it has finished");
}

absl::Status LacksState() {
  return MakeError(ErrorCode::kValidationFailed,
                   "this file contains only keys: use `jaco kv import` to load "
                   "them into a cluster");
}

bool IsWhole(const RestoreRequest& request) {
  return request.offset == 0 && !request.more;
}

bool HasKeys(absl::string_view file) {
  return IsPartedArchive(file) || kv::bolt::HasMagic(file);
}

// The node's own word for itself in the cluster that it brings back.
fsm::Node OurNode(const Node& server, raft::NodeId self) {
  const NodeOptions& options = server.options();
  fsm::Node node;
  node.set_id(self.value());
  node.set_name(options.node_name);
  node.set_address(server.address());
  node.set_status(fsm::NODE_STATUS_READY);
  node.set_version(options.version);
  node.set_feature_level(options.feature_level);
  return node;
}

}  // namespace

template <typename Response>
Reply<Response> BackupService::Occupy(Reply<Response> reply) {
  busy_ = true;
  return [this,
          reply = std::move(reply)](absl::StatusOr<Response> response) mutable {
    busy_ = false;
    reply(std::move(response));
  };
}

// ---- Out.

void BackupService::Backup(const Caller& caller, Reply<ArchiveResponse> reply) {
  TakeArchive(caller, fsm::ARCHIVE_KIND_BACKUP, /*stale=*/false,
              std::move(reply));
}

void BackupService::SaveSnapshot(const Caller& caller, bool stale,
                                 Reply<ArchiveResponse> reply) {
  if (!stale) {
    return TakeArchive(caller, fsm::ARCHIVE_KIND_SNAPSHOT, /*stale=*/false,
                       std::move(reply));
  }
  node_->ReadSoon(
      [this, caller, reply = std::move(reply)](absl::Status read) mutable {
        if (read.ok() || !node_->MayDoWithout(read)) {
          return TakeArchive(caller, fsm::ARCHIVE_KIND_SNAPSHOT, /*stale=*/true,
                             std::move(reply));
        }
        TakeStaleSnapshot(caller, std::move(read), std::move(reply));
      });
}

// There is nobody to write the audit log: this server's own log has to do.
void BackupService::TakeStaleSnapshot(const Caller& caller, absl::Status read,
                                      Reply<ArchiveResponse> reply) {
  if (!caller.privileged) return reply(NotPrivileged());
  if (busy_) return reply(Busy());
  // The applied state may be much older than what was acknowledged here.
  const fsm::ClusterState& state = node_->StateAfter(read);
  // A key store that no applied entry has opened gives no copy.
  const bool lacks_keys = state.keys_since().value() != 0 &&
                          node_->state().keys_since().value() == 0;
  if (!state.cluster().has_value() || lacks_keys) return reply(std::move(read));
  node_->env().logger->Write(
      LogLevel::kWarning, "backup",
      absl::StrCat(caller.identity, " takes a snapshot without a leader, at ",
                   "index ", state.applied().value()));
  JACO_RARE("backup: a snapshot is taken without a leader");
  Pack(fsm::ARCHIVE_KIND_SNAPSHOT, state, Occupy(std::move(reply)));
}

// First the trace in the audit log, then what it is of. The read after it waits
// until this server has applied all that was committed when the call came.
void BackupService::TakeArchive(const Caller& caller, fsm::ArchiveKind kind,
                                bool stale, Reply<ArchiveResponse> reply) {
  if (!caller.privileged) {
    return node_->Refuse(NotPrivileged(), std::move(reply));
  }
  if (busy_) return node_->Refuse(Busy(), std::move(reply));
  if (absl::Status agreed = check_integrity_(); !agreed.ok() && !stale) {
    return node_->Refuse(std::move(agreed), std::move(reply));
  }
  fsm::Command command;
  command.mutable_archive_take()->set_kind(kind);
  node_->Propose(
      caller, std::move(command),
      [this, kind, reply = Occupy(std::move(reply))](
          const absl::StatusOr<std::string>& noted, raft::LogIndex) mutable {
        if (!noted.ok()) return reply(noted.status());
        node_->Read(
            [this, kind, reply = std::move(reply)](absl::Status read) mutable {
              if (!read.ok()) return reply(std::move(read));
              Pack(kind, node_->state(), std::move(reply));
            });
      });
}

net::ArchiveMeta BackupService::MetaOf(const fsm::ClusterState& state) const {
  const fsm::Cluster& cluster = *state.cluster();
  return {.index = state.applied().value(),
          .term = node_->raft()->term().value(),
          .cluster_id = cluster.id(),
          .cluster_name = cluster.name(),
          .node_name = node_->name(),
          .jaco_version = node_->options().version,
          .taken_at = node_->env().clock->WallNow()};
}

void BackupService::Pack(fsm::ArchiveKind kind, const fsm::ClusterState& state,
                         Reply<ArchiveResponse> reply) {
  BackupContent content;
  content.meta = MetaOf(state);
  if (kind == fsm::ARCHIVE_KIND_BACKUP) {
    const Keyring* keyring = certificates_->keyring();
    content.keyring = keyring == nullptr ? "" : keyring->Encode();
  }
  auto response = std::make_shared<ArchiveResponse>();
  node_->env().disk->Submit(
      env::Lane::kSnapshot,
      [response, content = std::move(content),
       rows = state.TakeSnapshot()](env::FileSystem&) mutable {
        content.state = rows();
        auto archive = EncodeBackup(std::move(content));
        if (!archive.ok()) return archive.status();
        response->archive = *std::move(archive);
        response->sha256 = Sha256Of(response->archive);
        return absl::OkStatus();
      },
      [this, response, has_keys = state.keys_since().value() != 0,
       reply = std::move(reply)](absl::Status status) mutable {
        if (!status.ok()) return reply(std::move(status));
        if (has_keys) {
          return AddKeys(std::move(response->archive), std::move(reply));
        }
        reply(std::move(*response));
      });
}

// They may be of later entries than the state: nothing in one is about the
// other.
void BackupService::AddKeys(std::string head, Reply<ArchiveResponse> reply) {
  keys_->Archive(std::move(head),
                 [reply = std::move(reply)](
                     absl::StatusOr<std::shared_ptr<ByteSource>> all) mutable {
                   if (!all.ok()) return reply(all.status());
                   reply(ArchiveResponse{.parts = *std::move(all)});
                 });
}

void BackupService::Decode(std::string archive, Look look, Decoded done) {
  auto content = std::make_shared<BackupContent>();
  node_->env().disk->Submit(
      env::Lane::kSnapshot,
      [content, archive = std::move(archive),
       look = std::move(look)](env::FileSystem&) mutable {
        auto decoded = DecodeBackup(archive);
        if (!decoded.ok()) return decoded.status();
        *content = *std::move(decoded);
        return look(*content);
      },
      [content, done = std::move(done)](absl::Status status) mutable {
        if (!status.ok()) return done(std::move(status));
        done(std::move(*content));
      });
}

// ---- A cluster from nothing.

struct BackupService::Restoring {
  std::unique_ptr<fsm::ClusterState> state;
  raft::NodeId self;
  RestoredCluster cluster;
  std::optional<Secrets> secrets;
  std::shared_ptr<KvRestorer> keys;  // nullptr: it has none
  absl::Time time;
  RestoreResponse response;
  Reply<RestoreResponse> reply;
};

absl::Status BackupService::CheckMayRestore(const Caller& caller) const {
  if (!caller.privileged) return NotPrivileged();
  if (node_->lifecycle() != Lifecycle::kUninitialized) {
    return MakeError(ErrorCode::kClusterAlreadyInitialized,
                     "this server is already a member of a cluster or is "
                     "joining one; restore a backup on a new server");
  }
  if (busy_) return Busy();
  absl::Status status = bootstrap_->CheckMayInit();
  if (!status.ok()) return status;
  const NodeOptions& options = node_->options();
  status = fsm::ValidateName("node name", options.node_name);
  return status.ok() ? fsm::ValidateAddress(node_->address()) : status;
}

void BackupService::Restore(const Caller& caller, RestoreRequest request,
                            Reply<RestoreResponse> reply) {
  absl::Status may = CheckMayRestore(caller);
  if (!may.ok()) return node_->Refuse(std::move(may), std::move(reply));
  reply = Occupy(std::move(reply));
  if (IsWhole(request) && !HasKeys(request.archive)) {
    return RestoreFrom(std::move(request.archive), nullptr, std::move(reply));
  }
  backup_upload_.Add(
      std::move(request), keys_->NewRestorer(),
      [this, reply = std::move(reply)](const auto& added) mutable {
        if (!added.ok()) return reply(added.status());
        ArchiveUpload& upload = **added;
        if (!upload.is_complete) {
          return reply(RestoreResponse{.received = upload.received});
        }
        if (upload.etcd_snapshot != nullptr) {
          return RestoreEtcdSnapshot(*added, std::move(reply));
        }
        RestoreFrom(std::move(upload.head), upload.keys, std::move(reply));
      });
}

void BackupService::RestoreFrom(std::string archive,
                                std::shared_ptr<KvRestorer> keys,
                                Reply<RestoreResponse> reply) {
  auto restoring = std::make_shared<Restoring>();
  restoring->keys = keys;
  restoring->reply = [this, keys = std::move(keys), reply = std::move(reply)](
                         absl::StatusOr<RestoreResponse> response) mutable {
    if (response.ok()) return reply(std::move(response));
    DiscardRestoredKeys(
        *node_, std::move(keys),
        [response = std::move(response), reply = std::move(reply)]() mutable {
          reply(std::move(response));
        });
  };
  restoring->state =
      std::make_unique<fsm::ClusterState>(node_->state().MakeEmpty());
  Decode(
      std::move(archive),
      [restoring](BackupContent& content) {
        if (content.keys_only) {
          return restoring->keys == nullptr ? LacksState() : absl::OkStatus();
        }
        return restoring->state->RestoreSnapshot(content.state);
      },
      [this, restoring](absl::StatusOr<BackupContent> content) {
        absl::Status status = content.status();
        if (status.ok() && content->keys_only) {
          JACO_RARE("backup: an archive with only keys is restored");
          return RestoreKeysOnly(content->meta, restoring->keys,
                                 std::move(restoring->reply));
        }
        if (status.ok()) {
          status = PrepareRestore(*std::move(content), restoring.get());
        }
        if (!status.ok()) return restoring->reply(std::move(status));
        node_->env().disk->Submit(
            env::Lane::kSnapshot,
            [restoring](env::FileSystem& fs) {
              return EncodeRestored(fs, *restoring);
            },
            [this, restoring](absl::Status encoded) {
              FoundRestored(restoring, std::move(encoded));
            });
      });
}

// The keys are in their place before anything makes this server a member.
absl::Status BackupService::EncodeRestored(env::FileSystem& fs,
                                           Restoring& restoring) {
  restoring.cluster.snapshot.state = restoring.state->TakeSnapshot()();
  restoring.state.reset();
  if (restoring.keys == nullptr) return absl::OkStatus();
  const raft::EntryId begin = restoring.cluster.snapshot.last;
  return restoring.keys->Adopt(
      fs, {.entry = begin,
           .history = HistoryOf(restoring.response.cluster_id, begin.index),
           .time = restoring.time});
}

// Makes all that is to be written but the state's bytes; nothing is written
// yet.
absl::Status BackupService::PrepareRestore(BackupContent content,
                                           Restoring* restoring) {
  if (!content.keyring) {
    return MakeError(ErrorCode::kValidationFailed,
                     "this file is a snapshot, which lacks the cluster's "
                     "private keys; restore a cluster from a backup");
  }
  fsm::ClusterState& state = *restoring->state;
  const net::ArchiveMeta& meta = content.meta;
  // What people see must be what they get.
  constexpr uint64_t kSane = uint64_t{1} << 60;
  if (!state.cluster().has_value() ||
      meta.cluster_id != state.cluster()->id() ||
      meta.index != state.applied().value() || meta.index > kSane ||
      meta.term > kSane) {
    return MakeError(ErrorCode::kDataLoss,
                     "meta.json and state.bin belong to different backups");
  }
  const env::Environment& env = node_->env();
  // Never one of before: servers of the old cluster, which may still run, know
  // nobody of the new.
  restoring->self = raft::NodeId(NewNodeId(*env.entropy));
  while (state.nodes().contains(restoring->self.value()) ||
         state.removed().contains(restoring->self.value())) {
    restoring->self = raft::NodeId(NewNodeId(*env.entropy));
  }
  fsm::Node node = OurNode(*node_, restoring->self);
  if (!state.cluster()->authorities().empty() && env.pki != nullptr) {
    auto keyring = Keyring::Decode(*content.keyring);
    if (!keyring.ok()) return keyring.status();
    auto secrets = certificates_->CreateFor(
        *state.cluster(), *std::move(keyring), restoring->self);
    if (!secrets.ok()) return secrets.status();
    node.set_certificate_fingerprint(
        env.pki->Fingerprint(secrets->credentials.certificates).value_or(""));
    restoring->cluster.secrets = certificates_->Encode(*secrets);
    restoring->secrets = *std::move(secrets);
  }
  const raft::LogIndex index(meta.index + kRestoredIndexes);
  restoring->time = env.clock->WallNow();
  absl::Status status =
      state.BeginAnew(index, node, absl::ToUnixMillis(restoring->time),
                      /*has_keys=*/restoring->keys != nullptr);
  if (!status.ok()) return status;
  storage::Snapshot& snapshot = restoring->cluster.snapshot;
  snapshot.last = {raft::Term(meta.term + kRestoredTerms), index};
  snapshot.configuration.voters = {restoring->self};
  snapshot.configuration.addresses = {{restoring->self, node_->address()}};
  restoring->response = {.cluster_id = state.cluster()->id(),
                         .cluster_name = state.cluster()->name(),
                         .backup_index = meta.index,
                         .index = index.value(),
                         .taken_at = meta.taken_at};
  return absl::OkStatus();
}

void BackupService::FoundRestored(std::shared_ptr<Restoring> restoring,
                                  absl::Status prepared) {
  // The server may have promised another to found, meanwhile.
  if (prepared.ok()) prepared = bootstrap_->CheckMayInit();
  if (!prepared.ok()) return restoring->reply(std::move(prepared));
  node_->Restore(restoring->self, std::move(restoring->cluster),
                 [this, restoring](absl::Status status) {
                   if (!status.ok()) return restoring->reply(std::move(status));
                   if (restoring->secrets) {
                     certificates_->Adopt(*std::move(restoring->secrets));
                   }
                   restoring->reply(std::move(restoring->response));
                 });
}

// ---- An earlier state of the cluster that runs.

struct BackupService::Uploading {
  Caller caller;
  std::string id;
  std::string state;
  size_t sent = 0;
  Reply<RestoreSnapshotResponse> reply;
};

void BackupService::RestoreSnapshot(const Caller& caller,
                                    RestoreRequest request,
                                    Reply<RestoreSnapshotResponse> reply) {
  absl::Status may = node_->CheckServing();
  if (may.ok() && !caller.privileged) may = NotPrivileged();
  if (may.ok() && busy_) may = Busy();
  if (!may.ok()) return node_->Refuse(std::move(may), std::move(reply));
  if (request.offset == 0 && HasKeys(request.archive)) {
    return node_->Refuse(
        MakeError(ErrorCode::kValidationFailed,
                  "this snapshot contains key store data, which is restored "
                  "key by key: use `jaco operator snapshot restore`"),
        std::move(reply));
  }
  reply = Occupy(std::move(reply));
  if (IsWhole(request)) {
    return RollBack(caller, std::move(request.archive), std::move(reply));
  }
  snapshot_upload_.Add(
      std::move(request), /*keys=*/nullptr,
      [this, caller, reply = std::move(reply)](const auto& added) mutable {
        if (!added.ok()) return reply(added.status());
        if (!(*added)->is_complete) return reply(RestoreSnapshotResponse());
        RollBack(caller, std::move((*added)->head), std::move(reply));
      });
}

void BackupService::RollBack(const Caller& caller, std::string archive,
                             Reply<RestoreSnapshotResponse> reply) {
  auto uploading = std::make_shared<Uploading>();
  uploading->caller = caller;
  uploading->id = NewUuid(*node_->env().entropy);
  uploading->reply = std::move(reply);
  // What is refused at the end of the log is refused here.
  Decode(
      std::move(archive),
      [check = node_->state().CheckRestore()](BackupContent& content) {
        return content.keys_only ? LacksState() : check(content.state);
      },
      [this, uploading](absl::StatusOr<BackupContent> content) {
        absl::Status status = content.status();
        if (absl::IsUnimplemented(status)) {
          status = MakeError(ErrorCode::kValidationFailed, status.message());
        }
        if (!status.ok()) {
          return uploading->reply(std::move(status));
        }
        uploading->state = std::move(content->state);
        UploadNext(uploading);
      });
}

void BackupService::UploadNext(std::shared_ptr<Uploading> uploading) {
  fsm::Command command;
  fsm::RestorePiece& piece = *command.mutable_state_restore()->mutable_piece();
  piece.set_restore_id(uploading->id);
  piece.set_offset(uploading->sent);
  piece.set_total(uploading->state.size());
  piece.set_data(uploading->state.substr(uploading->sent,
                                         node_->options().restore_piece_bytes));
  uploading->sent += piece.data().size();
  node_->Propose(uploading->caller, std::move(command),
                 [this, uploading](const absl::StatusOr<std::string>& result,
                                   raft::LogIndex index) {
                   if (!result.ok()) return GiveUp(uploading, result.status());
                   if (uploading->sent < uploading->state.size()) {
                     return UploadNext(uploading);
                   }
                   uploading->reply(RestoreSnapshotResponse{index.value()});
                 });
}

// Pieces that nobody will complete take room in the state; where that cannot be
// helped now, the next restore does it.
void BackupService::GiveUp(std::shared_ptr<Uploading> uploading,
                           absl::Status why) {
  if (CodeOf(why) != ErrorCode::kConflict) {
    fsm::Command command;
    command.mutable_state_restore()->mutable_piece()->set_restore_id(
        uploading->id);
    node_->Propose(uploading->caller, std::move(command),
                   [](const absl::StatusOr<std::string>&, raft::LogIndex) {});
  }
  JACO_RARE("backup: a rollback is interrupted");
  uploading->reply(std::move(why));
}

}  // namespace jaco::server
