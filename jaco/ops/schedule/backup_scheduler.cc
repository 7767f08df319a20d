#include "jaco/ops/schedule/backup_scheduler.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/net/api/api_json.h"
#include "jaco/storage/atomic_file.h"

namespace jaco::server {
namespace {

// The range of the time between scans. They notice deleted backups and changes
// of the clock.
constexpr Duration kBackupScanMin = Seconds(1);
constexpr Duration kBackupScanMax = Seconds(60);
constexpr Duration kBackupRetryMin = Seconds(5);
constexpr Duration kBackupRetryMax = Seconds(900);
constexpr Duration kBackupStallTimeout = Seconds(600);

}  // namespace

BackupScheduler::BackupScheduler(BackupScheduleOptions options,
                                 const env::Environment& environment,
                                 Dependencies dependencies)
    : options_(std::move(options)),
      env_(environment),
      dependencies_(std::move(dependencies)) {
  status_.interval = options_.interval;
  status_.since = env_.clock->WallNow();
  dependencies_.report(status_);
  Scan();
}

void BackupScheduler::Submit(env::Disk::Job job, Step next) {
  env_.disk->Submit(env::Lane::kSnapshot, std::move(job),
                    [this, next](const absl::Status& status) {
                      status.ok() ? (this->*next)() : Fail(status);
                    });
}

void BackupScheduler::ScanAfter(Duration delay) {
  env_.loop->After(delay, [this] { Scan(); });
}

void BackupScheduler::Scan() {
  is_writing_ = false;
  directory_ = {options_.directory, dependencies_.owner()};
  round_time_ = env_.clock->WallNow();
  if (directory_.owner.empty()) return ScanAfter(kBackupScanMin);
  Submit([this](env::FileSystem& fs) { return FindNewest(fs); },
         &BackupScheduler::BeginIfDue);
}

absl::Status BackupScheduler::FindNewest(env::FileSystem& fs) {
  const auto times = directory_.List(fs, round_time_);
  if (!times.ok()) return times.status();
  status_.last_success = absl::InfinitePast();
  status_.last_bytes = 0;
  if (times->empty()) return absl::OkStatus();
  status_.last_success = times->back();
  const auto size = fs.FileSize(directory_.PathAt(times->back()));
  status_.last_bytes = size.value_or(0);
  return size.status();
}

void BackupScheduler::BeginIfDue() {
  const absl::Time due =
      status_.last_success + absl::Nanoseconds(options_.interval.nanoseconds());
  if (round_time_ < due) status_.error = write_error_;
  dependencies_.report(status_);
  if (round_time_ < due) {
    return ScanAfter(std::clamp(
        Milliseconds(absl::ToInt64Milliseconds(due - round_time_) + 1),
        kBackupScanMin, kBackupScanMax));
  }
  is_writing_ = true;
  Submit([this](env::FileSystem& fs) { return CreateFile(fs); },
         &BackupScheduler::Request);
}

absl::Status BackupScheduler::CreateFile(env::FileSystem& fs) {
  const auto passphrase = ReadBackupPassphrase(fs, options_.passphrase_file);
  if (!passphrase.ok()) return passphrase.status();
  const absl::Status made = storage::MakeDirectory(fs, directory_.path);
  if (!made.ok()) return made;
  // A crash or a lower backup_retain leaves files whose space may be needed.
  fs.Remove(directory_.PartialPath()).IgnoreError();
  directory_.Prune(fs, round_time_, options_.retain).IgnoreError();
  file_ = std::make_unique<BackupFile>(dependencies_.check_space);
  return file_->Create(fs, directory_.PartialPath(), *passphrase, *env_.entropy,
                       dependencies_.cost);
}

env::TimerId BackupScheduler::BeginWait() {
  wait_ = env_.loop->After(kBackupStallTimeout, [this] {
    wait_ = 0;
    Fail(absl::DeadlineExceededError("the server sent no data for 10 minutes"));
  });
  return wait_;
}

bool BackupScheduler::EndWait(env::TimerId wait) {
  if (wait != wait_) return false;
  env_.loop->Cancel(std::exchange(wait_, 0));
  return true;
}

void BackupScheduler::Request() {
  dependencies_.request([this, wait = BeginWait()](net::HttpResponse response) {
    if (EndWait(wait)) OnResponse(std::move(response));
  });
}

void BackupScheduler::OnResponse(net::HttpResponse response) {
  if (response.status != 200) {
    const auto error = net::DecodeError(response.body);
    return Fail(
        absl::UnavailableError(error.ok() ? error->message : response.body));
  }
  stream_ = std::move(response.stream);
  Append(std::move(response.body));
}

void BackupScheduler::Append(std::string bytes) {
  Submit([this, bytes = std::move(bytes)](
             env::FileSystem&) { return file_->Append(bytes); },
         &BackupScheduler::Copy);
}

// A stream that fails just ends. The verification then finds it truncated.
void BackupScheduler::Copy() {
  if (stream_ != nullptr) {
    const env::TimerId wait = BeginWait();
    std::optional<std::string> bytes = stream_->Next([this, wait] {
      if (EndWait(wait)) env_.loop->Post([this] { Copy(); });
    });
    if (bytes.has_value() && bytes->empty()) return;
    EndWait(wait);
    if (bytes.has_value()) return Append(*std::move(bytes));
    stream_.reset();
  }
  Submit([this](env::FileSystem&) { return file_->Finish(); },
         &BackupScheduler::Verify);
}

// Each chunk is a job of its own, so that a shutdown need not wait for them
// all.
void BackupScheduler::Verify() {
  if (file_->verified()) {
    return Submit([this](env::FileSystem& fs) { return Publish(fs); },
                  &BackupScheduler::Succeed);
  }
  Submit([this](env::FileSystem&) { return file_->VerifyNext(); },
         &BackupScheduler::Verify);
}

absl::Status BackupScheduler::Publish(env::FileSystem& fs) {
  const uint64_t size = std::exchange(file_, nullptr)->size();
  absl::Status status =
      fs.Rename(directory_.PartialPath(), directory_.PathAt(round_time_));
  if (status.ok()) status = directory_.Prune(fs, round_time_, options_.retain);
  if (status.ok()) status_.last_bytes = size;
  return status;
}

void BackupScheduler::Succeed() {
  env_.logger->Write(
      LogLevel::kInfo, "backup",
      absl::StrCat("wrote and verified ", directory_.PathAt(round_time_), " (",
                   status_.last_bytes, " bytes)"));
  status_.last_success = round_time_;
  status_.error.clear();
  write_error_.clear();
  retry_ = Duration();
  dependencies_.report(status_);
  ScanAfter(kBackupScanMin);
}

void BackupScheduler::Fail(const absl::Status& status) {
  stream_.reset();
  ++status_.failures;
  status_.error = std::string(status.message());
  if (absl::IsPermissionDenied(status)) {
    absl::StrAppend(&status_.error,
                    "; check the owner and, under systemd, that ReadWritePaths "
                    "includes backup_dir");
  }
  if (is_writing_) write_error_ = status_.error;
  env_.logger->Write(
      LogLevel::kError, "backup",
      absl::StrCat("the scheduled backup failed: ", status_.error));
  dependencies_.report(status_);
  retry_ = std::clamp(retry_ + retry_, kBackupRetryMin, kBackupRetryMax);
  env_.disk->Submit(
      env::Lane::kSnapshot,
      [this](env::FileSystem& fs) {
        file_.reset();
        return fs.Remove(directory_.PartialPath());
      },
      [this](const absl::Status&) {
        ScanAfter(std::min(retry_, options_.interval));
      });
}

}  // namespace jaco::server
