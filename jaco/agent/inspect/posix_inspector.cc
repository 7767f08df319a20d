#include "jaco/agent/inspect/posix_inspector.h"

#include <cstddef>
#include <map>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/agent/host/worker_pool.h"
#include "jaco/agent/inspect/alloc_files.h"
#include "jaco/agent/inspect/disk_meter.h"
#include "jaco/agent/inspect/merged_log.h"
#include "jaco/agent/inspect/usage_sampler.h"
#include "jaco/agent/task/task_protocol.h"
#include "jaco/base/error.h"
#include "jaco/base/uuid.h"
#include "jaco/env/posix/posix_clock.h"
#include "jaco/jobs/inspect/usage_history.h"

namespace jaco::agent {
namespace {

constexpr int64_t kSampleIntervalMs = 10'000;
// A request takes a new sample if the last one is older than this.
constexpr Duration kSampleAgeMax = Seconds(1);
constexpr Duration kReportInterval = Seconds(4);
// A request that hangs must not keep the agent from handling others.
constexpr Duration kInspectTimeout = Seconds(4);
constexpr size_t kOpenRequestsMax = 16;
constexpr size_t kMeasuredVolumesMax = 1'000;
constexpr size_t kUsageReportBytesMax = 256 << 10;

template <typename Message>
absl::StatusOr<std::string> Serialized(const absl::StatusOr<Message>& message) {
  if (!message.ok()) return message.status();
  return message->SerializeAsString();
}

absl::StatusOr<std::string> ServeLog(const std::string& root,
                                     const std::string& allocation,
                                     const inspect::LogQuery& query) {
  if (!IsPlainName(query.task()))
    return MakeError(ErrorCode::kNotFound, "unknown task name");
  const absl::Time now = env::PosixClock().WallNow();
  inspect::LogPage page =
      ReadMergedLog({AllocationPath(root, allocation),
                     ControlPath(root, allocation, query.task()), query.task()},
                    query);
  page.set_unix_ns(absl::ToUnixNanos(now));
  return page.SerializeAsString();
}

absl::StatusOr<std::string> ServeFiles(const std::string& root,
                                       const std::string& allocation,
                                       const inspect::Request& request) {
  if (request.has_log()) return ServeLog(root, allocation, request.log());
  const std::string top = AllocationPath(root, allocation);
  if (request.has_list())
    return Serialized(ListAllocFiles(top, request.list()));
  if (request.has_stat()) return Serialized(StatAllocFile(top, request.stat()));
  if (request.has_read()) return Serialized(ReadAllocFile(top, request.read()));
  return MakeError(
      ErrorCode::kValidationFailed,
      "the agent does not support this request; upgrade the agent");
}

std::vector<inspect::VolumeUsage> MeasureVolumes(
    const inspect::Targets& targets, const std::string& volume_dir) {
  std::vector<inspect::VolumeUsage> volumes;
  const std::string mounts = ReadOrEmpty("/proc/self/mounts");
  for (const auto& [name, path] : targets.static_volumes) {
    inspect::VolumeUsage& volume = volumes.emplace_back();
    volume.set_name(name);
    *volume.mutable_file_system() = MeasureFileSystem(path, mounts);
  }
  for (const std::string& id : NamesInPath(volume_dir)) {
    if (!IsUuid(id) || volumes.size() >= kMeasuredVolumesMax) continue;
    inspect::VolumeUsage& volume = volumes.emplace_back();
    volume.set_id(id);
    *volume.mutable_file_system() =
        MeasureFileSystem(absl::StrCat(volume_dir, "/", id), "");
  }
  return volumes;
}

class PosixInspector final : public inspect::Inspector {
 public:
  PosixInspector(std::string root, std::string volume_dir, env::EventLoop* loop)
      : root_(std::move(root)),
        volume_dir_(std::move(volume_dir)),
        loop_(loop) {}
  ~PosixInspector() override { trees_.Cancel(); }

  void Start(absl::AnyInvocable<inspect::Targets()> targets) override {
    targets_ = std::move(targets);
    Tick();
  }

