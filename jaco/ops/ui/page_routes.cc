#include "jaco/ops/ui/page_routes.h"

#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

namespace jaco::net {
namespace {

struct PageFile {
  absl::string_view name;
  absl::string_view text;
};
constexpr PageFile kPageFiles[] = {
#include "jaco/ops/ui/page_files.inc"
};

// The Content-Security-Policy. The web UI holds a token, so only its own script
// may run.
constexpr char kPolicy[] =
    "default-src 'none'; script-src 'self'; style-src 'self'; connect-src "
    "'self'; "
    "img-src data:; base-uri 'none'; form-action 'none'; frame-ancestors "
    "'none'";

// Sends all files with the extension `ending` concatenated in one response.
void SendFiles(RouteCall call, absl::string_view ending,
               absl::string_view type) {
  HttpResponse response{.content_type = absl::StrCat(type, "; charset=utf-8"),
                        .headers = {{"Content-Security-Policy", kPolicy},
                                    {"X-Content-Type-Options", "nosniff"},
                                    {"Referrer-Policy", "no-referrer"}}};
  for (const PageFile& file : kPageFiles) {
    if (absl::EndsWith(file.name, ending))
      absl::StrAppend(&response.body, file.text);
  }
  call.answer.Send(std::move(response));
}

void Markup(RouteCall call) {
  SendFiles(std::move(call), ".html", "text/html");
}
void Style(RouteCall call) { SendFiles(std::move(call), ".css", "text/css"); }
void Script(RouteCall call) {
  SendFiles(std::move(call), ".js", "text/javascript");
}

// The Location header is relative, because a proxy may serve the API under a
// path prefix.
void Redirect(RouteCall call) {
  call.answer.Send({.status = 307, .headers = {{"Location", "ui/"}}});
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
    FileRoute("/", Redirect), FileRoute("/ui", Redirect),
    FileRoute("/ui/", Markup), FileRoute("/ui/page.css", Style),
    FileRoute("/ui/page.js", Script)};

}  // namespace

RouteList PageRoutes() { return {&kJacoPaths, kPageRoutes}; }

}  // namespace jaco::net
