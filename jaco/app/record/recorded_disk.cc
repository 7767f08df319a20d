#include "jaco/app/record/recorded_disk.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/hash.h"

namespace jaco::record {
namespace {

struct Fault {
  uint64_t place =
      0;  // identifies the operation, its path and its repetition count
  absl::Status status;
  uint64_t written_bytes = 0;  // the part of a failed write that took effect
};

// The file operations of one job.
struct Operations {
  bool replays = false;
  std::vector<Fault>* faults = nullptr;
  std::map<uint64_t, uint64_t> counts = {};
};
thread_local Operations* operations = nullptr;

absl::Status StatusOf(const absl::Status& status) { return status; }
template <typename T>
absl::Status StatusOf(const absl::StatusOr<T>& result) {
  return result.status();
}

// Runs a file operation and records or replays its error. Errors about a file's
// existence are not recorded, because the copy of the files reproduces them.
// `on_fault` gets the fault that is being recorded or replayed.
template <typename Run>
auto Operate(absl::string_view name, absl::string_view path, Run run,
             absl::FunctionRef<void(Fault&)> on_fault) -> decltype(run()) {
  if (operations == nullptr) return run();
  const uint64_t kind = Murmur3(path, Murmur3(name)).low;
  const uint64_t place = kind + operations->counts[kind]++;
  if (operations->replays) {
    for (Fault& fault : *operations->faults) {
      if (fault.place != place) continue;
      on_fault(fault);
      return fault.status;
    }
    return run();
  }
  auto result = run();
  const absl::Status status = StatusOf(result);
  if (!status.ok() && !absl::IsNotFound(status) &&
      !absl::IsAlreadyExists(status)) {
    operations->faults->push_back({place, status});
    on_fault(operations->faults->back());
  }
  return result;
}

template <typename Run>
auto Operate(absl::string_view name, absl::string_view path, Run run) {
  return Operate(name, path, run, [](Fault&) {});
}

class WatchedFile final : public env::File {
 public:
  WatchedFile(std::unique_ptr<env::File> file, absl::string_view path)
      : file_(std::move(file)), path_(path) {}

  absl::StatusOr<size_t> ReadAt(uint64_t offset, size_t size,
                                char* out) override {
    return Operate("read", path_,
                   [&] { return file_->ReadAt(offset, size, out); });
  }
  absl::Status WriteAt(uint64_t offset, absl::string_view data) override {
    const auto on_fault = [&](Fault& fault) {
      if (!operations->replays) {
        fault.written_bytes = MatchingBytes(offset, data);
      } else if (fault.written_bytes > 0) {
        // The caller gets the recorded error in any case.
        file_->WriteAt(offset, data.substr(0, fault.written_bytes))
            .IgnoreError();
      }
    };
    return Operate(
        "write", path_, [&] { return file_->WriteAt(offset, data); }, on_fault);
  }
  absl::Status Sync() override {
    return Operate("sync", path_, [&] { return file_->Sync(); });
  }
  absl::Status Truncate(uint64_t size) override {
    return Operate("truncate", path_, [&] { return file_->Truncate(size); });
  }
  absl::Status Preallocate(uint64_t size) override {
    return Operate("preallocate", path_,
                   [&] { return file_->Preallocate(size); });
  }
  absl::StatusOr<uint64_t> Size() override {
    return Operate("size", path_, [&] { return file_->Size(); });
  }

 private:
  // Returns how many leading bytes of `data` the file has at `offset`, or 0 if
  // it cannot be read.
  uint64_t MatchingBytes(uint64_t offset, absl::string_view data) {
    std::string stored(data.size(), '\0');
    stored.resize(
        file_->ReadAt(offset, stored.size(), stored.data()).value_or(0));
    const auto end =
        std::mismatch(stored.begin(), stored.end(), data.begin()).first;
    return static_cast<uint64_t>(end - stored.begin());
  }

  const std::unique_ptr<env::File> file_;
  const std::string path_;
};

class WatchedFiles final : public env::FileSystem {
 public:
  explicit WatchedFiles(env::FileSystem* files) : files_(files) {}

