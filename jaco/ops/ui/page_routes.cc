#include "jaco/ops/ui/page_routes.h"

#include <cstddef>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"

namespace jaco::net {
namespace {

struct PageFile {
  absl::string_view name;
  const char* text;
};
constexpr PageFile kPageFiles[] = {
#include "jaco/ops/ui/page_files.inc"
};

// The Content-Security-Policy. The web UI holds a token, so only its own
// scripts may run.
constexpr char kPolicy[] =
    "default-src 'none'; script-src 'self'; style-src 'self'; "
    "connect-src 'self'; img-src data: blob:; base-uri 'none'; "
    "form-action 'none'; frame-ancestors 'none'";

// The document refers to its files by relative paths, so that it also works
// under a proxy's path prefix. This directory therefore exists at every depth.
constexpr absl::string_view kAssetDirectory = "~assets/";

const char* PageFileType(absl::string_view name) {
  if (absl::EndsWith(name, ".js")) return "text/javascript";
  return absl::EndsWith(name, ".css") ? "text/css" : "text/html";
}

void SendPageFile(Answer& answer, absl::string_view name) {
  for (const PageFile& file : kPageFiles) {
    if (file.name != name) continue;
    HttpResponse response{
        .content_type = absl::StrCat(PageFileType(name), "; charset=utf-8"),
        .headers = {{"Content-Security-Policy", kPolicy},
                    {"X-Content-Type-Options", "nosniff"},
                    {"Referrer-Policy", "no-referrer"}}};
    response.body = file.text;
    return answer.Send(std::move(response));
  }
  answer.Fail(MakeError(ErrorCode::kNotFound, "the web UI has no such file"));
}

// Every page has the same document, whose script reads the address.
void PageOrAsset(RouteCall call) {
  const absl::string_view path = call.argument;
  const size_t at = path.rfind(kAssetDirectory);
  SendPageFile(call.answer, at == absl::string_view::npos
                                ? "page.html"
                                : path.substr(at + kAssetDirectory.size()));
}
void Style(RouteCall call) { SendPageFile(call.answer, "page.css"); }
void Script(RouteCall call) { SendPageFile(call.answer, "page.js"); }

// The Location header is relative, because a proxy may serve the API under a
// path prefix.
void Redirect(RouteCall call) {
  std::string target = "ui/";
  const auto is_plain = [](unsigned char c) {
    return absl::ascii_isalnum(c) || c == '-' || c == '_' || c == '.';
  };
  // `nomad ui` puts a one-time token and the region in the query.
  const char* separator = "?";
  for (const char* name : {"ott", "region"}) {
    const std::string value = call.query.First(name).value_or("");
    if (value.empty() || !absl::c_all_of(value, is_plain)) continue;
    absl::StrAppend(&target, std::exchange(separator, "&"), name, "=", value);
  }
  call.answer.Send({.status = 307, .headers = {{"Location", target}}});
}

constexpr Route FileRoute(absl::string_view path, void (*handler)(RouteCall)) {
  return {"GET",
          path,
          Access::kAnybody,
          ReadFrom::kThisServer,
          handler,
          {.before_cluster = true, .skips_recording = true}};
}

constexpr Route kPageRoutes[] = {
    FileRoute("/", Redirect),         FileRoute("/ui", Redirect),
    FileRoute("/ui/", PageOrAsset),   FileRoute("/ui/{path...}", PageOrAsset),
    FileRoute("/ui/page.css", Style), FileRoute("/ui/page.js", Script)};

}  // namespace

RouteList PageRoutes() { return {&kJacoPaths, kPageRoutes}; }

}  // namespace jaco::net
