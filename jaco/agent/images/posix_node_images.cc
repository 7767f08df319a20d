#include "jaco/agent/images/posix_node_images.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <cstdlib>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/agent/host/mounts.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/agent/host/worker_pool.h"
#include "jaco/agent/images/job_image.h"
#include "jaco/agent/images/layer_text.h"
#include "jaco/env/posix/errno_status.h"
#include "jaco/env/posix/posix_clock.h"
#include "jaco/jobs/model/blob_digest.h"

namespace jaco::agent {
namespace {

constexpr size_t kParallelPullsMax = 4;
constexpr char kTransferPrefix[] = "transfer-";
constexpr absl::Duration kTransferIdleMax = absl::Minutes(2);

// Keeps the files of a transfer from being deleted. Returns false if they are.
bool TouchTransfer(const std::string& directory) {
  return utimensat(AT_FDCWD, directory.c_str(), nullptr, 0) == 0;
}

void DeleteIdleTransfers(const std::string& work) {
  for (const std::string& name : NamesInPath(work)) {
    const std::string path = absl::StrCat(work, "/", name);
    struct stat info = {};
    if (name.starts_with(kTransferPrefix) && stat(path.c_str(), &info) == 0 &&
        env::PosixClock().WallNow() - absl::TimeFromTimespec(info.st_mtim) >
            kTransferIdleMax)
      RemoveTree(path);
  }
}

absl::StatusOr<images::Chunk> ReadImageChunk(const std::string& directory,
                                             const images::Request& request) {
  TouchTransfer(directory);
  const std::string path = absl::StrCat(directory, "/", request.part());
  const env::Descriptor file = env::OpenRegularAt(AT_FDCWD, path, O_RDONLY);
  if (!file.ok() ||
      lseek(file.get(), static_cast<off_t>(request.offset()), SEEK_SET) < 0)
    return env::ErrnoStatus("read", path, errno);
  images::Chunk chunk;
  chunk.set_part(request.part());
  chunk.set_offset(request.offset());
  chunk.set_data(env::ReadRest(file.get(), jobs::kBlobChunkBytes));
  chunk.set_ends_part(chunk.data().size() < jobs::kBlobChunkBytes);
  const std::string next = absl::StrCat(directory, "/", request.part() + 1);
  chunk.set_ends_image(chunk.ends_part() && access(next.c_str(), F_OK) != 0);
  return chunk;
}

absl::Status WriteImageChunk(const std::string& directory,
                             const images::Chunk& chunk) {
  if (chunk.part() > kImageLayersMax)
    return absl::DataLossError("the image has too many layers");
  if (chunk.part() == 0 && chunk.offset() == 0) {
    RemoveTree(directory);
    if (absl::Status made = MakePrivateDirectory(directory); !made.ok())
      return made;
  }
  TouchTransfer(directory);
  const std::string path = absl::StrCat(directory, "/", chunk.part());
  const env::Descriptor file =
      env::OpenRegularAt(AT_FDCWD, path, O_WRONLY | O_CREAT | O_APPEND);
  if (file.ok() && env::WriteAll(file.get(), chunk.data()))
    return absl::OkStatus();
  const absl::Status error = env::ErrnoStatus("write", path, errno);
  RemoveTree(directory);
  return error;
}

class PosixNodeImages final : public NodeImages {
 public:
  PosixNodeImages(std::string root, IsolationOptions options,
                  env::EventLoop* loop)
      : host_{std::move(root), std::move(options),
              [this] {
                return stopping_ ? absl::CancelledError("the agent is stopping")
                                 : absl::OkStatus();
              }},
        loop_(loop) {
    RemoveTree(work_);
  }
  ~PosixNodeImages() override { stopping_ = true; }

  void Hold(const images::Target& target, Done done) override {
    Run(holds_, std::move(done),
        [this, target] { return HoldJobImage(host_.root, target); });
  }

  void Release(const std::string& pinned_name) override {
    holds_.Submit(
        [this, key = PinnedKeyOf(pinned_name)] { store_.Release(key); });
  }

  void Download(const images::Target& target, Done done) override {
    RunOnImage(pulls_, target, std::move(done),
               [](const JobImage& image) { return image.Download(); });
  }

