#include <memory>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/kv/etcd/method_table.h"
#include "jaco/kv/etcd/methods/contender.h"
#include "jaco/kv/etcd/methods/key_watch.h"
#include "jaco/kv/etcd/methods/methods.h"
#include "jaco/kv/etcd/methods/write_reply.h"
#include "jaco/kv/proto/command.pb.h"
#include "jaco/kv/proto/election.pb.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/proto/kv.pb.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/server/api.h"

namespace jaco::server {
namespace {

using etcd::Error;
using etcd::MakeError;
using etcdserverpb::RangeRequest;
using etcdserverpb::RangeResponse;
using etcdserverpb::TxnRequest;
using etcdserverpb::TxnResponse;
using v3electionpb::CampaignRequest;
using v3electionpb::CampaignResponse;
using v3electionpb::LeaderKey;
using v3electionpb::LeaderRequest;
using v3electionpb::LeaderResponse;
using v3electionpb::ProclaimRequest;
using v3electionpb::ProclaimResponse;
using v3electionpb::ResignRequest;
using v3electionpb::ResignResponse;

class CampaignCall final : public RequestCall<CampaignRequest> {
 public:
  using RequestCall::RequestCall;

 private:
  void Serve(CampaignRequest request) override {
    contender_ = contender_ == nullptr ? std::make_shared<Contender>(context())
                                       : contender_->Successor();
    const int64_t lease = request.lease();
    std::string value = std::move(*request.mutable_value());
    const std::string name = request.name();
    contender_->Start(
        name, lease, std::move(value),
        [this, self = self(), name](absl::StatusOr<Contender::Place> place) {
          if (contender_->has_put()) ResetRetryTimeout();
          if (!place.ok()) return End(place.status());
          CampaignResponse response;
          *response.mutable_header() = std::move(place->header);
          LeaderKey& leader = *response.mutable_leader();
          leader.set_name(name);
          leader.set_key(std::move(place->key));
          leader.set_rev(place->revision);
          leader.set_lease(place->lease);
          Send(response);
          End(absl::OkStatus());
        });
  }
  void OnClose() override {
    if (contender_ != nullptr) contender_->Stop();
  }

  std::shared_ptr<Contender> contender_;
};

RangeRequest OldestContender(const std::string& name) {
  RangeRequest request = ContendersOf(name);
  request.set_sort_target(RangeRequest::CREATE);
  request.set_sort_order(RangeRequest::ASCEND);
  request.set_limit(1);
  return request;
}

// Streams the current leader and every later change.
class ObserveCall final : public RequestCall<LeaderRequest> {
 public:
  using RequestCall::RequestCall;

 private:
  void Serve(LeaderRequest request) override {
    name_ = request.name();
    Look();
  }

  void Look() {
    watch_ = nullptr;
    context().keys->Range(
        OldestContender(name_),
        [this, self = self()](const absl::StatusOr<RangeResponse>& response) {
          if (!IsOpen()) return;
          if (!response.ok()) return End(WrappedError(response.status()));
          OnLeader(*response);
        });
  }

  void OnLeader(const RangeResponse& response) {
    etcdserverpb::WatchCreateRequest request;
    request.set_start_revision(response.header().revision() + 1);
    if (response.kvs().empty()) {
      const RangeRequest contenders = ContendersOf(name_);
      request.set_key(contenders.key());
      request.set_range_end(contenders.range_end());
    } else {
      request.set_key(response.kvs(0).key());
      Tell(response.header(), response.kvs(0));
    }
    const bool has_leader = !response.kvs().empty();
    watch_ = std::make_unique<KeyWatch>(
        context().keys, context().loop, std::move(request),
        [this, has_leader](const etcdserverpb::WatchResponse& change) {
          has_leader ? OnChange(change) : Look();
        });
  }

  void OnChange(const etcdserverpb::WatchResponse& change) {
    const auto kept = self();  // sending may destroy the call
    if (change.canceled()) return Look();
    for (const mvccpb::Event& event : change.events()) {
      if (event.type() == mvccpb::Event::DELETE) return Look();
      Tell(change.header(), event.kv());
    }
  }

