#include "jaco/ops/cli/atomic_import.h"

#include <algorithm>
#include <cstdint>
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
        upload_(session) {}

  int Run() {
    absl::StatusOr<kv::ImportPlan> plan = MakePlan();
    absl::Status status = plan.status();
    if (status.ok()) status = CheckSize(*plan);
    if (status.ok() && !options_.force) status = CheckOverlap(*plan);
    if (!status.ok()) return Fail(session_, status);
    RememberInterruption();
    status = StagePieces(*plan);
    if (session_.world().err_is_terminal) session_.Tell("\n");
    if (!status.ok()) return Abort(status);
    const absl::StatusOr<kv::Revision> revision = Commit(plan->commit());
    return revision.ok() ? Report(*plan, *revision) : Abort(revision.status());
  }

 private:
  absl::StatusOr<kv::ImportPlan> MakePlan() {
    const auto revision = ReadRevision(target_, options_.prefix);
    if (!revision.ok()) return revision.status();
    const bool is_new = *revision == kv::kFirstRevision;
    if (!is_new) {
      absl::StrAppend(
          &source_.notes, "This cluster had already used the revisions up to ",
          *revision,
          ", so imported keys from those revisions got later ones.\n");
    }
    return kv::ImportPlan::Make(
        source_.history.get(),
        {.prefix = options_.prefix,
         .with_history =
             is_new && options_.prefix.empty() && !options_.bump_revision});
  }

  absl::Status CheckSize(const kv::ImportPlan& plan) const {
    const int64_t mib = (plan.bytes() + (1 << 20) - 1) >> 20;
    if (mib <= options_.max_mib) return absl::OkStatus();
    return MakeError(
        ErrorCode::kTooLarge,
        absl::StrCat("every server would hold ", mib,
                     " MiB in memory during the import, but --max-mib is ",
                     options_.max_mib,
                     ": raise it, compact the source, or use --incremental"));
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
      const absl::Status status = upload_.Stage(*std::move(piece));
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
                      ". Those writes were not imported, so the revision was "
                      "raised to make clients read the keys again.\n");
    }
    if (has_changed || options_.bump_revision) {
      commit.set_revision(
          kv::RevisionAfterLoss(std::max(*latest, commit.revision()),
                                absl::ToUnixMicros(absl::Now())));
      commit.set_compact_revision(commit.revision());
    } else if (etcd_ == nullptr) {
      source_.notes +=
          "If clients have seen revisions that are newer than the file, repeat "
          "the command with --force --bump-revision before they connect.\n";
    }
    return upload_.Commit(commit);
  }

  int Abort(const absl::Status& why) {
    constexpr int kSignalExitBase = 128;
    const int code = absl::IsCancelled(why) ? kSignalExitBase + Interruption()
                                            : Fail(session_, why);
    session_.Tell(upload_.Abort() ? "Nothing was imported.\n"
                                  : "Either all keys were imported or none: "
                                    "check with `jaco kv get`.\n");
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
  ImportUpload upload_;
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
