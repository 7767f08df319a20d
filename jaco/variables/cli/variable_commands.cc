#include "jaco/variables/cli/variable_commands.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "jaco/base/error.h"
#include "jaco/base/unicode.h"
#include "jaco/cli/cli_session.h"
#include "jaco/cli/command_answer.h"
#include "jaco/cli/command_words.h"
#include "jaco/cli/io/input_file.h"
#include "jaco/net/api/query.h"
#include "jaco/variables/cli/command_lock.h"

namespace jaco::cmd {
namespace {

// Leaves room for a UTF-16 file, which can be twice the size of the stored
// item.
constexpr size_t kItemFileBytesMax = 256 << 10;

struct VariableOptions {
  std::string name_space;
  std::string path;
  std::vector<std::string> items;
  std::string item;
  std::optional<uint64_t> check_index;
  VariableLockOptions lock;
  std::string issuer;
  bool clears_issuer = false;
};

absl::Status BadItem(absl::string_view why) {
  return MakeError(ErrorCode::kValidationFailed, why);
}

// Removes the trailing newline of a single-line file. Longer files are
// unchanged.
void DropLoneLineEnd(std::string& text) {
  if (text.empty() || text.find('\n') != text.size() - 1) return;
  text.resize(text.size() - (text.ends_with("\r\n") ? 2 : 1));
}

// Builds the request body. Error messages never include a value, because it may
// be a secret.
absl::StatusOr<std::string> BodyWith(const std::vector<std::string>& words,
                                     const CliWorld& world) {
  if (words.empty())
    return BadItem(
        "a variable needs at least one item: NAME=VALUE, NAME=@FILE, or "
        "NAME=@- for standard input");
  std::map<std::string, std::string> items;
  bool has_read_input = false;
  for (const std::string& word : words) {
    const size_t equals = word.find('=');
    if (equals == 0 || equals == word.npos)
      return BadItem("an item is NAME=VALUE or NAME=@FILE");
    const std::string name = word.substr(0, equals);
    absl::StatusOr<std::string> value = word.substr(equals + 1);
    if (*value == "@-" && std::exchange(has_read_input, true))
      return BadItem("only one item can come from standard input");
    if (value->starts_with('@')) {
      value = ReadInput(value->substr(1), kItemFileBytesMax, world.in);
      if (!value.ok()) return value.status();
      value = DecodeText(*value);
      if (value.ok()) DropLoneLineEnd(*value);
    }
    if (!value.ok() || !IsUtf8(*value) || !IsUtf8(name)) {
      return BadItem(absl::StrCat(
          "the item ", ShowBytes(name),
          " is not UTF-8 or UTF-16 text; encode binary data as base64"));
    }
    if (!items.emplace(name, *value).second)
      return BadItem(
          absl::StrCat("the item ", ShowBytes(name), " is given twice"));
  }
  const auto member = [](std::string* out, const auto& item) {
    absl::StrAppend(out, JsonString(item.first), ":", JsonString(item.second));
  };
  return absl::StrCat(R"({"Items":{)", absl::StrJoin(items, ",", member), "}}");
}

// Sends the change and prints the outcome. A conflict response contains the
// current variable, or nothing if the variable is locked.
int Report(CliSession& session, const VariableOptions& options,
           absl::string_view method, std::string body, absl::string_view done) {
  const std::string query =
      options.check_index ? absl::StrCat("cas=", *options.check_index) : "";
  const auto outcome = session.CallLeader(
      {method, VariableTarget(options.name_space, options.path, query),
       std::move(body)});
  if (outcome.http_status == 409 && outcome.error &&
      outcome.error->code.empty()) {
    const int64_t index =
        Json::Parse(outcome.refusal).value_or(Json())["ModifyIndex"].Number();
    return session.Fail(MakeError(
        ErrorCode::kConflict,
        index != 0
            ? absl::StrCat(options.path, " was last changed at index ", index)
            : options.path + (options.check_index
                                  ? " does not exist, or is locked"
                                  : " is locked; if the holder is gone, `jaco "
                                    "var unlock` releases the lock")));
  }
  if (outcome.error) return session.Fail(*outcome.error);
  if (session.output() != "table") return session.PrintBody(outcome.body);
  const int64_t index =
      Json::Parse(outcome.body).value_or(Json())["ModifyIndex"].Number();
  return session.Say(Line(done, " ", options.path,
                          index == 0 ? "" : absl::StrCat(" at index ", index)));
}

int PutVariable(CliSession& session, const VariableOptions& options) {
  auto body = BodyWith(options.items, session.world());
  if (!body.ok()) return session.Fail(body.status());
  // A command that runs under `var lock` acts as the lock holder.
  const auto lock = session.world().environment("JACO_LOCK_ID");
  if (lock && session.world().environment("JACO_LOCK_PATH") == options.path) {
    body->insert(1, absl::StrCat(R"("Lock":{"ID":)", JsonString(*lock), "},"));
  }
  return Report(session, options, "PUT", *std::move(body), "Put");
}

int PurgeVariable(CliSession& session, const VariableOptions& options) {
  return Report(session, options, "DELETE", "", "Purged");
}

// Sends `request` and prints the response. `format` builds the table for a
// successful response.
template <typename Format>
int ShowAnswer(CliSession& session, const CliSession::Request& request,
               Format format) {
  const auto outcome = session.CallLeader(request);
  if (outcome.error) return session.Fail(*outcome.error);
  const std::optional<Json> answer = Json::Parse(outcome.body);
  if (!answer)
    return session.Fail(absl::InternalError("the response is not JSON"));
  return session.output() == "table" ? format(*answer)
                                     : session.PrintBody(outcome.body);
}

int GetVariable(CliSession& session, const VariableOptions& options) {
  return ShowAnswer(
      session, {"GET", VariableTarget(options.name_space, options.path)},
      [&](const Json& variable) {
        if (!options.item.empty()) {
          const Json item = variable["Items"][options.item];
          if (item.IsNull()) {
            return session.Fail(
                MakeError(ErrorCode::kNotFound,
                          absl::StrCat(options.path, " has no item ",
                                       ShowBytes(options.item))));
          }
          return session.Say(session.world().out_is_terminal
                                 ? ShowText(item.Text()) + "\n"
                                 : item.Text());
        }
        Rows rows = {{"ITEM", "VALUE"}};
        for (const auto& [name, value] : variable["Items"].Members())
          rows.push_back({name, value.Text()});
        return session.Say(Line(options.path, ", changed at index ",
                                variable["ModifyIndex"].Number(), ", ",
                                Moment(variable["ModifyTime"]),
                                variable["Lock"].IsNull() ? "" : ", locked") +
                           Columns(rows));
      });
}

int UnlockVariable(CliSession& session, const VariableOptions& options) {
  const std::string target = VariableTarget(options.name_space, options.path);
  return ShowAnswer(session, {"GET", target}, [&](const Json& variable) {
    if (variable["Lock"].IsNull()) {
      return session.Fail(
          MakeError(ErrorCode::kNotFound,
                    options.path + " has no lock that this token may release"));
    }
    const auto outcome = session.CallLeader(
        {"PUT",
         VariableTarget(options.name_space, options.path, "lock-release"),
         absl::StrCat(R"({"Lock":{"ID":)",
                      JsonString(variable["Lock"]["ID"].Text()), "}}")});
    return outcome.error ? session.Fail(*outcome.error)
                         : session.Say(Line("Unlocked ", options.path));
  });
}

int ListVariables(CliSession& session, const VariableOptions& options) {
  std::string target = "/v1/vars?prefix=" + net::PercentEncode(options.path);
  if (!options.name_space.empty())
    target += "&namespace=" + net::PercentEncode(options.name_space);
  const bool in_all = options.name_space == "*";
  return ShowAnswer(session, {"GET", target}, [&](const Json& list) {
    Rows rows = {{"PATH", "INDEX", "CHANGED", "LOCKED"}};
    if (in_all) rows[0].emplace_back("NAMESPACE");
    for (const Json& one : list.Items()) {
      rows.push_back(
          {one["Path"].Text(), absl::StrCat(one["ModifyIndex"].Number()),
           Moment(one["ModifyTime"]), one["Lock"].IsNull() ? "" : "yes"});
      if (in_all) rows.back().push_back(one["Namespace"].Text());
    }
    return session.Say(rows.size() == 1 ? "No variables.\n" : Columns(rows));
  });
}

int ListVariableKeys(CliSession& session) {
  return ShowAnswer(
      session, {"GET", "/v1/operator/keyring/keys"}, [&](const Json& list) {
        Rows rows = {{"KEY", "STATE", "MADE"}};
        for (const Json& key : list.Items())
          rows.push_back({key["KeyID"].Text(), key["State"].Text(),
                          Moment(key["CreateTime"])});
        return session.Say(
            rows.size() == 1
                ? "No keys: one is generated with the first variable.\n"
                : Columns(rows));
      });
}

int RotateVariableKey(CliSession& session) {
  return ShowAnswer(
      session, {"PUT", "/v1/operator/keyring/rotate"}, [&](const Json& answer) {
        return session.Say(
            Line("Key ", answer["Key"]["KeyID"].Text(),
                 " is now the active encryption key; the rotation is complete "
                 "when `jaco var keys` shows no other key"));
      });
}

int LockVariable(CliSession& session, const VariableOptions& options) {
  return HoldVariable(session, options.name_space, options.path, options.lock);
}

int ShowOrSetIssuer(CliSession& session, const VariableOptions& options) {
  if (options.clears_issuer && !options.issuer.empty())
    return session.Fail(BadItem("give either a URL or --clear"));
  const bool sets = options.clears_issuer || !options.issuer.empty();
  return ShowAnswer(
      session,
      {sets ? "PUT" : "GET", "/v1/operator/keyring/issuer",
       sets ? absl::StrCat(R"({"Issuer":)", JsonString(options.issuer), "}")
            : ""},
      [&](const Json& answer) {
        const std::string issuer = answer["Issuer"].Text();
        return session.Say(issuer.empty() ? "No issuer is set.\n"
                                          : Line(issuer));
      });
}

}  // namespace

void AddVariableCommands(CommandLine& line) {
  const auto options = std::make_shared<VariableOptions>();
  const auto with = [options](int (*run)(CliSession&, const VariableOptions&)) {
    return [options, run](CliSession& session) {
      if (options->name_space.empty()) {
        options->name_space =
            session.world().environment("NOMAD_NAMESPACE").value_or("");
      }
      return run(session, *options);
    };
  };
  constexpr char kPathHelp[] = "Path of the variable";
  constexpr char kNamespaceHelp[] =
      "Namespace of the variable (default: $NOMAD_NAMESPACE, or default)";
  constexpr char kIndexHelp[] =
      "Proceed only if the variable was last changed at this index; 0 means "
      "that it must not exist";
  line.Group(
      "var",
      "Manage variables: small encrypted secrets that can also be locked");
  line.Add("var put", "Set all items of a variable",
           "var put shop/db user=shop password=@password.txt",
           with(PutVariable))
      .Required("path", &options->path, kPathHelp)
      .Option("--namespace", &options->name_space, kNamespaceHelp)
      .Words("items", &options->items,
             "NAME=VALUE, NAME=@FILE, or NAME=@- for standard input")
      .Option("--check-index", &options->check_index, kIndexHelp)
      .Output();
  line.Add("var get", "Show a variable", "var get shop/db --item password",
           with(GetVariable))
      .Required("path", &options->path, kPathHelp)
      .Option("--namespace", &options->name_space, kNamespaceHelp)
      .Option("--item", &options->item, "Print only the value of this item")
      .Output();
  line.Add("var list", "List variables, without their items", "var list shop/",
           with(ListVariables))
      .Option("prefix", &options->path, "List only paths with this prefix")
      .Option("--namespace", &options->name_space,
              "Namespace to list, or * for all (default: $NOMAD_NAMESPACE, or "
              "default)")
      .Output();
  line.Add("var purge", "Delete a variable", "var purge shop/db",
           with(PurgeVariable))
      .Required("path", &options->path, kPathHelp)
      .Option("--namespace", &options->name_space, kNamespaceHelp)
      .Option("--check-index", &options->check_index, kIndexHelp);
  line.Add("var lock", "Run a command while holding the lock of a variable",
           "var lock shop/migration -- ./migrate", with(LockVariable))
      .Required("path", &options->path, kPathHelp)
      .Option("--namespace", &options->name_space, kNamespaceHelp)
      .Words("command", &options->lock.command, "Command to run, after --")
      .Number("--ttl", &options->lock.ttl_seconds, 10, 86'400,
              "Lock TTL in seconds (default: 15)")
      .Number("--delay", &options->lock.delay_seconds, 1, 86'400,
              "Seconds after the lock expires before another client can "
              "acquire it (default: 15)");
  line.Add("var unlock", "Force the release of a lock whose holder is gone",
           "var unlock shop/migration", with(UnlockVariable))
      .Required("path", &options->path, kPathHelp)
      .Option("--namespace", &options->name_space, kNamespaceHelp);
  line.Add("var keys", "List the encryption keys of variables", "var keys",
           ListVariableKeys)
      .Output();
  line.Add("var rotate-key",
           "Rotate the encryption key and re-encrypt all variables",
           "var rotate-key", RotateVariableKey)
      .Output();
  line.Add("var issuer", "Show or set the OIDC issuer of workload identities",
           "var issuer https://jaco.example.com:7000", with(ShowOrSetIssuer))
      .Option("url", &options->issuer, "URL at which verifiers reach the API")
      .Flag("--clear", &options->clears_issuer, "Remove the issuer")
      .Output();
}

}  // namespace jaco::cmd
