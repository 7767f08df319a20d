#include "jaco/sim/cluster/jobs/http/job_client.h"

#include <algorithm>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/time/civil_time.h"
#include "absl/time/time.h"
#include "jaco/base/error.h"
#include "jaco/base/time.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job.pb.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/cluster/jobs/files/cron_model.h"
#include "jaco/sim/cluster/jobs/files/draw_from.h"
#include "jaco/sim/cluster/jobs/files/invalid_jobs.h"
#include "jaco/sim/cluster/jobs/files/job_document.h"
#include "jaco/sim/cluster/jobs/files/job_text.h"
#include "jaco/sim/cluster/jobs/http/dry_run_model.h"
#include "jaco/sim/cluster/jobs/http/job_requests.h"
#include "jaco/sim/cluster/jobs/models/command_model.h"
#include "jaco/sim/cluster/jobs/models/job_entry.h"
#include "jaco/sim/env/event.h"
#include "jaco/sim/env/sim_clock.h"

namespace jaco::sim {
namespace {

// Returns null if the body is not JSON.
boost::json::value JobResponseJson(const ApiResponse& response) {
  boost::json::error_code error;
  return boost::json::parse(response.body, error);
}

// Nomad's API also uses the status 500 for refusals, which are recognized by
// their text or by their log entry.
bool MayBeTemporary(const ApiResponse& response) {
  return (response.status >= 500 || response.status == 429 ||
          response.status == 408) &&
         !absl::StrContains(response.body, " occurred:");
}

ApiRequest ParseRequestFor(const JobText& text) {
  return JobPutRequest("/v1/jobs/parse", {{"JobHCL", text.source},
                                          {"Variables", text.variables}});
}

struct MalformedJobRequest {
  const char* target;
  const char* body;
  int status;
};

constexpr MalformedJobRequest kMalformedJobRequests[] = {
    {"/v1/jobs", "{", 400},
    {"/v1/jobs", "{}", 400},
    {"/v1/jobs", R"({"Job": {}})", 400},
    {"/v1/jobs", R"({"Job": {"ID": "invalid", "Cuont": 1}})", 400},
    {"/v1/job/web0", R"({"Job": {"ID": "invalid"}})", 400},
    {"/v1/jobs",
     R"({"Job": {"ID": "invalid", "Type": "batch", "Periodic": )"
     R"({"Spec": "@daily", "TimeZone": "No/Where"}, "Tasks": [{"Name": "t", )"
     R"("Driver": "exec", "Config": {"command": "work"}}]}})",
     400},
    {"/v1/job/web0/revert", "{}", 400},
    {"/v1/job/web0/stable", R"({"JobID": "web1", "JobVersion": 0})", 400},
    {"/v1/job/web0/scale", R"({"Count": 1})", 400},
    {"/v1/job/web0/scale", R"({"Count": -1, "Target": {"Group": "g1"}})", 400},
    {"/v1/job/web0/scale",
     R"({"Count": 4294967296, "Target": {"Group": "g1"}})", 400},
    {"/v1/job/web0/scale", R"({"Count": 1, "Error": true})", 400},
    {"/v1/job/invalid/scale", R"({"Target": {"Group": "g1"}})", 404},
    {"/v1/job/param/dispatch", R"({"Payload": "!"})", 400},
    {"/v1/deployment/fail/x", "{}", 404},
    {"/v1/allocation/x/stop", "{}", 404},
    {"/v1/client/allocation/x/signal", R"({"Signal": "SIGNONE"})", 400},
    {"/v1/node/x/eligibility", R"({"Eligibility": "maybe"})", 400},
    {"/v1/node/x/drain", R"({"DrainSpec": {"Deadline": "soon"}})", 400},
    {"/v1/operator/scheduler/configuration",
     R"({"SchedulerAlgorithm": "best"})", 400},
};

}  // namespace

struct JobClient::Session {
  explicit Session(Prng random) : prng(random) {}

