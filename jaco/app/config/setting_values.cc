#include "jaco/app/config/setting_values.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "jaco/base/error.h"
#include "jaco/base/host_port.h"
#include "jaco/base/log_level.h"
#include "jaco/env/pki.h"
#include "jaco/fsm/validate.h"
#include "jaco/net/api/host_names.h"

namespace jaco::cmd {
namespace {

// Rejects ~, variables and quotes, which only a shell would expand or remove.
// Environment files are often read without a shell.
absl::Status CheckNoShorthand(const std::string& value) {
  if (!QuoteAtBegin(value).empty()) {
    return InvalidValue(
        absl::StrCat(QuotedValue(value),
                     ": the quotes would be part of the value; remove them"));
  }
  if (value[0] == '~') {
    return InvalidValue(absl::StrCat(QuotedValue(value),
                                     ": ~ is not expanded here; write the full "
                                     "path, such as /home/ann/jaco"));
  }
  if (absl::StrContains(value, "$")) {
    return InvalidValue(absl::StrCat(QuotedValue(value),
                                     ": variables are not expanded here; write "
                                     "the full path, such as /home/ann/jaco"));
  }
  return absl::OkStatus();
}

// Returns `value` with 0.0.0.0 as its host if the host is missing or is *.
std::string WithHost(absl::string_view value) {
  constexpr absl::string_view kAll = "0.0.0.0";
  if (value == "*" || absl::StartsWith(value, "*:")) {
    return absl::StrCat(kAll, value.substr(1));
  }
  if (absl::StartsWith(value, ":") && !absl::StartsWith(value, "::")) {
    return absl::StrCat(kAll, value);
  }
  const bool port = !value.empty() && std::all_of(value.begin(), value.end(),
                                                  absl::ascii_isdigit);
  return port ? absl::StrCat(kAll, ":", value) : std::string(value);
}

}  // namespace

absl::Status InvalidValue(absl::string_view message) {
  return MakeError(ErrorCode::kValidationFailed, message);
}

std::string QuotedValue(absl::string_view text) {
  constexpr size_t kShownMax = 80;
  return absl::StrCat("\"", absl::Utf8SafeCHexEscape(text.substr(0, kShownMax)),
                      text.size() > kShownMax ? "..." : "", "\"");
}

absl::string_view QuoteAtBegin(absl::string_view value) {
  for (const absl::string_view quote :
       {"\"", "'", "\u201c", "\u201d", "\u201e", "\u2018", "\u2019", "\u201a",
        "\u00ab"}) {
    if (absl::StartsWith(value, quote)) return quote;
  }
  return "";
}

absl::Status ParseText(const std::string& value, std::string* out) {
  if (value.empty()) return InvalidValue("must not be empty");
  if (value.find('\0') != std::string::npos) {
    return InvalidValue("must not contain a zero byte");
  }
  *out = value;
  return absl::OkStatus();
}

absl::Status ParsePath(const std::string& value, std::string* out) {
  std::string path;
  absl::Status status = ParseText(value, &path);
  if (status.ok()) status = CheckNoShorthand(path);
  if (!status.ok()) return status;
  if (path[0] != '/') {
    return InvalidValue(absl::StrCat(
        QuotedValue(path), " is not an absolute path: it must begin with /"));
  }
  *out = std::move(path);
  return absl::OkStatus();
}

absl::Status ResolvePath(const std::string& value, const ConfigHost& host,
                         std::string* out) {
  std::string path;
  absl::Status status = ParseText(value, &path);
  if (status.ok()) status = CheckNoShorthand(path);
  if (!status.ok()) return status;
  auto absolute = path[0] == '/' ? path : host.AbsolutePath(path);
  if (!absolute.ok()) {
    return InvalidValue(
        absl::StrCat(QuotedValue(value), ": ", absolute.status().message()));
  }
  *out = *std::move(absolute);
  return absl::OkStatus();
}

absl::Status ParseNodeName(const std::string& value, std::string* out) {
  const bool fits =
      !value.empty() && value.size() <= fsm::kNameBytesMax &&
      std::all_of(value.begin(), value.end(), [](char c) {
        return absl::ascii_isalnum(c) || c == '-' || c == '.' || c == '_';
      });
  if (!fits) {
    return InvalidValue(absl::StrCat(
        QuotedValue(value), " is not a node name: 1 to ", fsm::kNameBytesMax,
        " letters, digits, dashes, dots and underscores"));
  }
  *out = value;
  return absl::OkStatus();
}

absl::Status ParseListenAddress(const std::string& value, uint16_t default_port,
                                std::string* out) {
  const auto address = CompleteHostPort(
      WithHost(absl::StripAsciiWhitespace(value)), default_port);
  if (!address.ok()) return InvalidValue(address.status().message());
  const auto parsed = ParseHostPort(*address);
  const std::string host = absl::EqualsIgnoreCase(parsed->host, "localhost")
                               ? "127.0.0.1"
                               : parsed->host;
  if (!IsAddress(host)) {
    return InvalidValue(
        absl::StrCat(QuotedValue(host),
                     " is not a numeric address such as 10.0.0.5 or 0.0.0.0"));
  }
  *out = JoinHostPort(host, parsed->port);
  return absl::OkStatus();
}

absl::Status ParseListenUrl(const std::string& value, uint16_t default_port,
                            bool* tls, std::string* host_port) {
  absl::string_view rest = value;
  *tls = absl::ConsumePrefix(&rest, "https://");
  if (!*tls && !absl::ConsumePrefix(&rest, "http://")) {
    return InvalidValue(
        absl::StrCat(QuotedValue(value),
                     " is neither https://HOST:PORT nor http://HOST:PORT"));
  }
  absl::ConsumeSuffix(&rest, "/");
  if (IsAddress(std::string(rest))) {
    return InvalidValue(absl::StrCat(QuotedValue(value), " has no port"));
  }
  return ParseListenAddress(std::string(rest), default_port, host_port);
}

absl::Status ParseHost(const std::string& value, std::string* out) {
  absl::string_view host = absl::StripAsciiWhitespace(value);
  if (absl::ConsumePrefix(&host, "[")) absl::ConsumeSuffix(&host, "]");
  const auto parsed = ParseHostPort(JoinHostPort(host, 1));
  const bool numeric = IsAddress(std::string(host));
  if (!parsed.ok() || parsed->host.size() > env::kHostBytesMax ||
      (absl::StrContains(host, ':') && !numeric)) {
    return InvalidValue(
        absl::StrCat(QuotedValue(value),
                     " is not a host such as 10.0.0.5 or node-1.example.net; "
                     "do not include a port"));
  }
  if (IsAnyAddress(parsed->host)) {
    return InvalidValue(absl::StrCat(
        QuotedValue(value),
        " is a wildcard address, which other hosts cannot connect to"));
  }
  *out = CanonicalHost(parsed->host);
  return absl::OkStatus();
}

absl::Status ParseHostAndPort(const std::string& value, std::string* out) {
  const std::string text(absl::StripAsciiWhitespace(value));
  const auto parsed = ParseHostPort(text);
  std::string host;
  const absl::Status status =
      ParseHost(parsed.ok() ? parsed->host : text, &host);
  if (!status.ok()) return status;
  if (parsed.ok() && parsed->port == 0) {
    return InvalidValue(
        absl::StrCat(QuotedValue(value), ": the port must not be 0"));
  }
  *out = parsed.ok() ? JoinHostPort(host, parsed->port) : host;
  return absl::OkStatus();
}

absl::Status ParseLogLevel(const std::string& value, LogLevel* out) {
  const std::string name =
      absl::AsciiStrToLower(absl::StripAsciiWhitespace(value));
  const auto level = LogLevelOf(name == "warning" ? "warn" : name);
  if (!level.has_value()) {
    return InvalidValue(
        absl::StrCat(QuotedValue(value), " is not one of ", kLogLevelNames));
  }
  *out = *level;
  return absl::OkStatus();
}

absl::Status ParseBool(const std::string& value, bool* out) {
  static constexpr std::pair<absl::string_view, bool> kWords[] = {
      {"true", true}, {"yes", true},    {"y", true},   {"on", true},
      {"1", true},    {"false", false}, {"no", false}, {"n", false},
      {"off", false}, {"0", false}};
  const absl::string_view word = absl::StripAsciiWhitespace(value);
  for (const auto& [known, meant] : kWords) {
    if (!absl::EqualsIgnoreCase(word, known)) continue;
    *out = meant;
    return absl::OkStatus();
  }
  return InvalidValue(
      absl::StrCat(QuotedValue(value), " is not true or false"));
}

absl::Status ParseNumber(const std::string& value, int64_t min, int64_t max,
                         int64_t* out) {
  int64_t number = 0;
  const absl::string_view digits = absl::StripAsciiWhitespace(value);
  if (!digits.empty() &&
      std::all_of(digits.begin(), digits.end(), absl::ascii_isdigit) &&
      absl::SimpleAtoi(digits, &number) && number >= min && number <= max) {
    *out = number;
    return absl::OkStatus();
  }
  return InvalidValue(absl::StrCat(QuotedValue(value), " is not a number from ",
                                   min, " to ", max));
}

absl::Status ParseMilliseconds(const std::string& value, int64_t min,
                               int64_t max, Duration* out) {
  int64_t milliseconds = 0;
  const absl::Status status = ParseNumber(value, min, max, &milliseconds);
  if (status.ok()) *out = Milliseconds(milliseconds);
  return status;
}

}  // namespace jaco::cmd
