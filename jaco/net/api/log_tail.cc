#include "jaco/net/api/log_tail.h"

#include <boost/json.hpp>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/log_level.h"
#include "jaco/net/api/json_fields.h"

namespace jaco::net {

namespace json = boost::json;

std::string EncodeLogPage(const LogPage& page) {
  json::array lines;
  for (const LogLine& line : page.lines) {
    lines.push_back(json::object{{"number", line.number},
                                 {"level", Text(LogLevelName(line.level))},
                                 {"line", Text(line.text)}});
  }
  return json::serialize(json::object{{"run", Text(page.run)},
                                      {"lines", std::move(lines)},
                                      {"next", page.next},
                                      {"lost", page.lost},
                                      {"more", page.more}});
}

absl::StatusOr<LogPage> DecodeLogPage(absl::string_view body) {
  return DecodeResponse<LogPage>(body, [](ResponseReader& reader) {
    LogPage page;
    page.run = reader.String("run");
    reader.Objects("lines", [&](ResponseReader& line) {
      const auto level = LogLevelOf(line.String("level"));
      page.lines.push_back({line.Number("number"),
                            level.value_or(LogLevel::kError),
                            line.String("line")});
    });
    page.next = reader.Number("next");
    page.lost = reader.Number("lost");
    page.more = reader.Bool("more");
    return page;
  });
}

absl::StatusOr<LogLevel> ReadLogLevel(const Query& query) {
  const std::string asked = query.First("log_level").value_or("");
  const std::string name = absl::AsciiStrToLower(asked);
  if (name.empty()) return LogLevel::kInfo;
  // Nomad has one more, below ours.
  if (name == "trace") return LogLevel::kDebug;
  const auto level = LogLevelOf(name);
  if (level) return *level;
  return FieldError("log_level",
                    absl::StrCat("Unknown log level: ",
                                 absl::CHexEscape(asked.substr(0, 64))));
}

absl::StatusOr<LogRequest> ReadLogRequest(const Query& query) {
  const auto after = query.Number("after");
  if (!after.ok()) return after.status();
  const auto limit = query.Number("limit");
  if (!limit.ok()) return limit.status();
  LogRequest request{.after = after->value_or(0),
                     .limit = limit->value_or(kLogLinesDefault)};
  if (request.limit < 1 || request.limit > kLogLinesMax) {
    return FieldError("limit", absl::StrCat("the limit is 1 to ", kLogLinesMax,
                                            ", not ", request.limit));
  }
  const auto level = ReadLogLevel(query);
  if (!level.ok()) return level.status();
  request.least = *level;
  return request;
}

}  // namespace jaco::net
