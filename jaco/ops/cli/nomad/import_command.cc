#include "jaco/ops/cli/nomad/import_command.h"

#include <unistd.h>

#include <cstdint>
#include <istream>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "jaco/base/error.h"
#include "jaco/cli/cli_session.h"
#include "jaco/cli/command_words.h"
#include "jaco/cli/io/interruption.h"
#include "jaco/jobs/client/command_client.h"
#include "jaco/ops/cli/nomad/connection.h"
#include "jaco/ops/cli/nomad/plan.h"
#include "jaco/ops/cli/nomad/report.h"

namespace jaco::cmd::nomad {
namespace {

using jobs::cli::JobClient;

constexpr int kExitIncomplete = 2;
// After an interrupt, the exit code is this value plus the signal number.
constexpr int kExitInterrupted = 128;

struct ImportFlags {
  ConnectionOptions nomad;
  std::vector<std::string> only;
  std::vector<std::string> namespaces;
  bool overwrite = false;
  bool start = false;
  bool dry_run = false;
  bool yes = false;
};

absl::StatusOr<Choices> ChoicesOf(const ImportFlags& flags) {
  const std::map<std::string, Kind> kinds = {
      {"namespaces", Kind::kNamespace}, {"pools", Kind::kPool},
      {"policies", Kind::kPolicy},      {"roles", Kind::kRole},
      {"variables", Kind::kVariable},   {"jobs", Kind::kJob}};
  Choices choices{
      .namespaces = {flags.namespaces.begin(), flags.namespaces.end()},
      .overwrite = flags.overwrite,
      .start = flags.start};
  if (choices.namespaces.contains("*")) choices.namespaces.clear();
  for (const std::string& word : flags.only) {
    const auto kind = kinds.find(absl::AsciiStrToLower(word));
    if (kind == kinds.end()) {
      return MakeError(ErrorCode::kValidationFailed,
                       absl::StrCat("--only takes namespaces, pools, policies, "
                                    "roles, variables and jobs, not \"",
                                    word, "\""));
    }
    choices.kinds.insert(kind->second);
  }
  return choices;
}

// A request may be repeated, because each write is conditional.
absl::StatusOr<Reply> AskCluster(JobClient& client,
                                 const CliSession::Request& request) {
  const CliSession::Outcome outcome = client.Repeat(request);
  if (!outcome.error) return ReplyOf(200, outcome.body);
  const ErrorCode code =
      ErrorCodeFromName(outcome.error->code).value_or(ErrorCode::kInternal);
  if (outcome.unreachable)
    return absl::UnavailableError(outcome.error->message);
  const bool is_fatal =
      outcome.http_status == 0 || outcome.http_status == 401 ||
      outcome.http_status == 503 || code == ErrorCode::kTimeout;
  if (is_fatal) return MakeError(code, outcome.error->message);
  return Reply{.status = outcome.http_status, .error = outcome.error->message};
}

class Import {
 public:
  // `client` and `flags` must outlive this object.
  Import(JobClient* client, const ImportFlags* flags)
      : client_(*client),
        session_(client->session()),
        flags_(*flags),
        cluster_([client](absl::string_view method, const std::string& target,
                          const std::string& body) {
          return AskCluster(*client, {method, target, body});
        }) {}

  int Run() {
    auto choices = ChoicesOf(flags_);
    if (!choices.ok()) return Fail(choices.status());
    const auto nomad = PrepareConnection(flags_.nomad, session_.world());
    if (!nomad.ok()) return Fail(nomad.status());
    choices->nomad_region = nomad->region;
    choices->across_regions =
        !flags_.nomad.region.empty() && !session_.client().region().empty();
    session_.Tell(Line("Comparing Nomad at ", nomad->name, " with jaco at ",
                       session_.client().name()));
    auto plan = MakePlan(nomad->get, cluster_, *choices);
    if (!plan.ok()) return Fail(plan.status());
    plan_ = *std::move(plan);
    if (client_.wants_table() && session_.Say(FormatPlan(plan_)) != 0) return 1;
    const int64_t writes = CountWrites(plan_);
    if (flags_.dry_run || writes == 0) return Finish(absl::OkStatus());
    const absl::Status confirmed = Confirm(writes);
    return Finish(confirmed.ok() ? Apply(writes) : confirmed);
  }

