#include "jaco/cmd/repair/doctor_commands.h"

#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "jaco/app/config/config.h"
#include "jaco/cli/cli_session.h"
#include "jaco/cli/command_answer.h"
#include "jaco/cli/command_words.h"
#include "jaco/cmd/config/local_host.h"
#include "jaco/cmd/repair/doctor_checklist.h"
#include "jaco/cmd/repair/doctor_host.h"
#include "jaco/cmd/repair/unit_environment.h"

namespace jaco::cmd {
namespace {

using server::Problem;
using Severity = Problem::Severity;

constexpr absl::Duration kDoctorTimeout = absl::Seconds(8);
// For all requests of the production checklist together.
constexpr absl::Duration kChecklistTimeout = absl::Seconds(10);

// Loads and checks the settings. Returns nullopt if they are invalid or cannot
// be read.
std::optional<Config> DiagnoseSettings(const std::optional<std::string>& file,
                                       const CliWorld& world,
                                       Findings* findings) {
  const ReadVariable environment =
      WithUnitVariables(world.environment, file.has_value());
  const std::string path = file.value_or(
      environment("JACO_CONFIG").value_or(std::string(kDefaultConfigPath)));
  // Ignore $JACO_SOCKET: it selects the socket that this command connects to
  // and is not a setting of the server.
  auto config = LoadConfig(
      {.config = file},
      [&environment](const char* name) {
        return name == absl::string_view("JACO_SOCKET") ? std::nullopt
                                                        : environment(name);
      },
      LocalHost());
  if (config.ok()) {
    if (access(path.c_str(), F_OK) == 0)
      findings->good.push_back("the settings in " + path + " are valid");
    return *std::move(config);
  }
  if (access(path.c_str(), F_OK) == 0 && access(path.c_str(), R_OK) != 0) {
    findings->problems.push_back(
        {Severity::kNote, "not_checked",
         path + " cannot be read, so this host was not checked",
         "`sudo jaco doctor`"});
  } else {
    findings->problems.push_back(
        {Severity::kBroken, "settings",
         absl::StrCat("jacod will not start: ", config.status().message()),
         "fix the error, then run `jacod --check`"});
  }
  return std::nullopt;
}

Problem ParseProblem(const Json& json) {
  const std::string severity = json["severity"].Text();
  Problem problem{.severity = severity == "broken"    ? Severity::kBroken
                              : severity == "warning" ? Severity::kWarning
                                                      : Severity::kNote,
                  .code = json["code"].Text(),
                  .what = json["what"].Text(),
                  .next = json["next"].Text(),
                  .link = json["link"].Text()};
  for (const Json& one : json["replicas"].Items()) {
    problem.replicas.push_back({one["allocation"].Text(), one["name"].Text(),
                                one["node"].Text(), jobs::Health::kFailing,
                                one["task"].Text(), one["why"].Text()});
  }
  return problem;
}

// Adds the findings of the server's cluster overview. Returns the other
// members.
std::vector<PeerEndpoint> TakeOverview(const Json& overview,
                                       Findings* findings) {
  for (const Json& problem : overview["problems"].Items())
    findings->problems.push_back(ParseProblem(problem));
  const std::string name = overview["node_name"].Text();
  findings->good.push_back(name + " is running and responding");
  std::vector<PeerEndpoint> peers;
  int64_t healthy = 0;
  for (const Json& member : overview["members"].Items()) {
    healthy += member["health"].Text() == "healthy" ? 1 : 0;
    if (member["name"].Text() != name)
      peers.push_back({member["name"].Text(), member["address"].Text()});
  }
  if (!overview["leader"].Text().empty()) {
    findings->good.push_back(absl::StrCat(
        overview["leader"].Text(), " is the leader; healthy members: ", healthy,
        " of ", peers.size() + 1));
  }
  return peers;
}

void CompareClocks(const Json& overview, absl::Time asked, Findings* findings) {
  const absl::Time theirs = TimeOf(overview["time"]);
  const absl::Duration off = std::max(asked - theirs, theirs - absl::Now());
  if (off < absl::Seconds(2)) return;
  findings->problems.push_back(
      {Severity::kWarning, "clock",
       absl::StrCat("the clocks of this host and of ",
                    overview["node_name"].Text(), " differ by ", Roughly(off)),
       "run `timedatectl set-ntp true` on both hosts"});
}

// Sends a GET request. Uses the socket from the settings unless the user has
// specified one.
CliSession::Outcome AskServer(CliSession& session,
                              const std::optional<Config>& config,
                              const std::string& target,
                              absl::Duration timeout) {
  const CliSession::Request request{"GET", target, "", timeout};
  if (!config || session.client().name() != kDefaultSocket)
    return session.Call(request);
  auto client = ApiClient::Create({.socket = config->unix_socket});
  if (!client.ok()) return session.Call(request);
  return CliSession(session.world(), session.output(), *std::move(client))
      .Call(request);
}

bool HasBroken(const std::vector<Problem>& problems) {
  return std::ranges::count(problems, Severity::kBroken, &Problem::severity) >
         0;
}

// The list is left out during an outage, where it would only distract.
void DiagnoseChecklist(CliSession& session, const std::optional<Config>& config,
                       const Json& overview, Findings* findings) {
  if (HasBroken(findings->problems)) return;
  const absl::Time deadline = absl::Now() + kChecklistTimeout;
  const auto read = [&](const std::string& target) -> std::optional<Json> {
    const absl::Duration left = deadline - absl::Now();
    if (left <= absl::ZeroDuration()) return std::nullopt;
    const auto outcome = AskServer(session, config, target, left);
    return outcome.error ? std::nullopt : Json::Parse(outcome.body);
  };
  // With --region, the overview is that of another host.
  const bool has_settings = config && session.client().region().empty();
  findings->checklist =
      CheckProductionList(overview, has_settings ? &*config : nullptr, read);
}

Findings Examine(CliSession& session, const std::optional<std::string>& file) {
  Findings findings;
  const bool is_here = session.client().is_local();
  auto config = is_here ? DiagnoseSettings(file, session.world(), &findings)
                        : std::nullopt;
  // If the given settings cannot be read, do not fall back to the default
  // socket: they may name a different one.
  if (file && is_here && !config && session.client().name() == kDefaultSocket)
    return findings;
  if (config && config->agent_only &&
      session.client().name() == kDefaultSocket) {
    findings.problems.push_back(
        {Severity::kNote, "not_checked",
         "this host runs no server, so neither its agent nor the cluster was "
         "checked",
         "run `jaco doctor` on a server, and `systemctl status jaco-agent` "
         "here"});
    DiagnoseRunningSettings(*config, "", &findings);
    return findings;
  }
  const absl::Time asked = absl::Now();
  const CliSession::Outcome outcome =
      AskServer(session, config, "/v1/cluster/overview", kDoctorTimeout);
  const std::optional<Json> overview = Json::Parse(outcome.body);
  std::vector<PeerEndpoint> peers;
  if (overview) {
    peers = TakeOverview(*overview, &findings);
    CompareClocks(*overview, asked, &findings);
    const std::string name = (*overview)["node_name"].Text();
    if (config && config->node_name != name &&
        config->unix_socket != session.client().name() &&
        session.client().name() != kDefaultSocket) {
      findings.problems.push_back(
          {Severity::kNote, "not_checked",
           "the settings that were found do not belong to " + name,
           "`jaco doctor --config FILE`"});
      config.reset();
    }
  } else if (config && outcome.http_status == 0) {
    peers = DiagnoseStoppedServer(*config, &findings);
  } else if (outcome.http_status == 401 || outcome.http_status == 403) {
    findings.problems.push_back(
        {Severity::kBroken, "no_access",
         "nothing was checked, because the token was rejected",
         "use a token from `jaco token issue --name NAME --role read-only`"});
  } else {
    findings.problems.push_back(
        {Severity::kBroken, "no_answer",
         outcome.error ? outcome.error->message : "the response is not JSON",
         is_here ? "" : "run `jaco doctor` on that host"});
  }
  if (config) {
    const std::string socket = session.client().name() == kDefaultSocket
                                   ? config->unix_socket
                                   : session.client().name();
    DiagnoseRunningSettings(*config, overview ? socket : "", &findings);
    DiagnoseConfiguredFiles(*config, &findings);
    DiagnoseDisk(*config, &findings);
  }
  if (is_here) DiagnoseConnectivity(peers, &findings);
  if (is_here) DiagnoseClock(&findings);
  if (overview) DiagnoseChecklist(session, config, *overview, &findings);
  return findings;
}

// Sorts the problems by severity and removes duplicates. The server and the
// local check may report the same disk problem with different numbers.
void Arrange(std::vector<Problem>& problems) {
  std::vector<Problem> once;
  for (const Problem& problem : problems) {
    const bool is_known =
        problem.code == "disk" &&
        std::ranges::any_of(once, [&problem](const Problem& other) {
          return other.code == problem.code && other.next == problem.next;
        });
    if (!is_known) once.push_back(problem);
  }
  std::ranges::stable_sort(once, {}, &Problem::severity);
  problems = std::move(once);
}

std::string AsText(const Findings& findings) {
  std::string text;
  const auto add = [&text](absl::string_view word, const std::string& what) {
    text += Line(absl::StrFormat("%-8s ", word), what);
  };
  for (const Problem& problem : findings.problems) {
    add(absl::AsciiStrToUpper(SeverityName(problem.severity)), problem.what);
    for (const jobs::ReplicaHealth& one : problem.replicas) {
      add("", absl::StrCat(one.name, " (", one.allocation_id.substr(0, 8),
                           ") on ", one.node, ": ", one.why));
    }
    if (!problem.next.empty()) add("", "Next: " + problem.next);
  }
  for (const std::string& good : findings.good) add("ok", good);
  if (!findings.checklist.empty()) text += "\nProduction checklist\n";
  for (const Problem& note : findings.checklist) {
    add("NOTE", note.what);
    if (!note.next.empty()) add("", "Next: " + note.next);
  }
  return text;
}

void AppendReplicaJson(std::string* out, const jobs::ReplicaHealth& one) {
  absl::StrAppend(out, R"({"allocation":)", JsonString(one.allocation_id),
                  R"(,"name":)", JsonString(ShowText(one.name)), R"(,"node":)",
                  JsonString(ShowText(one.node)), R"(,"why":)",
                  JsonString(ShowText(one.why)), "}");
}

std::string AsJson(const Findings& findings) {
  const auto problem = [](std::string* out, const Problem& one) {
    absl::StrAppend(out, R"({"severity":)",
                    JsonString(SeverityName(one.severity)), R"(,"code":)",
                    JsonString(one.code), R"(,"what":)",
                    JsonString(ShowText(one.what)), R"(,"next":)",
                    JsonString(ShowText(one.next)), R"(,"link":)",
                    JsonString(one.link), R"(,"replicas":[)",
                    absl::StrJoin(one.replicas, ",", AppendReplicaJson), "]}");
  };
  const auto good = [](std::string* out, const std::string& one) {
    *out += JsonString(ShowText(one));
  };
  return absl::StrCat(R"({"problems":[)",
                      absl::StrJoin(findings.problems, ",", problem),
                      R"(],"ok":[)", absl::StrJoin(findings.good, ",", good),
                      R"(],"checklist":[)",
                      absl::StrJoin(findings.checklist, ",", problem), "]}");
}

int RunDoctor(CliSession& session, const std::optional<std::string>& file) {
  Findings findings = Examine(session, file);
  Arrange(findings.problems);
  const int printed = session.output() == "table"
                          ? session.Say(AsText(findings))
                          : session.PrintBody(AsJson(findings));
  return HasBroken(findings.problems) ? 1 : printed;
}

}  // namespace

void AddDoctorCommands(CommandLine& line) {
  const auto file = std::make_shared<std::optional<std::string>>();
  line.Add(
          "doctor",
          "Diagnose problems with this host and the cluster, and suggest fixes",
          "doctor --config jacod.yaml",
          [file](CliSession& session) { return RunDoctor(session, *file); })
      .Option("--config", file.get(),
              "Configuration file of the local server ($JACO_CONFIG, "
              "that of jacod.service, /etc/jaco/jacod.yaml)")
      .Output();
}

}  // namespace jaco::cmd
