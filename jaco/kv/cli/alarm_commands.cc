#include "jaco/kv/cli/alarm_commands.h"

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "jaco/cli/cli_session.h"
#include "jaco/kv/cli/kv_client.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/kv/proto/gateway_json.h"

namespace jaco::cmd {
namespace {

using etcdserverpb::AlarmMember;
using etcdserverpb::AlarmRequest;
using etcdserverpb::AlarmResponse;

constexpr char kPath[] = "/maintenance/alarm";

std::string Describe(const AlarmMember& alarm) {
  return absl::StrCat(etcdserverpb::AlarmType_Name(alarm.alarm()),
                      ", raised by member ", alarm.memberid());
}

int ShowAlarms(CliSession& session, const AlarmResponse& response,
               const std::string& text) {
  if (session.output() == "table") return session.Say(text);
  std::string json;
  etcd::AppendGatewayJson(response, &json);
  return session.PrintBody(json);
}

int ListAlarms(CliSession& session) {
  SessionKvClient keys(&session);
  const auto response = keys.Ask<AlarmResponse>(kPath, AlarmRequest());
  if (!response.ok()) return Fail(session, response.status());
  std::string text;
  for (const AlarmMember& alarm : response->alarms()) {
    absl::StrAppend(&text, Describe(alarm), "\n");
  }
  return ShowAlarms(session, *response, text.empty() ? "No alarms.\n" : text);
}

// Clears all alarms with one call per alarm, as etcdctl does.
int Disarm(CliSession& session) {
  SessionKvClient keys(&session);
  const auto response = keys.Ask<AlarmResponse>(kPath, AlarmRequest());
  if (!response.ok()) return Fail(session, response.status());
  std::string text;
  for (const AlarmMember& alarm : response->alarms()) {
    AlarmRequest request;
    request.set_action(AlarmRequest::DEACTIVATE);
    request.set_memberid(alarm.memberid());
    request.set_alarm(alarm.alarm());
    const auto cleared = keys.Ask<AlarmResponse>(kPath, request);
    if (!cleared.ok()) return Fail(session, cleared.status());
    absl::StrAppend(&text, "Cleared: ", Describe(alarm), "\n");
  }
  return ShowAlarms(session, *response, text.empty() ? "No alarms.\n" : text);
}

}  // namespace

void AddAlarmCommands(CommandLine& line) {
  line.Group("alarm", "Manage alarms, which make the key store refuse writes");
  line.Add("alarm list", "List the alarms of the key store", "alarm list",
           ListAlarms)
      .Output();
  line.Add("alarm disarm",
           "Clear the alarms and allow writes again. For NOSPACE, free disk "
           "space first. For CORRUPT, members in the minority then replace "
           "their keys",
           "alarm disarm", Disarm)
      .Output();
}

}  // namespace jaco::cmd
