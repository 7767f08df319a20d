#include "jaco/sim/cluster/world/etcd/wire_client.h"

#include <iterator>

#include "absl/status/statusor.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/types/span.h"

namespace jaco::sim::etcd_wire {

std::string Exchange::Field(const std::string& lower_case_name) const {
  const auto found = response_fields.find(lower_case_name);
  return found == response_fields.end() ? "" : found->second;
}

std::string Exchange::Describe() const {
  constexpr const char* kStates[] = {"unfinished", "complete", "reset",
                                     "disconnected"};
  return absl::StrCat(
      kStates[static_cast<int>(state)], " response ", status, " [",
      absl::StrJoin(response_fields, ", ", absl::PairFormatter(": "))
          .substr(0, 400),
      "] ", absl::CHexEscape(body.substr(0, 300)));
}

WireClient::WireClient(EventQueue& queue, Findings& findings,
                       std::unique_ptr<SimStream> stream)
    : queue_(queue), findings_(findings), stream_(std::move(stream)) {
  Update();
}

std::shared_ptr<Exchange> WireClient::Start(Exchange exchange) {
  auto shared = std::make_shared<Exchange>(std::move(exchange));
  exchanges_.push_back(shared);
  if (closed_) {
    shared->state = Exchange::State::kDisconnected;
  } else {
    Add(shared);
  }
  Update();
  return shared;
}

void WireClient::Update() {
  if (update_ != 0) return;
  update_ =
      queue_.Schedule(queue_.now(), kWorldOwner, {EventKind::kStream}, [this] {
        update_ = 0;
        Pump();
      });
}

void WireClient::SendRaw(absl::string_view bytes) {
  absl::StrAppend(&queued_, bytes);
  Update();
}

void WireClient::SetReading(bool reads) {
  reads_ = reads;
  Update();
}

void WireClient::Disconnect() {
  closed_ = true;
  stream_->Close();
  for (const auto& exchange : exchanges_) {
    if (exchange->state != Exchange::State::kOpen) continue;
    exchange->state = Exchange::State::kDisconnected;
  }
}

void WireClient::Fail(absl::string_view what) {
  findings_.Report("etcd_wire_protocol", std::string(what));
  Disconnect();
}

void WireClient::Pump() {
  if (!closed_) Produce(&queued_);
  if (!closed_ && writing_.empty()) Write();
  if (!closed_ && !is_read_pending_ && reads_ && WantsInput()) Read();
  Notify();
}

void WireClient::Notify() {
  for (auto it = exchanges_.begin(); it != exchanges_.end();) {
    const std::shared_ptr<Exchange> exchange = *it;
    it = exchange->state == Exchange::State::kOpen ? std::next(it)
                                                   : exchanges_.erase(it);
    if (exchange->on_change != nullptr) exchange->on_change();
  }
}

void WireClient::Read() {
  is_read_pending_ = true;
  stream_->Read(absl::MakeSpan(input_),
                [this](const absl::StatusOr<size_t>& size) {
                  is_read_pending_ = false;
                  if (closed_) return;
                  bytes_read_ += size.value_or(0);
                  size.ok() ? Consume({input_.data(), *size}) : Disconnect();
                  Pump();
                });
}

void WireClient::Write() {
  if (written_ == writing_.size()) {
    writing_.swap(queued_);
    queued_.clear();
    written_ = 0;
  }
  if (writing_.empty()) return;
  stream_->Write({absl::string_view(writing_).substr(written_)},
                 [this](const absl::StatusOr<size_t>& size) {
                   if (closed_) return;
                   if (!size.ok()) {
                     Disconnect();
                     return Notify();
                   }
                   written_ += *size;
                   // All exchanges wait behind a large request.
                   if (writing_.size() > input_.size()) {
                     for (const auto& exchange : exchanges_)
                       ++exchange->progress;
                   }
                   Write();
                 });
}

}  // namespace jaco::sim::etcd_wire
