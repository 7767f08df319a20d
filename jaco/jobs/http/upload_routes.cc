#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "jaco/base/error.h"
#include "jaco/jobs/http/route_calls.h"
#include "jaco/jobs/http/route_parts.h"
#include "jaco/jobs/model/blob_digest.h"
#include "jaco/jobs/service/uploads/upload_service.h"

namespace jaco::jobs::http {
namespace {

struct UploadRequest {
  UploadService* service;
  Blob blob;
  uint64_t number;  // The value of the route's required parameter.
};

absl::StatusOr<UploadRequest> ReadUploadRequest(const net::RouteCall& call,
                                                const std::string& parameter) {
  const absl::Status may = CheckAccessToNamespace(call);
  if (!may.ok()) return may;
  const auto number = call.query.Number(parameter);
  if (!number.ok()) return number.status();
  if (!number->has_value() || !IsBlobDigest(call.argument)) {
    return MakeError(ErrorCode::kValidationFailed,
                     absl::StrCat("the request needs a digest of the form "
                                  "sha256:HEX and the parameter ",
                                  parameter));
  }
  UploadRequest request{call.services().Find<UploadService>(), {}, **number};
  if (request.service == nullptr) return net::NoService();
  request.blob.set_name_space(net::SingleNamespace(call.query));
  request.blob.set_digest(call.argument);
  return request;
}

std::string EncodeUploadProgress(const UploadProgress& progress) {
  return absl::StrCat(
      R"({"Complete":)", progress.blob.complete() ? "true" : "false",
      R"(,"ChunkSize":)", progress.blob.chunk_bytes(), R"(,"Missing":[)",
      absl::StrJoin(progress.missing, ","), "]}");
}

void OpenUpload(net::RouteCall call) {
  auto request = ReadUploadRequest(call, "size");
  if (!request.ok()) return call.answer.Fail(request.status());
  request->blob.set_bytes(request->number);
  request->blob.set_chunk_bytes(kBlobChunkBytes);
  request->service->Open(call.caller, std::move(request->blob),
                         std::move(call.answer).Json(EncodeUploadProgress));
}

void AddUploadChunk(net::RouteCall call) {
  auto request = ReadUploadRequest(call, "number");
  if (!request.ok()) return call.answer.Fail(request.status());
  request->service->AddChunk(
      std::move(request->blob), request->number, std::string(call.body),
      [answer = std::move(call.answer)](const absl::Status& status) mutable {
        status.ok() ? answer.Send({.body = "{}"}) : answer.Fail(status);
      });
}

constexpr net::Route kUploadRoutes[] = {
    net::PutRoute("/v1/upload/{digest}", OpenUpload,
                  net::Access::kRegisterJobs),
    net::PutRoute("/v1/upload/{digest}/chunk", AddUploadChunk,
                  net::Access::kRegisterJobs),
};

}  // namespace

absl::Span<const net::Route> RoutesOfUploads() { return kUploadRoutes; }

}  // namespace jaco::jobs::http
