#include "jaco/kv/service/snapshot/kv_snapshot_receiver.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/base/error.h"
#include "jaco/base/rare.h"
#include "jaco/storage/cancellable_file_system.h"
#include "jaco/storage/damage.h"

namespace jaco::server {

KvSnapshotReceiver::~KvSnapshotReceiver() {
  if (target_ != nullptr) target_->cancelled = true;
  Stop();
}

void KvSnapshotReceiver::Want(raft::LogIndex least) {
  if (in_progress_) {
    least_ = std::max(least_, least);
    return;
  }
  in_progress_ = true;
  accepts_files_ = factory_.receive_files != nullptr;
  least_ = least;
  copy_ = 0;
  NoteProgress();
  env_.logger->Write(LogLevel::kInfo, "keys",
                     "fetching a key store snapshot from another member");
  Open(/*restart=*/false);
}

void KvSnapshotReceiver::Stop() {
  Abandon();
  in_progress_ = lacks_space_ = false;
  space_retry_ = {};
  target_ = nullptr;
}

void KvSnapshotReceiver::Abandon() {
  ++generation_;
  jobs_ = 0;
  asking_ = false;
  next_.reset();
  env_.loop->Cancel(std::exchange(timer_, 0));
}

void KvSnapshotReceiver::Run(Job job) {
  if (target_ == nullptr) target_ = std::make_shared<Target>();
  ++jobs_;
  env_.disk->Submit(
      env::Lane::kKeysFlush,
      [target = target_, job = std::move(job)](env::FileSystem& fs) mutable {
        absl::Status status = job(fs, *target);
        if (!status.ok()) {
          target->receiver = nullptr;
          return status;
        }
        target->position = target->receiver->position();
        target->done = target->receiver->done();
        // Close the receiver, because the applier is about to open its store.
        if (target->done) target->receiver = nullptr;
        return status;
      },
      [this, generation = generation_](const absl::Status& status) {
        if (generation == generation_) OnRun(status);
      });
}

void KvSnapshotReceiver::StartOver() {
  Abandon();
  accepts_files_ = false;
  copy_ = 0;
  Open(/*restart=*/true);
}

// Opens the receiver. Resumes a partial transfer unless `restart` is true.
void KvSnapshotReceiver::Open(bool restart, bool for_files) {
  const auto& receive = for_files ? factory_.receive_files : factory_.receive;
  Run([dir = dir_, receive, restart](env::FileSystem& fs, Target& target) {
    target.receiver = nullptr;
    const absl::Status cleared =
        restart ? dir.ClearReceived(fs) : absl::OkStatus();
    if (!cleared.ok()) return cleared;
    target.files = storage::WithCancellableReads(fs, target.cancelled);
    auto receiver = receive(*target.files, dir.received());
    if (!receiver.ok()) return receiver.status();
    target.receiver = *std::move(receiver);
    return absl::OkStatus();
  });
}

// Starts over after recoverable errors: a full disk may get space later, and
// the received data may be from another snapshot, incomplete or corrupt.
void KvSnapshotReceiver::OnRun(const absl::Status& status) {
  --jobs_;
  if (!status.ok()) Abandon();
  if (absl::IsResourceExhausted(status)) OnOutOfSpace(status);
  const bool is_unusable = absl::IsInvalidArgument(status) ||
                           absl::IsFailedPrecondition(status) ||
                           storage::IsDamage(status);
  if (is_unusable && accepts_files_) {
    // This transfer has received nothing yet, so an earlier one left the data.
    env_.logger->Write(LogLevel::kInfo, "keys",
                       "the interrupted snapshot transfer starts over");
  } else if (is_unusable) {
    env_.logger->Write(
        storage::IsDamage(status) ? LogLevel::kError : LogLevel::kWarning,
        "keys",
        absl::StrCat("restarting the snapshot transfer: ", status.message()));
  }
  if (absl::IsResourceExhausted(status) || is_unusable) {
    return RetryLater([this] { StartOver(); });
  }
  if (!status.ok()) return hooks_.fail(status);
  if (jobs_ > 0 || asking_) return AskAhead();
  next_ = target_->position;
  if (lacks_space_) return RetryLater([this] { Ask(); }, space_retry_);
  if (!target_->done) return Ask();
  Stop();
  env_.logger->Write(LogLevel::kInfo, "keys",
                     absl::StrCat("received the key store snapshot of index ",
                                  applied_.value()));
  hooks_.received(applied_);
}

void KvSnapshotReceiver::OnOutOfSpace(const absl::Status& status) {
  if (std::exchange(lacks_space_, true)) return;
  if (space_retry_ == Duration()) {
    env_.logger->Write(
        LogLevel::kError, "keys",
        absl::StrCat(status.message(),
                     "; the snapshot transfer is waiting for disk space"));
  }
  space_retry_ = std::clamp(space_retry_ * 2, kRetry, kSpaceRetryMax);
}

void KvSnapshotReceiver::AskAhead() {
  if (!asking_ && next_.has_value() && jobs_ < kQueuedChunksMax) Ask();
}

void KvSnapshotReceiver::Ask() {
  asking_ = true;
  lacks_space_ = false;
  // The leader no longer has the log that follows this snapshot.
  if (copy_ != 0 && applied_ < least_) return StartOver();
  FetchCall call;
  call.set_copy(copy_);
  call.set_position(*next_);
  call.set_least(least_.value());
  call.set_accepts_files(accepts_files_ && next_->empty());
  hooks_.ask(std::move(call), [this, generation = generation_](
                                  absl::StatusOr<FetchReply> reply) {
    if (generation != generation_) return;
    if (reply.ok()) return Add(*std::move(reply));
    if (CodeOf(reply.status()) == ErrorCode::kNotFound) {
      env_.logger->Write(LogLevel::kInfo, "keys",
                         absl::StrCat("restarting the snapshot transfer: ",
                                      reply.status().message()));
      return RetryLater([this] { StartOver(); });
    }
    LogFetchError(reply.status());
    RetryLater([this] { Ask(); });
  });
}

void KvSnapshotReceiver::NoteProgress() {
  last_progress_ = env_.clock->Now();
  last_fetch_error_ = absl::OkStatus();
}

void KvSnapshotReceiver::LogFetchError(const absl::Status& error) {
  if (env_.clock->Now() - last_progress_ < kWarnAfter) return;
  if (std::exchange(last_fetch_error_, error) == error) return;
  // The message of a timeout assumes that the request was a write.
  const absl::string_view reason = CodeOf(error) == ErrorCode::kTimeout
                                       ? "it did not respond in time"
                                       : error.message();
  env_.logger->Write(
      LogLevel::kWarning, "keys",
      absl::StrCat("the snapshot transfer is waiting for the sender: ",
                   reason));
}

void KvSnapshotReceiver::Add(FetchReply reply) {
  if (jobs_ > 0)
    JACO_RARE("kv: a chunk arrives before the previous one is written");
  asking_ = false;
  NoteProgress();
  next_.reset();
  if (std::exchange(accepts_files_, false) && reply.has_files()) {
    env_.logger->Write(LogLevel::kInfo, "keys",
                       "the snapshot consists of table files");
    Open(/*restart=*/true, /*for_files=*/true);
  }
  if (!reply.next().empty()) {
    next_ = reply.next();
  } else if (reply.has_files()) {
    env_.logger->Write(LogLevel::kInfo, "keys",
                       "verifying the received table files");
  }
  copy_ = reply.copy();
  applied_ = raft::LogIndex(reply.applied());
  Run([chunk = std::move(*reply.mutable_chunk())](env::FileSystem&,
                                                  Target& target) {
    if (target.receiver == nullptr) {
      return absl::FailedPreconditionError(
          "an earlier chunk has ended the transfer");
    }
    return target.receiver->Add(chunk);
  });
  AskAhead();
}

void KvSnapshotReceiver::RetryLater(absl::AnyInvocable<void()> what,
                                    Duration wait) {
  env_.loop->Cancel(timer_);
  timer_ = env_.loop->After(wait, [this, what = std::move(what)]() mutable {
    timer_ = 0;
    what();
  });
}

}  // namespace jaco::server
