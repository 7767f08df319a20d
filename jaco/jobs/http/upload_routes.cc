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

namespace jaco::net {
namespace {

struct UploadRequest {
  server::UploadService* service;
  jobs::Blob blob;
  uint64_t number;  // The value of the route's required parameter.
};

absl::StatusOr<UploadRequest> ReadUploadRequest(const RouteCall& call,
                                                const std::string& parameter) {
  const std::string name_space = SingleNamespace(call.query);
  const absl::Status may =
      CheckAccess(call.access, InAnyJob(call.caller, name_space));
  if (!may.ok()) return may;
  const auto number = call.query.Number(parameter);
  if (!number.ok()) return number.status();
  if (!number->has_value() || !jobs::IsBlobDigest(call.argument)) {
    return MakeError(ErrorCode::kValidationFailed,
                     absl::StrCat("the request needs a digest of the form "
                                  "sha256:HEX and the parameter ",
                                  parameter));
  }
  UploadRequest request{
      call.services().Find<server::UploadService>(), {}, **number};
  if (request.service == nullptr) return NoService();
  request.blob.set_name_space(name_space);
  request.blob.set_digest(call.argument);
  return request;
}

std::string EncodeUploadProgress(const server::UploadProgress& progress) {
  return absl::StrCat(
      R"({"Complete":)", progress.blob.complete() ? "true" : "false",
      R"(,"ChunkSize":)", progress.blob.chunk_bytes(), R"(,"Missing":[)",
      absl::StrJoin(progress.missing, ","), "]}");
}

void OpenUpload(RouteCall call) {
  auto request = ReadUploadRequest(call, "size");
  if (!request.ok()) return call.answer.Fail(request.status());
  request->blob.set_bytes(request->number);
  request->blob.set_chunk_bytes(jobs::kBlobChunkBytes);
  request->service->Open(call.caller, std::move(request->blob),
                         std::move(call.answer).Json(EncodeUploadProgress));
}

void AddUploadChunk(RouteCall call) {
  auto request = ReadUploadRequest(call, "number");
  if (!request.ok()) return call.answer.Fail(request.status());
  request->service->AddChunk(
      std::move(request->blob), request->number, std::string(call.body),
      [answer = std::move(call.answer)](const absl::Status& status) mutable {
        status.ok() ? answer.Send({.body = "{}"}) : answer.Fail(status);
      });
}

constexpr Route kUploadRoutes[] = {
    PutRoute("/v1/upload/{digest}", OpenUpload, Access::kRegisterJobs),
    PutRoute("/v1/upload/{digest}/chunk", AddUploadChunk,
             Access::kRegisterJobs),
};

}  // namespace

absl::Span<const Route> RoutesOfUploads() { return kUploadRoutes; }

}  // namespace jaco::net
