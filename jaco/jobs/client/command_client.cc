#include "jaco/jobs/client/command_client.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/time/clock.h"
#include "jaco/cli/command_words.h"
#include "jaco/net/api/query.h"

namespace jaco::jobs::cli {
namespace {

constexpr size_t kChoicesShown = 10;

bool LacksRoute(const cmd::CliSession::Outcome& outcome) {
  return HasCode(outcome, ErrorCode::kNotFound) &&
         absl::StartsWith(outcome.error->message, "no such path");
}

std::vector<cmd::Json> WithIdPrefix(const cmd::Json& list,
                                    const std::string& prefix) {
  std::vector<cmd::Json> found = list.Items();
  std::erase_if(found, [&](const cmd::Json& item) {
    return prefix.empty() || !absl::StartsWith(item["ID"].Text(), prefix);
  });
  return found;
}

// Formats the matches of an ambiguous name, one per line.
std::string Choices(const std::vector<cmd::Json>& found) {
  std::string text;
  for (size_t i = 0; i < std::min(found.size(), kChoicesShown); ++i) {
    const std::string id = found[i]["ID"].Text();
    const cmd::Json own_name = found[i]["Name"];
    const std::string name =
        (own_name.IsNull() ? found[i]["JobID"] : own_name).Text();
    const std::string status = found[i]["Status"].Text();
    const std::string name_space = found[i]["Namespace"].Text();
    absl::StrAppend(&text, "\n  ", cmd::ShowBytes(id),
                    name == id ? "" : "  " + cmd::ShowBytes(name),
                    status.empty() ? "" : "  " + cmd::ShowBytes(status),
                    name_space.empty() || name_space == "default"
                        ? ""
                        : "  in namespace " + cmd::ShowBytes(name_space));
  }
  return text + (found.size() > kChoicesShown ? "\n  ..." : "");
}

}  // namespace

std::string PathOf(absl::string_view kind, absl::string_view id,
                   absl::string_view rest) {
  return absl::StrCat("/v1/", kind, "/", net::PercentEncode(id), rest);
}

bool HasCode(const cmd::CliSession::Outcome& outcome, ErrorCode code) {
  return outcome.error && outcome.error->code == ErrorCodeName(code);
}

cmd::Command AddNamespaced(cmd::CommandLine& line, const std::string& path,
                           const std::string& help, const std::string& example,
                           std::function<int(JobClient&)> run) {
  const auto name = std::make_shared<std::optional<std::string>>();
  cmd::Command command = line.Add(
      path, help, example,
      [name, run = std::move(run)](cmd::CliSession& session) {
        JobClient client(&session);
        client.UseNamespace(name->value_or(
            session.world().environment("NOMAD_NAMESPACE").value_or("")));
        return run(client);
      });
  command.Option("--namespace", name.get(),
                 "Use this namespace, or * for all (or set $NOMAD_NAMESPACE)");
  return command;
}

cmd::CliSession::Outcome JobClient::Call(cmd::CliSession::Request request) {
  if (!name_space_.empty()) {
    absl::StrAppend(&request.target,
                    absl::StrContains(request.target, '?') ? "&" : "?",
                    "namespace=", net::PercentEncode(name_space_));
  }
  return session_->CallLeader(request);
}

std::string JobClient::WithNamespaceOption(absl::string_view text) const {
  std::string options;
  if (!name_space_.empty() && !spans_namespaces())
    options = " --namespace " + cmd::ShowBytes(name_space_);
  if (const std::string& region = session_->client().region(); !region.empty())
    options += " --region " + cmd::ShowBytes(region);
  if (options.empty()) return std::string(text);
  std::vector<std::string> parts = absl::StrSplit(text, '`');
  for (std::string& part : parts) {
    for (const char* group : {"job", "alloc", "deployment", "service", "volume",
                              "status", "logs", "rollback", "delete"}) {
      if (!(part + " ").starts_with(absl::StrCat("jaco ", group, " ")))
        continue;
      part += options;
    }
  }
  return absl::StrJoin(parts, "`");
}

std::optional<cmd::Json> JobClient::Open(absl::string_view kind,
                                         const cmd::Json& entry) {
  if (spans_namespaces()) UseNamespace(entry["Namespace"].Text());
  return Get(PathOf(kind, entry["ID"].Text()));
}

bool JobClient::MayPass(const cmd::CliSession::Outcome& outcome) const {
  return (outcome.unreachable && reached_) ||
         HasCode(outcome, ErrorCode::kTimeout) ||
         HasCode(outcome, ErrorCode::kRateLimited);
}

cmd::CliSession::Outcome JobClient::Repeat(
    const cmd::CliSession::Request& request) {
  return RepeatCall([&] { return Call(request); });
}

cmd::CliSession::Outcome JobClient::RepeatCall(
    absl::FunctionRef<cmd::CliSession::Outcome()> call) {
  repeated_ = false;
  cmd::CliSession::Outcome outcome = call();
  const absl::Time give_up = absl::Now() + world().retry_for;
  while (MayPass(outcome) && absl::Now() < give_up) {
    if (!std::exchange(repeated_, true)) {
      session_->Tell(cmd::Line(outcome.error->message, ", retrying"));
    }
    absl::SleepFor(world().retry_every);
    outcome = call();
  }
  reached_ = reached_ || !outcome.unreachable;
  return outcome;
}

std::optional<cmd::Json> JobClient::Read(
    const cmd::CliSession::Outcome& outcome) {
  if (outcome.error) {
    LacksRoute(outcome) ? FailAsOld() : void(Fail(*outcome.error));
    return std::nullopt;
  }
  auto answer =
      outcome.body.empty() ? cmd::Json() : cmd::Json::Parse(outcome.body);
  if (!answer)
    Fail(ErrorCode::kInternal, "the server's response is not valid JSON");
  return answer;
}

std::optional<cmd::Json> JobClient::Get(const std::string& target) {
  return Read(Repeat({"GET", target}));
}

std::optional<cmd::Json> JobClient::GetIfAny(const std::string& target) {
  const auto outcome = Repeat({"GET", target});
  const bool missing =
      HasCode(outcome, ErrorCode::kNotFound) && !LacksRoute(outcome);
  return missing ? cmd::Json() : Read(outcome);
}

cmd::Json JobClient::GetIfAllowed(const std::string& target) {
  return cmd::Json::Parse(Repeat({"GET", target}).body).value_or(cmd::Json());
}

std::optional<cmd::Json> JobClient::Put(const std::string& target,
                                        const std::string& body) {
  return Read(Repeat({"PUT", target, body}));
}

std::optional<cmd::Json> JobClient::PutOnce(const std::string& target,
                                            const std::string& body) {
  return Read(Call({"PUT", target, body}));
}

bool JobClient::Delete(const std::string& target) {
  const auto outcome = Repeat({"DELETE", target});
  return (repeated_ && HasCode(outcome, ErrorCode::kNotFound)) ||
         Read(outcome).has_value();
}

std::optional<cmd::Json> JobClient::Hosts() {
  auto hosts = Get("/v1/nodes?prefix=&resources=true");
  if (!hosts || hosts->IsList()) return hosts;
  // An older server responds with its cluster members instead.
  FailAsOld();
  return std::nullopt;
}

std::optional<cmd::Json> JobClient::FindJob(const std::string& id,
                                            bool by_prefix) {
  auto job = id.empty() || spans_namespaces() ? cmd::Json()
                                              : GetIfAny(PathOf("job", id));
  if (!job || !job->IsNull()) return job;
  const auto jobs = Get("/v1/jobs?prefix=" + net::PercentEncode(id));
  if (!jobs) return std::nullopt;
  const std::vector<cmd::Json> found = WithIdPrefix(*jobs, id);
  std::vector<cmd::Json> exact = found;
  std::erase_if(exact,
                [&id](const cmd::Json& one) { return one["ID"].Text() != id; });
  if (exact.size() == 1) return Open("job", exact[0]);
  if (by_prefix && found.size() == 1) return Open("job", found[0]);
  if (!exact.empty()) {
    Fail(ErrorCode::kValidationFailed,
         "several namespaces have this job; select one with --namespace:" +
             Choices(exact));
    return std::nullopt;
  }
  Fail(ErrorCode::kNotFound,
       absl::StrCat("there is no job \"", id,
                    spans_namespaces() ? "\"; " : "\" in this namespace; ",
                    found.empty()
                        ? "`jaco job status` lists the jobs"
                        : "these jobs have that prefix:" + Choices(found)));
  return std::nullopt;
}

std::optional<cmd::Json> JobClient::FindById(absl::string_view kind,
                                             absl::string_view list,
                                             absl::string_view command,
                                             const std::string& prefix) {
  const std::string lower = absl::AsciiStrToLower(prefix);
  // Cut the prefix to an even number of hex digits, as Nomad's API requires.
  const std::string asked =
      lower.substr(0, std::min<size_t>(lower.size(), 8) / 2 * 2);
  const auto all = Get(absl::StrCat(list, net::PercentEncode(asked)));
  if (!all) return std::nullopt;
  const std::vector<cmd::Json> found = WithIdPrefix(*all, lower);
  if (found.size() == 1) return Open(kind, found[0]);
  if (found.empty()) {
    Fail(ErrorCode::kNotFound,
         absl::StrCat("no ", kind, " has an ID that begins with \"", prefix,
                      "\"; `jaco ", command, "` lists them"));
  } else {
    Fail(ErrorCode::kValidationFailed,
         absl::StrCat("\"", prefix, "\" matches ", found.size(), " ", kind,
                      "s; use a longer ID prefix:", Choices(found)));
  }
  return std::nullopt;
}

std::optional<cmd::Json> JobClient::FindAllocation(const std::string& prefix) {
  return FindById("allocation",
                  "/v1/allocations?task_states=false&prefix=", "alloc status",
                  prefix);
}

std::optional<cmd::Json> JobClient::FindDeployment(const std::string& prefix) {
  return FindById("deployment", "/v1/deployments?prefix=", "deployment list",
                  prefix);
}

std::optional<cmd::Json> JobClient::FindHost(const std::string& name,
                                             bool rather_down) {
  const auto hosts = Hosts();
  if (!hosts) return std::nullopt;
  std::vector<cmd::Json> found = hosts->Items();
  std::erase_if(found, [&](const cmd::Json& host) {
    return host["Name"].Text() != name;
  });
  // Tell nodes with the same name apart by their status. A node whose disk was
  // wiped registers as a new node under its old name.
  const auto is_meant = [&](const cmd::Json& host) {
    return (host["Status"].Text() == "down") == rather_down;
  };
  if (std::ranges::count_if(found, is_meant) == 1) {
    return *std::ranges::find_if(found, is_meant);
  }
  if (found.empty()) found = WithIdPrefix(*hosts, absl::AsciiStrToLower(name));
  if (found.size() == 1) return found[0];
  if (found.empty()) {
    Fail(ErrorCode::kNodeNotFound,
         absl::StrCat("no node with an agent has the name or ID \"", name,
                      "\"; `jaco node status` lists them"));
  } else {
    Fail(ErrorCode::kValidationFailed,
         absl::StrCat("\"", name, "\" matches ", found.size(),
                      " nodes; select one by its ID:", Choices(found)));
  }
  return std::nullopt;
}

int JobClient::Fail(const net::ApiError& error) {
  return session_->Fail(
      {cmd::ShowBytes(error.code),
       cmd::ShowText(WithNamespaceOption(
           absl::StripTrailingAsciiWhitespace(error.message)))});
}

int JobClient::Fail(ErrorCode code, absl::string_view message) {
  return Fail({std::string(ErrorCodeName(code)), std::string(message)});
}

void JobClient::FailAsOld() {
  Fail(ErrorCode::kConfigMismatch,
       absl::StrCat("the server at ", session_->client().name(),
                    " does not support jobs or this command; upgrade the "
                    "servers (`jaco node "
                    "list` shows their versions)"));
}

PollBackoff::PollBackoff(const cmd::CliWorld& world)
    : begun_(absl::Now()), pause_max_(world.follow_every) {}

void PollBackoff::Pause() {
  absl::SleepFor(std::clamp(waited() / 5, pause_max_ / 40, pause_max_));
}

absl::Duration PollBackoff::waited() const { return absl::Now() - begun_; }

}  // namespace jaco::jobs::cli
