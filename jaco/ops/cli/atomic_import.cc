#include "jaco/ops/cli/atomic_import.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "jaco/base/error.h"
#include "jaco/cli/call_status.h"
#include "jaco/cli/io/interruption.h"
#include "jaco/kv/cli/command_range.h"
#include "jaco/kv/migration/import_plan.h"
#include "jaco/kv/mvcc/lost_revisions.h"
#include "jaco/kv/proto/command.pb.h"
#include "jaco/kv/proto/kv.pb.h"
#include "jaco/ops/cli/command_clash.h"
#include "jaco/ops/cli/import_client.h"
#include "jaco/ops/cli/import_upload.h"

namespace jaco::cmd {
namespace {

class AtomicImport {
 public:
  // All arguments must outlive this object.
  AtomicImport(CliSession* session, ImportSource* source, KvClient* etcd,
               const ImportOptions* options)
      : session_(*session),
        source_(*source),
        etcd_(etcd),
        options_(*options),
        target_(session),
        client_(session) {}

  int Run() {
    const absl::StatusOr<kv::ImportStatus> before = client_.ReadStatus();
    if (!before.ok()) return Fail(session_, before.status());
    before_ = *before;
    if (before_.state().follower() != 0) {
      return Fail(
          session_,
          MakeError(
              ErrorCode::kConflict,
              "this cluster follows another one: add --follow or --switch"));
    }
    if (!is_new()) {
      absl::StrAppend(
          &source_.notes, "This cluster had already used the revisions up to ",
          before_.header().revision(),
          ", so imported keys from those revisions got later ones.\n");
    }
    return Import(is_new() && options_.prefix.empty() &&
                  !options_.bump_revision);
  }

 private:
  bool is_new() const {
    return before_.header().revision() == kv::kFirstRevision;
  }

  int Import(bool with_history) {
    absl::StatusOr<kv::ImportPlan> plan = kv::ImportPlan::Make(
        source_.history.get(),
        {.prefix = options_.prefix, .with_history = with_history});
    absl::Status status = plan.status();
    if (status.ok() && !options_.force) status = CheckOverlap(*plan);
    if (!status.ok()) return Fail(session_, status);
    RememberInterruption();
    upload_.emplace(&session_);
    status = StagePieces(*plan);
    if (session_.world().err_is_terminal) session_.Tell("\n");
    if (with_history && !status.ok() &&
        CodeOf(status) == ErrorCode::kDiskFull && upload_->Abort()) {
      source_.notes +=
          "Old revisions were not imported, because they exceed the quota or "
          "the disk space.\n";
      return Import(/*with_history=*/false);
    }
    if (status.ok()) status = ImportUsers();
    if (!status.ok()) return Abort(status);
    const absl::StatusOr<kv::Revision> revision = Commit(plan->commit());
    return revision.ok() ? Report(*plan, *revision) : Abort(revision.status());
  }

  // Runs before the commit, so that the keys are never readable without a
  // password. By default, leaves a cluster alone that may have its own clients.
  absl::Status ImportUsers() {
    const kv::EtcdAuth& auth = source_.auth;
    if (options_.skip_users || (auth.users.empty() && auth.roles.empty())) {
      return absl::OkStatus();
    }
    if (!options_.replace_users &&
        (!is_new() || before_.has_users() || !options_.prefix.empty())) {
      source_.notes +=
          "The source's users and roles were not imported. To replace those of "
          "this cluster, add --replace-users.\n";
      return absl::OkStatus();
    }
    const absl::Status status = client_.ReplaceUsers(auth);
    const bool is_refused = !status.ok() && !absl::IsUnavailable(status) &&
                            !absl::IsCancelled(status);
    sent_users_ = !is_refused;
    if (is_refused && !options_.replace_users) {
      session_.Tell(
          absl::StrCat("Warning: users and roles were not imported, and "
                       "authentication was not enabled: ",
                       status.message(), "\n"));
      return absl::OkStatus();
    }
    absl::StrAppend(&source_.notes, "Users: ", auth.users.size(),
                    ", roles: ", auth.roles.size(), ". Authentication is ",
                    auth.enabled ? "enabled" : "disabled", ".\n");
    return status;
  }

  absl::Status CheckOverlap(const kv::ImportPlan& plan) {
    etcdserverpb::RangeRequest request;
    request.set_keys_only(true);
    const absl::Status status =
        SetRange(KeyRange{.key = options_.prefix, .prefix = true}, &request);
    if (!status.ok()) return status;
    KeyOverlap overlap;
    for (RangeReader reader(&target_, request); !reader.done();) {
      const auto page = reader.Next();
      if (!page.ok()) return page.status();
      for (const mvccpb::KeyValue& kv : page->kvs()) {
        if (plan.Contains(kv.key()) && overlap.keys++ == 0) {
          overlap.first = kv.key();
        }
      }
    }
    return RefuseOverlap(overlap);
  }

