#include "jaco/sim/cluster/lifecycle/site_client.h"

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "google/protobuf/message.h"
#include "jaco/base/check.h"
#include "jaco/base/error.h"
#include "jaco/base/time.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/proto/gateway_json.h"
#include "jaco/net/api/api_json.h"
#include "jaco/sim/cluster/kv/model/error_table.h"
#include "jaco/sim/cluster/lifecycle/site.h"
#include "jaco/sim/cluster/world/http/api_client.h"
#include "jaco/sim/env/event.h"
#include "jaco/sim/env/stream.h"
#include "jaco/sim/trace.h"

namespace jaco::sim {
namespace {

constexpr Duration kSiteCallTimeout = Seconds(12);
constexpr Duration kSiteCallDelay = Microseconds(100);

}  // namespace

absl::Status ErrorOfResponse(absl::string_view body) {
  const auto error = net::DecodeError(body);
  if (!error.ok()) return MakeError(ErrorCode::kPeerUnreachable, body);
  return MakeError(
      ErrorCodeFromName(error->code).value_or(ErrorCode::kInternal),
      error->message);
}

bool ParseResponseJson(absl::string_view body,
                       google::protobuf::Message* message) {
  return etcd::ParseGatewayJson(&body, message).ok();
}

SiteStream::SiteStream(DrillSite& site, NodeNumber server,
                       absl::string_view method,
                       const google::protobuf::Message& request,
                       bool requires_leader)
    : site_(site) {
  std::unique_ptr<google::protobuf::Message> copy(request.New());
  copy->CopyFrom(request);
  start_ = site.queue().Schedule(
      site.now() + kSiteCallDelay, kWorldOwner, {EventKind::kClient, server},
      [this, server, requires_leader,
       path = absl::StrCat("/etcdserverpb.", method), copy = std::move(copy)] {
        if (!site_.at(server).listening()) {
          end_ = absl::UnavailableError("connection refused");
          return;
        }
        server::CallMetadata metadata{.certificate_name = "root"};
        metadata.has_leader = requires_leader;
        call_.emplace(
            &site_.at(server).etcd(), path,
            [this](const google::protobuf::Message& response) {
              responses_.push_back(response.SerializeAsString());
            },
            [this, path](const absl::Status& status) {
              end_ = status;
              const std::string problem = key_api::ErrorProblem(path, status);
              if (problem.empty()) return;
              site_.Report("key_error",
                           absl::StrCat(path, " returns \"", status.message(),
                                        "\": ", problem));
            },
            std::move(metadata));
        call_->Send(std::move(*copy));
      });
}

SiteStream::~SiteStream() { site_.queue().Cancel(start_); }

absl::Status SiteStream::Read(google::protobuf::Message* response) {
  if (!ready() && !site_.RunFor(kSiteCallTimeout, [this] { return ready(); })) {
    return absl::UnavailableError("no response");
  }
  if (read_ == responses_.size())
    return end_->ok() ? absl::AbortedError("the stream has ended") : *end_;
  const std::string& bytes = responses_[read_++];
  JACO_CHECK(response == nullptr || response->ParseFromString(bytes));
  return absl::OkStatus();
}

ApiResponse SiteClient::Http(NodeNumber server, ApiRequest request) {
  if (!site_.ok() || !site_.at(server).listening()) return {};
  Trace& trace = site_.trace();
  if (trace.watched()) {
    trace.ShowOn("drill", EventKind::kInvoke, server,
                 absl::StrCat(request.method, " ", request.target));
  }
  faults_.MaybeStrike(server);
  const auto streamed = std::make_shared<std::string>();
  const auto result = std::make_shared<std::optional<ApiResponse>>();
  env::Task disconnect = site_.at(server).api().Begin(
      {.request = std::move(request),
       .on_bytes =
           [streamed](absl::string_view bytes) {
             absl::StrAppend(streamed.get(), bytes);
           },
       .done =
           [result](const absl::StatusOr<ApiResponse>& response) {
             *result = response.value_or(ApiResponse());
           }},
      kSiteCallDelay);
  if (!site_.RunFor(kSiteCallTimeout, [&] { return result->has_value(); }))
    disconnect();
  ApiResponse response = result->value_or(ApiResponse());
  if (response.status != 0) response.body += *streamed;
  if (response.status > 200) {
    site_.SetLastError(absl::StrCat(response.status, " ", response.body));
  }
  if (trace.watched()) {
    trace.ShowOn(
        "drill", EventKind::kReturn, server,
        response.status == 0
            ? "unknown: no response"
            : absl::StrCat(response.status, " ",
                           response.status == 200 ? "OK" : response.body));
  }
  return response;
}

ApiResponse SiteClient::HttpUntilDone(const ServerList& servers,
                                      const ApiRequest& request, int also) {
  ApiResponse response;
  site_.Repeat(absl::StrCat(request.method, " ", request.target, " succeeds"),
               [&] {
                 response = Http(Pick(servers), request);
                 return response.status == 200 || response.status == also;
               });
  return response;
}

absl::Status SiteClient::Etcd(NodeNumber server, absl::string_view method,
                              const google::protobuf::Message& request,
                              google::protobuf::Message* response) {
  if (!site_.ok()) return absl::CancelledError("the run has ended");
  Trace& trace = site_.trace();
  trace.ShowOn("drill", EventKind::kInvoke, server, method);
  faults_.MaybeStrike(server);
  const absl::Status status =
      SiteStream(site_, server, method, request).Read(response);
  if (!status.ok()) site_.SetLastError(std::string(status.message()));
  trace.ShowOn("drill", EventKind::kReturn, server,
               status.ok() ? "OK" : status.message());
  return status;
}

bool SiteClient::EtcdUntilDone(const ServerList& servers,
                               absl::string_view method,
                               const google::protobuf::Message& request,
                               google::protobuf::Message* response,
                               std::optional<etcd::Error> also) {
  absl::Status status;
  return site_.Repeat(absl::StrCat(method, " succeeds"), [&] {
    status = Etcd(Pick(servers), method, request, response);
    return status.ok() || (also.has_value() && etcd::ErrorOf(status) == also);
  }) && status.ok();
}

}  // namespace jaco::sim