 private:
  absl::Status Confirm(int64_t writes) {
    if (flags_.yes) return absl::OkStatus();
    const CliWorld& world = session_.world();
    if (!world.err_is_terminal || world.in == nullptr ||
        isatty(STDIN_FILENO) != 1) {
      return MakeError(ErrorCode::kValidationFailed,
                       "nothing was imported, because there is no terminal to "
                       "confirm the plan; pass --yes or --dry-run");
    }
    if (!client_.wants_table() || !world.out_is_terminal) {
      session_.Tell(FormatPlan(plan_));
    }
    session_.Tell(
        absl::StrCat("Import ", Counted(writes, "object"), "? [y/N] "));
    std::string answer;
    std::getline(*world.in, answer);
    answer = absl::AsciiStrToLower(absl::StripAsciiWhitespace(answer));
    if (answer == "y" || answer == "yes") return absl::OkStatus();
    return absl::CancelledError("nothing was imported");
  }

  absl::Status Apply(int64_t writes) {
    RememberInterruption();
    const CliWorld& world = session_.world();
    int64_t begun = 0;
    const auto before_write = [&] {
      if (Interruption() != 0) {
        return absl::CancelledError(
            "interrupted; repeat the command to import the rest");
      }
      if (world.err_is_terminal) {
        session_.Tell(absl::StrCat("\rWriting ", ++begun, " of ", writes));
      }
      return absl::OkStatus();
    };
    const absl::Status status =
        ApplyPlan(cluster_,
                  {.before_write = before_write,
                   .pause = [&world] { absl::SleepFor(world.retry_every); }},
                  plan_);
    if (begun > 0) session_.Tell("\n");
    if (client_.wants_table()) session_.Say(FormatResult(plan_, writes));
    return status;
  }

  int Finish(const absl::Status& status) {
    if (!client_.wants_table() && session_.PrintBody(PlanToJson(plan_)) != 0) {
      return 1;
    }
    if (status.ok()) return IsComplete(plan_) ? 0 : kExitIncomplete;
    const int code = Fail(status);
    return Interruption() == 0 ? code : kExitInterrupted + Interruption();
  }

  int Fail(const absl::Status& status) {
    if (absl::IsCancelled(status) || absl::IsUnavailable(status)) {
      return client_.Fail(net::ApiError{"", std::string(status.message())});
    }
    return client_.Fail(CodeOf(status), status.message());
  }

  JobClient& client_;
  CliSession& session_;
  const ImportFlags& flags_;
  const CallCluster cluster_;
  Plan plan_;
};

int RunImport(JobClient& client, const ImportFlags& flags) {
  return Import(&client, &flags).Run();
}

}  // namespace

void AddImportCommand(CommandLine& line) {
  const auto flags = std::make_shared<ImportFlags>();
  line.Add("job import",
           "Import jobs, variables, namespaces, node pools, policies and roles "
           "from a running Nomad",
           "job import http://10.0.0.9:4646 --dry-run",
           jobs::cli::WithClient(flags, RunImport))
      .Option("nomad", &flags->nomad.address,
              "URL of Nomad (default: $NOMAD_ADDR, or http://127.0.0.1:4646)")
      .Flag("--dry-run", &flags->dry_run, "Only show the plan")
      .Flag("-y,--yes", &flags->yes, "Import without asking for confirmation")
      .Flag("--start", &flags->start,
            "Start the jobs that run in Nomad and keep no data on their nodes")
      .Flag("--overwrite", &flags->overwrite,
            "Replace objects that exist in this cluster and differ")
      .List("--only", &flags->only,
            "Import only these kinds: namespaces, pools, policies, roles, "
            "variables, jobs")
      .List("--namespace", &flags->namespaces,
            "Import only these namespaces, and their jobs and variables")
      .Option("--nomad-token-file", &flags->nomad.token_file,
              "File with a management token of Nomad (or $NOMAD_TOKEN); - is "
              "standard input")
      .Option("--nomad-region", &flags->nomad.region,
              "Region of Nomad to read (or $NOMAD_REGION)")
      .Option("--nomad-ca-cert", &flags->nomad.ca_cert,
              "CA certificate file or directory for verifying Nomad (or "
              "$NOMAD_CACERT or $NOMAD_CAPATH)")
      .Option("--nomad-cert", &flags->nomad.cert,
              "Client certificate file to present to Nomad (or "
              "$NOMAD_CLIENT_CERT)")
      .Option("--nomad-key", &flags->nomad.key,
              "Private key file for --nomad-cert (or $NOMAD_CLIENT_KEY)")
      .Option("--nomad-tls-server-name", &flags->nomad.server_name,
              "Name that Nomad's certificate must have (or "
              "$NOMAD_TLS_SERVER_NAME)")
      .Output();
}

}  // namespace jaco::cmd::nomad
