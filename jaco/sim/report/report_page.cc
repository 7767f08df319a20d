#include "jaco/sim/report/report_page.h"

#include <iterator>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"

namespace jaco::sim {
namespace {

struct PageFile {
  absl::string_view name;
  absl::string_view text;
};

// The files of the page. Scripts are listed in dependency order.
constexpr PageFile kPageFiles[] = {
#include "jaco/sim/report/page_files.inc"
};

std::string FilesThatEndWith(absl::string_view suffix) {
  std::string text;
  for (const PageFile& file : kPageFiles) {
    if (absl::EndsWith(file.name, suffix)) absl::StrAppend(&text, file.text);
  }
  return text;
}

// Replaces the single occurrence of `mark` in `page` with `text`.
void Fill(std::string& page, absl::string_view mark, absl::string_view text) {
  const size_t place = page.find(mark.data(), 0, mark.size());
  JACO_CHECK(place != std::string::npos);
  page.replace(place, mark.size(), text.data(), text.size());
}

}  // namespace

std::string ReportPage(absl::string_view run_json) {
  std::string page = FilesThatEndWith(".html");
  Fill(page, "/* STYLE */", FilesThatEndWith(".css"));
  Fill(page, "/* SCRIPT */", FilesThatEndWith(".js"));
  Fill(page, "/* RUN */", run_json);
  return page;
}

}  // namespace jaco::sim
