// The part of KvApplier that serves watch streams. The constructor and the
// destructor are here, because they need the definition of a stream.

#include <cstddef>
#include <cstdint>
#include <iterator>
#include <memory>
#include <utility>

#include "jaco/base/rare.h"
#include "jaco/kv/service/kv_applier.h"

namespace jaco::server {

// Accepts up to kStreamBytesPerBatch in each batch, if the client accepts
// events at all.
class KvApplier::Stream final : public kv::WatchSink {
 public:
  Stream(kv::WatchStreamId id, KvApplier* applier)
      : id_(id), applier_(applier) {}

  bool HasRoom() const override {
    if (!client_is_writable || IsFull()) return false;
    if (applier_->memory_.HasRoomForEvents()) return true;
    applier_->starved_.insert(id_);
    return false;
  }
  bool IsFull() const { return bytes_ >= kStreamBytesPerBatch; }
  void Send(etcdserverpb::WatchResponse response) override {
    const size_t bytes = response.ByteSizeLong();
    bytes_ += bytes;
    applier_->memory_.AddResponse(static_cast<int64_t>(bytes));
    if (IsFull() && !std::exchange(is_listed_as_full, true)) {
      applier_->full_.push_back(id_);
    }
    applier_->responses_.emplace_back(id_, std::move(response));
  }
  void BeginBatch() { bytes_ = 0; }

  bool client_is_writable = true;
  bool is_listed_as_full = false;
  kv::WatchStreamId in_hub = 0;

 private:
  const kv::WatchStreamId id_;
  KvApplier* const applier_;
  size_t bytes_ = 0;  // Sent in this batch.
};

KvApplier::KvApplier(kv::StoreDir dir, kv::BackendFactory factory)
    : dir_(std::move(dir)),
      factory_(std::move(factory)),
      free_bytes_to_open_(factory_.free_bytes_to_open) {}

KvApplier::~KvApplier() = default;

void KvApplier::GiveResponses(ApplyBatch& batch) {
  for (const auto& [id, response] : responses_) {
    const auto stream = streams_.find(id);
    if (stream != streams_.end()) stream->second->BeginBatch();
  }
  batch.responses = std::exchange(responses_, {});
}

void KvApplier::TakeWatchOps(ApplyBatch& batch) {
  std::move(batch.watch_ops.begin(), batch.watch_ops.end(),
            std::back_inserter(watch_ops_));
  batch.watch_ops.clear();
}

absl::Status KvApplier::Watch(ApplyBatch& batch) {
  TakeWatchOps(batch);
  if (IsBehind()) return absl::OkStatus();
  const bool is_awaited = CompactionAwaitsWatchers();
  while (!watch_ops_.empty()) {
    // New watchers could keep the compaction waiting forever.
    if (is_awaited && watch_ops_.front().kind == WatchOp::Kind::kAsk) break;
    Follow(watch_ops_.front());
    watch_ops_.pop_front();
  }
  for (const kv::WatchStreamId id : std::exchange(full_, {})) {
    const auto stream = streams_.find(id);
    if (stream == streams_.end()) continue;
    if (stream->second->IsFull()) {
      JACO_RARE("watch: the writes of one batch fill a stream");
      full_.push_back(id);  // It can resume only in the next batch.
      continue;
    }
    stream->second->is_listed_as_full = false;
    hub_->OnWritable(stream->second->in_hub);
  }
  if (!starved_.empty() && memory_.HasRoomForEvents()) {
    for (const kv::WatchStreamId id : std::exchange(starved_, {})) {
      hub_->OnWritable(streams_.at(id)->in_hub);
    }
  }
  if (batch.notify_progress) hub_->NotifyProgress();
  if (!batch.catch_up && !is_awaited) return absl::OkStatus();
  for (int step = 0; step < kStepsPerBatch && hub_->HasWork(); ++step) {
    if (absl::Status s = hub_->Step(kRowsPerStep); !s.ok()) return s;
  }
  if (!hub_->HasWorkFrom(unpublished_)) unpublished_ = 0;
  return absl::OkStatus();
}

void KvApplier::Follow(const WatchOp& op) {
  if (op.kind == WatchOp::Kind::kOpen) {
    auto stream = std::make_unique<Stream>(op.stream, this);
    stream->in_hub = hub_->Open(stream.get());
    streams_[op.stream] = std::move(stream);
    return;
  }
  Stream& stream = *streams_.at(op.stream);
  switch (op.kind) {
    case WatchOp::Kind::kOpen:
      break;
    case WatchOp::Kind::kAsk:
      return Ask(stream.in_hub, op.request);
    case WatchOp::Kind::kRoom:
      stream.client_is_writable = true;
      return hub_->OnWritable(stream.in_hub);
    case WatchOp::Kind::kNoRoom:
      stream.client_is_writable = false;
      break;
    case WatchOp::Kind::kClose:
      hub_->Close(stream.in_hub);
      streams_.erase(op.stream);
      starved_.erase(op.stream);
      break;
  }
}

void KvApplier::Ask(kv::WatchStreamId in_hub,
                    const etcdserverpb::WatchRequest& request) {
  if (request.has_create_request()) {
    hub_->Create(in_hub, request.create_request());
  } else if (request.has_cancel_request()) {
    hub_->Cancel(in_hub, request.cancel_request().watch_id());
  } else if (request.has_progress_request()) {
    hub_->RequestProgress(in_hub);
  }
}

}  // namespace jaco::server
