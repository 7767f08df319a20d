#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/kv/etcd/method_table.h"
#include "jaco/kv/etcd/methods/methods.h"
#include "jaco/kv/etcd/methods/range_stream_call.h"
#include "jaco/kv/etcd/methods/write_quota.h"
#include "jaco/kv/etcd/methods/write_reply.h"
#include "jaco/kv/mvcc/check.h"
#include "jaco/kv/mvcc/growth.h"
#include "jaco/kv/mvcc/txn.h"
#include "jaco/kv/proto/command.pb.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/kv/service/kv_service.h"
#include "jaco/server/api.h"

namespace jaco::server {
namespace {

using etcdserverpb::CompactionRequest;
using etcdserverpb::CompactionResponse;
using etcdserverpb::DeleteRangeRequest;
using etcdserverpb::DeleteRangeResponse;
using etcdserverpb::PutRequest;
using etcdserverpb::PutResponse;
using etcdserverpb::RangeRequest;
using etcdserverpb::RangeResponse;
using etcdserverpb::TxnRequest;
using etcdserverpb::TxnResponse;

template <typename Response>
void Write(const EtcdContext& context, kv::Command&& command,
           Reply<Response> reply) {
  const int64_t bytes_max =
      context.options.request_bytes_max - kv::kCommandFramingBytes;
  if (absl::Status size = kv::CheckSize(command, bytes_max); !size.ok()) {
    return reply(std::move(size));
  }
  WriteAuthorized(context, std::move(command), std::move(reply));
}

// Space errors take precedence over validation errors.
template <typename Request, typename... Limits>
absl::Status CheckWrite(const EtcdContext& context, const Request& request,
                        Limits... limits) {
  const absl::Status room = CheckSpace(context, kv::BytesToAdd(request));
  return room.ok() ? kv::Check(request, limits...) : room;
}

// A range read has no timeout, because a large range can take long. It stops
// when its call is closed. Without a quorum, KvService fails it.
class RangeCall final : public RequestCall<RangeRequest> {
 public:
  using RequestCall::RequestCall;

 private:
  absl::Status CheckForm(const RangeRequest& request) override {
    return kv::Check(request);
  }
  void Serve(RangeRequest request) override {
    const auto keys = AcceptsSerialized() && !request.range_end().empty()
                          ? std::make_shared<std::string>()
                          : nullptr;
    context().keys->ReadRange(
        std::move(request),
        {.is_cancelled = [this] { return !IsOpen(); }, .serialized_keys = keys},
        [this, keys,
         call = self()](const absl::StatusOr<RangeResponse>& response) {
          if (!IsOpen() || RestartIfAuthWasEnabled()) return;
          if (response.ok() && keys != nullptr) {
            response->AppendToString(keys.get());
            SendSerialized(std::move(*keys));
          } else if (response.ok()) {
            Send(*response);
          }
          call->End(response.status());
        });
  }
};

void AddRange(const EtcdContext& context, MethodTable* table) {
  table->Add("/etcdserverpb.KV/Range",
             [context] { return std::make_shared<RangeCall>(context); });
  table->Add("/etcdserverpb.KV/RangeStream",
             [context] { return std::make_shared<RangeStreamCall>(context); });
}

void AddPut(const EtcdContext& context, MethodTable* table) {
  table->Add<PutRequest, PutResponse>(
      "/etcdserverpb.KV/Put",
      {.check =
           [context](const PutRequest& request) {
             return CheckWrite(context, request);
           },
       .serve =
           [context](PutRequest request, Reply<PutResponse> reply) {
             kv::Command command;
             *command.mutable_put() = std::move(request);
             Write(context, std::move(command), std::move(reply));
           }});
}

void AddDeleteRange(const EtcdContext& context, MethodTable* table) {
  table->Add<DeleteRangeRequest, DeleteRangeResponse>(
      "/etcdserverpb.KV/DeleteRange",
      {.check =
           [context](const DeleteRangeRequest& request) {
             const absl::Status sound = CheckNotCorrupt(context);
             return sound.ok() ? kv::Check(request) : sound;
           },
       .serve =
           [context](DeleteRangeRequest request,
                     Reply<DeleteRangeResponse> reply) {
             kv::Command command;
             *command.mutable_delete_range() = std::move(request);
             Write(context, std::move(command), std::move(reply));
           }});
}

// A member that lags may learn during the read that auth is enabled.
void ReadTxn(const EtcdContext& context, TxnRequest request,
             Reply<TxnResponse> reply) {
  context.keys->Read(
      std::move(request),
      [access = context.access, was_open = context.access->IsOpenToAll(),
       reply = std::move(reply)](absl::StatusOr<TxnResponse> response) mutable {
        if (was_open && !access->IsOpenToAll()) {
          return reply(etcd::MakeError(etcd::Error::kAuthRevisionOld));
        }
        reply(std::move(response));
      });
}

void AddTxn(const EtcdContext& context, MethodTable* table) {
  table->Add<TxnRequest, TxnResponse>(
      "/etcdserverpb.KV/Txn",
      {.check =
           [context](const TxnRequest& request) {
             return CheckWrite(context, request,
                               context.options.txn_operations_max);
           },
       .serve =
           [context](TxnRequest request, Reply<TxnResponse> reply) {
             if (kv::IsReadOnly(request)) {
               return ReadTxn(context, std::move(request), std::move(reply));
             }
             kv::Command command;
             *command.mutable_txn() = std::move(request);
             Write(context, std::move(command), std::move(reply));
           }});
}

void AddCompact(const EtcdContext& context, MethodTable* table) {
  table->Add<CompactionRequest, CompactionResponse>(
      "/etcdserverpb.KV/Compact",
      {.check =
           [context](const CompactionRequest&) {
             return CheckNotCorrupt(context);
           },
       .serve =
           [context](CompactionRequest request,
                     Reply<CompactionResponse> reply) {
             kv::Command command;
             *command.mutable_compact() = std::move(request);
             Write(context, std::move(command), std::move(reply));
           }});
}

}  // namespace

void AddKvMethods(MethodTable* table) {
  const EtcdContext& context = table->context();
  AddRange(context, table);
  AddPut(context, table);
  AddDeleteRange(context, table);
  AddTxn(context, table);
  AddCompact(context, table);
}

}  // namespace jaco::server
