#include "jaco/cmd/client/cli.h"

#include <cerrno>
#include <ostream>
#include <system_error>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "jaco/app/config/config.h"
#include "jaco/base/error.h"
#include "jaco/base/suggest.h"
#include "jaco/base/version.h"
#include "jaco/cli/api_client.h"
#include "jaco/cli/cli_arguments.h"
#include "jaco/cli/cli_output.h"
#include "jaco/cli/cli_session.h"
#include "jaco/cli/command_line.h"
#include "jaco/cli/context_choice.h"
#include "jaco/cmd/client/cli_completion.h"
#include "jaco/cmd/client/cli_help.h"
#include "jaco/cmd/client/cli_resources.h"

namespace jaco::cmd {
namespace {

using Words = std::vector<std::string>;

Words CommandsOf(const CommandParser& parser) {
  Words names;
  for (const CommandParser& command : parser.commands()) {
    names.push_back(command.name());
  }
  return names;
}

void AddOptionsOf(const CommandParser& parser, Words* words) {
  for (const CommandOption& option : parser.options()) {
    for (const std::string& name : option.long_names()) {
      words->push_back(absl::StrCat("--", name));
    }
  }
}

// Commands as other programs call them.
constexpr std::pair<absl::string_view, absl::string_view> kOtherNames[] = {
    {"jaco kv delete", "jaco kv del"},
    {"jaco kv rm", "jaco kv del"},
    {"jaco kv set", "jaco kv put"},
    {"jaco kv list", "jaco kv get --prefix ''"},
    {"jaco kv ls", "jaco kv get --prefix ''"},
    {"jaco kv lease ttl", "jaco kv lease timetolive"},
    {"jaco job list", "jaco job status"},
    {"jaco alloc list", "jaco alloc status"},
    {"jaco volume ls", "jaco volume list"},
    {"jaco compose rm", "jaco compose down"},
    {"jaco compose port", "jaco compose ps"},
    {"jaco compose version", "jaco version"},
    {"jaco compose ls", "jaco status"},
    {"jaco deploy", "jaco compose up"},
    {"jaco stack", "jaco compose"},
};

// This exit code is Nomad's, because 1 says that something would change.
constexpr int kPlanFailed = 255;

// The exit code of an error.
int FailureCode(const CommandParser& program) {
  const auto job = program.Command("job");
  const auto plan = job ? job->Command("plan") : std::nullopt;
  return plan && plan->parsed() ? kPlanFailed : 1;
}

// The mistake in a command line, as far as a person can be told more than the
// parser does: the first word that names no command or no option.
class Diagnosis {
 public:
  Diagnosis(const CommandParser& program, const Words& arguments)
      : root_(program), deepest_(program) {
    for (size_t i = 0; i < arguments.size() && unknown_.empty(); ++i) {
      i += Look(arguments[i]) ? 1 : 0;
    }
  }

  // Empty: the parser, which says `error`, knows better.
  std::string message(absl::string_view error) const {
    const Words commands = CommandsOf(deepest_);
    // The parser misses the argument that this was meant to be.
    if (commands.empty() && absl::StartsWith(unknown_, "-") &&
        absl::StrContains(error, "is required")) {
      return absl::StrCat(
          unknown_, " is not an option of `", deepest_.path(),
          "`; put -- before an argument that begins with a dash");
    }
    if (commands.empty() || absl::StartsWith(unknown_, "-")) return "";
    const std::string line = deepest_.path();
    const std::string choice =
        absl::StrCat("\n  commands: ", absl::StrJoin(commands, ", "));
    if (unknown_.empty()) {
      return absl::StrCat("`", line, "`: a subcommand is required", choice);
    }
    return absl::StrCat("`", line, "` has no command \"", unknown_, "\"",
                        hint().empty() ? choice : "");
  }

  // The words that name a command, as far as they do.
  std::string command() const { return deepest_.path(); }

  // "Did you mean", or empty.
  std::string hint() const {
    if (unknown_.empty()) return "";
    const std::string path = absl::StrCat(deepest_.path(), " ", unknown_);
    for (const auto& [other, ours] : kOtherNames) {
      if (path == other) return absl::StrCat("Did you mean `", ours, "`?\n");
    }
    Words known = CommandsOf(deepest_);
    AddOptionsOf(deepest_, &known);
    if (deepest_.path() != root_.path()) AddOptionsOf(root_, &known);
    std::string meant = Suggest(unknown_.substr(0, unknown_.find('=')), known);
    Words elsewhere;
    AddCommandsNamed(unknown_, root_, &elsewhere);
    // `jaco join` lacks its group; it is no slip for `jaco job`.
    const bool lacks_group =
        deepest_.path() == root_.path() && !elsewhere.empty();
    if (meant.empty() || lacks_group) {
      meant = absl::StrJoin(elsewhere, "` or `");
    }
    return meant.empty() ? "" : absl::StrCat("Did you mean `", meant, "`?\n");
  }

 private:
  // Whether the next argument is the value of this one.
  bool Look(const std::string& argument) {
    if (absl::StartsWith(argument, "-")) return LookAtOption(argument);
    if (const auto command = deepest_.Command(argument)) {
      deepest_ = *command;
    } else if (!CommandsOf(deepest_).empty()) {
      unknown_ = argument;
    }
    return false;
  }

  bool LookAtOption(const std::string& argument) {
    const std::string name = argument.substr(0, argument.find('='));
    const CommandParser& owner = deepest_.HasOption(name) ? deepest_ : root_;
    if (!owner.HasOption(name)) {
      unknown_ = name;
      return false;
    }
    return name == argument && owner.HasOptionWithValue(name);
  }