  void Serve(const std::string& allocation, const std::string& bytes,
             Done done) override {
    inspect::Request request;
    const bool parsed = request.ParseFromString(bytes);
    const bool is_usage = request.has_usage() || request.has_history();
    if (!parsed || (!is_usage && !IsPlainName(allocation))) {
      return done(MakeError(ErrorCode::kValidationFailed,
                            "the request for the agent is invalid"));
    }
    if (is_usage && IsFresh()) return done(ServeUsage(allocation, request));
    if ((is_usage ? awaiting_sample_.size() : files_.jobs) >=
        kOpenRequestsMax) {
      return done(MakeError(ErrorCode::kRateLimited,
                            "too many requests wait for the node's disk"));
    }
    if (is_usage) {
      awaiting_sample_.push_back(
          {allocation, std::move(request), WithTimeout(std::move(done))});
      return Sample();
    }
    Run(
        files_,
        [root = root_, allocation, request = std::move(request)] {
          return ServeFiles(root, allocation, request);
        },
        WithTimeout(std::move(done)));
  }

  std::string TakeReport() override {
    if (latest_.unix_ms() == 0 || clock_.Now() < next_report_) return "";
    next_report_ = clock_.Now() + kReportInterval;
    inspect::NodeUsage report = Node();
    report.clear_cores();
    size_t bytes = report.ByteSizeLong();
    for (const inspect::AllocationUsage& allocation : latest_.allocations()) {
      if (allocation.tasks().empty()) continue;
      bytes += allocation.ByteSizeLong();
      if (bytes > kUsageReportBytesMax) break;
      *report.add_allocations() = allocation;
    }
    return report.SerializeAsString();
  }

 private:
  struct Worker {
    size_t jobs = 0;
    WorkerPool pool{1};
  };
  struct UsageRequest {
    std::string allocation;
    inspect::Request request;
    Done done;
  };

  // Runs `work` on the worker's thread, and passes its result to `then` on the
  // loop.
  template <typename Work, typename Then>
  void Run(Worker& worker, Work work, Then then) {
    ++worker.jobs;
    worker.pool.Submit([this, &worker, work = std::move(work),
                        then = std::move(then)]() mutable {
      loop_->Post([&worker, result = work(), then = std::move(then)]() mutable {
        --worker.jobs;
        then(std::move(result));
      });
    });
  }

  Done WithTimeout(Done done) {
    const auto pending = std::make_shared<Done>(std::move(done));
    const env::TimerId timer = loop_->After(kInspectTimeout, [pending] {
      std::exchange(*pending, nullptr)(
          MakeError(ErrorCode::kTimeout, "the node's disk is not responding"));
    });
    return [this, pending, timer](absl::StatusOr<std::string> result) {
      loop_->Cancel(timer);
      if (*pending) (*pending)(std::move(result));
    };
  }

  // Runs in the middle of each step of the history, so that none is skipped.
  void Tick() {
    const int64_t into_step =
        absl::ToUnixMillis(clock_.WallNow()) % kSampleIntervalMs;
    loop_->After(Milliseconds(kSampleIntervalMs * 3 / 2 - into_step),
                 [this] { Tick(); });
    if (!IsFresh()) Sample();
    UpdateVolumes();
    UpdateSizes();
  }

  bool IsFresh() const {
    return latest_.unix_ms() != 0 && clock_.Now() - sampled_ < kSampleAgeMax;
  }

  void Sample() {
    if (sampling_.jobs > 0) return;
    inspect::Targets targets = targets_();
    history_.Retain(targets);
    Run(
        sampling_,
        [this, targets = std::move(targets)] {
          return sampler_.Sample(targets);
        },
        [this](inspect::NodeUsage usage) { OnSample(std::move(usage)); });
  }

  void OnSample(inspect::NodeUsage usage) {
    latest_ = std::move(usage);
    FillDiskUsage();
    const Instant now = clock_.Now();
    history_.Add(latest_, (now - std::exchange(sampled_, now)).milliseconds());
    for (UsageRequest& one : std::exchange(awaiting_sample_, {}))
      one.done(ServeUsage(one.allocation, one.request));
  }

