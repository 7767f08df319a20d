#include "jaco/sim/cluster/api/calls/log_reads.h"

#include <algorithm>
#include <boost/json.hpp>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "jaco/base/prng.h"
#include "jaco/base/time.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/sim/cluster/api/call_plan.h"
#include "jaco/sim/cluster/api/json_pattern.h"
#include "jaco/sim/cluster/api/random_choice.h"
#include "jaco/sim/cluster/api/state_history.h"
#include "jaco/sim/cluster/jobs/sim_processes.h"
#include "jaco/sim/cluster/world/env/sim_log_tail.h"

namespace jaco::sim::api {
namespace {

// The contents of a log response.
struct LogData {
  std::string bytes;
  uint64_t end = 0;  // The offset in the last frame.
};

// Frames contain no nested objects and are not separated by newlines.
LogData Unframed(const std::string& body, bool plain) {
  if (plain) return {body};
  LogData log;
  std::vector<std::string> frames = absl::StrSplit(body, '}');
  frames.pop_back();
  for (const std::string& text : frames) {
    const json::value frame = ParseJson(text + "}");
    std::string bytes;
    if (!frame.is_object() ||
        !absl::Base64Unescape(TextIn(frame, "Data"), &bytes)) {
      bytes = "(a malformed frame)\n";
    }
    log.bytes += bytes;
    if (!bytes.empty()) log.end = NumberIn(frame, "Offset");
  }
  return log;
}

struct TaskLogQuery {
  std::string line;     // What the task writes to stdout each time it starts.
  uint64_t offset = 0;  // At most the length of the line.
  bool from_end = false;
  bool is_stderr = false;
  bool plain = false;
  bool follow = false;
};

Expected TaskLog(const TaskLogQuery& query, const Exchange& exchange,
                 bool may_be_cut) {
  // The agent may have deleted the allocation or not received it yet.
  if (exchange.response.status == 404) return {404};
  LogData log = Unframed(exchange.response.body, query.plain);
  constexpr char kNotice[] =
      "\njaco: ";  // Starts the last line of a broken stream.
  const size_t notice = log.bytes.find(kNotice);
  if (notice != std::string::npos) {
    log.bytes.resize(notice);
  } else if (!exchange.complete) {
    // The last bytes may be the start of that line.
    log.bytes.resize(log.bytes.size() -
                     std::min(log.bytes.size(), sizeof(kNotice)));
  }
  if (query.is_stderr)
    return {.problem = log.bytes.empty() ? "" : "stderr is not empty"};
  const size_t start =
      query.from_end ? query.line.size() - query.offset : query.offset;
  std::string expected = query.line.substr(start);
  while (expected.size() < log.bytes.size() &&
         (!query.from_end || query.follow)) {
    expected += query.line;
  }
  if (!exchange.complete || may_be_cut || notice != std::string::npos) {
    expected.resize(log.bytes.size());
  } else if (log.end != 0 && log.end % query.line.size() != 0) {
    return {.problem = absl::StrCat("the last frame has the offset ", log.end)};
  }
  if (log.bytes == expected) return {};
  return {.problem = absl::StrCat("the log is \"", log.bytes, "\", expected \"",
                                  expected, "\"")};
}

// `step` is the distance between the numbers of two lines that are shown.
Expected ServerLogPage(uint64_t limit, uint64_t step,
                       const Exchange& exchange) {
  const uint64_t newest = NumberIn(exchange.body, "next") / step * step;
  json::array lines;
  for (uint64_t left = limit; left > 0; --left) {
    const uint64_t number = newest - (left - 1) * step;
    lines.push_back(json::object{{"number", number},
                                 {"line", SimLogTail::Line(number).text}});
  }
  return {200,
          json::object{
              {"lines", std::move(lines)},
              {"more", false},
              {"next", InRange(SimLogTail::NewestAt(exchange.before.clock),
                               SimLogTail::NewestAt(exchange.after.clock))}}};
}

Expected ServerLogStream(bool plain, bool as_json, uint64_t step,
                         const Exchange& exchange) {
  constexpr uint64_t kHistoryLines = 10;
  std::vector<std::string> lines =
      absl::StrSplit(Unframed(exchange.response.body, plain).bytes, '\n');
  lines.pop_back();
  const auto first_at = [step](const ServerSample& server) {
    return (SimLogTail::NewestAt(server.clock) / step - kHistoryLines + 1) *
           step;
  };
  uint64_t low = first_at(exchange.before);
  uint64_t high = first_at(exchange.after);
  for (const std::string& line : lines) {
    const std::string text =
        as_json ? TextIn(ParseJson(line), "@message") : line;
    uint64_t number = 0;
    if (!absl::SimpleAtoi(text.substr(text.rfind(' ') + 1), &number) ||
        number < low || number > high ||
        text != (as_json ? absl::StrCat("line ", number)
                         : SimLogTail::Line(number).text)) {
      return {.problem =
                  absl::StrCat("expected line ", low, ", but got ", line)};
    }
    low = high = number + step;
  }
  return {};
}

}  // namespace

CallPlan DrawTaskLog(const StateAt& now, Prng& prng) {
  auto rows = now.All<jobs::Allocation>();
  std::erase_if(rows, [](const jobs::Allocation* row) {
    return row->tasks().empty() || row->tasks(0).start_unix_ms() == 0;
  });
  if (rows.empty()) return DrawServerLog(prng);
  const jobs::Allocation& allocation = *Pick(prng, rows);
  const jobs::TaskState& last = *allocation.tasks().rbegin();
  const std::string& task = last.start_unix_ms() != 0 && prng.Chance(1, 2)
                                ? last.name()
                                : allocation.tasks(0).name();
  CallPlan plan("GET /v1/client/fs/logs/{}", allocation.id());
  TaskLogQuery query;
  query.line = Supervisors::LineOf({allocation.id(), task});
  query.offset = prng.Chance(1, 3) ? 0 : prng.Below(query.line.size() + 1);
  query.from_end = prng.Chance(1, 3);
  query.is_stderr = prng.Chance(1, 6);
  query.plain = plan.DrawFlag("plain", prng);
  query.follow = plan.DrawFlag("follow", prng);
  plan.AddQuery("task", task);
  plan.AddQuery("type", query.is_stderr ? "stderr" : "stdout");
  plan.AddQuery("origin", query.from_end ? "end" : "start");
  plan.AddQuery("offset", query.offset);
  if (query.follow) plan.listen = Seconds(2);
  plan.invariant = "task_logs";
  plan.model = [query](const View& view) {
    // A stream ends early if its caller loses access.
    return TaskLog(query, view.exchange,
                   /*may_be_cut=*/view.callers.size() > 1);
  };
  return plan;
}

CallPlan DrawServerLog(Prng& prng) {
  CallPlan plan("GET /v1/agent/monitor");
  const uint64_t step = prng.Between(1, 2);
  plan.AddQuery("log_level",
                step == 2 ? "WARN" : OneOf(prng, {"", "info", "debug"}));
  if (prng.Chance(1, 3)) {
    const uint64_t limit = prng.Between(1, 5);
    plan.AddQuery("limit", limit);
    plan.model = [limit, step](const View& view) {
      return ServerLogPage(limit, step, view.exchange);
    };
    return plan;
  }
  plan.AddQuery("server_id", OneOf(prng, {"", "", "leader"}));
  const bool plain = plan.DrawFlag("plain", prng);
  const bool as_json = plan.DrawFlag("log_json", prng);
  plan.listen = Milliseconds(500);
  plan.model = [plain, as_json, step](const View& view) {
    return ServerLogStream(plain, as_json, step, view.exchange);
  };
  return plan;
}

}  // namespace jaco::sim::api