  void Tell(const etcdserverpb::ResponseHeader& header,
            const mvccpb::KeyValue& kv) {
    LeaderResponse response;
    *response.mutable_header() = header;
    *response.mutable_kv() = kv;
    Send(response);
  }

  void OnClose() override { watch_ = nullptr; }

  std::string name_;
  std::unique_ptr<KeyWatch> watch_;
};

template <typename Request>
absl::Status CheckLeader(const Request& request) {
  return request.has_leader() ? absl::OkStatus()
                              : MakeError(Error::kElectionLeaderMissing);
}

// Returns a transaction whose `success` branch runs if `leader` is still the
// leader.
TxnRequest IfLeads(const LeaderKey& leader) {
  TxnRequest request;
  etcdserverpb::Compare& compare = *request.add_compare();
  compare.set_key(leader.key());
  compare.set_target(etcdserverpb::Compare::CREATE);
  compare.set_create_revision(leader.rev());
  return request;
}

// Runs the transaction and replies with only a header. If the caller is no
// longer the leader, replies with `refusal`, unless `refusal` is OK.
template <typename Response>
void WriteAsLeader(const EtcdContext& context, TxnRequest request,
                   absl::Status refusal, Reply<Response> reply) {
  kv::Command command;
  *command.mutable_txn() = std::move(request);
  WriteAuthorized<TxnResponse>(
      context, std::move(command),
      [reply = std::move(reply),
       refusal = std::move(refusal)](absl::StatusOr<TxnResponse> done) mutable {
        if (!done.ok()) return reply(WrappedError(done.status()));
        if (!done->succeeded() && !refusal.ok()) {
          return reply(refusal);
        }
        Response response;
        *response.mutable_header() = done->header();
        reply(std::move(response));
      });
}

void AddLeader(const EtcdContext& context, MethodTable* table) {
  table->Add<LeaderRequest, LeaderResponse>(
      "/v3electionpb.Election/Leader",
      {.serve = [context](const LeaderRequest& request,
                          Reply<LeaderResponse> reply) {
        context.keys->Range(
            OldestContender(request.name()),
            [reply = std::move(reply)](
                absl::StatusOr<RangeResponse> range) mutable {
              if (!range.ok()) return reply(WrappedError(range.status()));
              if (range->kvs().empty()) {
                return reply(MakeError(Error::kElectionNoLeader));
              }
              LeaderResponse response;
              *response.mutable_header() = range->header();
              *response.mutable_kv() = std::move(*range->mutable_kvs(0));
              reply(std::move(response));
            });
      }});
}

void AddProclaim(const EtcdContext& context, MethodTable* table) {
  table->Add<ProclaimRequest, ProclaimResponse>(
      "/v3electionpb.Election/Proclaim",
      {.check = CheckLeader<ProclaimRequest>,
       .serve = [context](ProclaimRequest request,
                          Reply<ProclaimResponse> reply) {
         TxnRequest txn = IfLeads(request.leader());
         etcdserverpb::PutRequest& put =
             *txn.add_success()->mutable_request_put();
         put.set_key(request.leader().key());
         put.set_value(std::move(*request.mutable_value()));
         put.set_lease(request.leader().lease());
         WriteAsLeader(context, std::move(txn),
                       MakeError(Error::kElectionNotLeader), std::move(reply));
       }});
}

void AddResign(const EtcdContext& context, MethodTable* table) {
  table->Add<ResignRequest, ResignResponse>(
      "/v3electionpb.Election/Resign",
      {.check = CheckLeader<ResignRequest>,
       .serve = [context](const ResignRequest& request,
                          Reply<ResignResponse> reply) {
         TxnRequest txn = IfLeads(request.leader());
         txn.add_success()->mutable_request_delete_range()->set_key(
             request.leader().key());
         WriteAsLeader(context, std::move(txn), absl::OkStatus(),
                       std::move(reply));
       }});
}

}  // namespace

void AddElectionMethods(MethodTable* table) {
  const EtcdContext& context = table->context();
  table->Add("/v3electionpb.Election/Campaign",
             [context] { return std::make_shared<CampaignCall>(context); });
  table->Add("/v3electionpb.Election/Observe",
             [context] { return std::make_shared<ObserveCall>(context); });
  AddLeader(context, table);
  AddProclaim(context, table);
  AddResign(context, table);
}

}  // namespace jaco::server
