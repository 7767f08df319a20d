#include "jaco/kv/service/testing/fake_kv_service.h"

#include <algorithm>
#include <memory>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/base/check.h"
#include "jaco/kv/mvcc/range.h"

namespace jaco::server::testing {
namespace {

using etcdserverpb::ResponseHeader;

// Copies all fields except the revision from `source` to `header`.
void Complete(const ResponseHeader& source, ResponseHeader* header) {
  const int64_t revision = header->revision();
  *header = source;
  header->set_revision(revision);
}

}  // namespace

// Forwards each response from the hub in a separate event loop task.
class FakeKvService::Stream final
    : public kv::WatchSink,
      public std::enable_shared_from_this<Stream> {
 public:
  Stream(FakeKvService* keys, kv::WatchSink* target)
      : keys_(keys), target_(target) {}

  bool HasRoom() const override { return target_->HasRoom(); }
  void Send(etcdserverpb::WatchResponse response) override {
    Complete(keys_->header(), response.mutable_header());
    keys_->loop_->Post(
        [self = shared_from_this(), response = std::move(response)]() mutable {
          if (self->target_ != nullptr) {
            self->target_->Send(std::move(response));
          }
        });
  }
  void Close() { target_ = nullptr; }

 private:
  FakeKvService* const keys_;
  kv::WatchSink* target_;
};

FakeKvService::FakeKvService(env::EventLoop* loop, const env::Clock* clock)
    : loop_(loop), clock_(clock), hub_(store_.rows()) {}
FakeKvService::~FakeKvService() = default;

ResponseHeader FakeKvService::header() const {
  ResponseHeader header;
  header.set_cluster_id(77);
  header.set_member_id(1);
  header.set_raft_term(2);
  header.set_revision(
      const_cast<FakeKvService*>(this)->store_.rows().revision());
  return header;
}

template <typename T>
void FakeKvService::Answer(absl::StatusOr<T> answer, Done<T> done) {
  if (silent_) return;
  loop_->Post([answer = std::move(answer), done = std::move(done)]() mutable {
    done(std::move(answer));
  });
}

// ---- Writes.

kv::ApplyResult FakeKvService::Apply(kv::Command command) {
  const size_t first_event = store_.events().size();
  kv::ApplyResult apply_result = store_.Apply(std::move(command));
  Publish(first_event);
  return apply_result;
}

void FakeKvService::Publish(size_t first_event) {
  for (size_t i = first_event; i < store_.events().size(); ++i) {
    hub_.Publish(*store_.events()[i]);
  }
  CatchUp();
}

void FakeKvService::CatchUp() {
  // Limit the number of steps, because a stream whose sink is full keeps its
  // pending work.
  for (int turns = 0; hub_.HasWork() && turns < 10'000; ++turns) {
    JACO_CHECK(hub_.Step(1000).ok());
  }
}

void FakeKvService::Write(kv::Command command, Done<kv::Response> done) {
  absl::Status failure = std::exchange(next_failure_, absl::OkStatus());
  failure.Update(failure_);
  if (!failure.ok()) return Answer<kv::Response>(failure, std::move(done));
  ++writes_;
  const int64_t revoked = command.lease_revoke().id();
  kv::ApplyResult apply_result = Apply(std::move(command));
  if (!apply_result.status.ok()) {
    return Answer<kv::Response>(apply_result.status, std::move(done));
  }
  const auto complete = [this](auto& response) {
    using Response = std::decay_t<decltype(response)>;
    if constexpr (!std::is_same_v<Response, std::monostate>) {
      Complete(header(), response.mutable_header());
    }
  };
  std::visit(complete, apply_result.response);
  const auto* grant =
      std::get_if<etcdserverpb::LeaseGrantResponse>(&apply_result.response);
  if (grant != nullptr) Renew(grant->id());
  if (revoked != 0) lease_ends_.erase(revoked);
  Answer<kv::Response>(std::move(apply_result.response), std::move(done));
}

// ---- Reads.

void FakeKvService::ReadRange(etcdserverpb::RangeRequest request,
                              RangeOptions options,
                              Done<etcdserverpb::RangeResponse> done) {
  const bool fails = !failure_.ok() && !request.serializable();
  auto response = fails ? absl::StatusOr<etcdserverpb::RangeResponse>(failure_)
                        : store_.Range(std::move(request), options.chunk_bytes);
  if (response.ok()) Complete(header(), response->mutable_header());
  Answer(std::move(response), std::move(done));
}

void FakeKvService::Read(etcdserverpb::TxnRequest request,
                         Done<etcdserverpb::TxnResponse> done) {
  using Response = etcdserverpb::TxnResponse;
  if (!failure_.ok()) return Answer<Response>(failure_, std::move(done));
  absl::StatusOr<kv::ApplyResult> apply_result = store_.machine().Read(request);
  JACO_CHECK(apply_result.ok());
  if (!apply_result->status.ok()) {
    return Answer<Response>(apply_result->status, std::move(done));
  }
  auto response = std::get<Response>(std::move(apply_result->response));
  Complete(header(), response.mutable_header());
  Answer<Response>(std::move(response), std::move(done));
}

void FakeKvService::Hash(kv::Revision revision,
                         Done<etcdserverpb::HashKVResponse> done) {
  using Response = etcdserverpb::HashKVResponse;
  const auto at = kv::RevisionToRead(store_.rows(), revision);
  if (!at.ok()) return Answer<Response>(at.status(), std::move(done));
  Response response;
  *response.mutable_header() = header();
  response.set_hash(
      static_cast<uint32_t>(store_.machine().content().value().low));
  response.set_compact_revision(store_.rows().compacted());
  response.set_hash_revision(*at);
  Answer<Response>(std::move(response), std::move(done));
}

void FakeKvService::Probe(absl::AnyInvocable<void(absl::Status)> done) {
  if (silent_) return;
  loop_->Post([done = std::move(done)]() mutable { done(absl::OkStatus()); });
}

void FakeKvService::Defragment(absl::AnyInvocable<void(absl::Status)> done) {
  loop_->Post([done = std::move(done), failure = failure_]() mutable {
    done(failure);
  });
}

// ---- Watches.

kv::WatchStreamId FakeKvService::OpenWatches(kv::WatchSink* sink) {
  auto stream = std::make_shared<Stream>(this, sink);
  const kv::WatchStreamId id = hub_.Open(stream.get());
  streams_.emplace(id, std::move(stream));
  return id;
}

void FakeKvService::AskWatches(kv::WatchStreamId stream,
                               etcdserverpb::WatchRequest request) {
  using etcdserverpb::WatchRequest;
  switch (request.request_union_case()) {
    case WatchRequest::kCreateRequest:
      hub_.Create(stream, request.create_request());
      break;
    case WatchRequest::kCancelRequest:
      hub_.Cancel(stream, request.cancel_request().watch_id());
      break;
    case WatchRequest::kProgressRequest:
      hub_.RequestProgress(stream);
      break;
    case WatchRequest::REQUEST_UNION_NOT_SET:
      break;
  }
  CatchUp();
}

void FakeKvService::OnWritable(kv::WatchStreamId stream) {
  hub_.OnWritable(stream);
  CatchUp();
}

void FakeKvService::CloseWatches(kv::WatchStreamId stream) {
  const auto closed = streams_.find(stream);
  JACO_CHECK(closed != streams_.end());
  hub_.Close(stream);
  closed->second->Close();
  streams_.erase(closed);
}

// ---- Leases.

void FakeKvService::Renew(int64_t lease) {
  const kv::Lease* granted = store_.machine().leases().Find(lease);
  JACO_CHECK(granted != nullptr);
  // Cap the TTL, because a very long lease would overflow the clock.
  const Duration ttl =
      Seconds(std::min<int64_t>(granted->ttl_seconds, 1'000'000'000));
  lease_ends_[lease] = clock_->Now() + ttl;
  loop_->After(ttl, [this] { EndLeases(); });
}

void FakeKvService::EndLeases() {
  kv::Command command;
  for (const auto& [lease, end] : lease_ends_) {
    if (end <= clock_->Now()) {
      command.mutable_leases_expired()->add_ids(lease);
    }
  }
  if (!command.has_leases_expired()) return;
  command.mutable_leases_expired()->set_term(1);
  for (const int64_t lease : command.leases_expired().ids()) {
    lease_ends_.erase(lease);
  }
  Apply(std::move(command));
}

void FakeKvService::KeepAlive(int64_t lease,
                              Done<etcdserverpb::LeaseKeepAliveResponse> done) {
  using Response = etcdserverpb::LeaseKeepAliveResponse;
  if (!failure_.ok()) return Answer<Response>(failure_, std::move(done));
  Response response;
  *response.mutable_header() = header();
  response.set_id(lease);
  if (const kv::Lease* found = store_.machine().leases().Find(lease)) {
    response.set_ttl(found->ttl_seconds);
    Renew(lease);
  }
  Answer<Response>(std::move(response), std::move(done));
}

void FakeKvService::TimeToLive(
    etcdserverpb::LeaseTimeToLiveRequest request,
    Done<etcdserverpb::LeaseTimeToLiveResponse> done) {
  using Response = etcdserverpb::LeaseTimeToLiveResponse;
  if (!failure_.ok()) return Answer<Response>(failure_, std::move(done));
  Response response;
  *response.mutable_header() = header();
  response.set_id(request.id());
  response.set_ttl(-1);
  if (const kv::Lease* found = store_.machine().leases().Find(request.id())) {
    response.set_ttl(
        (lease_ends_.at(request.id()) - clock_->Now()).milliseconds() / 1000);
    response.set_grantedttl(found->ttl_seconds);
    for (const auto& key : found->keys) {
      if (request.keys()) response.add_keys(key);
    }
  }
  Answer<Response>(std::move(response), std::move(done));
}

void FakeKvService::Leases(Done<etcdserverpb::LeaseLeasesResponse> done) {
  using Response = etcdserverpb::LeaseLeasesResponse;
  if (!failure_.ok()) return Answer<Response>(failure_, std::move(done));
  Response response;
  *response.mutable_header() = header();
  for (const auto& [id, lease] : store_.machine().leases().leases()) {
    response.add_leases()->set_id(id);
  }
  Answer<Response>(std::move(response), std::move(done));
}

void FakeKvService::LeasesHaveKeyIn(std::optional<std::vector<int64_t>> leases,
                                    std::vector<kv::KeyRange> ranges,
                                    Done<bool> done) {
  if (!failure_.ok()) return Answer<bool>(failure_, std::move(done));
  Answer<bool>(store_.machine().leases().HasKeyIn(leases, ranges),
               std::move(done));
}

}  // namespace jaco::server::testing
