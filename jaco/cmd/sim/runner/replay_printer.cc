#include "jaco/cmd/sim/runner/replay_printer.h"

#include <boost/json.hpp>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "jaco/base/log_level.h"
#include "jaco/base/printable.h"
#include "jaco/cluster/cluster_api.h"
#include "jaco/cluster/operator_api.h"
#include "jaco/net/api/json_fields.h"
#include "jaco/sim/replica/frame_text.h"
#include "jaco/sim/trace.h"

namespace jaco::sim {
namespace {

std::string FormatMoment(absl::Time time) {
  return absl::FormatTime("%Y-%m-%dT%H:%M:%E6SZ", time, absl::UTCTimeZone());
}

boost::json::object StateOf(server::Server* server) {
  if (server == nullptr) return {};
  const server::AgentInfo info = server->Get<server::OperatorApi>().Agent();
  const fsm::Digest digest = server->state().digest();
  return {{"node", info.self.name},
          {"lifecycle", net::Text(LifecycleName(server->lifecycle()))},
          {"failure", net::Text(server->failure().message())},
          {"role", info.role},
          {"leader", server->Get<server::ClusterApi>().Status().leader},
          {"term", info.term},
          {"last_index", info.last_index},
          {"commit_index", info.commit_index},
          {"applied_index", info.applied_index},
          {"digest", absl::StrFormat("%016x%016x", digest.high, digest.low)}};
}

}  // namespace

void ReplayPrinter::Print(absl::string_view kind,
                          absl::string_view text) const {
  const std::string line =
      absl::StrFormat("%9d %s %-9s %s", event_, FormatMoment(time_), kind,
                      cmd::Printable(text));
  std::fprintf(options_.out, "%s\n",
               line.substr(0, line.find_last_not_of(' ') + 1).c_str());
}

void ReplayPrinter::OnEvent(uint64_t number, absl::Time time,
                            record::Input input) {
  if (number == 1) begun_ = time;
  event_ = number;
  time_ = time;
  Trace::moment() = {
      number, Instant() + Nanoseconds(absl::ToInt64Nanoseconds(time - begun_))};
  if (Traces()) Print(InputName(input), "");
}

void ReplayPrinter::OnNote(absl::string_view text) {
  if (Traces()) Print("", text);
}

void ReplayPrinter::OnFrame(bool sent, uint64_t peer, absl::string_view frame) {
  if (!Traces() || server_ == nullptr) return;
  const auto& nodes = server_->state().nodes();
  const auto node = nodes.find(peer);
  Print("", absl::StrCat(
                sent ? "to " : "from ",
                node == nodes.end() ? absl::StrCat(peer) : node->second.name(),
                ": ", DescribeFrame(frame)));
}

void ReplayPrinter::Write(LogLevel level, absl::string_view subsystem,
                          absl::string_view message) {
  if (server_ == nullptr || !Enabled(level) || event_ < options_.from) return;
  Print(LogLevelName(level), absl::StrCat(subsystem, ": ", message));
}

std::string ReplayPrinter::Text(const ReplayEnd& end) const {
  std::string text =
      end.divergence.empty()
          ? absl::StrCat("Stopped after event ", event_, ", ",
                         FormatMoment(time_), ": ", end.why,
                         ".\n"
                         "The server behaved exactly as recorded.\n")
          : absl::StrCat("DIVERGED at event ", event_, ", ",
                         FormatMoment(time_), ": ",
                         cmd::Printable(end.divergence),
                         ".\n"
                         "This build, or one of the files, differs from the "
                         "one used for the recording.\n");
  for (const auto& [name, value] : StateOf(server_)) {
    if (value == "") continue;
    absl::StrAppendFormat(&text, "  %-14s %s\n", net::View(name),
                          value.is_string()
                              ? cmd::Printable(net::View(value.get_string()))
                              : boost::json::serialize(value));
  }
  return text;
}

std::string ReplayPrinter::Json(const ReplayEnd& end) const {
  return boost::json::serialize(
             boost::json::object{{"events", event_},
                                 {"time", FormatMoment(time_)},
                                 {"stopped", end.why},
                                 {"divergence", end.divergence},
                                 {"server", StateOf(server_)}}) +
         "\n";
}

}  // namespace jaco::sim
