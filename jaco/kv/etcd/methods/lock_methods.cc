#include <cstdint>
#include <memory>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/kv/etcd/method_table.h"
#include "jaco/kv/etcd/methods/contender.h"
#include "jaco/kv/etcd/methods/methods.h"
#include "jaco/kv/etcd/methods/write_reply.h"
#include "jaco/kv/proto/command.pb.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/proto/lock.pb.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/server/api.h"

namespace jaco::server {
namespace {

using etcdserverpb::DeleteRangeResponse;
using v3lockpb::LockRequest;
using v3lockpb::LockResponse;
using v3lockpb::UnlockRequest;
using v3lockpb::UnlockResponse;

class LockCall final : public RequestCall<LockRequest> {
 public:
  using RequestCall::RequestCall;

 private:
  void Serve(LockRequest request) override {
    contender_ = contender_ == nullptr ? std::make_shared<Contender>(context())
                                       : contender_->Successor();
    const int64_t lease = request.lease();
    contender_->Start(
        request.name(), lease, "",
        [this, self = self()](absl::StatusOr<Contender::Place> place) {
          if (contender_->has_put()) ResetRetryTimeout();
          if (!place.ok()) return End(place.status());
          LockResponse response;
          *response.mutable_header() = std::move(place->header);
          response.set_key(std::move(place->key));
          Send(response);
          End(absl::OkStatus());
        });
  }
  void OnClose() override {
    if (contender_ != nullptr) contender_->Stop();
  }

  std::shared_ptr<Contender> contender_;
};

}  // namespace

void AddLockMethods(MethodTable* table) {
  const EtcdContext& context = table->context();
  table->Add("/v3lockpb.Lock/Lock",
             [context] { return std::make_shared<LockCall>(context); });
  table->Add<UnlockRequest, UnlockResponse>(
      "/v3lockpb.Lock/Unlock",
      {.check =
           [](const UnlockRequest& request) {
             return request.key().empty() ? WrappedError(etcd::MakeError(
                                                etcd::Error::kKeyNotProvided))
                                          : absl::OkStatus();
           },
       .serve =
           [context](const UnlockRequest& request,
                     Reply<UnlockResponse> reply) {
             kv::Command command;
             command.mutable_delete_range()->set_key(request.key());
             WriteAuthorized<DeleteRangeResponse>(
                 context, std::move(command),
                 [reply = std::move(reply)](
                     absl::StatusOr<DeleteRangeResponse> done) mutable {
                   if (!done.ok()) return reply(WrappedError(done.status()));
                   UnlockResponse response;
                   *response.mutable_header() =
                       std::move(*done->mutable_header());
                   reply(std::move(response));
                 });
           }});
}

}  // namespace jaco::server