  absl::StatusOr<std::unique_ptr<env::File>> Open(absl::string_view path,
                                                  env::OpenMode mode) override {
    auto file = Operate("open", path, [&] { return files_->Open(path, mode); });
    if (!file.ok()) return file;
    return std::make_unique<WatchedFile>(*std::move(file), path);
  }
  absl::Status Rename(absl::string_view from, absl::string_view to) override {
    return Operate("rename", from, [&] { return files_->Rename(from, to); });
  }
  absl::Status Remove(absl::string_view path) override {
    return Operate("remove", path, [&] { return files_->Remove(path); });
  }
  absl::StatusOr<bool> Exists(absl::string_view path) override {
    return Operate("exists", path, [&] { return files_->Exists(path); });
  }
  absl::StatusOr<uint64_t> FileSize(absl::string_view path) override {
    return Operate("file size", path, [&] { return files_->FileSize(path); });
  }
  absl::Status CreateDirectory(absl::string_view path) override {
    return Operate("make directory", path,
                   [&] { return files_->CreateDirectory(path); });
  }
  absl::Status RemoveDirectory(absl::string_view path) override {
    return Operate("remove directory", path,
                   [&] { return files_->RemoveDirectory(path); });
  }
  absl::StatusOr<std::vector<std::string>> List(
      absl::string_view directory) override {
    return Operate("list", directory, [&] { return files_->List(directory); });
  }
  absl::Status SyncDirectory(absl::string_view directory) override {
    return Operate("sync directory", directory,
                   [&] { return files_->SyncDirectory(directory); });
  }
  absl::StatusOr<std::unique_ptr<env::FileLock>> Lock(
      absl::string_view path) override {
    return Operate("lock", path, [&] { return files_->Lock(path); });
  }
  absl::Status AwaitAppends(absl::string_view directory) override {
    return files_->AwaitAppends(directory);
  }

 private:
  env::FileSystem* const files_;
};

}  // namespace

struct RecordedDisk::Work {
  Job job;
  absl::Status status = {};
  std::vector<std::string> answers = {};
  std::vector<Fault> faults = {};
};

RecordedDisk::RecordedDisk(InputLog* input_log, env::Disk* real,
                           env::FileSystem* files, std::weak_ptr<void> owner)
    : input_log_(input_log),
      real_(real),
      files_(std::make_unique<WatchedFiles>(files)),
      owner_(std::move(owner)) {}

RecordedDisk::~RecordedDisk() = default;

void RecordedDisk::Run(Work& work) {
  Operations of_job{input_log_->replays(), &work.faults};
  const OffThreadResults side(&work.answers);
  operations = &of_job;
  work.status = std::exchange(work.job, nullptr)(*files_);
  operations = nullptr;
}

void RecordedDisk::Submit(env::Lane lane, Job job, Done done) {
  const auto work = std::make_shared<Work>(Work{std::move(job)});
  input_log_->Check(static_cast<uint64_t>(lane));
  const uint64_t number = input_log_->Expect(
      [this, lane, work = input_log_->replays() ? work : nullptr,
       done = std::move(done)](Unpacker& arguments) mutable {
        const auto status = arguments.Take<absl::Status>();
        if (work != nullptr) {
          work->answers = arguments.Take<std::vector<std::string>>();
          work->faults = arguments.Take<std::vector<Fault>>();
          input_log_->observer()->OnNote(absl::StrCat(
              "lane ", static_cast<int>(lane), ": ",
              status.ToString(absl::StatusToStringMode::kWithNoExtraData)));
          Run(*work);
          if (work->status.code() != status.code()) {
            input_log_->Diverge(absl::StrCat(
                "a disk job finished with \"", work->status.message(),
                "\", but the recording has \"", status.message(), "\""));
            return;
          }
        }
        done(status);
      });
  if (real_ == nullptr) return;
  // The pair ensures that a job that never runs is destroyed before its owner.
  const auto held =
      std::make_shared<std::pair<std::shared_ptr<void>, std::shared_ptr<Work>>>(
          owner_.lock(), work);
  real_->Submit(
      lane,
      [this, held](env::FileSystem&) {
        Run(*held->second);
        return absl::OkStatus();
      },
      [this, held, number](const absl::Status&) {
        const Work& ended = *held->second;
        input_log_->Enter(Input::kDiskDone, number, ended.status, ended.answers,
                          ended.faults);
      });
}

}  // namespace jaco::record
