// Parses transactions in the text syntax of `etcdctl txn`:
//
//   value("colour") = "blue"
//
//   put colour green --lease 694d81417acd4754
//   put picture @colour.png
//   get colour
//
//   get colour
//
// There are three sections, separated by one empty line: the conditions, the
// requests to run if all of them hold, and the requests to run otherwise. A
// transaction without conditions begins with an empty line. Two consecutive
// empty lines are refused, because the requests after them would look like the
// success branch but run as the failure branch.
//
// Quotes are needed only around spaces. Double quotes support C escapes. A
// quoted word is always literal text; an unquoted word may be an option or, as
// a value, @FILE.

#ifndef JACO_KV_CLI_COMMAND_TXN_TEXT_H_
#define JACO_KV_CLI_COMMAND_TXN_TEXT_H_

#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/kv/proto/rpc.pb.h"

namespace jaco::cmd {

// Returns the bytes for the unquoted value `word`, such as the contents of
// @FILE.
using ReadTxnValue =
    absl::FunctionRef<absl::StatusOr<std::string>(const std::string& word)>;

// Parses `text`. Returns validation_failed with the line number for invalid
// input.
absl::StatusOr<etcdserverpb::TxnRequest> ReadTxn(absl::string_view text,
                                                 ReadTxnValue read_value);

}  // namespace jaco::cmd

#endif  // JACO_KV_CLI_COMMAND_TXN_TEXT_H_
