#include "jaco/ops/backup/import_service.h"

#include <cstdint>
#include <utility>
#include <variant>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "jaco/auth/role/role_state.h"
#include "jaco/auth/user/password_join.h"
#include "jaco/base/error.h"
#include "jaco/base/rare.h"
#include "jaco/fsm/feature.h"
#include "jaco/fsm/resource.h"
#include "jaco/kv/mvcc/importer.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/proto/error_cause.h"
#include "jaco/raft/raft.h"
#include "jaco/raft/types.h"

namespace jaco::server {
namespace {

// Converts the etcd error of a write to one of jaco's errors.
absl::Status ImportErrorOf(const absl::Status& status) {
  if (absl::Status cause = etcd::CauseOf(status); !cause.ok()) return cause;
  if (etcd::ErrorOf(status) == etcd::Error::kNoSpace) {
    return MakeError(ErrorCode::kDiskFull,
                     "the import exceeds the key store's quota or disk space");
  }
  return MakeError(ErrorCode::kTimeout, status.message());
}

}  // namespace

absl::Status ImportService::CheckLevel() const {
  if (absl::Status s = node_->CheckServing(); !s.ok()) return s;
  if (!node_->state().Has(fsm::Feature::kRevisionJumps)) {
    return MakeError(
        ErrorCode::kConfigMismatch,
        absl::StrCat("an import that keeps revisions needs feature level ",
                     static_cast<uint32_t>(fsm::Feature::kRevisionJumps),
                     ", but the cluster is at ", node_->state().feature_level(),
                     ": upgrade all servers"));
  }
  return absl::OkStatus();
}

absl::Status ImportService::CheckStep(const kv::ImportStep& step) const {
  if (absl::Status s = CheckLevel(); !s.ok()) return s;
  if (!step.abort() && keys_->space().IsCorrupt()) {
    return MakeError(ErrorCode::kDataLoss,
                     "cannot import keys while the corruption alarm is active");
  }
  return kv::CheckImportStep(step);
}

// Reads first, because a server that has just started may not know the
// cluster's feature level yet.
void ImportService::Apply(kv::ImportStep step,
                          Reply<etcdserverpb::TxnResponse> reply) {
  node_->Read([this, step = std::move(step),
               reply = std::move(reply)](absl::Status status) mutable {
    if (status.ok()) status = CheckStep(step);
    if (!status.ok()) return reply(std::move(status));
    kv::Command command;
    *command.mutable_import_step() = std::move(step);
    keys_->Write(std::move(command),
                 [reply = std::move(reply)](
                     const absl::StatusOr<kv::Response>& response) mutable {
                   if (!response.ok())
                     return reply(ImportErrorOf(response.status()));
                   reply(std::get<etcdserverpb::TxnResponse>(*response));
                 });
  });
}

void ImportService::ReplaceUsers(const Caller& caller, fsm::KeyAccessSet users,
                                 Reply<etcdserverpb::TxnResponse> reply) {
  for (fsm::KeyUser& row : *users.mutable_users()) {
    row.mutable_user()->set_server_key(NewPasswordNonce(*node_->env().entropy));
  }
  fsm::KeyAccessChange change;
  *change.mutable_replace_all() = std::move(users);
  node_->Read([this, caller, change = std::move(change),
               reply = std::move(reply)](absl::Status status) mutable {
    if (status.ok()) status = CheckLevel();
    if (!status.ok()) return reply(std::move(status));
    fsm::Command command;
    command.set_needs_level(
        static_cast<uint32_t>(fsm::Feature::kEtcdPasswords));
    node_->Propose(
        caller,
        CommandWith(std::move(command), fsm::RoleState::kCommand, change),
        [reply = std::move(reply)](const auto& result, raft::LogIndex) mutable {
          if (!result.ok()) return reply(result.status());
          etcdserverpb::TxnResponse response;
          response.set_succeeded(true);
          reply(std::move(response));
        });
  });
}

void ImportService::ReadStatus(Reply<kv::ImportStatus> reply) {
  node_->Read([this, reply = std::move(reply)](absl::Status read) mutable {
    if (read.ok()) read = CheckLevel();
    if (!read.ok()) return reply(std::move(read));
    keys_->ReadImportStatus(
        [this, reply = std::move(reply)](
            absl::StatusOr<kv::ImportStatus> status) mutable {
          if (!status.ok()) return reply(ImportErrorOf(status.status()));
          const auto& roles = node_->state().Get<fsm::RoleState>();
          status->set_has_users(roles.enabled() || !roles.users().empty() ||
                                !roles.roles().empty());
          reply(std::move(status));
        });
  });
}

void ImportService::Start() {
  idle_timer_ = node_->env().loop->After(kIdleTimeout, [this] {
    Start();
    const raft::Raft* const raft = node_->raft();
    if (raft == nullptr || raft->role() != raft::Role::kLeader ||
        node_->state().keys_since().value() == 0) {
      return;
    }
    ReadStatus([this](const absl::StatusOr<kv::ImportStatus>& status) {
      if (status.ok()) AbortIfIdle(status->state());
    });
  });
}

void ImportService::AbortIfIdle(const kv::ImportState& state) {
  const kv::ImportState before = std::exchange(last_seen_, state);
  if (state.pieces() == 0 || state.id() != before.id() ||
      state.pieces() != before.pieces()) {
    return;
  }
  kv::ImportStep step;
  step.set_id(state.id());
  JACO_RARE("import: the leader discards an idle import");
  step.set_abort(true);
  Apply(std::move(step), [](const auto&) {});
}

}  // namespace jaco::server
