#include "jaco/agent/volumes/volume_labels.h"

#include <fcntl.h>
#include <google/protobuf/util/json_util.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <memory>
#include <string>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/agent/host/worker_pool.h"
#include "jaco/agent/volumes/mount_notes.h"
#include "jaco/agent/volumes/volume_dirs.h"
#include "jaco/base/uuid.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/errno_status.h"
#include "jaco/jobs/model/volume_copies.h"

namespace jaco::agent {
namespace {

// All labels are padded to this size, and a new one is written over a spare
// file. A volume can therefore be moved off a disk that is full.
constexpr size_t kLabelFileBytes = 2 * jobs::kLabelBytesMax;
constexpr char kSpareLabel[] = ".label-spare";

VolumeScan ReadLabels(const StorageOptions& options) {
  VolumeScan scan;
  const absl::Status whole = CheckDiskOfVolumes(options);
  const env::Descriptor parent =
      env::OpenDirectoryAt(AT_FDCWD, options.volume_dir + "/.");
  if (!parent.ok()) return scan;
  for (const std::string& name : env::NamesIn(parent.get())) {
    if (absl::string_view id = name;
        absl::ConsumePrefix(&id, kErasedVolumePrefix))
      scan.half_erased.insert(std::string(id));
    if (!IsUuid(name) || faccessat(parent.get(), name.c_str(), F_OK, 0) != 0)
      continue;
    const absl::Status disk =
        whole.ok() ? CheckDiskOfVolume(options, name) : whole;
    if (!disk.ok()) {
      scan.unusable[name] = std::string(disk.message());
      continue;
    }
    scan.labels.push_back(ParseVolumeLabel(
        name, env::ReadAt(parent.get(), ".label-" + name, kLabelFileBytes)
                  .value_or("")));
  }
  return scan;
}

bool WriteSpareLabel(int parent, std::string text) {
  text.resize(kLabelFileBytes, ' ');
  const env::Descriptor file =
      env::OpenRegularAt(parent, kSpareLabel, O_WRONLY | O_CREAT, 0600);
  return file.ok() && env::WriteAll(file.get(), text) && fsync(file.get()) == 0;
}

absl::Status WriteLabel(const std::string& path, const jobs::Volume& label) {
  google::protobuf::util::JsonPrintOptions options;
  options.add_whitespace = options.preserve_proto_field_names = true;
  std::string text;
  if (!IsUuid(label.directory()) ||
      !google::protobuf::util::MessageToJsonString(label, &text, options)
           .ok() ||
      text.size() > kLabelFileBytes) {
    return absl::InvalidArgumentError("invalid label for volume " +
                                      label.directory());
  }
  const std::string name = ".label-" + label.directory();
  const env::Descriptor parent = env::OpenDirectoryAt(AT_FDCWD, path + "/.");
  const int at = parent.get();
  if (!parent.ok() || !WriteSpareLabel(at, std::move(text)) ||
      (renameat2(at, kSpareLabel, at, name.c_str(), RENAME_EXCHANGE) != 0 &&
       renameat(at, kSpareLabel, at, name.c_str()) != 0) ||
      fsync(at) != 0) {
    return env::ErrnoStatus("write", absl::StrCat(path, "/", name), errno);
  }
  if (faccessat(at, kSpareLabel, F_OK, 0) != 0) WriteSpareLabel(at, "");
  return absl::OkStatus();
}

class PosixVolumeLabels final : public VolumeLabels {
 public:
  PosixVolumeLabels(StorageOptions options, env::EventLoop* loop)
      : options_(std::move(options)), loop_(loop) {}

  void Scan(absl::AnyInvocable<void(VolumeScan)> done) override {
    Run(std::move(done), [this] { return ReadLabels(options_); });
  }

  void Write(jobs::Volume label,
             absl::AnyInvocable<void(absl::Status)> done) override {
    Run(std::move(done), [this, label = std::move(label)] {
      return WriteLabel(options_.volume_dir, label);
    });
  }

 private:
  template <typename Callback, typename Job>
  void Run(Callback done, Job job) {
    pool_.Submit(
        [this, done = std::move(done), job = std::move(job)]() mutable {
          loop_->Post([alive = std::weak_ptr(alive_), done = std::move(done),
                       result = job()]() mutable {
            if (!alive.expired()) done(std::move(result));
          });
        });
  }

  const StorageOptions options_;
  env::EventLoop* const loop_;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>();
  WorkerPool pool_{1};
};

}  // namespace

jobs::Volume ParseVolumeLabel(const std::string& directory,
                              const std::string& text) {
  google::protobuf::util::JsonParseOptions options;
  options.ignore_unknown_fields = true;
  jobs::Volume label;
  if (!google::protobuf::util::JsonStringToMessage(text, &label, options)
           .ok() ||
      label.directory() != directory ||
      label.ByteSizeLong() > jobs::kLabelBytesMax ||
      !jobs::VolumeState_IsValid(label.state())) {
    label.Clear();
    label.set_directory(directory);
  }
  return label;
}

std::unique_ptr<VolumeLabels> NewPosixVolumeLabels(StorageOptions options,
                                                   env::EventLoop* loop) {
  return std::make_unique<PosixVolumeLabels>(std::move(options), loop);
}

}  // namespace jaco::agent
