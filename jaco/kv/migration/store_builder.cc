#include "jaco/kv/migration/store_builder.h"

#include <cstdint>
#include <utility>
#include <variant>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/base/check.h"
#include "jaco/base/error.h"
#include "jaco/env/file_system.h"
#include "jaco/kv/proto/command.pb.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/raft/types.h"

namespace jaco::kv {

absl::StatusOr<bool> StoreBuilder::Step(env::FileSystem& fs) {
  constexpr int kMachineStepsMax = 1000;
  constexpr int64_t kRowsPerStep = 1000;
  absl::Status status;
  if (machine_ == nullptr) status = Open();
  if (status.ok() && !has_command_) status = BeginCommand();
  for (int i = 0; status.ok() && has_command_ && i < kMachineStepsMax; ++i) {
    const absl::StatusOr<MachineStep> step = machine_->Step(kRowsPerStep);
    if (!step.ok()) return step.status();
    if (step->apply_result.has_value()) {
      has_command_ = false;
      const auto* response =
          std::get_if<etcdserverpb::TxnResponse>(&step->apply_result->response);
      if (response == nullptr || !response->succeeded()) {
        return jaco::MakeError(ErrorCode::kValidationFailed,
                               "the snapshot has a revision, version or lease "
                               "TTL that is out of range");
      }
    }
    if (backend_->WantsFlush() || !backend_->HasRoom()) status = Flush(fs);
  }
  const bool done = is_committing_ && !has_command_;
  if (status.ok() && done) status = Flush(fs);
  if (!status.ok()) return status;
  return done;
}

absl::Status StoreBuilder::Open() {
  JACO_CHECK(backend_->rows().revision() == kFirstRevision);
  auto plan = ImportPlan::Make(history_, {.with_history = true});
  if (!plan.ok()) return plan.status();
  plan_.emplace(*std::move(plan));
  auto machine = Machine::Open(backend_->rows());
  if (!machine.ok()) return machine.status();
  machine_ = *std::move(machine);
  return absl::OkStatus();
}

absl::Status StoreBuilder::BeginCommand() {
  JACO_CHECK(!is_committing_);
  Command command;
  ImportStep& step = *command.mutable_import_step();
  step.set_id(1);
  is_committing_ = plan_->done();
  if (is_committing_) {
    *step.mutable_commit() = plan_->commit();
  } else {
    absl::StatusOr<ImportPiece> piece = plan_->NextPiece();
    if (!piece.ok()) return piece.status();
    *step.mutable_piece() = *std::move(piece);
  }
  machine_->Begin(machine_->applied().Next(), raft::Term(1),
                  std::move(command));
  has_command_ = true;
  return absl::OkStatus();
}

absl::Status StoreBuilder::Flush(env::FileSystem& fs) {
  return backend_->EndFlush(backend_->BeginFlush()(fs));
}

}  // namespace jaco::kv