  // As `jaco cluster status` for status.
  static void AddCommandsNamed(const std::string& name,
                               const CommandParser& parser, Words* lines) {
    for (const CommandParser& command : parser.commands()) {
      if (command.name() == name) lines->push_back(command.path());
      AddCommandsNamed(name, command, lines);
    }
  }

  const CommandParser root_;
  CommandParser deepest_;
  std::string unknown_;
};

int UsageError(const CommandParser& program, const Words& arguments,
               const absl::Status& error, const CliWorld& world) {
  const Diagnosis diagnosis(program, arguments);
  const std::string message = diagnosis.message(error.message());
  *world.err << FormatUsageError(message.empty() ? error.message() : message,
                                 diagnosis.hint());
  return FailureCode(program);
}

ApiClientOptions ConnectionOf(const CliWorld& world) {
  ApiClientOptions api;
  api.socket = world.socket.value_or(std::string(kDefaultSocket));
  api.server_variable = world.environment("JACO_SERVER");
  api.region_variable = world.environment("JACO_REGION");
  api.token_variable = world.token;
  api.standard_input = world.in;
  api.ca_cert_variable = world.ca_cert;
  api.default_ca_cert = absl::StrCat(world.data_dir, "/node/ca.crt");
  return api;
}

// An answer that nobody got is no success: a token is shown only once.
int Finish(int code, int failure, const std::string& if_lost,
           const CliWorld& world) {
  world.out->flush();
  if (world.out->good()) return code;
  const int reason = errno;
  // A reader as `head` has seen enough.
  if (reason == EPIPE && if_lost.empty()) return failure;
  *world.err << absl::StrCat(
      "Error: cannot write to standard output", reason == 0 ? "" : ": ",
      reason == 0 ? "" : std::generic_category().message(reason), "\n",
      if_lost.empty() ? "" : absl::StrCat("Next: ", if_lost, "\n"));
  return failure;
}

// Returns the command that was given, such as "jaco job import".
std::string ParsedPath(const CommandParser& parser) {
  for (const CommandParser& command : parser.commands()) {
    if (command.parsed()) return ParsedPath(command);
  }
  return parser.path();
}

// For `job import`, the variable names the region to read from. The other two
// need to know their region before their first request.
bool ReadsNomadRegion(const std::string& path) {
  return path != "jaco job import" && path != "jaco doctor" &&
         path != "jaco ui";
}

absl::StatusOr<ApiClient> ClientOfChosen(CommandLine& line,
                                         ApiClientOptions api,
                                         const CliWorld& world) {
  const std::string path = ParsedPath(line.parser());
  api.token_needed = line.chosen()->token_needed;
  if (line.chosen()->this_host) {
    if (!api.context_flag.empty() && api.context_flag != kLocalContext) {
      return MakeError(
          ErrorCode::kValidationFailed,
          absl::StrCat("`", path, "` does not use a context; omit --context"));
    }
    api.server_variable.reset();
    api.region_variable.reset();
    return ApiClient::Create(api);
  }
  if (ReadsNomadRegion(path)) {
    api.default_region = world.environment("NOMAD_REGION").value_or("");
  }
  const absl::Status chosen = ChooseContext(world, &api);
  if (!chosen.ok()) return chosen;
  return ApiClient::Create(api);
}

int RunChosen(CommandLine& line, ApiClientOptions api, const CliWorld& world) {
  const CommandTraits& command = *line.chosen();
  auto client = ClientOfChosen(line, std::move(api), world);
  if (!client.ok()) {
    *world.err << FormatError(ErrorCodeName(CodeOf(client.status())),
                              client.status().message());
    return FailureCode(line.parser());
  }
  CliSession session(world, line.output(), *std::move(client));
  const int code = command.run(session);
  return Finish(code, FailureCode(line.parser()), session.if_lost(), world);
}

}  // namespace

int RunCli(std::vector<std::string> arguments, const CliWorld& world) {
  ApiClientOptions api = ConnectionOf(world);
  CommandLine line(&api);
  AddResources(line);
  CommandParser& program = line.parser();
  program.SetVersion(std::string(kVersion));
  line.Add("version", "Print the version", "version",
           [](CliSession& session) {
             return session.Say(absl::StrCat(kVersion, "\n"));
           })
      .ThisHost();
  std::string shell;
  line.Add("completion", "Print a shell completion script", "completion bash",
           [&](CliSession& session) {
             return session.Say(CompletionScript(program, shell));
           })
      .RequiredChoice("shell", &shell, {"bash", "zsh", "fish"},
                      "bash, zsh or fish")
      .ThisHost();
  line.Finish();
  auto arranged = ArrangeArguments(arguments, CommandsOf(program));
  if (!arranged.ok()) {
    *world.err << FormatUsageError(arranged.status().message());
    return Diagnosis(program, arguments).command() == "jaco job plan"
               ? kPlanFailed
               : 1;
  }
  arguments = *std::move(arranged);
  line.ExtractTrailingArguments(&arguments);
  const auto answer = program.Parse(arguments);
  if (!answer.ok()) {
    return UsageError(program, arguments, answer.status(), world);
  }
  if (!answer->empty()) {
    const bool is_program_help =
        answer->starts_with(program.help() + "\nUsage: jaco [");
    *world.out << (is_program_help ? ProgramHelp(program) : *answer);
    return Finish(0, /*failure=*/1, "", world);
  }
  return RunChosen(line, std::move(api), world);
}

}  // namespace jaco::cmd
