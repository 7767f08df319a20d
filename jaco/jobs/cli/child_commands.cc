#include "jaco/jobs/cli/child_commands.h"

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "jaco/cli/command_words.h"
#include "jaco/cli/io/input_file.h"
#include "jaco/jobs/cli/output/command_monitor.h"
#include "jaco/jobs/cli/output/command_parent.h"
#include "jaco/jobs/client/command_client.h"
#include "jaco/jobs/model/limits.h"
#include "jaco/net/api/query.h"

namespace jaco::jobs::cli {
namespace {

struct ChildOptions {
  std::string job;
  std::optional<std::string> payload;
  std::vector<std::string> meta;
  std::string id_prefix;
  std::optional<std::string> token;
  bool detach = false;
  bool wait = false;
};

// Checks the options and that the job exists. Returns false after printing an
// error.
bool MayBegin(JobClient& client, const ChildOptions& options) {
  if (options.detach && options.wait) {
    client.Fail(ErrorCode::kValidationFailed, "give either --detach or --wait");
    return false;
  }
  return client.FindJob(options.job, /*by_prefix=*/false).has_value();
}

// Returns the KEY=VALUE pairs as the members of a JSON object, without the
// braces.
std::optional<std::string> MetaOf(JobClient& client,
                                  const std::vector<std::string>& pairs) {
  std::string members;
  std::set<std::string> keys;
  for (const std::string& pair : pairs) {
    const size_t sign = pair.find('=');
    const bool is_pair = sign != 0 && sign != std::string::npos;
    if (!is_pair || !keys.insert(pair.substr(0, sign)).second) {
      client.Fail(
          ErrorCode::kValidationFailed,
          absl::StrCat("--meta \"", pair,
                       is_pair ? "\" repeats a key" : "\" is not KEY=VALUE"));
      return std::nullopt;
    }
    absl::StrAppend(&members, members.empty() ? "" : ",",
                    cmd::JsonString(pair.substr(0, sign)), ":",
                    cmd::JsonString(pair.substr(sign + 1)));
  }
  return members;
}

std::optional<std::string> DispatchBody(JobClient& client,
                                        const ChildOptions& options) {
  const auto meta = MetaOf(client, options.meta);
  if (!meta) return std::nullopt;
  const auto payload = options.payload
                           ? cmd::ReadInput(*options.payload, kPayloadBytesMax,
                                            client.world().in)
                           : std::string();
  if (!payload.ok()) {
    client.session().Fail(payload.status());
    return std::nullopt;
  }
  return absl::StrCat(R"({"Payload":")", absl::Base64Escape(*payload),
                      R"(","Meta":{)", *meta, R"(},"IdPrefixTemplate":)",
                      cmd::JsonString(options.id_prefix), "}");
}

// Follows the child job `id`. `evaluation` is empty if the child is periodic or
// already existed.
int FollowChild(JobClient& client, const ChildOptions& options,
                const std::string& id, const std::string& evaluation) {
  if (options.detach) return 0;
  if (!evaluation.empty()) {
    return FollowEvaluation(
        client, id, evaluation, cmd::Json(),
        options.wait ? WaitScope::kOutcome : WaitScope::kWholeJob);
  }
  const auto child = client.Get(PathOf("job", id));
  if (!child) return 1;
  if (IsParent(*child)) return client.Say(NextChildOf(*child, absl::Now()));
  client.Say(
      cmd::Line("The job was already dispatched with this idempotency token."));
  return options.wait ? AwaitOutcome(client, *child) : 0;
}

// The request is retried only with an idempotency token. Without one, a retry
// would create a second child.
int Dispatch(JobClient& client, const ChildOptions& options) {
  const auto body = DispatchBody(client, options);
  if (!body || !MayBegin(client, options)) return 1;
  const std::string path = PathOf("job", options.job, "/dispatch");
  const auto answer = options.token
                          ? client.Put(path + "?idempotency_token=" +
                                           net::PercentEncode(*options.token),
                                       *body)
                          : client.PutOnce(path, *body);
  if (!answer) return 1;
  const std::string id = (*answer)["DispatchedJobID"].Text();
  if (client.Say(cmd::Line("Dispatched job \"", id, "\"")) != 0) return 1;
  return FollowChild(client, options, id, (*answer)["EvalID"].Text());
}

int Force(JobClient& client, const ChildOptions& options) {
  if (!MayBegin(client, options)) return 1;
  const auto answer =
      client.PutOnce(PathOf("job", options.job, "/periodic/force"), "");
  if (!answer) return 1;
  const std::string evaluation_id = (*answer)["EvalID"].Text();
  const auto evaluation = client.Get(PathOf("evaluation", evaluation_id));
  if (!evaluation) return 1;
  const std::string id = (*evaluation)["JobID"].Text();
  if (client.Say(cmd::Line("Launched job \"", id, "\"")) != 0) return 1;
  return FollowChild(client, options, id, evaluation_id);
}

cmd::Command AddChildOptions(cmd::Command command, ChildOptions* options) {
  return command.Required("job", &options->job, "Exact job ID")
      .Flag("--detach", &options->detach,
            "Return as soon as the child job is created")
      .Flag("--wait", &options->wait, "Wait until the child job has finished");
}

}  // namespace

void AddChildCommands(cmd::CommandLine& line) {
  const auto options = std::make_shared<ChildOptions>();
  AddChildOptions(
      AddNamespaced(line, "job dispatch", "Run a parameterized job once",
                    "job dispatch resize photo.json --meta width=800",
                    WithOptions(options, Dispatch)),
      options.get())
      .Option("payload", &options->payload,
              "File with the payload, or - for standard input")
      .Each("--meta", &options->meta, "Set a meta parameter, as KEY=VALUE")
      .Option("--id-prefix", &options->id_prefix,
              "Add this prefix to the generated part of the child job's ID")
      .Option("--idempotency-token", &options->token,
              "Do not dispatch again while a child job with this token exists");
  line.Group("job periodic", "Manage periodic (cron) jobs");
  AddChildOptions(
      AddNamespaced(
          line, "job periodic force",
          "Launch a periodic job now, even if an earlier launch is still "
          "running",
          "job periodic force backup", WithOptions(options, Force)),
      options.get());
}

}  // namespace jaco::jobs::cli