  Prng prng;
  jobs::Command command;
  boost::json::value job;
  // The latest request, and the last committed index when it was sent.
  Evidence request;
  uint64_t sent_after = 0;
};

void JobClient::Call(const SessionPtr& session, const ApiRequest& request,
                     const OnResponse& next, int tries) {
  if (finished_ || tries == 0) return;
  const auto idle = static_cast<size_t>(
      absl::c_find_if(clients_, [](const auto& one) { return !one->busy(); }) -
      clients_.begin());
  const std::string track = absl::StrCat("job client ", idle + 1);
  if (idle == clients_.size())
    clients_.push_back(std::make_unique<ApiClient>(world_, track));
  session->request = {track, world_.now(), std::nullopt,
                      absl::StrCat(request.method, " ", request.target)};
  session->sent_after = models_.last_index();
  const auto server =
      static_cast<NodeNumber>(session->prng.Between(1, world_.servers()));
  clients_[idle]->Call(
      server, request,
      [this, session, request, next,
       tries](const absl::StatusOr<ApiResponse>& response) {
        const auto& applied = models_.applied();
        const bool is_final =
            response.ok() &&
            (!MayBeTemporary(*response) ||
             std::any_of(applied.upper_bound(session->sent_after),
                         applied.end(), [&](const auto& entry) {
                           return !entry.second.status.ok() &&
                                  entry.second.status.message() ==
                                      response->body &&
                                  CodeOf(entry.second.status) !=
                                      ErrorCode::kClusterUninitialized;
                         }));
        if (!is_final) return Call(session, request, next, tries - 1);
        session->request.until = world_.now();
        next(*response);
      });
}

void JobClient::Fail(absl::string_view invariant, const Session& session,
                     absl::string_view what) {
  if (!what.empty())
    world_.findings().Report(invariant,
                             absl::StrCat(session.request.text, ": ", what),
                             {session.request});
}

bool JobClient::ExpectSuccess(const Session& session,
                              const ApiResponse& response) {
  if (response.status != 200)
    Fail("job_refused", session,
         absl::StrCat(response.status, " ", response.body));
  return response.status == 200;
}

void JobClient::Change(jobs::Command command, Prng prng) {
  const auto session = std::make_shared<Session>(prng);
  session->command = std::move(command);
  if (!session->command.has_job_register()) return Send(session);
  const jobs::Job& job = session->command.job_register().job();
  const jobs::JobVersion* current = models_.tables().FindCurrent(job.id());
  if (current == nullptr || current->stop() ||
      current->job().SerializeAsString() != job.SerializeAsString() ||
      session->prng.Chance(1, 2))
    return Register(session);
  // A job that was read back is a job file too.
  Call(session, {.target = "/v1/job/" + job.id()},
       [this, session, index = current->index()](const ApiResponse& response) {
         session->job = JobResponseJson(response);
         if (MissingMember({{"JobModifyIndex", index}, {"Stop", false}},
                           session->job)
                 .empty())
           Send(session);
       });
}

void JobClient::Register(const SessionPtr& session) {
  Prng& prng = session->prng;
  jobs::JobRegister& registration = *session->command.mutable_job_register();
  const JobSetting document = DrawJobDocument(registration.job(), prng);
  const uint64_t format = prng.Below(16);
  if (format < 8) {
    session->job = WriteJobJson(document, prng);
    return Review(session);
  }
  const JobText text =
      format == 8
          ? JobText{boost::json::serialize(WriteJobJson(document, prng))}
      : format == 9 ? JobText{WriteJobYaml(document, prng)}
                    : WriteJobHcl(document, prng);
  if (format == 10) {
    registration.mutable_submission()->set_format("hcl2");
    registration.mutable_submission()->set_variables(
        DrawWord({"", "a = \"b\"\n"}, prng));
    jobs::SetValue("a", DrawWord({"", "two\nlines"}, prng),
                   registration.mutable_submission()->mutable_variable_flags());
    // The servers only store the source. A part of it keeps the entry small.
    registration.mutable_submission()->set_source(absl::StrCat(
        "job \"", registration.job().id(), "\" # ", text.source.size()));
  }
  Call(session, ParseRequestFor(text),
       [this, session](const ApiResponse& response) {
         if (!ExpectSuccess(*session, response)) return;
         session->job = JobResponseJson(response);
         Review(session);
       });
}

// Validates or plans the job before it is registered, or does neither.
void JobClient::Review(const SessionPtr& session) {
  const uint64_t choice = session->prng.Below(16);
  if (choice > 4) return Send(session);
  const bool plans = choice > 0;
  const std::string& id = session->command.job_register().job().id();
  Call(session,
       JobPutRequest(
           plans ? absl::StrCat("/v1/job/", id, "/plan") : "/v1/validate/job",
           {{"Job", session->job}, {"Diff", true}}),
       [this, session, plans](const ApiResponse& response) {
         const jobs::Job& job = session->command.job_register().job();
         const bool predictable =
             models_.last_change() <= session->sent_after &&
             PredictRefusal(models_.tables(), session->command) !=
                 ErrorCode::kValidationFailed;
         if ((!plans || predictable) && ExpectSuccess(*session, response)) {
           const boost::json::value body = JobResponseJson(response);
           Fail("job_response", *session,
                plans ? CheckDryRun(models_.tables(), job, body)
                      : MissingMember(
                            {{"Error", ""}, {"DriverConfigValidated", true}},
                            body));
           Fail("job_response", *session, CheckJobWarnings(session->job, body));
         }
         Send(session);
       });
}

void JobClient::Send(const SessionPtr& session) {
  ApiRequest request =
      RequestForCommand(session->command, session->job, session->prng);
  if (request.method == "PUT" && session->prng.Chance(1, 4))
    request.method = "POST";
  Call(session, request, [this, session](const ApiResponse& response) {
    CheckResponse(*session, response);
  });
}

// The models have checked the effect of each log entry. What remains is that
// the entry is what the operator meant, and that the response describes it.
void JobClient::CheckResponse(const Session& session,
                              const ApiResponse& response) {
  const auto& applied = models_.applied();
  if (response.status != 200) {
    for (auto it = applied.upper_bound(session.sent_after); it != applied.end();
         ++it) {
      const absl::Status& status = it->second.status;
      if (!status.ok() && status.message() == response.body &&
          (response.status == 404) ==
              (CodeOf(status) == ErrorCode::kNotFound) &&
          it->second.command.SerializeAsString() ==
              session.command.SerializeAsString()) {
        return;
      }
    }
    ExpectSuccess(session, response);
    return;
  }
  uint64_t index = 0;
  const auto header = response.headers.find("x-nomad-index");
  if (header == response.headers.end() ||
      !absl::SimpleAtoi(header->second, &index) ||
      index <= session.sent_after || !applied.contains(index) ||
      !applied.at(index).status.ok()) {
    return Fail("job_response", session,
                absl::StrCat("it succeeded at index ", index,
                             ", where the log has no such change"));
  }
  const JobModels::Applied& entry = applied.at(index);
  Fail(session.command.has_job_register() ? "job_file" : "job_response",
       session, FieldDifferences(session.command, entry.command));
  Fail("job_response", session,
       MissingMember(PredictResponse(session.command, entry.outcome, index),
                     JobResponseJson(response)));
}

void JobClient::SubmitInvalid(Prng prng) {
  const auto session = std::make_shared<Session>(prng);
  if (session->prng.Chance(1, 6)) {
    const MalformedJobRequest& request =
        DrawFrom(kMalformedJobRequests, session->prng);
    return Call(
        session,
        {.method = "PUT", .target = request.target, .body = request.body},
        [this, session, &request](const ApiResponse& response) {
          if (response.status != request.status && response.status != 500)
            Fail("job_response", *session,
                 absl::StrCat(request.body, " got ", response.status, " ",
                              response.body));
        });
  }
  const InvalidJob invalid =
      InvalidJobAt(session->prng.Below(InvalidJobCount()));
  const auto expect_reason =
      [this, session, reason = invalid.reason](const ApiResponse& response) {
        if (absl::StrContains(response.body, reason) &&
            models_.tables().FindJob(kInvalidJobId) == nullptr)
          return;
        Fail("job_file", *session,
             absl::StrCat("expected an error about \"", reason, "\", got ",
                          response.status, " ", response.body));
      };
  Call(session, ParseRequestFor(invalid.text),
       [this, session, expect_reason](const ApiResponse& response) {
         if (response.status != 200) return expect_reason(response);
         const std::string target =
             DrawWord({"/v1/jobs", "/v1/validate/job", "/v1/job/invalid/plan"},
                      session->prng);
         Call(session,
              JobPutRequest(target, {{"Job", JobResponseJson(response)},
                                     {"Diff", false}}),
              expect_reason);
       });
}

void JobClient::PlanCalendar(Prng prng) {
  if (!models_.clocks_are_right()) return;
  std::vector<CronModel> crons;
  boost::json::array specs;
  do {
    specs.emplace_back(crons.emplace_back(prng).expression());
  } while (crons.size() < 3 && prng.Chance(1, 4));
  const std::string zone = DrawWord({"UTC", "Sim/Spring", "Sim/Autumn"}, prng);
  // Returns the next launch if the server's clock is off by `skew` seconds.
  const auto predict = [this, crons, zone](int64_t skew) {
    const SimClock clock(world_.queue(), {});
    const auto offset = [&](int64_t time) {
      return clock.ZoneOffset(zone, absl::FromUnixSeconds(time)).value_or(0);
    };
    int64_t first = INT64_MAX;
    for (const CronModel& cron : crons)
      first = std::min(
          first, cron.Next(absl::ToUnixSeconds(clock.WallNow()) + skew, offset)
                     .value_or(first));
    return first;
  };
  const std::string periodic = boost::json::serialize(
      boost::json::object{{"Specs", specs}, {"TimeZone", zone}});
  const std::string body = absl::StrCat(
      R"({"Job": {"ID": "calendar", "Type": "batch", "Periodic": )", periodic,
      R"(, "Tasks": [{"Name": "t", "Driver": "raw_exec",)",
      R"("Config": {"command": "work"}}]}})");
  const auto session = std::make_shared<Session>(prng);
  const int64_t skew = 2 + (world_.now() - Instant()).milliseconds() / 500'000;
  Call(session,
       {.method = "PUT", .target = "/v1/job/calendar/plan", .body = body},
       [this, session, periodic, skew,
        expected = predict(-skew)](const ApiResponse& response) {
         const int64_t now =
             absl::ToUnixSeconds(SimClock(world_.queue(), {}).WallNow());
         if (!ExpectSuccess(*session, response) || expected == INT64_MAX ||
             expected <= now + skew)
           return;
         const std::string time =
             absl::FormatCivilTime(absl::CivilSecond(1970) + expected) + "Z";
         const std::string error = MissingMember(
             {{"NextPeriodicLaunch", time}, {"JobModifyIndex", 0}},
             JobResponseJson(response));
         if (!error.empty())
           Fail("job_launch", *session, absl::StrCat(periodic, ": ", error));
       });
}

// The model of the agent checks the effect.
void JobClient::SendToAgent(const jobs::AgentRequest& request, Prng prng) {
  const auto session = std::make_shared<Session>(prng);
  const std::string path = "/v1/client/allocation/" + request.allocation_id();
  Call(
      session,
      request.has_signal()
          ? JobPutRequest(
                path + "/signal",
                {{"Task", request.task()},
                 {"Signal", prng.Chance(1, 2)
                                ? request.signal()
                                : absl::AsciiStrToLower(request.signal())}})
          : JobPutRequest(
                path + "/restart",
                {{"TaskName", request.task()},
                 {"AllTasks", request.task().empty() && prng.Chance(1, 2)}}),
      [this, session, request,
       before = models_.TimesCarriedOut(request)](const ApiResponse& response) {
        if (response.status == 404 || !ExpectSuccess(*session, response) ||
            models_.TimesCarriedOut(request) > before)
          return;
        Fail("job_response", *session,
             "it succeeded, but no agent has carried out " +
                 request.ShortDebugString());
      },
      /*tries=*/1);
}

void JobClient::Collect(Prng prng) {
  const auto session = std::make_shared<Session>(prng);
  Call(session, JobPutRequest("/v1/system/gc", {}),
       [this, session](const ApiResponse& response) {
         ExpectSuccess(*session, response);
       });
}

}  // namespace jaco::sim
