#include "jaco/net/http1/http_messages.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/net/api/http_error.h"
#include "jaco/server/basic_scheme.h"

namespace jaco::net {
namespace {

using ResponseFields = absl::InlinedVector<HttpField, 12>;

// Appends `field` and removes earlier fields of the same name.
void ReplaceField(HttpField field, ResponseFields* fields) {
  const auto has_name = [&](const HttpField& other) {
    return absl::EqualsIgnoreCase(other.name, field.name);
  };
  fields->erase(std::remove_if(fields->begin(), fields->end(), has_name),
                fields->end());
  fields->push_back(field);
}

// Appends the fields whose values are constant or stored in `response`.
void AppendFieldsOf(const HttpResponse& response, ResponseFields* fields) {
  // Caches do not know that a response depends on X-Nomad-Token, and would
  // serve it to clients without the token.
  fields->push_back({"Cache-Control", "no-store"});
  if (!response.body.empty() || response.stream != nullptr) {
    fields->push_back({"Content-Type", response.content_type});
  }
  if (!response.digest.empty()) fields->push_back({"Digest", response.digest});
  if (!response.allow.empty()) fields->push_back({"Allow", response.allow});
  if (response.status == 401) {
    fields->push_back({"WWW-Authenticate", R"(Bearer realm="jaco")"});
  }
}

}  // namespace

HttpRequest RequestOf(const HttpConnection& connection) {
  return {.method = connection.method(),
          .target = connection.target(),
          .body = connection.body(),
          .wants_json = absl::StrContains(connection.field("Accept"), "json"),
          .content_type = connection.field("Content-Type"),
          .of_nomad = connection.has_field("X-Nomad-Token")};
}

absl::string_view TokenOf(const HttpConnection& connection) {
  const absl::string_view nomads =
      absl::StripAsciiWhitespace(connection.field("X-Nomad-Token"));
  if (!nomads.empty()) return nomads;
  absl::string_view header = connection.field("Authorization");
  if (header.empty()) {
    return absl::StripAsciiWhitespace(connection.field("X-Consul-Token"));
  }
  constexpr absl::string_view kScheme = "bearer ";
  if (absl::StartsWithIgnoreCase(header, kScheme)) {
    header.remove_prefix(kScheme.size());
  } else if (!server::IsBasic(header)) {
    return "";
  }
  return absl::StripAsciiWhitespace(header);
}

ClientTraits AskerOf(const HttpConnection& connection) {
  const HttpRequest request = RequestOf(connection);
  return {.wants_json = request.wants_json,
          .shows_token = !TokenOf(connection).empty(),
          .of_nomad = request.of_nomad};
}

HttpResponse RequestErrorResponse(const HttpRequestError& error) {
  HttpResponse response = ErrorResponse(error.status);
  response.status = error.http_status;
  return response;
}

std::unique_ptr<BodyStream> SendApiResponse(HttpResponse response,
                                            absl::Time now,
                                            absl::string_view version,
                                            HttpConnection* connection) {
  const std::string product = absl::StrCat("jacod/", version);
  const std::string date =
      absl::FormatTime("%a, %d %b %Y %H:%M:%S GMT", now, absl::UTCTimeZone());
  const std::string retry_after = absl::StrCat(response.retry_after_seconds);
  ResponseFields fields = {{"Server", product}, {"Date", date}};
  AppendFieldsOf(response, &fields);
  // In the web UI, this challenge would open the browser's login dialog.
  if (response.status == 401 && !connection->has_field("X-Nomad-Token")) {
    fields.push_back(
        {"WWW-Authenticate", R"(Basic realm="jaco", charset="UTF-8")"});
  }
  if (response.retry_after_seconds > 0) {
    fields.push_back({"Retry-After", retry_after});
  }
  for (const auto& [name, value] : response.headers) {
    ReplaceField({name, value}, &fields);
  }
  if (response.stream == nullptr) {
    connection->Respond(response.status, fields, std::move(response.body));
    return nullptr;
  }
  // Otherwise nginx holds the stream back until it has some kilobytes.
  ReplaceField({"X-Accel-Buffering", "no"}, &fields);
  connection->CloseAfterResponse();
  connection->BeginStream(response.status, fields);
  return std::move(response.stream);
}

}  // namespace jaco::net