  void UpdateVolumes() {
    if (volume_checks_.jobs > 0) return;
    Run(
        volume_checks_,
        [this, targets = targets_()] {
          return MeasureVolumes(targets, volume_dir_);
        },
        [this](std::vector<inspect::VolumeUsage> volumes) {
          volumes_ = std::move(volumes);
        });
  }

  void UpdateSizes() {
    if (walks_.jobs > 0) return;
    Run(
        walks_,
        [this, targets = targets_()] {
          return trees_.Update(TreesOf(targets), clock_.Now());
        },
        [this](TreeMeter::Sizes sizes) {
          sizes_ = std::move(sizes);
          FillDiskUsage();
        });
  }

  // Returns the directory with a container's changes to its image.
  std::string LayerOf(const std::string& id, const std::string& task) const {
    return ControlPath(root_, id, task) + "/bundle/overlay/diff";
  }

  // Blocks.
  std::vector<std::string> TreesOf(const inspect::Targets& targets) const {
    std::vector<std::string> paths;
    for (const std::string& id : NamesInPath(volume_dir_)) {
      if (IsUuid(id) && paths.size() < kMeasuredVolumesMax)
        paths.push_back(absl::StrCat(volume_dir_, "/", id));
    }
    for (const auto& [id, allocation] : targets.allocations) {
      if (allocation.finished) continue;
      paths.push_back(AllocationPath(root_, id));
      for (const auto& [task, start] : allocation.running)
        paths.push_back(LayerOf(id, task));
    }
    return paths;
  }

  void FillDiskUsage() {
    for (inspect::AllocationUsage& allocation :
         *latest_.mutable_allocations()) {
      const auto own = sizes_.find(AllocationPath(root_, allocation.id()));
      if (own == sizes_.end()) continue;
      uint64_t bytes = own->second;
      for (const inspect::TaskUsage& task : allocation.tasks()) {
        const auto layer = sizes_.find(LayerOf(allocation.id(), task.name()));
        if (layer != sizes_.end()) bytes += layer->second;
      }
      allocation.set_disk_bytes(bytes);
    }
  }

  inspect::NodeUsage Node() const {
    inspect::NodeUsage node = latest_;
    node.clear_allocations();
    for (const inspect::VolumeUsage& known : volumes_) {
      inspect::VolumeUsage& volume = *node.add_volumes() = known;
      const auto size = sizes_.find(absl::StrCat(volume_dir_, "/", known.id()));
      if (size != sizes_.end()) volume.set_used_bytes(size->second);
    }
    return node;
  }

  std::string ServeUsage(const std::string& id,
                         const inspect::Request& request) const {
    if (request.has_history())
      return history_.Read(id, request.history()).SerializeAsString();
    if (id.empty()) return Node().SerializeAsString();
    for (const inspect::AllocationUsage& allocation : latest_.allocations()) {
      if (allocation.id() == id) return allocation.SerializeAsString();
    }
    return "";
  }

  const std::string root_;
  const std::string volume_dir_;
  env::EventLoop* const loop_;
  env::PosixClock clock_;
  absl::AnyInvocable<inspect::Targets()> targets_;
  inspect::NodeUsage latest_;
  Instant sampled_ = clock_.Now();
  Instant next_report_;
  std::vector<inspect::VolumeUsage> volumes_;
  TreeMeter::Sizes sizes_;
  inspect::UsageHistory history_;
  std::vector<UsageRequest> awaiting_sample_;

  UsageSampler sampler_{root_};  // Only used by `sampling_`.
  TreeMeter trees_;              // Only used by `walks_`.
  // Each kind of work has its own thread, so that a large tree or a dead
  // network share delays nothing else. The threads are joined first.
  Worker files_, sampling_, volume_checks_, walks_;
};

}  // namespace

std::unique_ptr<inspect::Inspector> NewPosixInspector(std::string root,
                                                      std::string volume_dir,
                                                      env::EventLoop* loop) {
  return std::make_unique<PosixInspector>(std::move(root),
                                          std::move(volume_dir), loop);
}

}  // namespace jaco::agent
