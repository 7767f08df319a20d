#include "jaco/sim/cluster/world/http/http_ledger.h"

#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "jaco/base/check.h"
#include "jaco/net/api/body_stream.h"
#include "jaco/sim/cluster/world/http/direct_api.h"

namespace jaco::sim {
namespace {

class LedgerBodyStream final : public net::BodyStream {
 public:
  LedgerBodyStream(std::unique_ptr<net::BodyStream> inner,
                   std::shared_ptr<HttpRecord> record)
      : inner_(std::move(inner)), record_(std::move(record)) {}
  ~LedgerBodyStream() override { record_->stream_destroyed = true; }

  std::optional<std::string> Next(Ready ready) override {
    JACO_CHECK(!record_->stream_ended);
    std::optional<std::string> bytes = inner_->Next(std::move(ready));
    record_->stream_ended = !bytes.has_value();
    if (bytes.has_value()) record_->produced->body += *bytes;
    return bytes;
  }

  std::string Heartbeat() override {
    std::string bytes = inner_->Heartbeat();
    record_->produced->body += bytes;
    return bytes;
  }

 private:
  const std::unique_ptr<net::BodyStream> inner_;
  const std::shared_ptr<HttpRecord> record_;
};

// Returns the name of a part that differs from `record`, or an empty string.
absl::string_view ChangedRequestPart(const HttpRecord& record,
                                     const net::HttpRequest& request,
                                     const server::Caller& caller) {
  const ApiRequest& sent = record.request;
  if (request.method != sent.method) return "method";
  if (request.target != sent.target) return "target";
  if (request.body != sent.body) return "body";
  if (request.content_type != sent.content_type || request.wants_json ||
      request.of_nomad != sent.as_nomad) {
    return "header";
  }
  if (caller.address != record.address || (sent.local && !caller.privileged) ||
      (caller.anonymous && caller.privileged)) {
    return "caller";
  }
  return "";
}

}  // namespace

absl::Status HttpRecord::Compare(const ResponseReader& reader) const {
  const ApiResponse& received = reader.response();
  if (!produced.has_value() || received.status != produced->status) {
    return absl::DataLossError(
        absl::StrCat("the router did not produce status ", received.status));
  }
  std::map<std::string, std::string> fields = produced->headers;
  fields.emplace("cache-control", "no-store");
  fields["content-length"] =
      streamed ? "" : absl::StrCat(produced->body.size());
  for (const auto& [name, value] : fields) {
    if (reader.field(name) == absl::StripAsciiWhitespace(value)) continue;
    return absl::DataLossError(absl::StrCat(name, " is \"", reader.field(name),
                                            "\" instead of \"", value, "\""));
  }
  const bool whole = reader.complete() && request.method != "HEAD";
  if (whole ? received.body != produced->body || streamed != stream_ended
            : !absl::StartsWith(produced->body, received.body)) {
    return absl::DataLossError(
        absl::StrCat("the body of ", received.body.size(),
                     " bytes differs from the router's ", produced->body.size(),
                     " bytes, or ends early"));
  }
  return absl::OkStatus();
}

std::shared_ptr<HttpRecord> HttpLedger::Add(ApiRequest request,
                                            std::string address) {
  auto record = std::make_shared<HttpRecord>();
  record->tag = ++tags_;
  record->request = std::move(request);
  record->address = std::move(address);
  unhandled_[record->tag] = record;
  return record;
}

absl::Status HttpLedger::Handle(net::HttpRequest request,
                                const server::Caller& caller,
                                net::HttpReply reply, Router router) {
  const std::pair<absl::string_view, absl::string_view> parts =
      absl::StrSplit(request.content_type, absl::MaxSplits(';', 1));
  request.content_type = parts.second;
  uint64_t tag = 0;
  if (!absl::SimpleAtoi(parts.first, &tag) || !unhandled_.contains(tag)) {
    return absl::DataLossError(
        absl::StrCat("the router got ", request.method, " ", request.target,
                     " twice, or without a valid request"));
  }
  const std::shared_ptr<HttpRecord> record =
      std::move(unhandled_.extract(tag).mapped());
  const absl::string_view changed =
      ChangedRequestPart(*record, request, caller);
  if (!changed.empty()) {
    return absl::DataLossError(
        absl::StrCat("the router got ", record->request.method, " ",
                     record->request.target, " with a different ", changed));
  }
  record->caller = caller;
  router(
      tag, request,
      [record, reply = std::move(reply)](net::HttpResponse response) mutable {
        JACO_CHECK(!record->produced.has_value());
        record->produced = ApiResponseOf(response);
        record->streamed = response.stream != nullptr;
        if (record->streamed) {
          record->produced->body.clear();
          response.stream = std::make_unique<LedgerBodyStream>(
              std::move(response.stream), record);
        }
        reply(std::move(response));
      });
  return absl::OkStatus();
}

}  // namespace jaco::sim
