#include "jaco/cmd/client/api_commands.h"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/base/unicode.h"
#include "jaco/cli/cli_session.h"
#include "jaco/cli/command_text.h"
#include "jaco/cli/io/input_file.h"
#include "jaco/cli/io/interruption.h"
#include "jaco/net/api/query.h"

namespace jaco::cmd {
namespace {

// The maximum size of a request body. It allows for a snapshot, which is the
// largest body that the API accepts.
constexpr size_t kApiBodyBytesMax = size_t{256} << 20;

struct ApiOptions {
  std::string method;
  std::string path;
  std::string data;
  // The default is longer than the maximum wait of a blocking query.
  uint64_t timeout_seconds = 660;
};

// Returns `path` as an HTTP request target. Percent-encodes bytes that are not
// allowed there and keeps existing escapes.
std::string TargetOf(const std::string& path) {
  std::string target = path.starts_with('/') ? "" : "/";
  for (const char c : path) {
    target += c > ' ' && c < '\x7f' && c != '#' ? std::string(1, c)
                                                : net::PercentEncode({&c, 1});
  }
  return target;
}

// Returns the request body for --data. A text file is converted to UTF-8; a
// binary file is sent unchanged.
absl::StatusOr<std::string> BodyOf(const std::string& data,
                                   const CliWorld& world) {
  if (!data.starts_with('@')) return data;
  auto bytes = ReadInput(data.substr(1), kApiBodyBytesMax, world.in);
  if (!bytes.ok()) return bytes;
  return DecodeText(*bytes).value_or(*bytes);
}

int CallApi(CliSession& session, const ApiOptions& options) {
  const CliWorld& world = session.world();
  const std::string method = absl::AsciiStrToUpper(options.method);
  if (method != "GET" && method != "PUT" && method != "POST" &&
      method != "DELETE") {
    return session.Fail(MakeError(ErrorCode::kValidationFailed,
                                  "the method must be GET, PUT, POST or "
                                  "DELETE, as in `jaco api GET /v1/jobs`"));
  }
  auto body = BodyOf(options.data, world);
  if (!body.ok()) return session.Fail(body.status());
  bool ends_line = true;
  const auto print = [&](absl::string_view piece) {
    if (!piece.empty()) ends_line = piece.back() == '\n';
    return WriteWhole(*world.out, world.out_is_terminal ? ShowText(piece)
                                                        : std::string(piece));
  };
  const auto outcome =
      session.CallLeader({method, TargetOf(options.path), *std::move(body),
                          absl::Seconds(options.timeout_seconds), print});
  const bool is_typed = outcome.error && !outcome.error->code.empty();
  if (!is_typed) print(outcome.refusal);
  if (world.out_is_terminal && !ends_line) print("\n");
  if (outcome.error && !ends_line && !world.out_is_terminal) session.Tell("\n");
  if (outcome.error) return session.Fail(*outcome.error);
  return outcome.http_status == 0 ? 0 : 1;
}

}  // namespace

void AddApiCommands(CommandLine& line) {
  const auto options = std::make_shared<ApiOptions>();
  line.Add(
          "api", "Send an HTTP request to the API and print the raw response",
          "api PUT /v1/var/shop/db --data @items.json",
          [options](CliSession& session) { return CallApi(session, *options); })
      .Required("method", &options->method, "GET, PUT, POST or DELETE")
      .Required("path", &options->path,
                "Path and query, such as /v1/jobs?prefix=web")
      .Option("-d,--data", &options->data,
              "Request body: text, @FILE, or @- for standard input")
      .Number("--timeout", &options->timeout_seconds, 1, 86'400,
              "Give up after this many seconds without data (default: 660)");
}

}  // namespace jaco::cmd
