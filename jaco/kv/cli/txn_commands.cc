#include "jaco/kv/cli/txn_commands.h"

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/cli/cli_session.h"
#include "jaco/cli/io/input_file.h"
#include "jaco/kv/cli/command_output.h"
#include "jaco/kv/cli/command_txn_text.h"
#include "jaco/kv/cli/command_value.h"
#include "jaco/kv/cli/kv_client.h"
#include "jaco/kv/proto/rpc.pb.h"

namespace jaco::cmd {
namespace {

using etcdserverpb::ResponseOp;
using etcdserverpb::TxnResponse;

constexpr size_t kTxnBytesMax = 4 << 20;
// The exit code if --must-hold is given and the conditions do not hold. Errors
// exit with 1.
constexpr int kDoesNotHold = 2;

std::string FormatResponse(const ResponseOp& response) {
  if (response.has_response_range()) {
    return KeyTable(response.response_range().kvs());
  }
  if (response.has_response_delete_range()) {
    return absl::StrCat("Deleted ", response.response_delete_range().deleted(),
                        "\n");
  }
  return "Put\n";
}

int PrintTxn(CliSession& session, const TxnResponse& response) {
  if (session.output() != "table") return PrintMessage(session, response);
  std::string said = response.succeeded() ? "The conditions hold\n"
                                          : "The conditions do not hold\n";
  for (const ResponseOp& one : response.responses()) {
    said += FormatResponse(one);
  }
  return session.Say(said);
}

// Refuses "-", because the transaction itself may come from standard input.
absl::StatusOr<std::string> ReadFileValue(const std::string& word) {
  if (word != "-") return ReadValue(word, nullptr);
  return MakeError(ErrorCode::kValidationFailed,
                   "- (standard input) is not supported as a value here; write "
                   "\"-\" for a literal dash");
}

struct TxnOptions {
  std::string file = "-";
  bool must_hold = false;
};

int RunTxn(CliSession& session, const TxnOptions& options) {
  const auto text = ReadInput(options.file, kTxnBytesMax, session.world().in);
  if (!text.ok()) return session.Fail(text.status());
  const auto request = ReadTxn(*text, ReadFileValue);
  if (!request.ok()) return session.Fail(request.status());
  SessionKvClient keys(&session);
  const auto response = keys.Ask<TxnResponse>("/kv/txn", *request);
  if (!response.ok()) return Fail(session, response.status());
  const int printed = PrintTxn(session, *response);
  const bool is_enough = response->succeeded() || !options.must_hold;
  return is_enough ? printed : kDoesNotHold;
}

}  // namespace

void AddTxnCommands(CommandLine& line) {
  const auto options = std::make_shared<TxnOptions>();
  line.Add("kv txn",
           "Run a transaction: several operations applied atomically if "
           "conditions hold",
           "kv txn change.txt",
           [options](CliSession& session) { return RunTxn(session, *options); })
      .Option(
          "file", &options->file,
          "File with up to three sections, separated by one empty line: "
          "conditions such as value(\"colour\") = \"blue\"; put, get and del "
          "to run if all hold; and those to run otherwise. - is standard input")
      .Flag("--must-hold", &options->must_hold,
            "Exit with 2 instead of 0 if the conditions do not hold")
      .Output();
}

}  // namespace jaco::cmd