  void Resolve(const images::Request& request,
               Reply<images::Found> reply) override {
    const bool pulls = request.step() == images::Request::STEP_PULL;
    RunOnImage(pulls ? pulls_ : local_, request.target(), std::move(reply),
               [request, pulls](const JobImage& image) {
                 return pulls ? image.Pull() : image.Find(request);
               });
  }

  void Read(const images::Request& request,
            Reply<images::Chunk> reply) override {
    const std::string path = TransferPath("out-", request.target());
    const auto read = [path, request] { return ReadImageChunk(path, request); };
    if (request.part() != 0 || request.offset() != 0)
      return Run(chunks_, std::move(reply), read);
    RunOnImage(local_, request.target(), std::move(reply),
               [path, read](const JobImage& image) {
                 const absl::Status status = TouchTransfer(path)
                                                 ? absl::OkStatus()
                                                 : image.Export(path);
                 return status.ok() ? read() : status;
               });
  }

  void Write(const images::Target& target, images::Chunk chunk,
             Done done) override {
    const std::string path = TransferPath("in-", target);
    const bool is_last = chunk.ends_image();
    auto write = [this, path, chunk = std::move(chunk)] {
      const absl::Status made = MakePrivateDirectory(work_);
      return made.ok() ? WriteImageChunk(path, chunk) : made;
    };
    if (!is_last) return Run(chunks_, std::move(done), std::move(write));
    RunOnImage(local_, target, std::move(done),
               [path, write](const JobImage& image) {
                 const absl::Status status = write();
                 return status.ok() ? image.Import(path) : status;
               });
  }

  void Sweep(Reply<std::vector<std::string>> reply) override {
    Run(local_, std::move(reply), [this] {
      DeleteIdleTransfers(work_);
      store_.Trim(host_.options.image_cache_bytes);
      std::vector<std::string> names;
      for (const auto& [key, name] : store_.Held()) names.push_back(name);
      return names;
    });
  }

 private:
  std::string TransferPath(const char* direction,
                           const images::Target& target) const {
    return absl::StrCat(work_, "/", kTransferPrefix, direction,
                        PinnedKeyOf(target));
  }

  template <typename Callback, typename Job>
  void Run(WorkerPool& pool, Callback done, Job job) {
    pool.Submit([this, done = std::move(done), job = std::move(job)]() mutable {
      loop_->Post([alive = std::weak_ptr(alive_), done = std::move(done),
                   result = job()]() mutable {
        if (!alive.expired()) done(std::move(result));
      });
    });
  }

  template <typename Callback, typename Job>
  void RunOnImage(WorkerPool& pool, const images::Target& target, Callback done,
                  Job job) {
    Run(pool, std::move(done), [this, target, job = std::move(job)] {
      decltype(job(std::declval<JobImage>())) result;
      const absl::Status status = InWorkDirectory([&](const std::string& path) {
        result = job(JobImage(host_, target, path));
      });
      if (!status.ok()) result = status;
      return result;
    });
  }

  // Calls `work` on a new thread, whose mount namespace ends with the thread.
  absl::Status InWorkDirectory(
      absl::FunctionRef<void(const std::string&)> work) const {
    if (store_.MissingSpace() > 0) store_.Trim(host_.options.image_cache_bytes);
    std::string path = work_ + "/XXXXXX";
    absl::Status status = MakePrivateDirectory(work_);
    if (!status.ok()) return status;
    if (mkdtemp(path.data()) == nullptr)
      return env::ErrnoStatus("create", path, errno);
    std::thread([&] {
      status = MakePrivateDirectory(path + "/bundle");
      if (status.ok()) status = EnterMountNamespace();
      if (!status.ok()) return;
      umask(022);  // The thread no longer shares its mask.
      work(path);
    }).join();
    RemoveTree(path);
    return status;
  }

  std::atomic<bool> stopping_ = false;
  const ImageHost host_;
  const ImageStore store_{host_.root};
  const std::string work_ = host_.root + kImageWorkDirectory;
  env::EventLoop* const loop_;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>();
  // A slow registry must delay neither restarts nor transfers.
  WorkerPool holds_{1}, chunks_{1}, local_{kParallelPullsMax},
      pulls_{kParallelPullsMax};
};

}  // namespace

std::unique_ptr<NodeImages> NewPosixNodeImages(std::string root,
                                               IsolationOptions options,
                                               env::EventLoop* loop) {
  return std::make_unique<PosixNodeImages>(std::move(root), std::move(options),
                                           loop);
}

}  // namespace jaco::agent
