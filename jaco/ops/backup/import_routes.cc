#include "jaco/ops/backup/import_routes.h"

#include <utility>

#include "absl/status/status.h"
#include "google/protobuf/message.h"
#include "jaco/base/error.h"
#include "jaco/kv/proto/gateway_json.h"
#include "jaco/ops/backup/import_service.h"

namespace jaco::net {
namespace {

// Parses the body into `request`, unless that is null. Returns the service, or
// fails the call and returns null.
server::ImportService* BeginImportCall(RouteCall& call,
                                       google::protobuf::Message* request) {
  auto* const service = call.services().Find<server::ImportService>();
  if (service == nullptr) {
    call.answer.Fail(
        MakeError(ErrorCode::kNotFound, "this server has no key store"));
    return nullptr;
  }
  if (request == nullptr) return service;
  const absl::Status parsed = etcd::ParseGatewayJson(&call.body, request);
  if (parsed.ok()) return service;
  call.answer.Fail(MakeError(ErrorCode::kParseFailed, parsed.message()));
  return nullptr;
}

template <typename Response>
server::Reply<Response> ImportReply(RouteCall& call) {
  return std::move(call.answer).Then<Response>([](const Response& response) {
    HttpResponse http;
    etcd::AppendGatewayJson(response, &http.body);
    return http;
  });
}

}  // namespace

void ImportKeys(RouteCall call) {
  kv::ImportStep step;
  if (auto* const service = BeginImportCall(call, &step)) {
    service->Apply(std::move(step),
                   ImportReply<etcdserverpb::TxnResponse>(call));
  }
}

void ImportUsers(RouteCall call) {
  // The wrapper keeps an empty body from deleting all users.
  fsm::KeyAccessChange change;
  auto* const service = BeginImportCall(call, &change);
  if (service == nullptr) return;
  if (!change.has_replace_all()) {
    return call.answer.Fail(
        MakeError(ErrorCode::kValidationFailed, "replace_all is required"));
  }
  service->ReplaceUsers(call.caller, change.replace_all(),
                        ImportReply<etcdserverpb::TxnResponse>(call));
}

void ReadImportStatus(RouteCall call) {
  if (auto* const service = BeginImportCall(call, nullptr)) {
    service->ReadStatus(ImportReply<kv::ImportStatus>(call));
  }
}

}  // namespace jaco::net
