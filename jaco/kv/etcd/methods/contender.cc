#include "jaco/kv/etcd/methods/contender.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <variant>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/base/rare.h"
#include "jaco/base/time.h"
#include "jaco/kv/etcd/method_table.h"
#include "jaco/kv/etcd/methods/key_watch.h"
#include "jaco/kv/etcd/methods/lease_id.h"
#include "jaco/kv/mvcc/machine.h"
#include "jaco/kv/proto/command.pb.h"
#include "jaco/kv/proto/kv.pb.h"
#include "jaco/kv/proto/rpc.pb.h"

namespace jaco::server {
namespace {

using etcdserverpb::Compare;
using etcdserverpb::LeaseGrantResponse;
using etcdserverpb::LeaseKeepAliveResponse;
using etcdserverpb::RangeRequest;
using etcdserverpb::RangeResponse;
using etcdserverpb::TxnRequest;
using etcdserverpb::TxnResponse;

// Adds a comparison that holds if the key's create revision is `revision`. A
// revision of 0 means that the key does not exist.
void IfCreatedAt(const std::string& key, int64_t revision,
                 TxnRequest* request) {
  Compare& compare = *request->add_compare();
  compare.set_key(key);
  compare.set_target(Compare::CREATE);
  compare.set_create_revision(revision);
}

}  // namespace

RangeRequest ContendersOf(absl::string_view name) {
  RangeRequest request;
  request.set_key(absl::StrCat(name, "/"));
  request.set_range_end(absl::StrCat(name, "0"));  // '0' follows '/'
  return request;
}

absl::Status WrappedError(const absl::Status& status) {
  return status.ok() ? status : absl::UnknownError(status.message());
}

void Contender::Start(absl::string_view name, int64_t lease, std::string value,
                      Done done) {
  name_ = std::string(name);
  value_ = std::move(value);
  done_ = std::move(done);
  authorized_at_ = context_.access->authorized_at();
  if (lease != 0) place_.lease = lease;
  place_.lease == 0 ? GrantLease() : PutKey();
}

std::shared_ptr<Contender> Contender::Successor() const {
  JACO_RARE("lock: a waiter starts again after an election");
  auto successor = std::make_shared<Contender>(context_);
  successor->place_ = place_;
  return successor;
}

void Contender::Finish(absl::StatusOr<Place> place) {
  if (IsOver()) return;
  watch_ = nullptr;
  context_.loop->Cancel(timer_);
  Done done = std::exchange(done_, nullptr);
  if (place.ok()) return done(std::move(place));
  has_failed_ = true;
  done(WrappedError(place.status()));
}

void Contender::Stop() {
  if (IsOver() && !std::exchange(has_failed_, false)) return;
  done_ = nullptr;
  watch_ = nullptr;
  context_.loop->Cancel(timer_);
  if (place_.revision == 0) return;
  kv::Command command;
  TxnRequest& txn = *command.mutable_txn();
  IfCreatedAt(place_.key, place_.revision, &txn);
  txn.add_success()->mutable_request_delete_range()->set_key(place_.key);
  // The server removes the key even if the client has lost its permission.
  // If this fails, the key is deleted when the lease expires.
  context_.keys->Write(std::move(command),
                       [](const absl::StatusOr<kv::Response>&) {});
}

// A write that completes after `Stop` may have created a key that must still be
// deleted.
void Contender::Write(kv::Command command,
                      absl::AnyInvocable<void(kv::Response)> next) {
  command.set_authorized_at(authorized_at_);
  context_.keys->Write(std::move(command),
                       [self = shared_from_this(), next = std::move(next)](
                           absl::StatusOr<kv::Response> response) mutable {
                         if (!response.ok())
                           return self->Finish(response.status());
                         next(*std::move(response));
                       });
}

void Contender::GrantLease() {
  kv::Command command;
  command.mutable_lease_grant()->set_id(NewLeaseId(*context_.entropy));
  command.mutable_lease_grant()->set_ttl(kLeaseSeconds);
  Write(std::move(command), [this](const kv::Response& response) {
    if (IsOver()) return;
    place_.lease = std::get<LeaseGrantResponse>(response).id();
    PutKey();
  });
}

void Contender::PutKey() {
  place_.key = absl::StrCat(name_, "/", absl::Hex(place_.lease));
  kv::Command command;
  TxnRequest& txn = *command.mutable_txn();
  IfCreatedAt(place_.key, 0, &txn);
  etcdserverpb::PutRequest& put = *txn.add_success()->mutable_request_put();
  put.set_key(place_.key);
  put.set_value(value_);
  put.set_lease(place_.lease);
  txn.add_failure()->mutable_request_range()->set_key(place_.key);
  Write(std::move(command), [this](kv::Response response) {
    OnPut(std::get<TxnResponse>(std::move(response)));
  });
}

void Contender::OnPut(const TxnResponse& response) {
  has_put_ = true;
  place_.header = response.header();
  place_.revision = response.header().revision();
  const mvccpb::KeyValue* present = nullptr;
  if (!response.succeeded()) {
    present = &response.responses(0).response_range().kvs(0);
    place_.revision = present->create_revision();
  }
  if (IsOver()) {
    // `Stop` ran before the key was known. Run it again to delete the key.
    done_ = [](const absl::StatusOr<Place>&) {};
    JACO_RARE("lock: the key is written after its client has left");
    return Stop();
  }
  RenewLease();
  if (present != nullptr && present->value() != value_) return ChangeValue();
  LookAhead();
}

void Contender::ChangeValue() {
  kv::Command command;
  TxnRequest& txn = *command.mutable_txn();
  IfCreatedAt(place_.key, place_.revision, &txn);
  etcdserverpb::PutRequest& put = *txn.add_success()->mutable_request_put();
  put.set_key(place_.key);
  put.set_value(value_);
  put.set_lease(place_.lease);
  Write(std::move(command), [this](const kv::Response&) { LookAhead(); });
}

void Contender::RenewLease() {
  context_.keys->KeepAlive(
      place_.lease, [self = shared_from_this()](
                        const absl::StatusOr<LeaseKeepAliveResponse>& lease) {
        if (self->IsOver()) return;
        // A TTL of 0 means that the lease has expired. Only stop renewing here;
        // the expiry is reported once this contender is first in line.
        const int64_t ttl = lease.ok() ? lease->ttl() : 3;
        if (ttl == 0) return;
        const Duration third = Seconds(std::min<int64_t>(ttl, 3600)) / 3;
        self->timer_ = self->context_.loop->After(third, [self] {
          if (!self->IsOver()) self->RenewLease();
        });
      });
}

void Contender::LookAhead() {
  if (IsOver()) return;
  watch_ = nullptr;
  RangeRequest request = ContendersOf(name_);
  request.set_max_create_revision(place_.revision - 1);
  request.set_sort_target(RangeRequest::CREATE);
  request.set_sort_order(RangeRequest::DESCEND);
  request.set_limit(1);
  context_.keys->Range(std::move(request),
                       [self = shared_from_this()](
                           const absl::StatusOr<RangeResponse>& response) {
                         if (self->IsOver()) return;
                         if (!response.ok()) {
                           return self->Finish(response.status());
                         }
                         if (response->kvs().empty())
                           return self->CheckOwnKey();
                         self->WaitForDeletion(response->kvs(0).key(),
                                               response->header().revision());
                       });
}

void Contender::WaitForDeletion(const std::string& key, int64_t revision) {
  etcdserverpb::WatchCreateRequest request;
  request.set_key(key);
  request.set_start_revision(revision + 1);
  request.add_filters(etcdserverpb::WatchCreateRequest::NOPUT);
  // The watch also fires if it is cancelled because it fell behind. In either
  // case LookAhead reads the current state.
  watch_ = std::make_unique<KeyWatch>(
      context_.keys, context_.loop, std::move(request),
      [this](const etcdserverpb::WatchResponse&) { LookAhead(); });
}

void Contender::CheckOwnKey() {
  RangeRequest request;
  request.set_key(place_.key);
  context_.keys->Range(
      std::move(request), [self = shared_from_this()](
                              const absl::StatusOr<RangeResponse>& response) {
        if (!response.ok()) return self->Finish(response.status());
        if (response->kvs().empty() ||
            response->kvs(0).create_revision() != self->place_.revision) {
          JACO_RARE("lock: the next waiter has lost its key");
          return self->Finish(absl::UnknownError("mutex: session is expired"));
        }
        self->place_.header = response->header();
        self->Finish(self->place_);
      });
}

}  // namespace jaco::server