  absl::Status StagePieces(kv::ImportPlan& plan) {
    while (!plan.done()) {
      absl::StatusOr<kv::ImportPiece> piece = plan.NextPiece();
      if (!piece.ok()) return piece.status();
      const absl::Status status = upload_->Stage(*std::move(piece));
      if (!status.ok()) return status;
      if (session_.world().err_is_terminal) {
        session_.Tell(absl::StrCat("\rSent ", plan.bytes_taken() >> 10, " of ",
                                   plan.bytes() >> 10, " KiB"));
      }
    }
    return absl::OkStatus();
  }

  // If the source has accepted writes since it was read, its clients have seen
  // revisions that this cluster must not use.
  absl::StatusOr<kv::Revision> Commit(kv::ImportCommit commit) {
    absl::StatusOr<kv::Revision> latest = source_.revision;
    if (etcd_ != nullptr) latest = ReadRevision(*etcd_, options_.prefix);
    if (!latest.ok()) return latest;
    const bool has_changed = *latest != source_.revision;
    if (has_changed) {
      absl::StrAppend(&source_.notes, "The source has since reached revision ",
                      *latest,
                      ". Those writes were not imported; use --follow to copy "
                      "a source that is in use.\n");
    }
    if (!options_.bump_revision && !is_new() &&
        before_.header().revision() >= std::max(*latest, commit.revision())) {
      // No revision goes back, so the cluster can keep its own history.
      commit.set_renumber(true);
      commit.clear_compact_revision();
    } else if (has_changed || options_.bump_revision) {
      commit.set_revision(
          kv::RevisionAfterLoss(std::max(*latest, commit.revision()),
                                absl::ToUnixMicros(absl::Now())));
      commit.set_compact_revision(commit.revision());
    } else if (etcd_ == nullptr) {
      source_.notes +=
          "If clients have seen revisions that are newer than the file, repeat "
          "the command with --force --bump-revision before they connect.\n";
    }
    return upload_->Commit(commit);
  }

  int Abort(const absl::Status& why) {
    constexpr int kSignalExitBase = 128;
    const int code = absl::IsCancelled(why) ? kSignalExitBase + Interruption()
                                            : Fail(session_, why);
    const bool is_aborted = upload_->Abort();
    if (sent_users_ && is_aborted && !before_.has_users()) {
      sent_users_ = !client_.ReplaceUsers({}).ok();
    }
    if (!is_aborted) {
      session_.Tell(
          "Either all keys were imported or none: check with `jaco kv get`.\n");
    } else if (sent_users_) {
      session_.Tell(
          "No key was imported, but the users and roles may have been.\n");
    } else {
      session_.Tell("Nothing was imported.\n");
    }
    return code;
  }

  int Report(const kv::ImportPlan& plan, kv::Revision revision) {
    std::string text = absl::StrCat("Imported ", plan.keys(),
                                    plan.keys() == 1 ? " key" : " keys",
                                    " as of revision ", source_.revision);
    if (plan.leases() > 0) {
      absl::StrAppend(&text, " and ", plan.leases(),
                      plan.leases() == 1 ? " lease" : " leases",
                      "; clients must now renew them in the target cluster");
    }
    return session_.Say(absl::StrCat(text, "\nThe cluster is now at revision ",
                                     revision, ".\n", source_.notes));
  }

  CliSession& session_;
  ImportSource& source_;
  KvClient* const etcd_;
  const ImportOptions& options_;
  SessionKvClient target_;
  ImportClient client_;
  std::optional<ImportUpload> upload_;
  kv::ImportStatus before_;
  bool sent_users_ = false;
};

}  // namespace

int ImportAtomically(CliSession& session, ImportSource& source, KvClient* etcd,
                     const ImportOptions& options) {
  return AtomicImport(&session, &source, etcd, &options).Run();
}

absl::Status RaiseRevision(CliSession& session, kv::Revision revision) {
  ImportUpload upload(&session);
  if (absl::Status s = upload.Stage({}); !s.ok()) return s;
  kv::ImportCommit commit;
  commit.set_pieces(1);
  commit.set_revision(revision);
  commit.set_compact_revision(revision);
  return upload.Commit(commit).status();
}

bool IsImportUnavailable(const absl::Status& status) {
  const ErrorCode code = CodeOf(status);
  return code == ErrorCode::kNotFound || code == ErrorCode::kConfigMismatch ||
         code == ErrorCode::kPermissionDenied;
}

}  // namespace jaco::cmd
